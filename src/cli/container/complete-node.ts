/** Adds what the node of a container needs and its settings leave open. */
import { singleNodeProperties, withInternalListeners } from '../../broker/sole-node';
import type { Properties } from '../../settings/settings';
import { hasOtherNodes } from '../start/lists';

const DATA_FOLDER = '/var/lib/kafka/data';

export function completeNode(given: Properties): Properties {
  if (hasOtherNodes(given)) return new Map([['log.dirs', DATA_FOLDER], ...given]);
  const defaults = singleNodeProperties({
    nodeId: Number(given.get('broker.id') ?? 1),
    host: '',
    port: 9092,
    controllerPort: 0,
    advertisedHost: undefined,
    dataFolder: DATA_FOLDER,
  });
  const auto = [
    'ottla.advertised.listeners.auto',
    `${!given.has('advertised.listeners')}`,
  ] as const;
  return withInternalListeners(new Map([...defaults, auto, ...given]));
}
