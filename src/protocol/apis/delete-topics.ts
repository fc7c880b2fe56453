import { api } from '../api';
import { array, int16, int32, string, truncatedString, uuid } from '../schema';

/** Deletes topics by name or, since version 6, by id. */
export const DeleteTopics = api({
  key: 20,
  name: 'DeleteTopics',
  versions: [0, 6],
  flexible: 4,
  served: [1, 6],
  listeners: ['broker', 'controller'],
  isForwardable: true,
  request: () => ({
    /** Each topic is given by name (with a zero id) or by id (with a null name). */
    topics: array({
      name: string.nullable().default(null),
      topicId: uuid,
    }).since(6),
    topicNames: array(string).until(5).ignorable(),
    timeoutMs: int32,
  }),
  response: () => ({
    throttleTimeMs: int32.since(1).default(0).ignorable(),
    responses: array({
      name: string.nullable(6),
      topicId: uuid.since(6).ignorable(),
      errorCode: int16,
      errorMessage: truncatedString.nullable().since(5).default(null).ignorable(),
    }),
  }),
  errorResponse: ({ topics, topicNames }, errorCode, version, message) => ({
    responses:
      version >= 6
        ? topics.map(({ name, topicId }) => ({ name, topicId, errorCode, errorMessage: message }))
        : topicNames.map((name) => ({ name, errorCode, errorMessage: message })),
  }),
});
