/** Checks the error responses to random requests of every API and version. */
import fc from 'fast-check';
import { APIS, DescribeLogDirs } from '../../src/protocol/apis';
import { decodeResponse, encodeBytes, encodeResponse } from '../../src/protocol/codec/codec';
import { Reader } from '../../src/protocol/codec/reader';
import { Errors } from '../../src/protocol/errors';
import { valuesOf } from '../support/message-values';

const CODE = Errors.CLUSTER_AUTHORIZATION_FAILED;

test.each(APIS.map((api) => [api.name, api] as const))(
  'the error response of %s can be encoded in every version, and has the error code everywhere',
  (_name, api) => {
    for (let version = api.servedVersions[0]; version <= api.servedVersions[1]; version++) {
      const requests = valuesOf(api.request, version, { isFull: true });
      for (const request of fc.sample(requests, { numRuns: 5, seed: version })) {
        const draft = api.errorResponse(request, CODE, version, null);
        const bytes = encodeBytes((writer) => encodeResponse(api, version, writer, draft));
        const response = decodeResponse(api, version, new Reader(bytes));
        // Before version 3, DescribeLogDirs has no top-level error code.
        if (api !== DescribeLogDirs || version >= 3) expect(errorCodes(response)).toContain(CODE);
        expect(errorCodes(response).filter((code) => code !== CODE && code !== 0)).toEqual([]);
        expect(missingTopics(request, response)).toEqual([]);
      }
    }
  },
);

/** All error codes in a response. */
function errorCodes(response: unknown): unknown[] {
  if (Array.isArray(response)) return response.flatMap(errorCodes);
  if (typeof response !== 'object' || response === null) return [];
  return Object.entries(response).flatMap(([name, value]) =>
    /errorCode$/i.test(name) ? [value] : errorCodes(value),
  );
}

/** The topics of the request that are missing in a response without a top-level error code. */
function missingTopics(request: unknown, response: unknown): unknown[] {
  if ((response as { errorCode?: number }).errorCode !== undefined) return [];
  const named = new Set(topicNames(response));
  return topicNames(request).filter((name) => !named.has(name));
}

function topicNames(value: unknown, isTopic = false): unknown[] {
  if (Array.isArray(value)) return value.flatMap((element) => topicNames(element, isTopic));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([field, part]) => {
    // Groups have their own error codes. Cursors do not contain requested topics.
    if (field === 'groups' || field === 'cursor') return [];
    if (['topicId', 'topic', 'topicName'].includes(field)) return [part];
    if (isTopic && field === 'name') return [part];
    return topicNames(part, ['topics', 'topicData', 'responses', 'results'].includes(field));
  });
}
