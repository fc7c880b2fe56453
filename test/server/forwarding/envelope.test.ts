import { isIPv6 } from 'node:net';
import fc from 'fast-check';
import type { AnyApi } from '../../../src/protocol/api';
import { AddRaftVoter } from '../../../src/protocol/apis/add-raft-voter';
import { AlterPartition } from '../../../src/protocol/apis/alter-partition';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DescribeQuorum } from '../../../src/protocol/apis/describe-quorum';
import { RemoveRaftVoter } from '../../../src/protocol/apis/remove-raft-voter';
import { decodeResponse, encodeBytes, withDefaults } from '../../../src/protocol/codec/codec';
import { Reader } from '../../../src/protocol/codec/reader';
import { ApiError, Errors } from '../../../src/protocol/errors';
import { readResponseHeader, writeRequestFrame } from '../../../src/protocol/header';
import type { RequestContext } from '../../../src/server/context';
import {
  decodeAddress,
  decodePrincipal,
  encodeAddress,
  encodePrincipal,
} from '../../../src/server/forwarding/envelope';
import { ForwardedRequestHandler } from '../../../src/server/forwarding/forwarded-requests';
import { isNotController } from '../../../src/server/forwarding/not-controller';
import { type AnyHandler, serve } from '../../../src/server/handler';
import { Registry } from '../../../src/server/registry';
import type { Services } from '../../../src/server/services';
import { Session } from '../../../src/server/session';
import { testSettings } from '../../support/settings';

describe('the client in an envelope', () => {
  test('a principal is encoded as in Kafka, and decoded again', () => {
    const alice = { type: 'User', name: 'alice' };
    expect(encodePrincipal(alice).toString('hex')).toBe('0000055573657206616c6963650000');
    fc.assert(
      fc.property(fc.string(), fc.string(), fc.boolean(), (type, name, hasToken) => {
        const principal = { type, name, ...(hasToken && { isTokenAuthenticated: true }) };
        expect(decodePrincipal(encodePrincipal(principal))).toEqual(principal);
      }),
    );
  });

  test('an invalid principal is not decoded', () => {
    expect(decodePrincipal(null)).toBeUndefined();
    expect(decodePrincipal(Buffer.of(0))).toBeUndefined();
    expect(decodePrincipal(Buffer.from('0001055573657206616c6963650000', 'hex'))).toBeUndefined();
    expect(decodePrincipal(Buffer.from('00000555736572', 'hex'))).toBeUndefined();
  });

  test('addresses have 4 or 16 bytes', () => {
    expect([...encodeAddress('10.1.2.3')]).toEqual([10, 1, 2, 3]);
    expect([...encodeAddress('::ffff:10.1.2.3')]).toEqual([10, 1, 2, 3]);
    expect([...encodeAddress('::1')]).toEqual([...Buffer.alloc(15), 1]);
    expect(encodeAddress('fe80::1%eth0').toString('hex')).toBe(`fe80${'0'.repeat(26)}01`);
    expect(decodeAddress(Buffer.of(10, 1, 2, 3))).toBe('10.1.2.3');
    expect(decodeAddress(encodeAddress('2001:db8::7'))).toBe('2001:db8:0:0:0:0:0:7');
    expect(decodeAddress(Buffer.alloc(5))).toBeUndefined();
    fc.assert(
      fc.property(fc.ipV6(), (address) => {
        const decoded = decodeAddress(encodeAddress(address));
        expect(
          decoded === undefined || isIPv6(decoded) || /^\d+\.\d+\.\d+\.\d+$/.test(decoded),
        ).toBe(true);
      }),
    );
  });
});

describe('a forwarded request', () => {
  const contexts: RequestContext[] = [];
  let response: unknown = { topics: [] };
  const createTopics = serve({
    api: CreateTopics,
    handle: async (_request, context) => {
      contexts.push(context);
      if (response instanceof Error) throw response;
      return response as never;
    },
  });
  const alterPartition = serve({
    api: AlterPartition,
    handle: () => ({ errorCode: Errors.NONE, topics: [] }),
  });
  const registry = new Registry([createTopics, alterPartition] as AnyHandler[]);
  const requests = new ForwardedRequestHandler(registry);
  const removeCallback = () => undefined;
  const envelopeContext = {
    receivedAtMs: 1234,
    stopwatch: { elapsedMs: 5 },
    apiVersion: 0,
    correlationId: 99,
    clientId: 'broker-2',
    session: new Session({
      connectionId: 1,
      listener: 'CONTROLLER',
      listenerType: 'controller',
      securityProtocol: 'PLAINTEXT',
      clientHost: '10.0.0.2',
      clientPort: 5000,
    }),
    onClosed: () => removeCallback,
  } as unknown as RequestContext;

  const frameOf = (api: AnyApi, version: number, body: unknown): Buffer =>
    encodeBytes((writer) => writeRequestFrame(writer, api, version, 7, 'me', body)).subarray(4);
  const aTopic = { topics: [{ name: 't', numPartitions: 1, replicationFactor: 1 }] };
  const createRequest = frameOf(
    CreateTopics,
    7,
    withDefaults(CreateTopics.request, {
      topics: [{ ...aTopic.topics[0], assignments: [], configs: [] }],
      timeoutMs: 1000,
      validateOnly: false,
    } as never),
  );

  const run = (requestData: Buffer, change: Record<string, unknown> = {}) =>
    requests.handleEnvelope(
      {
        requestData,
        requestPrincipal: encodePrincipal({ type: 'User', name: 'alice' }),
        clientHostAddress: encodeAddress('192.168.0.7'),
        ...change,
      } as never,
      envelopeContext,
      { settings: testSettings() } as Services,
    );

  beforeEach(() => {
    contexts.splice(0);
    response = { topics: [] };
  });

  test('is handled with the client’s context, and the response has the client’s header', async () => {
    const { errorCode, responseData } = await run(createRequest);
    expect(errorCode).toBe(Errors.NONE);
    expect(contexts).toMatchObject([
      {
        apiVersion: 7,
        correlationId: 7,
        clientId: 'me',
        session: {
          principal: { type: 'User', name: 'alice' },
          clientHost: '192.168.0.7',
          listenerType: 'controller',
          clientId: 'me',
          isForwarded: true,
        },
        receivedAtMs: 1234,
        stopwatch: envelopeContext.stopwatch,
      },
    ]);
    expect(contexts[0]?.onClosed(jest.fn())).toBe(removeCallback);
    const reader = new Reader(responseData as Buffer);
    expect(readResponseHeader(reader, CreateTopics, 7)).toBe(7);
    expect(decodeResponse(CreateTopics, 7, reader)).toMatchObject({ topics: [] });
  });

  test('of this node’s own broker is handled as on the listener for controllers', async () => {
    const principal = { type: 'User', name: 'bob' };
    const session = envelopeContext.session.with({ listenerType: 'broker', principal });
    const services = { settings: testSettings() } as Services;
    const body = withDefaults(CreateTopics.request, { topics: [] } as never) as never;
    await requests.handle(CreateTopics, body, { ...envelopeContext, session }, services, 6);
    expect(contexts).toMatchObject([
      {
        apiVersion: 6,
        correlationId: 99,
        clientId: 'broker-2',
        session: { principal, listenerType: 'controller', isForwarded: true },
      },
    ]);
  });

  test('that fails with an ApiError gets an error response inside the envelope', async () => {
    response = new ApiError(Errors.POLICY_VIOLATION, 'no');
    const { errorCode, responseData } = await run(createRequest);
    expect(errorCode).toBe(Errors.NONE);
    const reader = new Reader(responseData as Buffer);
    readResponseHeader(reader, CreateTopics, 7);
    const { topics } = decodeResponse(CreateTopics, 7, reader);
    expect(topics).toMatchObject([{ name: 't', errorCode: Errors.POLICY_VIOLATION }]);
  });

  test('that another controller must handle fails with NOT_CONTROLLER outside the envelope', async () => {
    response = { topics: [{ name: 't', errorCode: Errors.NOT_CONTROLLER }] };
    expect(await run(createRequest)).toEqual({ errorCode: Errors.NOT_CONTROLLER });
  });

  test.each([
    [
      'no principal',
      createRequest,
      { requestPrincipal: null },
      'PRINCIPAL_DESERIALIZATION_FAILURE',
    ],
    ['no address', createRequest, { clientHostAddress: Buffer.alloc(3) }, 'INVALID_REQUEST'],
    ['no request', Buffer.of(1, 2), {}, 'INVALID_REQUEST'],
    ['a truncated body', createRequest.subarray(0, -2), {}, 'INVALID_REQUEST'],
    [
      'an API that is not forwardable',
      frameOf(AlterPartition, 3, { brokerId: 1, brokerEpoch: 1, topics: [] }),
      {},
      'INVALID_REQUEST',
    ],
    [
      'an unsupported version',
      Buffer.concat([createRequest.subarray(0, 3), Buffer.of(99), createRequest.subarray(4)]),
      {},
      'UNSUPPORTED_VERSION',
    ],
    ['an unsupported API', frameOf(DescribeQuorum, 1, { topics: [] }), {}, 'UNSUPPORTED_VERSION'],
  ] as const)('with %s is rejected', async (_what, data, change, code) => {
    expect(await run(Buffer.from(data), change)).toEqual({ errorCode: Errors[code] });
    expect(contexts).toEqual([]);
  });
});

test('NOT_CONTROLLER is found at any level of a response', () => {
  const { NOT_CONTROLLER, NOT_LEADER_OR_FOLLOWER } = Errors;
  expect(isNotController(CreateTopics, { topics: [{ errorCode: NOT_CONTROLLER }] })).toBe(true);
  expect(isNotController(CreateTopics, { errorCode: NOT_CONTROLLER })).toBe(true);
  const notLeader = { topics: [{ partitions: [{ errorCode: NOT_LEADER_OR_FOLLOWER }] }] };
  for (const api of [DescribeQuorum, AddRaftVoter, RemoveRaftVoter]) {
    expect(isNotController(api, { errorCode: 0, ...notLeader })).toBe(true);
  }
  const second = { topics: [{ errorCode: 0 }, { errorCode: NOT_CONTROLLER }] };
  expect(isNotController(CreateTopics, second)).toBe(true);
  expect(isNotController(CreateTopics, notLeader)).toBe(false);
  expect(isNotController(CreateTopics, { topics: [{ errorCode: 0, bytes: Buffer.of(41) }] })).toBe(
    false,
  );
});
