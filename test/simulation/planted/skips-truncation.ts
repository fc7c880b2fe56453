/**
 * A follower that does not truncate records that differ from the leader's log, and sends no epochs.
 * So it joins the ISR with a different log.
 */
import { FollowerRole } from '../../../src/replication/partition/follower-role';
import { plainShape } from '../world/cluster-layout';
import { quiet } from './few-clients';
import { type Plant, patch } from './planted-bug';

export const keepsWhatItShouldCut: Plant = {
  name: 'keeps-what-it-should-cut',
  nodes: 3,
  maxSeeds: 60,
  // Leaders are disconnected or down while producers have many batches in flight.
  tailor: (scenario) => ({
    ...quiet(scenario),
    crash: 'process-crash',
    producers: scenario.producers.slice(0, 1).map((plan) => ({
      ...plan,
      isIdempotent: false,
      maxInFlight: 5,
      maxPauseMs: 5,
    })),
    safetyMs: 40_000,
    meanFaultGapMs: 500,
    shape: { ...plainShape(3), minInsyncReplicas: 2 },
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
