/** The properties with which `ottla start` runs a node. */
import { nodePlan, readSources } from '../../src/cli/start/setup';
import { toSettings } from '../../src/plan/node-plan';

export const propertiesOf = async (...args: Parameters<typeof readSources>) =>
  toSettings(nodePlan(args[0], await readSources(...args)));
