import { FEATURES_TO_REGISTER } from '../../../src/metadata/features';
import { RESOURCE_TYPES } from '../../../src/metadata/image/config-resources';
import { DIRECTORY_MIGRATING } from '../../../src/metadata/image/topics';
import { AllocateProducerIds } from '../../../src/protocol/apis/allocate-producer-ids';
import { AssignReplicasToDirs } from '../../../src/protocol/apis/assign-replicas-to-dirs';
import { ControllerRegistration } from '../../../src/protocol/apis/controller-registration';
import { UnregisterBroker } from '../../../src/protocol/apis/unregister-broker';
import { UnregisterController } from '../../../src/protocol/apis/unregister-controller';
import { UpdateFeatures } from '../../../src/protocol/apis/update-features';
import { errorName } from '../../../src/protocol/errors';
import { config, level, uuid } from '../../metadata/record-builders';
import { ControllerHarness, names } from '../controller-harness';

const features = (min: number, max: number, name = 'metadata.version') => [
  { name, minSupportedVersion: min, maxSupportedVersion: max },
];

const directories = (count: number) => Array.from({ length: count }, (_, index) => uuid(index));

const idOfNumber = (number: number) => Buffer.alloc(16).fill(number, 15).toString('base64url');

describe('registration', () => {
  test('uses the offset of the record as broker epoch and leaves the broker fenced', () => {
    const harness = new ControllerHarness();
    const nextOffset = harness.records.length;
    const response = harness.register(5, { rack: 'a' });
    expect(response).toMatchObject({ errorCode: 0, brokerEpoch: nextOffset });
    expect(harness.records.at(-1)).toMatchObject({
      type: 'RegisterBrokerRecord',
      version: 4,
      value: {
        brokerId: 5,
        brokerEpoch: nextOffset,
        fenced: true,
        rack: 'a',
        logDirs: [uuid(2005)],
      },
    });
  });

  test('keeps the epoch and state if the same incarnation registers again', () => {
    const harness = new ControllerHarness().withBrokers(1);
    const { epoch } = harness.image.broker(1) ?? {};
    const response = harness.register(1, { rack: 'moved' });
    expect(response.brokerEpoch).toBe(epoch);
    expect(harness.image.broker(1)).toMatchObject({ isFenced: false, rack: 'moved', epoch });
  });

  test.each([
    ['another cluster', { clusterId: 'other' }, 'INCONSISTENT_CLUSTER_ID'],
    ['ZooKeeper', { isMigratingZkBroker: true }, 'BROKER_ID_NOT_REGISTERED'],
    ['no directory', { logDirs: [] }, 'INVALID_REGISTRATION'],
    [
      'a reserved log directory id',
      { logDirs: ['AAAAAAAAAAAAAAAAAAAAAQ'] },
      'INVALID_REGISTRATION',
    ],
    ['the last reserved id', { logDirs: [uuid(1), idOfNumber(99)] }, 'INVALID_REGISTRATION'],
    ['too many directories', { logDirs: directories(1001) }, 'INVALID_REGISTRATION'],
    [
      'a broker that needs a higher level',
      { features: [...features(34, 35), ...features(0, 1, 'kraft.version')] },
      'UNSUPPORTED_VERSION',
    ],
    ['a duplicate log directory id', { logDirs: [uuid(1), uuid(1)] }, 'INVALID_REGISTRATION'],
    ['the log directory id of another broker', { logDirs: [uuid(2001)] }, 'INVALID_REGISTRATION'],
    ['no metadata.version', { features: features(0, 1, 'kraft.version') }, 'INVALID_REGISTRATION'],
    ['an unsupported metadata.version', { features: features(7, 30) }, 'UNSUPPORTED_VERSION'],
    ['no kraft.version', { features: features(7, 33) }, 'UNSUPPORTED_VERSION'],
    [
      'an unknown security protocol',
      { listeners: [{ name: 'X', host: 'h', port: 1, securityProtocol: 9 }] },
      'INVALID_REGISTRATION',
    ],
  ])('rejects %s', (_, more, code) => {
    const harness = new ControllerHarness().withBrokers(1);
    expect(errorName(harness.register(2, more).errorCode)).toBe(code);
    expect(harness.image.broker(2)).toBeUndefined();
  });

  test('rejects another incarnation while the previous one sends heartbeats, then replaces it', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    const restarted = { incarnationId: uuid(7777) };
    expect(errorName(harness.register(1, restarted).errorCode)).toBe(
      'DUPLICATE_BROKER_REGISTRATION',
    );
    harness.advance(8000);
    harness.heartbeat(2);
    harness.advance(2000);
    expect(harness.image.broker(1)?.isFenced).toBe(true);
    expect(harness.partition('t')).toMatchObject({ isr: [2], leader: 2 });
    const response = harness.register(1, restarted);
    expect(response.errorCode).toBe(0);
    expect(harness.image.broker(1)).toMatchObject({ isFenced: true, incarnationId: uuid(7777) });
  });

  test('replaces the previous incarnation at once after a controlled shutdown', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    harness.heartbeat(1, { wantShutDown: true, wantFence: true });
    expect(harness.register(1, { incarnationId: uuid(8888) }).errorCode).toBe(0);
  });

  test('replaces the previous incarnation at once if it never contacted this controller', () => {
    const before = new ControllerHarness().withBrokers(1, 2);
    before.createTopic('t', [1, 2]);
    const harness = before.newController();
    expect(harness.image.broker(1)?.isFenced).toBe(false);
    const count = harness.records.length;
    expect(harness.register(1, { incarnationId: uuid(8888) }).errorCode).toBe(0);
    expect(harness.records.slice(count).map(({ type }) => type)).toEqual([
      'PartitionChangeRecord',
      'RegisterBrokerRecord',
    ]);
    expect(harness.partition('t')).toMatchObject({ leader: 2, isr: [2] });
    // The registration is written last, so its offset is greater than the epoch.
    const epoch = harness.image.broker(1)?.epoch ?? -1;
    expect(harness.heartbeat(1, { currentMetadataOffset: epoch }).isCaughtUp).toBe(false);
    expect(harness.heartbeat(1, { currentMetadataOffset: epoch + 1 }).isCaughtUp).toBe(true);
  });

  test('logs a warning after an unclean shutdown only if another replica had more records', () => {
    const elr = 'eligible.leader.replicas.version';
    const before = new ControllerHarness();
    const served = [...features(7, 33), ...features(0, 1, 'kraft.version'), ...features(0, 1, elr)];
    for (const id of [1, 2]) before.register(id, { features: served });
    before.request(UpdateFeatures, {
      featureUpdates: [{ feature: elr, maxVersionLevel: 1, upgradeType: 1 }],
    });
    for (const id of [1, 2]) before.heartbeat(id);
    before.createTopic('alone', [2]);
    before.createTopic('both', [1, 2]);
    before.heartbeat(1, { wantFence: true });
    const harness = before.newController();
    harness.register(2, { features: served, incarnationId: uuid(8888) });
    harness.heartbeat(2);
    for (const topic of ['alone', 'both']) {
      expect(harness.partition(topic)).toMatchObject({ leader: 2, isr: [2], isRecovering: true });
    }
    expect(harness.warnings).toEqual(['unclean leader elected']);
  });

  test('accepts 1000 log directories, with ids from 100 on', () => {
    const logDirs = [idOfNumber(100), ...directories(999)];
    expect(new ControllerHarness().register(1, { logDirs }).errorCode).toBe(0);
  });

  test('ignores log directories before metadata.version 17', () => {
    const harness = new ControllerHarness({}, 16).withBrokers(1);
    expect(harness.register(2, { logDirs: [] }).errorCode).toBe(0);
    expect(harness.image.broker(1)?.directories).toEqual([]);
    expect(harness.heartbeat(1, { offlineLogDirs: [uuid(2001)] }).isFenced).toBe(false);
    harness.write(level('metadata.version', 33));
    harness.heartbeat(1, { cordonedLogDirs: [] });
    harness.createTopic('t', [1]);
    expect(harness.partition('t').directories).toEqual([DIRECTORY_MIGRATING]);
  });

  test('accepts only the controller’s own node while an unknown feature is finalized', () => {
    const harness = new ControllerHarness().write(level('future.version', 1));
    const capable = { features: [...FEATURES_TO_REGISTER, ...features(0, 1, 'future.version')] };
    expect(names([harness.register(1), harness.register(2, capable)])).toEqual([
      'NONE',
      'UNSUPPORTED_VERSION',
    ]);
  });
});

describe('heartbeats', () => {
  test('a broker is unfenced when it has applied its registration and asks for it', () => {
    const harness = new ControllerHarness();
    harness.register(1);
    const registeredAt = harness.records.length - 1;
    expect(harness.heartbeat(1, { currentMetadataOffset: registeredAt - 1 })).toMatchObject({
      isCaughtUp: false,
      isFenced: true,
    });
    expect(harness.heartbeat(1, { wantFence: true })).toMatchObject({
      isCaughtUp: true,
      isFenced: true,
    });
    expect(harness.heartbeat(1)).toMatchObject({ isCaughtUp: true, isFenced: false });
    expect(harness.records.at(-1)).toMatchObject({
      type: 'BrokerRegistrationChangeRecord',
      version: 0,
      value: { fenced: -1 },
    });
  });

  test('an unfenced broker becomes the leader of partitions without a leader', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1]);
    harness.heartbeat(1, { wantFence: true });
    expect(harness.partition('t')).toMatchObject({ leader: -1, isr: [1], leaderEpoch: 1 });
    harness.heartbeat(1);
    expect(harness.partition('t')).toMatchObject({ leader: 1, isr: [1], leaderEpoch: 2 });
  });

  test('rejects heartbeats with a stale or unknown broker epoch', () => {
    const harness = new ControllerHarness().withBrokers(1);
    expect(errorName(harness.heartbeat(1, { brokerEpoch: 0 }).errorCode)).toBe(
      'STALE_BROKER_EPOCH',
    );
    expect(errorName(harness.heartbeat(9).errorCode)).toBe('STALE_BROKER_EPOCH');
  });

  test('fences brokers one by one when their sessions expire', () => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.createTopic('t', [1, 2, 3]);
    harness.advance(5000);
    harness.heartbeat(3);
    harness.advance(4000);
    expect(harness.image.broker(1)?.isFenced).toBe(false);
    harness.advance(2);
    expect(harness.image.broker(1)?.isFenced).toBe(true);
    expect(harness.image.broker(2)?.isFenced).toBe(true);
    expect(harness.partition('t')).toMatchObject({ leader: 3, isr: [3] });
    harness.advance(60_000);
    expect(harness.image.broker(3)?.isFenced).toBe(true);
    expect(harness.partition('t')).toMatchObject({ leader: -1, isr: [3] });
    expect(harness.timers.has('sessions')).toBe(false);
    expect(harness.warnings).toEqual(Array(3).fill('broker session expired'));
  });

  test('a failed log directory moves the leadership of its partitions', () => {
    const harness = new ControllerHarness().withBrokers(2);
    harness.register(1, { logDirs: [uuid(2001), uuid(3001)] });
    harness.heartbeat(1);
    harness.createTopic('t', [1, 2]);
    const before = harness.records.length;
    harness.heartbeat(1, { offlineLogDirs: [uuid(3001)] });
    expect(harness.records.slice(before)).toMatchObject([
      { type: 'BrokerRegistrationChangeRecord', version: 2, value: { logDirs: [uuid(2001)] } },
    ]);
    const other = new ControllerHarness().withBrokers(1, 2);
    other.createTopic('t', [1, 2]);
    other.heartbeat(1, { offlineLogDirs: [uuid(2001)] });
    expect(other.partition('t')).toMatchObject({ leader: 2, isr: [2] });
  });

  test('a broker is fenced when its last log directory fails', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    for (const _ of ['first', 'second']) {
      const response = harness.heartbeat(1, { offlineLogDirs: [uuid(2001)] });
      expect(response).toMatchObject({ isFenced: true, shouldShutDown: false });
    }
    expect(harness.partition('t')).toMatchObject({ leader: 2, isr: [2] });
    const written = harness.records.length;
    harness.heartbeat(1, { offlineLogDirs: [uuid(2001)] });
    expect(harness.records).toHaveLength(written);
  });

  test('a log directory that failed before the broker was unfenced leads nothing', () => {
    const harness = new ControllerHarness();
    harness.register(1, { logDirs: [uuid(2001), uuid(3001)] });
    harness.heartbeat(1);
    harness.createTopic('t', [1]);
    harness.request(AssignReplicasToDirs, {
      brokerId: 1,
      brokerEpoch: harness.image.broker(1)?.epoch ?? -1,
      directories: [
        {
          id: uuid(3001),
          topics: [
            {
              topicId: harness.image.topicByName('t')?.id ?? '',
              partitions: [{ partitionIndex: 0 }],
            },
          ],
        },
      ],
    });
    harness.heartbeat(1, { wantFence: true });
    expect(harness.partition('t').leader).toBe(-1);
    const offlineLogDirs = [uuid(3001)];
    expect(harness.heartbeat(1, { offlineLogDirs }).isFenced).toBe(true);
    expect(harness.heartbeat(1, { offlineLogDirs }).isFenced).toBe(false);
    expect(harness.partition('t').leader).toBe(-1);
  });

  test('cordoned log directories are recorded once and get no new replicas', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.heartbeat(1, { cordonedLogDirs: [uuid(2001)] });
    expect(harness.image.broker(1)?.cordonedDirectories).toEqual([uuid(2001)]);
    const before = harness.records.length;
    harness.heartbeat(1, { cordonedLogDirs: [uuid(2001)] });
    expect(harness.records.length).toBe(before);
    expect(() => harness.createTopic('t', [1])).toThrow(
      /cordoned.log.dirs has all its directories/,
    );
  });

  test.each([-1, 1])(
    'with a broker epoch that differs by %d do not renew the session',
    (difference) => {
      const harness = new ControllerHarness().withBrokers(1);
      harness.advance(9000);
      const response = harness.heartbeat(1, { brokerEpoch: harness.epochOf(1) + difference });
      expect(errorName(response.errorCode)).toBe('STALE_BROKER_EPOCH');
      harness.advance(1);
      expect(harness.image.broker(1)?.isFenced).toBe(true);
    },
  );

  test('a broker gives up all its partitions before it is fenced, and is unfenced before it leads', () => {
    const harness = new ControllerHarness().withElr().withBrokers(1);
    harness.createTopic('t', [1], [1]);
    const changes = (wantFence: boolean) =>
      harness.recordsDuring(() => harness.heartbeat(1, { wantFence })).map(({ value }) => value);
    expect(changes(true)).toMatchObject([{ leader: -1 }, { leader: -1 }, { fenced: 1 }]);
    expect(changes(false)).toMatchObject([{ fenced: -1 }, { leader: 1 }, { leader: 1 }]);
  });

  test.each([
    ['2', []],
    ['3', [3]],
  ])(
    'with min.insync.replicas=%s, fencing one of three replicas makes %j eligible',
    (value, elr) => {
      const harness = new ControllerHarness().withElr().withBrokers(1, 2, 3);
      harness.createTopic('t', [1, 2, 3]);
      harness.write(config(RESOURCE_TYPES.topic, 't', 'min.insync.replicas', value));
      harness.heartbeat(3, { wantFence: true });
      expect(harness.partition('t')).toMatchObject({ isr: [1, 2], elr });
    },
  );

  test.each(['offlineLogDirs', 'cordonedLogDirs'])('can have at most 1000 %s', (field) => {
    const harness = new ControllerHarness().withBrokers(1);
    const responses = [1000, 1001].map((count) =>
      harness.heartbeat(1, { [field]: directories(count) }),
    );
    expect(names(responses)).toEqual(['NONE', 'INVALID_REQUEST']);
  });

  test('each change of the cordoned directories is recorded, and one other directory is enough', () => {
    const harness = new ControllerHarness();
    harness.register(1, { logDirs: directories(3) });
    for (const ids of [[0], [0, 1], [0, 2], [2], []]) {
      harness.heartbeat(1, { cordonedLogDirs: ids.map(uuid) });
      expect(harness.image.broker(1)?.cordonedDirectories).toEqual(ids.map(uuid));
      expect(() => harness.createTopic(`t${ids.join('')}`, [1])).not.toThrow();
    }
  });

  test('cordoned directories are ignored before metadata.version 30', () => {
    const harness = new ControllerHarness({}, 29).withBrokers(1);
    const cordonedLogDirs = [uuid(2001)];
    expect(harness.recordsDuring(() => harness.heartbeat(1, { cordonedLogDirs }))).toEqual([]);
  });
});

describe('unregistration', () => {
  test('removes the broker from all ISRs and leaders', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    expect(harness.request(UnregisterBroker, { brokerId: 1 })).toMatchObject({
      errorCode: 0,
      errorMessage: null,
    });
    expect(harness.image.broker(1)).toBeUndefined();
    expect(harness.partition('t')).toMatchObject({ leader: 2, isr: [2], replicas: [1, 2] });
    const again = harness.request(UnregisterBroker, { brokerId: 1 });
    expect(errorName(again.errorCode)).toBe('BROKER_ID_NOT_REGISTERED');
  });

  test('controllers can register and unregister', () => {
    const harness = new ControllerHarness();
    const registration = {
      controllerId: 7,
      incarnationId: uuid(7),
      zkMigrationReady: false,
      listeners: [{ name: 'CONTROLLER', host: 'h', port: 9093, securityProtocol: 0 }],
      features: features(7, 33),
    };
    const listeners = [{ name: 'X', host: 'h', port: 1, securityProtocol: 9 }];
    const invalid = harness.request(ControllerRegistration, { ...registration, listeners });
    expect(errorName(invalid.errorCode)).toBe('INVALID_REGISTRATION');
    const success = { errorCode: 0, errorMessage: null };
    expect(harness.request(ControllerRegistration, registration)).toMatchObject(success);
    expect(harness.image.controllers.get(7)?.isZooKeeperMigrationReady).toBe(false);
    expect(harness.image.controllers.get(7)?.endpoints[0]?.port).toBe(9093);
    expect(harness.request(UnregisterController, { controllerId: 7 })).toMatchObject(success);
    const again = harness.request(UnregisterController, { controllerId: 7 });
    expect(errorName(again.errorCode)).toBe('CONTROLLER_ID_NOT_REGISTERED');
    const old = new ControllerHarness({}, 14);
    expect(errorName(old.request(ControllerRegistration, registration).errorCode)).toBe(
      'UNSUPPORTED_VERSION',
    );
  });

  test.each([
    ['the active controller', 1, 33, 'INVALID_REQUEST'],
    ['a controller before metadata.version 33', 7, 32, 'UNSUPPORTED_VERSION'],
  ])('of %s is rejected', (_, controllerId, version, code) => {
    const harness = new ControllerHarness({}, version);
    expect(errorName(harness.request(UnregisterController, { controllerId }).errorCode)).toBe(code);
  });
});

describe('producer ids', () => {
  test('are allocated in blocks of 1000, only to brokers with a valid epoch', () => {
    const harness = new ControllerHarness().withBrokers(1);
    const brokerEpoch = harness.image.broker(1)?.epoch ?? -1;
    const ask = () => harness.request(AllocateProducerIds, { brokerId: 1, brokerEpoch });
    expect(ask()).toMatchObject({ errorCode: 0, producerIdStart: 0, producerIdLen: 1000 });
    expect(ask()).toMatchObject({ errorCode: 0, producerIdStart: 1000, producerIdLen: 1000 });
    const stale = harness.request(AllocateProducerIds, { brokerId: 1, brokerEpoch: 0 });
    expect(errorName(stale.errorCode)).toBe('STALE_BROKER_EPOCH');
  });
});
