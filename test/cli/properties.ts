/** The properties with which `ottla start` runs a node. */
import { toSettings } from '../../src/broker/plan/node-plan';
import { planNode, readSources } from '../../src/cli/start/setup';

export const propertiesOf = async (...args: Parameters<typeof readSources>) =>
  toSettings(planNode(args[0], await readSources(...args)));
