/** The share coordinator without a node. The expected records and errors are those of Kafka 4.4. */
import { monotonicMs, wallMs } from '../../../src/base/times';
import type { MetadataImage } from '../../../src/metadata/image/image';
import { Errors } from '../../../src/protocol/errors';
import {
  CLEANUP_TIMER,
  type FieldsOf,
  MAX_STATE_BATCHES,
  type Operation,
  shareMachine,
} from '../../../src/share/coordinator/coordinator';
import { SHARE_RECORDS } from '../../../src/share/coordinator/records';
import type { ShareRecord } from '../../../src/share/coordinator/state';
import { mergeBatches } from '../../../src/share/coordinator/state-batches';
import type { StateBatch, StateChange } from '../../../src/share/persister';
import type { Decision, Ticket } from '../../../src/state-machine/machine';
import { recordCodec } from '../../../src/state-machine/record-codec';
import { testSettings } from '../../support/settings';

const KEY = { groupId: 'g', topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition: 0 };
const OTHER = { ...KEY, groupId: 'other' };
const COLD_MS = 300_000;
const STORED = { isStored: true };
const codec = recordCodec(SHARE_RECORDS);

const batch = (firstOffset: number, lastOffset: number, deliveryState = 2, deliveryCount = 1) => ({
  firstOffset,
  lastOffset,
  deliveryState,
  deliveryCount,
});
const change = (fields: Partial<StateChange> = {}): StateChange => ({
  stateEpoch: 1,
  leaderEpoch: 0,
  startOffset: 0,
  deliveryCompleteCount: 0,
  stateBatches: [],
  ...fields,
});

class Story {
  readonly log: ShareRecord[] = [];
  readonly #machine;
  timeMs = 1_000;
  hasTopic = true;

  constructor(updatesPerSnapshot = 500) {
    const name = 'share.coordinator.snapshot.update.records.per.snapshot';
    this.#machine = shareMachine(testSettings({ [name]: String(updatesPerSnapshot) }));
  }

  get coordinator() {
    return this.#machine.decider;
  }

  get now() {
    const partition = (_: string, index: number) => (this.hasTopic && index < 2 ? {} : undefined);
    const image = { partition } as unknown as MetadataImage;
    return { nowMs: monotonicMs(this.timeMs), wallMs: wallMs(this.timeMs), image };
  }

  call<Name extends Operation>(operation: Name, fields: FieldsOf<Name>, key = KEY): unknown {
    const decision = this.coordinator.handle(operation, key, fields, 1 as Ticket, this.now);
    const [effect] = this.apply(decision).effects;
    return effect?.kind === 'respond' && effect.response;
  }

  initialize(key = KEY, stateEpoch = 1, startOffset = 0): this {
    expect(this.call('initialize', { stateEpoch, startOffset }, key)).toEqual(STORED);
    return this;
  }

  /** Replays what a coordinator would read from the log. */
  apply<D extends Pick<Decision<ShareRecord>, 'records'>>(decision: D): D {
    for (const written of decision.records) {
      const { key, value } = codec.encode(written);
      const { record } = codec.decode(key, value) as { record: ShareRecord };
      this.#machine.state.replay(record, { offset: this.log.push(record) - 1 });
    }
    return decision;
  }

  fire(timer: string, partBytes = 100_000) {
    return this.apply(this.coordinator.onTimer(timer, { ...this.now, partBytes }));
  }
}

describe('state batches', () => {
  test('the higher count wins, then the higher state, and not the later write', () => {
    const stored = [batch(0, 9, 0, 2)];
    expect(mergeBatches(stored, [batch(0, 3, 2, 1), batch(8, 12, 4, 2)], 2)).toEqual([
      batch(2, 7, 0, 2),
      batch(8, 12, 4, 2),
    ]);
  });

  test('any batches in any order give what a table of all offsets gives', () => {
    let seed = 1;
    const below = (limit: number) => {
      seed = (seed * 48_271) % 0x7fff_ffff;
      return seed % limit;
    };
    // Some of them end before they begin.
    const some = () =>
      Array.from({ length: below(8) }, () => below(30)).map((first) =>
        batch(first, first + below(8) - 2, below(3) * 2, below(2)),
      );
    for (let round = 0; round < 500; round++) {
      const [first, second, startOffset] = [some(), some(), below(10) - 1];
      const expected: StateBatch[] = [];
      for (let offset = startOffset; offset < 40; offset++) {
        const [best] = [...first, ...second]
          .filter((one) => one.firstOffset <= offset && offset <= one.lastOffset)
          .sort((a, b) => b.deliveryCount - a.deliveryCount || b.deliveryState - a.deliveryState);
        if (best === undefined) continue;
        const last = expected.at(-1);
        const continues =
          last?.lastOffset === offset - 1 &&
          last.deliveryState === best.deliveryState &&
          last.deliveryCount === best.deliveryCount;
        const firstOffset = continues ? (expected.pop() as StateBatch).firstOffset : offset;
        expected.push({ ...best, firstOffset, lastOffset: offset });
      }
      expect(mergeBatches(mergeBatches([], first, -1), second, startOffset)).toEqual(expected);
    }
  });

  test('the size of a range costs nothing', () => {
    const last = Number.MAX_SAFE_INTEGER;
    expect(mergeBatches([batch(0, last, 0)], [batch(5, last)], 1)).toEqual([
      batch(1, 4, 0),
      batch(5, last),
    ]);
  });
});

describe('records', () => {
  test('updates hold only the changes, and have the epoch of their snapshot', () => {
    const story = new Story(2).initialize(KEY, 1, -1);
    for (const at of [1, 3, 5, 7]) story.call('write', change({ stateBatches: [batch(at, at)] }));
    const summaries = story.log.map(({ type, value }) => [
      type,
      value?.snapshotEpoch,
      value?.stateBatches.map(({ firstOffset }) => firstOffset),
    ]);
    expect(summaries).toEqual([
      ['ShareSnapshot', 0, []],
      ['ShareUpdate', 0, [1]],
      ['ShareUpdate', 0, [3]],
      ['ShareSnapshot', 1, [1, 3, 5]],
      ['ShareUpdate', 1, [7]],
    ]);
    expect(story.log[0]?.value).toMatchObject({ startOffset: -1, deliveryCompleteCount: -1 });
  });

  test('the start offset never decreases, and the count belongs to the highest one', () => {
    const story = new Story().initialize();
    const progressAfter = (startOffset: number, deliveryCompleteCount: number) => {
      story.call('write', change({ startOffset, deliveryCompleteCount }));
      return Object.values(story.call('readSummary', {}) as object).slice(2);
    };
    expect(progressAfter(5, 3)).toEqual([5, 3]);
    expect(progressAfter(4, 9)).toEqual([5, 3]);
    expect(progressAfter(5, 2)).toEqual([5, 3]);
    expect(progressAfter(5, 4)).toEqual([5, 4]);
    expect(progressAfter(9, 0)).toEqual([9, 0]);
  });

  test('initializing clears the states, also with the same epoch, which Kafka uses for a reset', () => {
    const story = new Story().initialize();
    story.call('write', change({ startOffset: 5, stateBatches: [batch(6, 7)] }));
    story.initialize(KEY, 1, 2);
    const empty = { stateEpoch: 1, startOffset: 2, stateBatches: [] };
    expect(story.call('read', { leaderEpoch: 0 })).toEqual(empty);
    expect(story.log.at(-1)?.value).toMatchObject({ snapshotEpoch: 1, deliveryCompleteCount: 0 });
  });

  test('deleting writes one tombstone, and leaves neither state nor fences', () => {
    const story = new Story().initialize(KEY, 7);
    story.call('read', { leaderEpoch: 4 });
    for (const _ of [1, 2]) expect(story.call('delete', {})).toEqual(STORED);
    expect(story.log.slice(2)).toMatchObject([{ type: 'ShareSnapshot', key: KEY, value: null }]);
    expect(story.call('readSummary', {})).toMatchObject({ startOffset: -1, stateEpoch: 0 });
    expect(story.initialize().call('write', change())).toEqual(STORED);
  });

  test('an update with -1, as Kafka 4.1 writes it, keeps the start offset and the leader epoch', () => {
    const story = new Story().initialize(KEY, 1, 5);
    const value = { ...change({ startOffset: -1, leaderEpoch: -1 }), snapshotEpoch: 0 };
    story.apply({ records: [{ type: 'ShareUpdate', key: KEY, value }] });
    expect(story.call('readSummary', {})).toMatchObject({ startOffset: 5, leaderEpoch: 0 });
  });

  test('a response waits for the records that it shows', () => {
    const { coordinator, now } = new Story().initialize().initialize(OTHER);
    expect(coordinator.handle('readSummary', OTHER, {}, 1 as Ticket, now).readsAt).toBe(1);
    expect(coordinator.firstNeededOffset(1 as Ticket).readsAt).toBe(1);
    const fenced = change({ stateEpoch: 0 });
    expect(coordinator.handle('write', OTHER, fenced, 1 as Ticket, now).readsAt).toBe(1);
  });
});

describe('errors', () => {
  test('only a read stores a new leader epoch, and it fences the old leader even after a reset', () => {
    const story = new Story().initialize();
    story.call('write', change({ leaderEpoch: 9 }));
    expect(story.call('write', change())).toEqual(STORED);
    story.call('read', { leaderEpoch: 3 });
    const { length } = story.log;
    story.call('read', { leaderEpoch: 3 });
    expect(story.log).toHaveLength(length);
    const fenced = { errorCode: Errors.FENCED_LEADER_EPOCH };
    expect(story.call('write', change({ leaderEpoch: 2 }))).toMatchObject(fenced);
    expect(story.initialize().call('read', { leaderEpoch: 2 })).toMatchObject(fenced);
    expect(story.call('write', change({ leaderEpoch: 2 }))).toMatchObject(fenced);
    // The reset has stored the epoch 0, so the current leader stores its own again.
    story.call('read', { leaderEpoch: 3 });
    expect(story.call('readSummary', {})).toMatchObject({ leaderEpoch: 3 });
  });

  test.each([0, 500])('with %i updates per snapshot, each record keeps both fences', (updates) => {
    const story = new Story(updates).initialize(KEY, 2);
    story.call('read', { leaderEpoch: 3 });
    story.initialize(KEY, 4);
    const progress = { startOffset: 5, deliveryCompleteCount: 2 };
    const stateBatches = [batch(6, 7)];
    const write = (stateEpoch: number, leaderEpoch: number) =>
      story.call('write', { ...progress, stateBatches, stateEpoch, leaderEpoch });
    expect([write(9, 3), write(4, 3)]).toEqual([STORED, STORED]);
    expect([write(4, 2), write(3, 3)]).toMatchObject([
      { errorCode: Errors.FENCED_LEADER_EPOCH },
      { errorCode: Errors.FENCED_STATE_EPOCH },
    ]);
    // A new leader changes nothing but the leader epoch.
    for (const leaderEpoch of [7, 8]) {
      const state = { stateEpoch: 4, startOffset: 5, stateBatches };
      expect(story.call('read', { leaderEpoch })).toEqual(state);
    }
    expect(story.call('readSummary', {})).toEqual({ ...progress, stateEpoch: 4, leaderEpoch: 8 });
  });

  test.each(['read', 'write'] as const)('%s fails for the state of a deleted topic', (name) => {
    const story = new Story().initialize();
    story.hasTopic = false;
    const unknown = { errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION };
    expect([story.call(name, change()), story.log.length]).toMatchObject([unknown, 1]);
  });

  const { INVALID_REQUEST: INVALID, FENCED_STATE_EPOCH, UNKNOWN_TOPIC_OR_PARTITION } = Errors;
  test.each<[Operation, object, object, number, string]>([
    ['write', { stateEpoch: 0 }, {}, FENCED_STATE_EPOCH, 'Epoch 0 is outdated'],
    ['initialize', { stateEpoch: 0 }, {}, FENCED_STATE_EPOCH, 'Epoch 0 is outdated'],
    ['initialize', { stateEpoch: -1 }, {}, INVALID, 'The state epoch is negative'],
    ['write', { stateEpoch: -1 }, {}, INVALID, 'The state epoch is negative'],
    ['write', { leaderEpoch: -1 }, {}, INVALID, 'The leader epoch is negative'],
    ['read', { leaderEpoch: -1 }, {}, INVALID, 'The leader epoch is negative'],
    ['delete', {}, { partition: -1 }, INVALID, 'The partition id is negative'],
    ['read', {}, { partition: 2 }, INVALID, 'has no state yet'],
    ['write', {}, { partition: 1 }, INVALID, 'has no state yet'],
    ['initialize', {}, { partition: 2 }, UNKNOWN_TOPIC_OR_PARTITION, 'does not host'],
    ['delete', {}, { partition: 2 }, UNKNOWN_TOPIC_OR_PARTITION, 'does not host'],
    ['readSummary', {}, { partition: 2 }, UNKNOWN_TOPIC_OR_PARTITION, 'does not host'],
  ])('%s with %j for %j fails with %i and writes nothing', (name, fields, key, errorCode, text) => {
    const story = new Story().initialize();
    const errorMessage = expect.stringContaining(text);
    expect(story.call(name, change(fields), { ...KEY, ...key })).toEqual({
      errorCode,
      errorMessage,
    });
    expect(story.log).toHaveLength(1);
  });

  test('the batches of a share partition have a limit, but its start offset can still move', () => {
    const story = new Story().initialize();
    const stateBatches = Array.from({ length: MAX_STATE_BATCHES }, (_, at) =>
      batch(2 * at, 2 * at),
    );
    expect(story.call('write', change({ stateBatches }))).toEqual(STORED);
    const more = { stateBatches: [batch(1e9, 1e9)] };
    const tooMany = { errorCode: Errors.UNKNOWN_SERVER_ERROR };
    expect(story.call('write', change(more))).toMatchObject(tooMany);
    expect(story.call('write', change({ ...more, startOffset: 1 }))).toEqual(STORED);
  });
});

describe('pruning', () => {
  test('an idle share partition gets one new snapshot, so that the log can be cut', () => {
    const story = new Story().initialize().initialize(OTHER);
    story.call('write', change({ stateBatches: [batch(3, 4)] }));
    const next = { kind: 'set-timer', name: 'cold-snapshots', atMs: story.timeMs + COLD_MS };
    expect(story.coordinator.onLoaded(story.now).effects).toContainEqual(next);
    expect(story.fire('cold-snapshots')).toMatchObject({ records: [], effects: [next] });
    expect(story.coordinator.state.firstNeededOffset).toBe(0);
    story.timeMs += COLD_MS;
    const value = { snapshotEpoch: 1, createTimestamp: 1_000, writeTimestamp: story.timeMs };
    expect(story.fire('cold-snapshots').records).toMatchObject([
      { key: KEY, value: { ...value, stateBatches: [batch(3, 4)] } },
      { key: OTHER, value },
    ]);
    expect(story.coordinator.state.firstNeededOffset).toBe(3);
    story.timeMs += COLD_MS;
    expect(story.fire('cold-snapshots').records).toEqual([]);
  });

  test('a snapshot from the future counts as old, because the clock was wrong', () => {
    const story = new Story();
    story.timeMs += COLD_MS;
    story.initialize().call('write', change());
    story.timeMs -= COLD_MS;
    expect(story.fire('cold-snapshots').records).toHaveLength(1);
  });

  test('the log from any first needed offset on gives the same state as the whole log', () => {
    const story = new Story(3).initialize().initialize(OTHER);
    for (let at = 1; at < 30; at++) {
      const stateBatches = [batch(2 * at, 2 * at)];
      story.call('write', change({ startOffset: at, stateBatches }), at % 3 === 0 ? OTHER : KEY);
      const pruned = new Story();
      pruned.apply({ records: story.log.slice(story.coordinator.state.firstNeededOffset) });
      for (const key of [KEY, OTHER]) {
        const [whole, rest] = [story, pruned].map((one) => one.coordinator.state.get(key)?.value);
        expect(rest).toEqual(whole);
      }
    }
    expect(story.coordinator.state.firstNeededOffset).toBeGreaterThan(10);
  });

  test('the state of a deleted topic is removed in parts, and then keeps no record (KAFKA-19695)', () => {
    const story = new Story().initialize().initialize(OTHER);
    expect(story.fire(CLEANUP_TIMER).records).toEqual([]);
    story.hasTopic = false;
    const again = { kind: 'set-timer', name: CLEANUP_TIMER, atMs: story.timeMs };
    expect(story.coordinator.onLoaded(story.now).effects).toContainEqual(again);
    const [first, second] = [story.fire(CLEANUP_TIMER, 1), story.fire(CLEANUP_TIMER, 1)];
    expect(first).toMatchObject({ records: [{ key: KEY, value: null }], effects: [again] });
    expect(second).toMatchObject({ records: [{ key: OTHER, value: null }], effects: [] });
    expect(story.coordinator.state.firstNeededOffset).toBe(4);
  });
});
