import { type ControllerLog, QuorumController } from '../../src/controller/controller';
import { waitsForBrokers } from '../../src/controller/request-handlers';
import { MetadataVisibility } from '../../src/controller/visibility';
import { MetadataImage } from '../../src/metadata/image/image';
import type { MetadataRecord } from '../../src/metadata/records/metadata-record';
import { silentLogger } from '../../src/platform/logging/logger';
import type { RequestOf } from '../../src/protocol/api';
import { AllocateProducerIds } from '../../src/protocol/apis/allocate-producer-ids';
import { AlterConfigs } from '../../src/protocol/apis/alter-configs';
import { AlterPartition } from '../../src/protocol/apis/alter-partition';
import { AlterPartitionReassignments } from '../../src/protocol/apis/alter-partition-reassignments';
import { BrokerHeartbeat } from '../../src/protocol/apis/broker-heartbeat';
import { CreateAcls } from '../../src/protocol/apis/create-acls';
import { CreatePartitions } from '../../src/protocol/apis/create-partitions';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DeleteAcls } from '../../src/protocol/apis/delete-acls';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { ElectLeaders } from '../../src/protocol/apis/elect-leaders';
import { IncrementalAlterConfigs } from '../../src/protocol/apis/incremental-alter-configs';
import { ListPartitionReassignments } from '../../src/protocol/apis/list-partition-reassignments';
import { withDefaults } from '../../src/protocol/codec/codec';
import { Errors, errorName } from '../../src/protocol/errors';
import { AppendRejected } from '../../src/state-machine/machine';
import { level, uuid } from '../metadata/record-builders';
import { ManualClock, settled } from '../support/manual-context';
import { ControllerHarness, SETTINGS } from './controller-harness';

class Log implements ControllerLog {
  readonly records: MetadataRecord[] = [];
  highWatermark = 0;
  lastEpoch: number | undefined;
  rejection: AppendRejected | undefined;

  append(epoch: number, records: readonly MetadataRecord[]): number {
    if (this.rejection !== undefined) throw this.rejection;
    this.lastEpoch = epoch;
    this.records.push(...records);
    return this.records.length - records.length;
  }

  get endOffset(): number {
    return this.records.length;
  }
}

class TestController {
  readonly log = new Log();
  readonly clock = new ManualClock();
  readonly visible: number[] = [];
  show: (() => void) | undefined;
  readonly controller = new QuorumController({
    settings: SETTINGS,
    log: this.log,
    bootstrap: () => [level('metadata.version', 33)],
    now: () => this.clock.now(),
    random: { below: () => 0, uuid: () => uuid(1) },
    quorum: () => ({ voters: [1], kraftVersion: 1, upgradeKraftVersion: () => 'NONE' }),
    timers: this.clock,
    logger: silentLogger,
    visible: (offset) => {
      this.visible.push(offset);
      return new Promise((resolve) => {
        this.show = resolve;
      });
    },
    failed: (error) => {
      throw error;
    },
  });

  lead(): this {
    this.controller.activate(3, {
      image: MetadataImage.empty,
      hasOpenTransaction: false,
      registrationOffsets: new Map(),
    });
    return this;
  }

  /** Takes over a committed log in which broker 1 leads the topic `old`, and broker 2 follows. */
  takeOver(): this {
    const previous = new ControllerHarness().withBrokers(1, 2);
    previous.createTopic('old', [1, 2]);
    this.log.records.push(...previous.records);
    this.commit();
    this.controller.activate(4, {
      image: previous.image,
      hasOpenTransaction: false,
      registrationOffsets: new Map(),
    });
    return this;
  }

  broker(id: number) {
    const broker = this.controller.machine?.state.image.broker(id);
    if (broker === undefined) throw new Error(`there is no broker ${id}`);
    return broker;
  }

  heartbeat(brokerId: number, wantShutDown: boolean, brokerEpoch = this.broker(brokerId).epoch) {
    const draft = {
      brokerId,
      brokerEpoch,
      currentMetadataOffset: 0,
      wantFence: false,
      wantShutDown,
    };
    const request = withDefaults(BrokerHeartbeat.request, draft) as RequestOf<
      typeof BrokerHeartbeat
    >;
    return this.controller.request(BrokerHeartbeat, request, {
      apiVersion: 1,
      principal: 'User:ANONYMOUS',
    });
  }

  commit(): void {
    this.log.highWatermark = this.log.endOffset;
    this.controller.onHighWatermarkUpdated();
  }

  create(name: string, skipsVisibility = false) {
    const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const request = withDefaults(CreateTopics.request, { topics }) as RequestOf<
      typeof CreateTopics
    >;
    const client = { apiVersion: 7, principal: 'User:ANONYMOUS', skipsVisibility };
    const responses: string[] = [];
    void this.controller.request(CreateTopics, request, client).then((response) => {
      responses.push(errorName(response.topics[0]?.errorCode ?? 0));
    });
    return responses;
  }
}

describe('the controller', () => {
  test('rejects requests while it is not active', async () => {
    const responses = new TestController().create('t');
    await settled();
    expect(responses).toEqual(['NOT_CONTROLLER']);
  });

  test('writes the bootstrap records, and responds when records are committed and visible', async () => {
    const setup = new TestController().lead();
    expect(setup.log.records.map(({ type }) => type)).toEqual([
      'BeginTransactionRecord',
      'FeatureLevelRecord',
      'EndTransactionRecord',
    ]);
    const responses = setup.create('t');
    await settled();
    expect(responses).toEqual([]);
    setup.commit();
    await settled();
    expect(setup.visible).toEqual([2]);
    expect(responses).toEqual([]);
    setup.show?.();
    await settled();
    expect(responses).toEqual(['INVALID_REPLICATION_FACTOR']);
  });

  test('does not wait for the brokers if a request is about reassignments', async () => {
    const setup = new TestController().lead();
    const request = { topics: null, timeoutMs: 1000 };
    const client = { apiVersion: 0, principal: 'User:ANONYMOUS' };
    const response = setup.controller.request(ListPartitionReassignments, request, client);
    setup.commit();
    expect(await response).toMatchObject({ errorCode: Errors.NONE, topics: [] });
    expect(setup.visible).toEqual([]);
  });

  test('rejects pending requests when it is deactivated', async () => {
    const setup = new TestController().lead();
    const responses = setup.create('t');
    setup.controller.deactivate();
    await settled();
    expect(responses).toEqual(['NOT_CONTROLLER']);
    expect(setup.controller.isActive).toBe(false);
  });

  test.each([
    ['too-large', 'POLICY_VIOLATION'],
    ['invalid', 'INVALID_REQUEST'],
    ['not-leader', 'NOT_CONTROLLER'],
    ['storage', 'NOT_CONTROLLER'],
    ['not-enough-replicas', 'NOT_CONTROLLER'],
  ] as const)(
    'does not change its state if the log rejects the records as %s',
    async (rejection, code) => {
      const setup = new TestController().takeOver();
      setup.log.rejection = new AppendRejected(rejection, 'the test rejects it');
      const responses = setup.create('t');
      await settled();
      expect(responses).toEqual([code]);
      expect(setup.controller.machine?.state.image.topicCount).toBe(1);
    },
  );

  test('appends in its epoch, and reveals a change only when its last record is committed', async () => {
    const setup = new TestController().takeOver();
    const responses = [setup.create('t', true), setup.create('t', true)];
    expect(setup.log.lastEpoch).toBe(4);
    setup.log.highWatermark = setup.log.endOffset - 1;
    setup.controller.onHighWatermarkUpdated();
    await settled();
    expect(responses.flat()).toEqual([]);
    setup.commit();
    await settled();
    expect(responses.flat()).toEqual(['NONE', 'TOPIC_ALREADY_EXISTS']);
  });

  test('waits 30 seconds for a commit', async () => {
    const setup = new TestController().lead();
    const responses = setup.create('t');
    await setup.clock.advance(29_999);
    expect(responses).toEqual([]);
    await setup.clock.advance(1);
    expect(responses).toEqual(['REQUEST_TIMED_OUT']);
  });

  test('rejects the requests of its previous epoch when it is activated again', async () => {
    const setup = new TestController().lead();
    const responses = setup.create('t');
    setup.lead();
    await settled();
    expect(responses).toEqual(['NOT_CONTROLLER']);
    expect(setup.controller.isActive).toBe(true);
  });

  test('writes records without a request only while it is active', () => {
    const { controller, log } = new TestController().lead();
    controller.write([level('share.version', 1)]);
    controller.deactivate();
    controller.write([level('share.version', 2)]);
    controller.onMetadataApplied(1, 0);
    expect(log.records.at(-1)).toEqual(level('share.version', 1));
  });

  test('fences a lost broker once and ends its session, but only in its current epoch', () => {
    const setup = new TestController().takeOver();
    const { controller, log } = setup;
    const { epoch } = setup.broker(1);
    const before = log.endOffset;
    controller.onBrokerLost(1, epoch - 1);
    controller.onBrokerLost(1, epoch + 1);
    controller.onBrokerLost(9, epoch);
    expect(log.endOffset).toBe(before);
    expect(controller.machine?.soft.get(1)?.contactMs).toBe(0);
    controller.onBrokerLost(1, epoch);
    controller.onBrokerLost(1, epoch);
    expect(log.records.slice(before)).toMatchObject([
      { value: { leader: 2 } },
      { value: { brokerId: 1, fenced: 1 } },
    ]);
    expect(controller.machine?.soft.get(1)?.contactMs).toBeUndefined();
  });

  test.each([
    [0, true],
    [1, false],
  ])(
    'delays a shutdown heartbeat; if a broker then lacks %d records, it answers %s',
    async (missing, shouldShutDown) => {
      const setup = new TestController().takeOver();
      const response = setup.heartbeat(1, true);
      const movedAt = setup.log.endOffset - 1;
      setup.commit();
      await settled();
      expect(setup.visible).toEqual([movedAt]);
      setup.controller.onMetadataApplied(2, movedAt - missing);
      setup.show?.();
      await settled();
      setup.commit();
      expect(await response).toMatchObject({ shouldShutDown });
    },
  );

  test('does not delay other heartbeats', async () => {
    const setup = new TestController().takeOver();
    const responses = [
      setup.heartbeat(1, false),
      setup.heartbeat(1, true, 0),
      setup.heartbeat(2, true),
    ];
    setup.commit();
    await settled();
    expect(setup.visible).toEqual([]);
    expect(await Promise.all(responses)).toMatchObject([
      { shouldShutDown: false },
      { errorCode: Errors.STALE_BROKER_EPOCH },
      { shouldShutDown: true },
    ]);
  });

  test('does not turn a bug into an error response', () => {
    const harness = new ControllerHarness().withBrokers(1);
    const allows = () => {
      throw new TypeError('a bug');
    };
    harness.client = { partitionQuota: { allows } };
    expect(() => harness.createTopic('t', [1])).toThrow(TypeError);
  });
});

describe('waiting until brokers have applied a change', () => {
  const setup = () => {
    const clock = new ManualClock();
    let unfenced = [1, 2];
    const visibility = new MetadataVisibility({
      timeoutMs: 1000,
      timers: clock,
      unfenced: () => unfenced,
    });
    return {
      visibility,
      clock,
      fence: (...left: number[]) => {
        unfenced = left;
        visibility.brokersChanged();
      },
    };
  };
  const watch = (wait: Promise<void> | undefined) => {
    const seen = { isOver: wait === undefined };
    void wait?.then(() => {
      seen.isOver = true;
    });
    return seen;
  };

  test('waits until every unfenced broker has reported the offset', async () => {
    const { visibility } = setup();
    const seen = watch(visibility.wait(5));
    visibility.report(1, 9);
    visibility.report(2, 4);
    await settled();
    expect(seen.isOver).toBe(false);
    visibility.report(2, 5);
    await settled();
    expect(seen.isOver).toBe(true);
    expect(visibility.wait(5)).toBeUndefined();
    expect(visibility.wait(6)).toBeDefined();
  });

  test('does not wait for a fenced broker', async () => {
    const { visibility, fence } = setup();
    const seen = watch(visibility.wait(5));
    visibility.report(1, 5);
    fence(1);
    await settled();
    expect(seen.isOver).toBe(true);
  });

  test('stops waiting after the timeout', async () => {
    const { visibility, clock } = setup();
    const seen = watch(visibility.wait(5));
    await clock.advance(999);
    expect(seen.isOver).toBe(false);
    await clock.advance(1);
    expect(seen.isOver).toBe(true);
  });

  test('keeps a timer only while it waits', () => {
    const { visibility, clock } = setup();
    watch(visibility.wait(0));
    expect(clock.pendingTimers).toBe(1);
    for (const broker of [1, 2]) visibility.report(broker, 0);
    expect(clock.pendingTimers).toBe(0);
  });

  test('remembers the highest offset of each broker until it is reset', () => {
    const { visibility } = setup();
    for (const broker of [1, 2]) visibility.report(broker, 5);
    visibility.report(1, 4);
    expect(visibility.wait(5)).toBeUndefined();
    visibility.reset();
    expect(visibility.wait(5)).toBeDefined();
  });

  test('applies to the changes of clients, but not to those of nodes', () => {
    const ofClients = [
      DeleteTopics,
      CreatePartitions,
      AlterConfigs,
      IncrementalAlterConfigs,
      CreateAcls,
      DeleteAcls,
      ElectLeaders,
    ];
    const others = [AlterPartition, AllocateProducerIds, AlterPartitionReassignments];
    expect([...ofClients, ...others].filter(waitsForBrokers)).toEqual(ofClients);
  });
});
