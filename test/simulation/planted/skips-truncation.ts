/**
 * A follower that does not truncate records that differ from the leader's log, and sends no epochs.
 * So it joins the ISR with a different log.
 */
import { FollowerRole } from '../../../src/replication/partition/follower-role';
import { defaultLayout } from '../world/cluster-layout';
import { withFewClients } from './few-clients';
import { type PlantedBug, patch } from './planted-bug';

export const skipsTruncation: PlantedBug = {
  name: 'skips-truncation',
  nodes: 3,
  maxSeeds: 60,
  // Leaders are disconnected or down while producers have many batches in flight.
  adjustScenario: (scenario) => ({
    ...withFewClients(scenario),
    crash: 'process-crash',
    producers: scenario.producers.slice(0, 1).map((plan) => ({
      ...plan,
      isIdempotent: false,
      maxInFlight: 5,
      maxPauseMs: 5,
    })),
    safetyMs: 40_000,
    meanFaultGapMs: 500,
    shape: { ...defaultLayout(3), minInsyncReplicas: 2 },
  }),
  plant: () => {
    const keeping = new WeakSet<FollowerRole>();
    const undo = [
      patch(
        FollowerRole.prototype,
        'applyFetch',
        (applyFetch) =>
          function (this: FollowerRole, asked, fetched) {
            if (fetched.divergingEpoch.epoch < 0) return applyFetch.call(this, asked, fetched);
            keeping.add(this);
            return { kind: 'truncated' };
          },
      ),
      patch(
        FollowerRole.prototype,
        'fetchPosition',
        (position) =>
          function (this: FollowerRole) {
            const asked = position.call(this);
            if (asked === undefined || !keeping.has(this)) return asked;
            return { ...asked, lastFetchedEpoch: -1 };
          },
      ),
    ];
    return () => {
      for (const one of undo) one();
    };
  },
};
