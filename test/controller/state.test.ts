import { InvariantError } from '../../src/base/invariant';
import { logLines } from '../../src/controller/log-lines';
import { PartitionIndexes } from '../../src/controller/partition-indexes';
import { ControllerState } from '../../src/controller/state';
import { ControllerStateMachine } from '../../src/controller/state-machine';
import { RESOURCE_TYPES } from '../../src/metadata/image/config-resources';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import { AppendRejected } from '../../src/state-machine/machine';
import {
  config,
  imageOf,
  level,
  partition,
  registered,
  topic,
  uuid,
} from '../metadata/record-builders';
import { ControllerHarness, SETTINGS } from './controller-harness';

const BEGIN = metadataRecord('BeginTransactionRecord', 0, { name: 'test' });
const END = metadataRecord('EndTransactionRecord', 0, {});
const ABORT = metadataRecord('AbortTransactionRecord', 0, { reason: 'test' });

const removedTopic = (id: number) => metadataRecord('RemoveTopicRecord', 0, { topicId: uuid(id) });

/** The state after these records, of which the first has offset 1. */
function stateAfter(
  records: readonly MetadataRecord[],
  hasOpenTransaction = false,
): ControllerState {
  const image = imageOf([level('metadata.version', 33)]);
  const state = new ControllerState({
    image,
    hasOpenTransaction,
    registrationOffsets: new Map([[9, 0]]),
  });
  for (const [index, record] of records.entries()) state.replay(record, { offset: 1 + index });
  return state;
}

describe('the state of the controller', () => {
  test('knows the offset of the newest registration of each registered broker', () => {
    const removed = metadataRecord('UnregisterBrokerRecord', 0, { brokerId: 2, brokerEpoch: 102 });
    const state = stateAfter([registered(1), registered(2), registered(1), removed]);
    expect([1, 2, 9].map((id) => state.registrationOffset(id))).toEqual([3, undefined, 0]);
  });

  test('rejects records that cannot be replayed, and applies nothing while it checks them', () => {
    const state = stateAfter([]);
    state.check([BEGIN, topic('t', 1), partition(1, 0, [1]), END]);
    expect(() => state.check([partition(1, 0, [1])])).toThrow(AppendRejected);
    expect(state.image.topicCount).toBe(0);
  });
});

describe('a metadata transaction', () => {
  test.each([
    ['keeps its changes when it ends', END, true],
    ['loses its changes when it is aborted', ABORT, false],
  ])('%s', (_, last, isKept) => {
    const state = stateAfter([
      topic('before', 1),
      BEGIN,
      topic('t', 2),
      partition(2, 0, [1]),
      last,
    ]);
    expect(state.hasOpenTransaction).toBe(false);
    expect(state.indexes.leadsAny(1)).toBe(isKept);
    expect(state.image.topicCount).toBe(isKept ? 2 : 1);
  });

  test('that the previous controller left open is aborted', () => {
    const { image, now } = new ControllerHarness();
    const committed = { image, hasOpenTransaction: true, registrationOffsets: new Map() };
    const machine = new ControllerStateMachine(committed, SETTINGS, []);
    expect(machine.onLoaded(now).records).toMatchObject([{ type: ABORT.type }]);
    expect(stateAfter([ABORT], true).image.metadataVersion).toBe(33);
  });

  test('cannot be nested, or end before it begins', () => {
    for (const records of [[BEGIN, BEGIN], [END], [ABORT]]) {
      expect(() => stateAfter(records)).toThrow(InvariantError);
    }
  });

  test.each([
    [10_000, 13, []],
    [10_001, 13, [BEGIN.type, END.type]],
    [10_001, 12, []],
  ])('around %d records with metadata.version %d consists of %j', (count, version, markers) => {
    const harness = new ControllerHarness({}, version);
    const noOp = metadataRecord('NoOpRecord', 0, {});
    const records = harness.recordsDuring(() => harness.write(...Array(count).fill(noOp)));
    expect(records.filter((record) => record !== noOp).map(({ type }) => type)).toEqual(markers);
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

  test('contain exactly the matching partitions, until their topic is deleted', () => {
    const harness = new ControllerHarness().write(
      topic('t', 1),
      partition(1, 0, [1, 2]),
      partition(1, 1, [1, 2]),
      partition(1, 2, [2, 3], { addingReplicas: [3] }),
    );
    const contents = () => {
      const { indexes } = harness.machine.state;
      const sets = [
        indexes.inIsr(1),
        indexes.inElr(1),
        indexes.leaderless,
        indexes.imbalanced,
        indexes.reassigning,
      ];
      return sets.map((set) => [...set].map(({ index }) => index));
    };
    expect(contents()).toEqual([[0, 1], [], [], [], [2]]);
    const offline = { leader: -1, isr: [], eligibleLeaderReplicas: [1] };
    harness.write(
      metadataRecord('PartitionChangeRecord', 2, { topicId: uuid(1), partitionId: 1, ...offline }),
    );
    expect(contents()).toEqual([[0], [1], [1], [1], [2]]);
    harness.write(removedTopic(1));
    expect(contents().flat()).toEqual([]);
  });

  test.each([
    [1, 'a_b_c'],
    [2, 'a.b.c'],
  ])('still find a collision after topic %d of two is deleted', (id, remaining) => {
    const harness = new ControllerHarness()
      .write(topic('a.b.c', 1), topic('a_b_c', 2))
      .newController();
    harness.write(removedTopic(id));
    expect(harness.machine.state.indexes.collidingWith('a.b_c')).toBe(remaining);
  });
});

describe('the log line of a record', () => {
  const linesOf = (...records: MetadataRecord[]) =>
    logLines(
      records,
      stateAfter([
        topic('t', 1),
        partition(1, 0, [1]),
        partition(1, 1, [1, 2]),
        partition(1, 2, [1, 2]),
      ]).image,
    );
  const brokerChange = (change: object) =>
    metadataRecord('BrokerRegistrationChangeRecord', 3, {
      brokerId: 1,
      brokerEpoch: 1,
      fenced: 0,
      ...change,
    });
  const election = (partitionId: number, leaderRecoveryState: number) =>
    metadataRecord('PartitionChangeRecord', 2, {
      topicId: uuid(1),
      partitionId,
      leader: 1,
      leaderRecoveryState,
    });

  test.each([
    ['info', /registered/, registered(1), { brokerId: 1, brokerEpoch: 101 }],
    ['info', / fenced/, brokerChange({ fenced: 1 }), { brokerId: 1 }],
    ['info', /unfenced/, brokerChange({ fenced: -1 }), { brokerId: 1 }],
    ['info', /shutdown/, brokerChange({ inControlledShutdown: 1 }), { brokerId: 1 }],
    ['warn', /offline/, brokerChange({ logDirs: [uuid(1)] }), { brokerId: 1 }],
    ['info', /created/, topic('u', 2), { topic: 'u' }],
    ['info', /deleted/, removedTopic(1), { topic: 't' }],
    ['info', /feature/, level('share.version', 1), { feature: 'share.version' }],
    ['info', /setting/, config(RESOURCE_TYPES.topic, 't', 'flush.ms', null), { isSet: false }],
    [
      'info',
      /token/,
      metadataRecord('RemoveDelegationTokenRecord', 0, { tokenId: 'a' }),
      { tokenId: 'a' },
    ],
    ['info', /unclean/, election(0, 1), { topics: ['t'], partitions: 1 }],
    ['warn', /unclean/, election(1, 1), { topics: ['t'], partitions: 1 }],
  ])('has the level %s for %s, and names its subject', (logLevel, event, record, fields) => {
    expect(linesOf(record)).toMatchObject([
      { level: logLevel, event: expect.stringMatching(event), fields },
    ]);
  });

  test('counts unclean elections, separately for partitions with a single replica', () => {
    expect(linesOf(election(1, 1), election(0, 1), election(2, 1))).toMatchObject([
      { level: 'warn', fields: { partitions: 2, topics: ['t'], risk: 'records may be lost' } },
      { level: 'info', fields: { partitions: 1, topics: ['t'] } },
    ]);
  });

  test('is omitted for routine changes', () => {
    expect(linesOf(election(1, -1), brokerChange({ cordonedLogDirs: [] }))).toEqual([]);
  });

  test('does not contain the value of a setting', () => {
    const lines = linesOf(config(RESOURCE_TYPES.broker, '1', 'ssl.key.password', 'secret'));
    expect(lines).toMatchObject([{ fields: { name: 'ssl.key.password', isSet: true } }]);
    expect(JSON.stringify(lines)).not.toContain('secret');
  });
});
