/** The properties with which `ottla start` runs a node. */
import { toSettings } from '../../src/broker/plan/node-plan';
import { type StartFlags, toNodeOptions } from '../../src/cli/commands/start-options';
import { planClusters } from '../../src/cli/start/sources';
import { nodePlatform } from '../../src/platform/node';
import type { Logger } from '../../src/platform/platform';

export async function propertiesOf(flags: StartFlags, variables: NodeJS.ProcessEnv, log: Logger) {
  const clusters = await planClusters(toNodeOptions(flags), { ...nodePlatform(), variables, log });
  const [setup] = clusters.flat();
  if (setup === undefined) throw new Error('There is no node.');
  return toSettings(setup.plan);
}
