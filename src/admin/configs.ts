/** Reads and changes the settings of topics, brokers and groups. */
import type { AnyApi, RequestDraft, ResponseOf } from '../protocol/api';
import { DescribeConfigs } from '../protocol/apis/describe-configs';
import { IncrementalAlterConfigs } from '../protocol/apis/incremental-alter-configs';
import { type ClusterClient, checked, NotFoundError, sortedBy } from './cluster-client';
import { partitionsOf } from './partitions';

export interface Resource {
  readonly type: keyof typeof RESOURCE_TYPES;
  /** For brokers, an id or `default`. */
  readonly name: string;
}

export const RESOURCE_TYPES = {
  topic: 2,
  broker: 4,
  'broker-logger': 8,
  'client-metrics': 16,
  group: 32,
};
/** Where a value comes from, by `configSource`. */
const SOURCES = [
  ...['unknown', 'topic', 'broker', 'all-brokers', 'startup', 'default'],
  ...['broker-logger', 'client-metrics', 'group'],
];
const SET = 0;
const DELETE = 1;

/** All settings, sorted by name. The value of a sensitive one is null. */
export async function describeConfigs(client: ClusterClient, resource: Resource) {
  const resources = [{ ...identify(resource), configurationKeys: null }];
  const { results } = await send(client, resource, DescribeConfigs, { resources });
  const { configs } = checked(results[0], `${resource.type} ${resource.name}`);
  return sortedBy(configs, ({ name }) => name).map(
    ({ name, value, configSource, isSensitive }) => ({
      name,
      value,
      source: SOURCES[configSource] ?? 'unknown',
      isSensitive,
    }),
  );
}

/** The value null gives a setting its default value again. */
export async function alterConfigs(
  client: ClusterClient,
  resource: Resource,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const configs = [...changes].map(([name, value]) => ({
    name,
    value,
    configOperation: value === null ? DELETE : SET,
  }));
  const request = { resources: [{ ...identify(resource), configs }], validateOnly: false };
  const { responses } = await send(client, resource, IncrementalAlterConfigs, request);
  checked(responses[0], `${resource.type} ${resource.name}`);
}

const identify = ({ type, name }: Resource) => ({
  resourceType: RESOURCE_TYPES[type],
  resourceName: type === 'broker' && name === 'default' ? '' : name,
});

/** Only a broker itself knows its settings. */
async function send<A extends AnyApi>(
  client: ClusterClient,
  { type, name }: Resource,
  api: A,
  request: RequestDraft<A>,
): Promise<ResponseOf<A>> {
  // Fails at once if the topic does not exist.
  if (type === 'topic') await partitionsOf(client, name);
  if (!type.startsWith('broker') || name === 'default') return client.toAny(api, request);
  const ids = (await client.metadata([])).brokers.map(({ nodeId }) => String(nodeId));
  if (ids.includes(name)) return client.toBroker(Number(name), api, request);
  throw new NotFoundError(`broker ${name} is not running: use ${ids.join(', ')} or default`);
}
