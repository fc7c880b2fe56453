import { MetadataImage } from '../../../src/metadata/image/image';
import { ImageBuilder } from '../../../src/metadata/image/image-builder';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import {
  type ConnectionLimits,
  ConnectionQuotas,
  type NewConnection,
} from '../../../src/server/quotas/connection-quotas';
import { TestWorld } from '../../support/world';

const NO_CHANGE = new ImageBuilder(MetadataImage.empty).build({
  offset: 1,
  epoch: 1,
  timestampMs: 0,
});
const UNLIMITED = { maxConnections: 1000, maxPerSecond: 1000 };

function setUp(limits: Partial<ConnectionLimits> = {}) {
  const world = new TestWorld();
  const { clock } = world.machine('node');
  const quotas = new ConnectionQuotas({
    clock,
    windows: { count: 11, lengthMs: 1000 },
    maxWaiting: 3,
    limitsOf: () => ({
      ofListener: UNLIMITED,
      ofBroker: UNLIMITED,
      maxPerIp: 1000,
      maxPerIpOverrides: new Map(),
      ...limits,
    }),
  });
  /** Opens a connection. Its `state` shows what happened to it. */
  const connect = (listener = 'A', address = '10.0.0.1') => {
    const connection: NewConnection & { state: string; disconnect(): void } = {
      listener,
      address,
      state: '',
      admit: () => {
        connection.state = 'admitted';
      },
      close: (reason) => {
        connection.state = `closed: ${reason}`;
        quotas.remove(connection);
      },
      disconnect: () => quotas.remove(connection),
    };
    const setting = quotas.add(connection);
    if (setting !== undefined) connection.state = `waits for ${setting}`;
    return connection;
  };
  return { world, quotas, connect };
}

test('above max.connections, connections wait in order until another one closes', () => {
  const limits = { ofBroker: { ...UNLIMITED, maxConnections: 2 } };
  const { connect } = setUp(limits);
  const [one, two] = [connect('A'), connect('B')];
  const waiting = [connect('A'), connect('A'), connect('A')];
  expect([one, two].map(({ state }) => state)).toEqual(['admitted', 'admitted']);
  expect(new Set(waiting.map(({ state }) => state))).toEqual(
    new Set(['waits for max.connections']),
  );
  expect(connect('A').state).toBe('closed: too many connections wait because of max.connections');

  waiting[0]?.disconnect();
  one.disconnect();
  expect(waiting[1]?.state).toBe('admitted');
  expect(waiting[2]?.state).toBe('waits for max.connections');
  two.disconnect();
  expect(waiting[2]?.state).toBe('admitted');
});

test('a listener that only nodes use has limits of its own', () => {
  const { connect } = setUp({
    ofBroker: undefined,
    ofListener: { ...UNLIMITED, maxConnections: 1 },
  });
  expect([connect('A'), connect('B'), connect('B')].map(({ state }) => state)).toEqual([
    'admitted',
    'admitted',
    'waits for max.connections',
  ]);
});

test('above max.connection.creation.rate, connections are admitted later', async () => {
  const { world, connect } = setUp({ ofListener: { ...UNLIMITED, maxPerSecond: 1 } });
  const connections = Array.from({ length: 12 }, () => connect());
  const admitted = () => connections.filter(({ state }) => state === 'admitted').length;
  // Ten seconds of the rate are allowed at once.
  expect(admitted()).toBe(10);
  expect(connections[10]?.state).toBe('waits for max.connection.creation.rate');
  await world.advance(1010);
  expect(admitted()).toBe(11);
  await world.advance(1010);
  expect(admitted()).toBe(12);
});

test('connections from one address above max.connections.per.ip are closed', () => {
  const { connect } = setUp({ maxPerIp: 1, maxPerIpOverrides: new Map([['10.0.0.2', 2]]) });
  const first = connect();
  expect(connect().state).toBe('closed: max.connections.per.ip=1 is reached');
  const others = [connect('A', '10.0.0.2'), connect('A', '10.0.0.2'), connect('A', '10.0.0.2')];
  expect(others.map(({ state }) => state)).toEqual([
    'admitted',
    'admitted',
    'closed: max.connections.per.ip=2 is reached',
  ]);
  first.disconnect();
  expect(connect().state).toBe('admitted');
  others[0]?.disconnect();
  expect([connect('A', '10.0.0.2').state, connect('A', '10.0.0.2').state]).toEqual([
    'admitted',
    'closed: max.connections.per.ip=2 is reached',
  ]);
});

test('a higher limit admits the waiting connections of all listeners with the next image', () => {
  const ofBroker = { ...UNLIMITED, maxConnections: 0 };
  const { quotas, connect } = setUp({ ofBroker });
  const connections = [connect('A'), connect('A'), connect('B')];
  ofBroker.maxConnections = 3;
  quotas.onMetadataUpdate(NO_CHANGE.image, NO_CHANGE.delta);
  expect(connections.map(({ state }) => state)).toEqual(Array(3).fill('admitted'));
});

test('a connection that closes makes room on its own listener', () => {
  const { connect } = setUp({ ofListener: { ...UNLIMITED, maxConnections: 1 } });
  const [first, second] = [connect(), connect()];
  first.disconnect();
  expect(second.state).toBe('admitted');
});

test('if a connection leaves while it waits for the rate, the next one waits in full', async () => {
  const { world, connect } = setUp({ ofBroker: { ...UNLIMITED, maxPerSecond: 1 } });
  const [leaving, next, last] = Array.from({ length: 13 }, () => connect()).slice(10);
  await world.advance(500);
  leaving?.disconnect();
  await world.advance(400);
  last?.disconnect();
  await world.advance(400);
  expect(next?.state).toBe('waits for max.connection.creation.rate');
  await world.advance(300);
  expect(next?.state).toBe('admitted');
});

test('a reset forgets the rates of the broker and its listeners', () => {
  const limited = { ...UNLIMITED, maxPerSecond: 1 };
  const { quotas, connect } = setUp({ ofBroker: limited, ofListener: limited });
  for (let count = 0; count < 10; count++) connect();
  quotas.resetUsage();
  expect(connect().state).toBe('admitted');
});

test('above connection_creation_rate, connections of the address are closed after a while', async () => {
  const { world, quotas, connect } = setUp({ ofBroker: { ...UNLIMITED, maxPerSecond: 3 } });
  const builder = new ImageBuilder(MetadataImage.empty);
  const setRate = (entityName: string | null, value: number) =>
    builder.apply(
      metadataRecord('ClientQuotaRecord', 0, {
        entity: [{ entityType: 'ip', entityName }],
        key: 'connection_creation_rate',
        value,
        remove: false,
      }),
    );
  setRate(null, 1);
  setRate('10.0.0.2', 100);
  const { image, delta } = builder.build({ offset: 1, epoch: 1, timestampMs: 0 });
  quotas.onMetadataUpdate(image, delta);

  // Those that are closed do not count towards the rate of the broker.
  const connections = Array.from({ length: 40 }, () => connect());
  expect(connections.filter(({ state }) => state === 'admitted')).toHaveLength(10);
  expect(connections[10]?.state).toBe('');
  await world.advance(1010);
  expect(connections[10]?.state).toMatch(/^closed: .* connection_creation_rate/);
  const other = Array.from({ length: 20 }, () => connect('A', '10.0.0.2'));
  expect(new Set(other.map(({ state }) => state))).toEqual(new Set(['admitted']));
  quotas.resetUsage();
  expect(connect().state).toBe('admitted');
});
