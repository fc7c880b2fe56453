/** Bugs in share groups. Each rule of the simulator has at least one that only this rule finds. */
import { StatePersister } from '../../../src/broker/share/persister';
import { LeaderSharePartition } from '../../../src/server/share/leader-share-partition';
import { ShareState } from '../../../src/share/coordinator/state';
import { mergeBatches } from '../../../src/share/coordinator/state-batches';
import { RecordState } from '../../../src/share/record-state';
import { SharePartition } from '../../../src/share/share-partition';
import { QUEUE_TOPIC, type SharePlan } from '../share/plan';
import { defaultLayout } from '../world/cluster-layout';
import type { Scenario } from '../world/scenario';
import { type PlantedBug, patch } from './planted-bug';

/** These bugs need no transactions, which take most of the time. */
function onlyQueue({
  transactions: _none,
  moverPauseMs: _nobody,
  ...scenario
}: Scenario): Scenario {
  const share = scenario.share as SharePlan;
  const topics = scenario.topics.filter(({ name }) => name === QUEUE_TOPIC);
  const producers = scenario.producers.filter(({ topic }) => topic === QUEUE_TOPIC);
  return { ...scenario, topics, producers, share: { ...share, topics } };
}

/** Consumers always hold records and more are waiting. The only faults are isolated nodes. */
function withBacklog(drawn: Scenario): Scenario {
  const scenario = onlyQueue(drawn);
  const share = scenario.share as SharePlan;
  const slow = { acquireMode: 1, maxRecords: 3, maxPauseMs: 600 } as const;
  const slots = ['s0', 's1', 's2', 's3'].map((name) => ({ name, ...slow }));
  const busy = { maxRecordsPerBatch: 10, maxPauseMs: 500 };
  return {
    ...scenario,
    share: { ...share, slots, meanFaultGapMs: 1500 },
    producers: scenario.producers.map((producer) => ({ ...producer, ...busy })),
    shape: defaultLayout(drawn.nodes),
    safetyMs: 12_000,
    meanFaultGapMs: 1e6,
  };
}

const ON_ONE_NODE = { nodes: 1, maxSeeds: 20, focus: 'share', adjustScenario: onlyQueue } as const;

/** A leader that releases the records of all members when the session of one ends. */
export const releasesLocksOfOthers: PlantedBug = {
  ...ON_ONE_NODE,
  name: 'releases-locks-of-others',
  failure: /has two valid locks/,
  adjustScenario: withBacklog,
  plant: () =>
    patch(
      SharePartition.prototype,
      'release',
      (release) =>
        function (this: SharePartition, leaving, rules) {
          const members = new Set([leaving, ...this.locks.map(({ memberId }) => memberId)]);
          for (const memberId of members) release.call(this, memberId, rules);
        },
    ),
};

/** A share coordinator whose snapshots keep the start offset, but not the states above it. */
export const snapshotsOnlyTheStart: PlantedBug = {
  ...ON_ONE_NODE,
  name: 'snapshots-only-the-start',
  failure: /its acceptance was confirmed/,
  plant: () =>
    patch(
      ShareState.prototype,
      'replay',
      (replay) =>
        function (this: ShareState, record, at) {
          if (record.type === 'ShareSnapshot' && record.value !== null) {
            Object.assign(record.value, { stateBatches: [] });
          }
          replay.call(this, record, at);
        },
    ),
};

/** A new leader that treats the gaps between the stored ranges as finished records. */
export const skipsHoles: PlantedBug = {
  ...ON_ONE_NODE,
  name: 'skips-holes',
  failure: /was archived after/,
  plant: () =>
    patch(
      StatePersister.prototype,
      'read',
      (read) =>
        async function (this: StatePersister, ...args) {
          const stored = await read.apply(this, args);
          if ('errorCode' in stored) return stored;
          const { startOffset, stateBatches } = stored;
          const everything = {
            firstOffset: startOffset,
            lastOffset: stateBatches.at(-1)?.lastOffset ?? -2,
            deliveryState: RecordState.archived,
            deliveryCount: 0,
          };
          return { ...stored, stateBatches: mergeBatches(stateBatches, [everything], startOffset) };
        },
    ),
};

/**
 * A leader that delivers records without checking whether it was deposed, as Kafka's leaders do.
 */
export const skipsLeadershipCheck: PlantedBug = {
  name: 'skips-leadership-check',
  nodes: 3,
  maxSeeds: 60,
  focus: 'share',
  failure: /by a deposed leader/,
  adjustScenario: withBacklog,
  plant() {
    const { prototype } = LeaderSharePartition;
    // To the leader, each fetch seems to have arrived before its last write.
    const restorers = [
      patch(prototype, 'confirm', () => () => undefined),
      patch(
        prototype,
        'availableBytes',
        (availableBytes) =>
          function (this: LeaderSharePartition, _tick, ...rest) {
            return availableBytes.call(this, -1, ...rest);
          },
      ),
      patch(
        prototype,
        'acquire',
        (acquire) =>
          function (this: LeaderSharePartition, request, limit, rules) {
            return acquire.call(this, request, { ...limit, tick: -1 }, rules);
          },
      ),
    ];
    return () => {
      for (const restore of restorers) restore();
    };
  },
};
