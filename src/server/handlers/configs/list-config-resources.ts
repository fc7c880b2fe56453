/**
 * ListConfigResources 0–1 (KIP-1142): the resources that have settings. These are all topics, all
 * brokers and their loggers, but only those groups and client-metrics subscriptions that have
 * settings of their own. Version 0 lists only subscriptions.
 */
import { endpointOf } from '../../../metadata/image/brokers';
import {
  RESOURCE_TYPES,
  type ResourceType,
  resourceOfKey,
} from '../../../metadata/image/config-resources';
import type { MetadataImage } from '../../../metadata/image/image';
import { ListConfigResources } from '../../../protocol/apis/list-config-resources';
import { Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

const LISTED: readonly ResourceType[] = [
  'group',
  'clientMetrics',
  'brokerLogger',
  'broker',
  'topic',
];

export const listConfigResources = serve({
  api: ListConfigResources,
  requires: { cluster: 'describeConfigs' },
  handle({ resourceTypes }, { apiVersion, session }, services) {
    const known: readonly number[] =
      apiVersion === 0 ? [RESOURCE_TYPES.clientMetrics] : Object.values(RESOURCE_TYPES);
    const requested = resourceTypes.length === 0 ? known : resourceTypes;
    if (requested.some((type) => !known.includes(type))) {
      return { errorCode: Errors.UNSUPPORTED_VERSION, configResources: [] };
    }
    const image = services.image();
    const configResources = LISTED.flatMap((type) => {
      const resourceType = RESOURCE_TYPES[type];
      if (!requested.includes(resourceType)) return [];
      const names = namesOf(type, image, session.listener);
      return names.map((resourceName) => ({ resourceName, resourceType }));
    });
    return { errorCode: Errors.NONE, configResources };
  },
});

function namesOf(type: ResourceType, image: MetadataImage, listener: string): readonly string[] {
  switch (type) {
    case 'topic':
      return Array.from(image.topics(), ({ name }) => name);
    case 'broker':
    case 'brokerLogger':
      return [...image.brokers.values()]
        .filter((broker) => endpointOf(broker, listener) !== undefined)
        .map(({ id }) => String(id));
    default:
      return [...image.overridesByResource.keys()]
        .map(resourceOfKey)
        .filter((resource) => resource.type === type)
        .map(({ name }) => name);
  }
}
