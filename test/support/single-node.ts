/** Starts a single node on a simulated machine. */

import type { KafkaNode } from '../../src/broker/node';
import { startNode } from '../../src/broker/start-node';
import { withFastDefaults } from '../../src/settings/differences';
import { createObserver } from '../../src/tools/observer/observer';
import { singleNodeProperties } from './single-node-properties';
import type { TestMachine, TestWorld } from './world';
import { zeroCopy } from './zero-copy';

/**
 * The node uses host `one` with ports 9092 (clients) and 9093 (controllers), and directory /data.
 */
export function startSingleNode(
  world: TestWorld,
  machine: TestMachine,
  settings: Readonly<Record<string, string>> = {},
  onCreated?: (node: KafkaNode) => void,
): Promise<KafkaNode> {
  const sole = singleNodeProperties('one');
  const minBytes = ['ottla.zero.copy.min.bytes', `${zeroCopy.minBytes}`] as const;
  const properties = withFastDefaults(
    new Map([...sole, minBytes, ...Object.entries(settings)]),
    'development',
  );
  return world.outcome(
    startNode({ createObserver, platform: machine, properties, localHost: () => 'one', onCreated }),
  );
}
