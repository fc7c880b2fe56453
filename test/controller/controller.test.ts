import { monotonicMs, wallMs } from '../../src/base/times';
import { type ControllerLog, QuorumController } from '../../src/controller/controller';
import { PartitionIndexes } from '../../src/controller/partition-indexes';
import { MetadataVisibility } from '../../src/controller/visibility';
import { MetadataImage } from '../../src/metadata/image/image';
import type { MetadataRecord } from '../../src/metadata/records/metadata-record';
import { silentLogger } from '../../src/platform/logging/logger';
import type { RequestOf } from '../../src/protocol/api';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { ListPartitionReassignments } from '../../src/protocol/apis/list-partition-reassignments';
import { withDefaults } from '../../src/protocol/codec/codec';
import { Errors, errorName } from '../../src/protocol/errors';
import { AppendRejected } from '../../src/state-machine/machine';
import { level, uuid } from '../metadata/record-builders';
import { ControllerHarness, SETTINGS } from './controller-harness';

class Log implements ControllerLog {
  readonly records: MetadataRecord[] = [];
  highWatermark = 0;
  rejection: AppendRejected | undefined;

  append(_epoch: number, records: readonly MetadataRecord[]): number {
    if (this.rejection !== undefined) throw this.rejection;
    this.records.push(...records);
    return this.records.length - records.length;
  }

  get endOffset(): number {
    return this.records.length;
  }
}

class TestController {
  readonly log = new Log();
  readonly visible: number[] = [];
  show: (() => void) | undefined;
  readonly controller = new QuorumController({
    settings: SETTINGS,
    log: this.log,
    bootstrap: () => [level('metadata.version', 33)],
    now: () => ({ nowMs: monotonicMs(0), wallMs: wallMs(0) }),
    random: { below: () => 0, uuid: () => uuid(1) },
    quorum: () => ({ voters: [1], kraftVersion: 1, upgradeKraftVersion: () => 'NONE' }),
    timers: { setTimer: () => ({ cancel: () => undefined }) },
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

  commit(): void {
    this.log.highWatermark = this.log.endOffset;
    this.controller.onHighWatermarkUpdated();
  }

  create(name: string) {
    const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const request = withDefaults(CreateTopics.request, { topics }) as RequestOf<
      typeof CreateTopics
    >;
    const client = { apiVersion: 7, principal: 'User:ANONYMOUS' };
    const responses: string[] = [];
    void this.controller.request(CreateTopics, request, client).then((response) => {
      responses.push(errorName(response.topics[0]?.errorCode ?? 0));
    });
    return responses;
  }
}

const settled = async (): Promise<void> => {
  for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
};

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

  test('does not change its state if the log rejects the records', async () => {
    const harness = new ControllerHarness().withBrokers(1);
    const setup = new TestController();
    setup.log.records.push(...harness.records);
    setup.controller.activate(3, {
      image: harness.image,
      hasOpenTransaction: false,
      registrationOffsets: new Map(),
    });
    setup.log.rejection = new AppendRejected('too-large', 'too large');
    const responses = setup.create('t');
    await settled();
    expect(responses).toEqual(['POLICY_VIOLATION']);
    expect(setup.controller.machine?.state.image.topicCount).toBe(0);
  });
});

describe('waiting until brokers have applied a change', () => {
  const setup = () => {
    const due: (() => void)[] = [];
    let unfenced = [1, 2];
    const visibility = new MetadataVisibility({
      timeoutMs: 1000,
      timers: {
        setTimer: (_ms, callback) => {
          due.push(callback);
          return { cancel: () => undefined };
        },
      },
      unfenced: () => unfenced,
    });
    return {
      visibility,
      expire: () => due.shift()?.(),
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
    const { visibility, expire } = setup();
    const seen = watch(visibility.wait(5));
    expire();
    await settled();
    expect(seen.isOver).toBe(true);
  });
});

describe('partition indexes', () => {
  test('are the same after updates by deltas as when built from the image', () => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.createTopic('a.b', [1, 2], [2, 3], [3, 1]);
    harness.createTopic('c', [1, 2, 3]);
    harness.heartbeat(1, { wantFence: true });
    harness.heartbeat(2, { wantShutDown: true });
    harness.heartbeat(1);
    harness.createTopic('d', [1]);
    const fresh = new PartitionIndexes(harness.image);
    const kept = harness.machine.state.indexes;
    const list = (refs: Iterable<unknown>) => new Set([...refs].map((ref) => JSON.stringify(ref)));
    for (const node of [1, 2, 3]) {
      expect(list(kept.inIsr(node))).toEqual(list(fresh.inIsr(node)));
      expect(kept.leadsAny(node)).toBe(fresh.leadsAny(node));
      expect(list(kept.inDirectory(uuid(2000 + node)))).toEqual(
        list(fresh.inDirectory(uuid(2000 + node))),
      );
    }
    expect(list(kept.leaderless)).toEqual(list(fresh.leaderless));
    expect(list(kept.imbalanced)).toEqual(list(fresh.imbalanced));
    expect(kept.collidingWith('a_b')).toBe('a.b');
  });
});
