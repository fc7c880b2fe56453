/** A short form of `npm run torture`, and a test with a slow node. */
import { temporaryDir } from '../support/ottla';
import type { OwnBrokersSuite } from '../support/suite';
import { printed } from './report';
import { Storm } from './run';
import { addPartitionsWhileLeaderIsSlow } from './slow-leader';

export const suite: OwnBrokersSuite = {
  name: 'torture',
  broker: 'own',
  missing: async () => undefined,
  cases: [
    {
      name: 'nothing acknowledged is lost or doubled while nodes are killed, frozen and cut off',
      run: shortStorm,
    },
    {
      name: 'every replica stays in sync while partitions are added and a leader is slow',
      run: addPartitionsWhileLeaderIsSlow,
    },
  ],
};

async function shortStorm(): Promise<void> {
  const dir = temporaryDir();
  const report = await new Storm({
    nodes: 3,
    down: 1,
    seed: '7',
    stormMs: 30_000,
    longestMs: 4_000,
    wholeWithinMs: 60_000,
    profile: '',
    dir: dir.path,
  }).run();
  if (report.violationCount > 0) throw new Error(`${printed(report)}\nkept: ${dir.path}`);
  dir.end();
}
