import { api } from '../api';
import { array, bool, int8, int16, int32, string, text, truncatedString } from '../schema';

/** Replaces all configs of resources (KIP-133); replaced by IncrementalAlterConfigs. */
export const AlterConfigs = api({
  key: 33,
  name: 'AlterConfigs',
  versions: [0, 2],
  flexible: 2,
  served: [0, 2],
  listeners: ['broker', 'controller'],
  isForwardable: true,
  request: () => ({
    resources: array({
      resourceType: int8,
      resourceName: string,
      configs: array({
        name: string,
        value: text.nullable(),
      }).atMost(500),
    }),
    validateOnly: bool,
  }),
  response: () => ({
    throttleTimeMs: int32.default(0),
    responses: array({
      errorCode: int16,
      errorMessage: truncatedString.nullable(),
      resourceType: int8,
      resourceName: string,
    }),
  }),
  errorResponse: ({ resources }, errorCode, _version, message) => ({
    responses: resources.map(({ resourceType, resourceName }) => ({
      errorCode,
      errorMessage: message,
      resourceType,
      resourceName,
    })),
  }),
});
