import type { AnyApi } from '../../src/protocol/api';
import {
  AddPartitionsToTxn,
  APIS,
  apiByKey,
  DeleteTopics,
  FindCoordinator,
  JoinGroup,
  OffsetFetch,
  Produce,
} from '../../src/protocol/apis';
import {
  decodeResponse,
  encodeBytes,
  encodeResponse,
  withDefaults,
} from '../../src/protocol/codec/codec';
import { Reader } from '../../src/protocol/codec/reader';
import { Errors, errorName, isRetriable } from '../../src/protocol/errors';

test('an API is found by its key, but removed ZooKeeper APIs are not', () => {
  for (const api of APIS) expect(apiByKey(api.key)).toBe(api);
  for (const key of [-1, 4, 5, 6, 7, 95, 1000]) expect(apiByKey(key)).toBeUndefined();
});

test('an error is found by its code, and an unknown one is not retriable', () => {
  expect(errorName(16)).toBe('NOT_COORDINATOR');
  expect(errorName(9999)).toBe('UNKNOWN_SERVER_ERROR');
  expect(isRetriable(16)).toBe(true);
  expect(isRetriable(9999)).toBe(false);
});

describe('the error response', () => {
  const CODE = Errors.CLUSTER_AUTHORIZATION_FAILED;

  test('of Produce contains every partition, with offset -1', () => {
    const request = withDefaults(Produce.request, {
      acks: 1,
      timeoutMs: 5,
      topicData: [{ name: 't', partitionData: [{ index: 3, records: null }] }],
    });
    expect(errorResponse(Produce, request, 8, 'why')).toMatchObject({
      responses: [
        {
          name: 't',
          partitionResponses: [
            { index: 3, errorCode: CODE, baseOffset: -1, logAppendTimeMs: -1, errorMessage: 'why' },
          ],
        },
      ],
    });
  });

  test('of JoinGroup has a null protocol name since version 7', () => {
    const request = withDefaults(JoinGroup.request, {
      groupId: 'g',
      sessionTimeoutMs: 1,
      memberId: '',
      protocolType: 'consumer',
      protocols: [],
    });
    expect(errorResponse(JoinGroup, request, 6)).toMatchObject({
      protocolName: '',
      generationId: -1,
    });
    expect(errorResponse(JoinGroup, request, 7)).toMatchObject({ protocolName: null });
  });

  test.each([
    [1, { topics: [{ name: 't', partitions: [{ committedOffset: -1n, errorCode: CODE }] }] }],
    [2, { topics: [], errorCode: CODE }],
    [8, { groups: [{ groupId: 'g', topics: [], errorCode: CODE }] }],
  ])('of OffsetFetch %i has the error where the version expects it', (version, expected) => {
    const request = withDefaults(OffsetFetch.request, {
      groupId: 'g',
      topics: [{ name: 't', partitionIndexes: [0] }],
      groups: [{ groupId: 'g', topics: null }],
    });
    expect(errorResponse(OffsetFetch, request, version)).toMatchObject(expected);
  });

  test.each([
    [3, { errorCode: CODE, nodeId: -1, host: '', port: -1, coordinators: [] }],
    [4, { coordinators: [{ key: 'a', errorCode: CODE, nodeId: -1, host: '', port: -1 }] }],
  ])('of FindCoordinator %i contains each key of the request', (version, expected) => {
    const request = withDefaults(FindCoordinator.request, { key: 'a', coordinatorKeys: ['a'] });
    expect(errorResponse(FindCoordinator, request, version)).toMatchObject(expected);
  });

  test('of DeleteTopics identifies topics as the request did', () => {
    const topics = withDefaults(DeleteTopics.request, {
      topics: [{ name: null, topicId: 'AAAAAAAAAAAAAAAAAAAAAQ' }],
      timeoutMs: 1,
    });
    expect(errorResponse(DeleteTopics, topics, 6)).toMatchObject({
      responses: [{ name: null, topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', errorCode: CODE }],
    });
    const names = withDefaults(DeleteTopics.request, { topicNames: ['t'], timeoutMs: 1 });
    expect(errorResponse(DeleteTopics, names, 5)).toMatchObject({ responses: [{ name: 't' }] });
  });

  test('of AddPartitionsToTxn is per partition for clients and at the top level for brokers', () => {
    const request = withDefaults(AddPartitionsToTxn.request, {
      v3AndBelowTopics: [{ name: 't', partitions: [1] }],
    });
    expect(errorResponse(AddPartitionsToTxn, request, 3)).toMatchObject({
      resultsByTopicV3AndBelow: [
        { name: 't', resultsByPartition: [{ partitionIndex: 1, partitionErrorCode: CODE }] },
      ],
    });
    expect(errorResponse(AddPartitionsToTxn, request, 4)).toMatchObject({ errorCode: CODE });
  });

  /** The response as a client of that version decodes it. */
  function errorResponse(
    api: AnyApi,
    request: unknown,
    version: number,
    text: string | null = null,
  ) {
    const response = api.errorResponse(request, CODE, version, text);
    const bytes = encodeBytes((writer) => encodeResponse(api, version, writer, response));
    return decodeResponse(api, version, new Reader(bytes));
  }
});
