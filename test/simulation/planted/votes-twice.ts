/** A voter that does not store its vote. */

import { Raft } from '../../../src/raft/core/raft';
import { MetadataLog } from '../../../src/raft/log/metadata-log';
import { defaultLayout } from '../world/cluster-layout';
import { withFewClients } from './few-clients';
import { type PlantedBug, patch } from './planted-bug';

export const votesTwice: PlantedBug = {
  name: 'votes-twice',
  nodes: 5,
  maxSeeds: 30,
  firstSeed: 5,
  // Five voters with many elections and little else.
  adjustScenario: (scenario) => ({
    ...withFewClients(scenario),
    safetyMs: 60_000,
    meanFaultGapMs: 500,
    shape: { ...defaultLayout(5), replicationFactor: 1 },
  }),
  plant: () => {
    const undo = [
      patch(
        Raft.prototype,
        'handleRequest',
        (request) =>
          function (this: Raft, ticket, asked, nowMs) {
            if (asked.kind === 'vote' && 'voted' in this.state) {
              Object.assign(this.state, { voted: undefined });
            }
            request.call(this, ticket, asked, nowMs);
          },
      ),
      patch(
        MetadataLog.prototype,
        'writeElectionState',
        (writeVote) =>
          function (this: MetadataLog, state) {
            return writeVote.call(this, { ...state, voted: undefined });
          },
      ),
    ];
    return () => {
      for (const one of undo) one();
    };
  },
};
