/** Reads and changes the settings of topics, brokers and groups. */
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
import { DescribeConfigs } from '../../protocol/apis/describe-configs';
import { IncrementalAlterConfigs } from '../../protocol/apis/incremental-alter-configs';
import { ListConfigResources } from '../../protocol/apis/list-config-resources';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, checked, NotFoundError, sortedBy } from './cluster-client';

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
  ...(['unknown', 'topic', 'broker', 'all-brokers', 'startup', 'default'] as const),
  ...(['broker-logger', 'client-metrics', 'group'] as const),
];
export type ConfigSource = (typeof SOURCES)[number];
const SET = 0;
const DELETE = 1;

/**
 * All settings, sorted by name. The value of a sensitive one is null. `synonyms` lists all sources
 * of a value, in order of precedence (KIP-226).
 */
export async function describeConfigs(
  client: ClusterClient,
  resource: Resource,
  { withDocumentation = false } = {},
) {
  const resources = [{ ...identify(resource), configurationKeys: null }];
  const request = { resources, includeSynonyms: true, includeDocumentation: withDocumentation };
  const { results } = await send(client, resource, DescribeConfigs, request);
  const { configs } = checkedFor(resource, results[0]);
  return sortedBy(configs, ({ name }) => name).map(
    ({ name, value, configSource, isSensitive, synonyms, documentation }) => ({
      name,
      value,
      source: sourceOf(configSource),
      isSensitive,
      synonyms: synonyms.map((one) => ({ ...one, source: sourceOf(one.source) })),
      ...(withDocumentation && { documentation }),
    }),
  );
}

/** The names of the groups or subscriptions that have settings of their own (KIP-1142). */
export async function listConfigured(
  client: ClusterClient,
  type: 'group' | 'client-metrics',
): Promise<string[]> {
  const response = await client.toAny(ListConfigResources, (version) => ({
    resourceTypes: version === 0 ? [] : [RESOURCE_TYPES[type]],
  }));
  return checked(response, `settings of ${type}`)
    .configResources.filter(({ resourceType }) => resourceType === RESOURCE_TYPES[type])
    .map(({ resourceName }) => resourceName);
}

/** The value null resets a setting to its default. */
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
  checkedFor(resource, responses[0]);
}

const sourceOf = (code: number): ConfigSource => SOURCES[code] ?? 'unknown';

/** `client.retry` would wait for a topic that does not exist. */
function checkedFor<T extends { errorCode: number }>({ type, name }: Resource, part?: T): T {
  if (part?.errorCode !== Errors.UNKNOWN_TOPIC_OR_PARTITION)
    return checked(part, `${type} ${name}`);
  throw new NotFoundError(`the topic ${name} does not exist`);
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
  if (!type.startsWith('broker') || name === 'default') return client.toAny(api, request);
  const ids = (await client.metadata([])).brokers.map(({ nodeId }) => String(nodeId));
  if (ids.includes(name)) return client.toBroker(Number(name), api, request);
  throw new NotFoundError(`broker ${name} is not running: use ${ids.join(', ')} or default`);
}
