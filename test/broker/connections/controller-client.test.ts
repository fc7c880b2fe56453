import { ClientFactory } from '../../../src/broker/connections/client-factory';
import { ControllerClient } from '../../../src/broker/connections/controller-client';
import { allocateProducerIds } from '../../../src/broker/coordination/producer-id-manager';
import type { MetadataQuorum } from '../../../src/broker/metadata-quorum';
import { nodeJaasConfig } from '../../../src/broker/plan/client-access';
import { createServices, type ServicesContext } from '../../../src/broker/services';
import { MetadataImage } from '../../../src/metadata/image/image';
import {
  AllocateProducerIds,
  ApiVersions,
  BrokerHeartbeat,
  CreateTopics,
  DeleteTopics,
  Envelope,
  Produce,
} from '../../../src/protocol/apis';
import { encodeBytes } from '../../../src/protocol/codec/codec';
import { Errors } from '../../../src/protocol/errors';
import { writeResponseFrame } from '../../../src/protocol/header';
import { CloseConnection } from '../../../src/server/close-connection';
import type { RequestContext } from '../../../src/server/context';
import { EncodedResponse } from '../../../src/server/forwarding/encoded-response';
import { decodeAddress, decodePrincipal } from '../../../src/server/forwarding/envelope';
import type { ClientQuotas } from '../../../src/server/quotas/client-quotas';
import type { Services } from '../../../src/server/services';
import { imageOf, registered } from '../../metadata/record-builders';
import { type ServedRequest, serveFrames } from '../../support/frame-server';
import { testSettings } from '../../support/settings';
import { TestWorld } from '../../support/world';
import { decodeFrame } from '../sent-requests';

const SELF = 1;
const API_KEYS = [AllocateProducerIds, BrokerHeartbeat, CreateTopics, Envelope].map((api) => ({
  apiKey: api.key,
  minVersion: api.servedVersions[0],
  maxVersion: api.servedVersions[1],
}));
const ALLOCATE = { brokerId: SELF, brokerEpoch: 7 };
const BLOCK = { errorCode: Errors.NONE, producerIdStart: 3000, producerIdLen: 1000 };
const HEARTBEAT = { ...ALLOCATE, currentMetadataOffset: 5, wantFence: false, wantShutDown: false };
const CREATE = {
  topics: [{ name: 't', numPartitions: 3, replicationFactor: 2, assignments: [], configs: [] }],
  timeoutMs: 6_000,
  validateOnly: false,
};
const ALICE = { type: 'User', name: 'alice' };
const CONTEXT = {
  apiVersion: 5,
  correlationId: 42,
  clientId: 'admin',
  session: { principal: ALICE, clientHost: '10.1.2.3', listenerType: 'broker', isForwarded: true },
} as unknown as RequestContext;
const SERVICES = {} as Services;

/** The controllers 2 and 3 respond only when the test says so. Controller 2 is active. */
async function setUp(properties: Record<string, string> = {}) {
  const world = new TestWorld();
  const received: (ServedRequest & { readonly controller: number })[] = [];
  for (const controller of [2, 3]) {
    const host = `host-${controller}`;
    const listening = serveFrames(world.machine(host).network, { host, port: 9093 }, (request) => {
      if (request.api === ApiVersions) request.answer({ errorCode: 0, apiKeys: API_KEYS });
      else received.push({ ...request, controller });
    });
    await world.outcome(listening);
  }
  const listeners = new Set<() => void>();
  const own = { request: jest.fn().mockResolvedValue(BLOCK) };
  const quorum = {
    leaderChanges: 0,
    hasFailed: false,
    raftClient: { isAboutToLead: false },
    onLeaderChange(listener: () => void) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  const elect = (id: number | undefined): void => {
    const leaderDestination = id && { id, host: `host-${id}`, port: 9093 };
    Object.assign(quorum.raftClient, { leaderDestination, isAboutToLead: false });
    Object.assign(quorum, { leaderId: id, activeController: id === SELF ? own : undefined });
    quorum.leaderChanges += 1;
    for (const listener of [...listeners]) listener();
  };
  const machine = world.machine('broker');
  const settings = testSettings({ 'request.timeout.ms': 20_000, ...properties });
  const noTls = { ofListener: () => undefined };
  const client = new ControllerClient({
    clock: machine.clock,
    settings,
    clients: new ClientFactory(machine, settings, noTls, () => MetadataImage.empty),
    quorum: quorum as unknown as MetadataQuorum,
    quotas: { isActive: false } as ClientQuotas,
  });
  elect(2);
  /** The requests that have arrived since the last call. */
  const arrived = async (withinMs = 1) => {
    await world.advance(withinMs);
    return received.splice(0);
  };
  return { world, machine, settings, client, quorum, own, elect, arrived };
}

describe('a request of the node itself', () => {
  test('goes to the new controller at once if the previous one rejects it', async () => {
    const { world, client, elect, arrived } = await setUp();
    const block = allocateProducerIds(client, SELF, 7);
    const [first] = await arrived();
    elect(3);
    first?.answer({ ...BLOCK, errorCode: Errors.NOT_CONTROLLER });
    const [second] = await arrived();
    expect([first, second]).toMatchObject([2, 3].map((id) => ({ controller: id, body: ALLOCATE })));
    second?.answer(BLOCK);
    expect(await world.outcome(block)).toEqual({ first: 3000, length: 1000 });
  });

  test('goes to the new controller if the previous one stays silent for 1.5 s', async () => {
    const { client, elect, arrived } = await setUp();
    void client.sendAsNode(AllocateProducerIds, ALLOCATE);
    await arrived();
    elect(3);
    expect(await arrived(1_400)).toEqual([]);
    expect(await arrived(200)).toMatchObject([{ controller: 3 }]);
  });

  test('keeps its connection to a controller that is elected again', async () => {
    const { client, elect, arrived } = await setUp();
    void client.sendAsNode(AllocateProducerIds, ALLOCATE);
    await arrived();
    elect(undefined);
    elect(2);
    void client.sendAsNode(AllocateProducerIds, ALLOCATE);
    expect(await arrived(5_000)).toHaveLength(1);
  });

  test('is sent again after a pause if its connection is lost', async () => {
    const { client, arrived } = await setUp();
    void client.sendAsNode(AllocateProducerIds, ALLOCATE);
    (await arrived())[0]?.link.destroy();
    expect(await arrived(40)).toEqual([]);
    expect(await arrived(40)).toMatchObject([{ controller: 2, body: ALLOCATE }]);
  });

  test('is not sent again after another error', async () => {
    const { world, client, arrived } = await setUp();
    const block = allocateProducerIds(client, SELF, 7);
    (await arrived())[0]?.answer({ ...BLOCK, errorCode: Errors.STALE_BROKER_EPOCH });
    const error = { code: Errors.COORDINATOR_NOT_AVAILABLE };
    await expect(world.outcome(block, 10)).rejects.toMatchObject(error);
  });

  test('waits for an election, and is handled here if this node wins it', async () => {
    const { world, client, own, elect, arrived } = await setUp();
    elect(undefined);
    const response = client.sendAsNode(AllocateProducerIds, ALLOCATE);
    expect(await arrived(19_100)).toEqual([]);
    elect(SELF);
    expect(await world.outcome(response, 0)).toMatchObject(BLOCK);
    const asNode = { apiVersion: 0, principal: 'User:ottla' };
    expect(own.request.mock.calls).toEqual([[AllocateProducerIds, ALLOCATE, asNode]]);
  });

  test.each([
    ['after request.timeout.ms', 20_100, false, Errors.NOT_CONTROLLER],
    ['at once if the metadata log has failed', 0, true, Errors.KAFKA_STORAGE_ERROR],
  ])('fails without a controller %s', async (_, limitMs, hasFailed, errorCode) => {
    const { world, client, quorum, elect } = await setUp();
    elect(undefined);
    quorum.hasFailed = hasFailed;
    const response = client.sendAsNode(AllocateProducerIds, ALLOCATE);
    expect(await world.outcome(response, limitMs)).toMatchObject({ errorCode });
  });

  test('fails at once when the node stops, whether it was sent or waits', async () => {
    const { world, client, elect, arrived } = await setUp();
    const sent = client.sendAsNode(AllocateProducerIds, ALLOCATE);
    await arrived();
    elect(undefined);
    const waiting = client.sendAsNode(AllocateProducerIds, ALLOCATE);
    await world.settle();
    client.close();
    const failed = { errorCode: Errors.NOT_CONTROLLER };
    expect(await world.outcome(Promise.all([sent, waiting]), 0)).toMatchObject([failed, failed]);
  });

  test('uses no newer version than its caller allows', async () => {
    const { client, arrived } = await setUp();
    void client.sendAsNode(CreateTopics, CREATE, 'client', 5);
    expect(await arrived()).toMatchObject([{ version: 5 }]);
  });
});

test('a heartbeat has its own connection, and gives it up before the session ends', async () => {
  const { client, arrived } = await setUp({ 'broker.session.timeout.ms': '10000' });
  void client.sendAsNode(AllocateProducerIds, ALLOCATE);
  void client.sendAsNode(BrokerHeartbeat, HEARTBEAT, 'heartbeat');
  const [one, other] = await arrived(2_900);
  expect(one?.link).not.toBe(other?.link);
  expect(await arrived(300)).toMatchObject([{ api: BrokerHeartbeat }]);
});

describe('a request of a client', () => {
  const CREATED = { topics: [{ name: 't', errorCode: Errors.NONE, errorMessage: null }] };
  const responseData = encodeBytes((writer) =>
    writeResponseFrame(writer, CreateTopics, 5, 42, CREATED),
  ).subarray(4);

  describe.each(['forward', 'send'] as const)('with %s', (method) => {
    const ask = (client: ControllerClient): Promise<unknown> =>
      method === 'forward'
        ? client.forward(CreateTopics, CREATE, CONTEXT, SERVICES)
        : client.send(CreateTopics, CREATE, CONTEXT, SERVICES);

    test('reaches the active controller with the client’s header, user and address', async () => {
      const { world, client, elect, arrived } = await setUp();
      const response = ask(client);
      const [first] = await arrived();
      elect(3);
      first?.answer({ errorCode: Errors.NOT_CONTROLLER, responseData: null });
      const [second] = await arrived();
      expect(second).toMatchObject({ controller: 3, body: first?.body });
      const body = second?.body as Record<'requestData' | 'requestPrincipal', Buffer> & {
        clientHostAddress: Buffer;
      };
      expect(decodeFrame(body.requestData)).toEqual({
        api: 'CreateTopics',
        version: 5,
        correlationId: 42,
        clientId: 'admin',
        body: CREATE,
      });
      expect(decodePrincipal(body.requestPrincipal)).toEqual(ALICE);
      expect(decodeAddress(body.clientHostAddress)).toBe('10.1.2.3');
      second?.answer({ errorCode: Errors.NONE, responseData });
      const expected = method === 'forward' ? new EncodedResponse(responseData) : CREATED;
      expect(await world.outcome(response)).toMatchObject(expected);
    });

    test('does not show the client an error between the nodes', async () => {
      const { world, client, arrived } = await setUp();
      const response = ask(client);
      const errorCode = Errors.CLUSTER_AUTHORIZATION_FAILED;
      (await arrived())[0]?.answer({ errorCode, responseData: null });
      const topics = [{ name: 't', errorCode: Errors.UNKNOWN_SERVER_ERROR }];
      expect(await world.outcome(response)).toMatchObject({ topics });
    });

    test('closes the connection if the controller lacks its version', async () => {
      const { world, client, arrived } = await setUp();
      const response = ask(client);
      (await arrived())[0]?.answer({ errorCode: Errors.UNSUPPORTED_VERSION, responseData: null });
      await expect(world.outcome(response)).rejects.toThrow(CloseConnection);
    });

    test('fails after its own timeout if the controller stays silent', async () => {
      const { world, client } = await setUp();
      const topics = [{ name: 't', errorCode: Errors.REQUEST_TIMED_OUT }];
      expect(await world.outcome(ask(client), 6_100)).toMatchObject({ topics });
      expect(world.simulation.nowMs).toBeGreaterThanOrEqual(6_000);
    });
  });

  test('is sent once, even if the controller needs longer than a short timeout', async () => {
    const { world, client, arrived } = await setUp();
    const response = client.send(CreateTopics, { ...CREATE, timeoutMs: 1 }, CONTEXT, SERVICES);
    const requests = await arrived(4_900);
    expect(requests).toHaveLength(1);
    requests[0]?.answer({ errorCode: Errors.NONE, responseData });
    expect(await world.outcome(response)).toMatchObject(CREATED);
  });

  test('does not wait behind a slow one, unless eight are in flight', async () => {
    const { client, arrived } = await setUp();
    for (let count = 0; count < 9; count++) {
      void client.forward(CreateTopics, CREATE, CONTEXT, SERVICES);
    }
    expect(new Set((await arrived()).map(({ link }) => link)).size).toBe(8);
  });

  test('is handled here as its user, once this node has become the active controller', async () => {
    const { world, client, quorum, own, elect } = await setUp();
    const topics = [{ name: 't', errorCode: Errors.NOT_CONTROLLER }];
    expect(await client.handleLocally(CreateTopics, CREATE, CONTEXT)).toMatchObject({ topics });
    quorum.raftClient.isAboutToLead = true;
    const response = client.handleLocally(CreateTopics, CREATE, CONTEXT);
    await world.advance(100);
    own.request.mockResolvedValue(CREATED);
    elect(SELF);
    expect(await world.outcome(response)).toEqual(CREATED);
    const sender = {
      apiVersion: 5,
      principal: 'User:alice',
      isDirect: false,
      skipsVisibility: false,
    };
    expect(own.request.mock.calls).toEqual([[CreateTopics, CREATE, sender]]);
  });
});

test('a broker advertises only those forwarded versions that the controller has too', async () => {
  const { machine, settings, client, arrived } = await setUp();
  void client.sendAsNode(AllocateProducerIds, ALLOCATE);
  await arrived();
  const range = (apiKey: number, maxVersion = 99) => ({ apiKey, minVersion: 0, maxVersion });
  const advertised = () => [Produce, CreateTopics, DeleteTopics].map(({ key }) => range(key));
  const context = { platform: machine, settings, controller: client, registry: { advertised } };
  const { apiVersionManager } = createServices(context as unknown as ServicesContext);
  expect(apiVersionManager.apis('broker', false)).toEqual([
    range(Produce.key),
    range(CreateTopics.key, CreateTopics.servedVersions[1]),
  ]);
  expect(apiVersionManager.apis('controller', false)).toEqual(advertised());
});

test('connections to controllers and brokers use the security of their listener', async () => {
  const world = new TestWorld();
  const machine = world.machine('broker');
  const firstRequests: unknown[] = [];
  const address = { host: 'other', port: 9092 };
  const listening = serveFrames(world.machine('other').network, address, ({ api, body }) => {
    firstRequests.push(api === ApiVersions ? 'no login' : body);
  });
  await world.outcome(listening);
  const settings = testSettings({
    'inter.broker.listener.name': 'INTERNAL',
    'listener.security.protocol.map': 'INTERNAL:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.controller.plain.sasl.jaas.config': nodeJaasConfig('node', 'secret'),
  });
  const ofListener = jest.fn();
  const endPoints = [{ name: 'INTERNAL', ...address, securityProtocol: 0 }];
  const image = imageOf([registered(2, { endPoints })]);
  const clients = new ClientFactory(machine, settings, { ofListener }, () => image);
  const timeouts = { requestTimeoutMs: 1000, reconnectBackoffMs: 1, reconnectBackoffMaxMs: 1 };
  const options = { clientId: 'node', ...timeouts };
  void clients.toControllers(options).channelTo({ id: 2, ...address });
  await world.advance(1);
  void clients.toBrokers(options).channelTo(2);
  await world.advance(1);
  expect(firstRequests).toEqual([{ mechanism: 'PLAIN' }, 'no login']);
  expect(ofListener.mock.calls).toEqual([['CONTROLLER'], ['INTERNAL']]);
});
