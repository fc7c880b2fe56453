/** The properties with which `ottla start` runs a node. */
import { nodeSetup } from '../../src/cli/start/setup';
import { toSettings } from '../../src/plan/node-plan';

export const propertiesOf = async (...args: Parameters<typeof nodeSetup>) =>
  toSettings((await nodeSetup(...args)).plan);
