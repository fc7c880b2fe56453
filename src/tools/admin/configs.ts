/** Reads and changes the settings of topics, brokers and groups. */
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
import { DescribeConfigs } from '../../protocol/apis/describe-configs';
import { IncrementalAlterConfigs } from '../../protocol/apis/incremental-alter-configs';
import { ListConfigResources } from '../../protocol/apis/list-config-resources';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  checkResult,
  NotFoundError,
  sortAlphabetically,
} from './cluster-client';

/** Something that has settings. */
export interface Resource {
  readonly type: keyof typeof RESOURCE_TYPES;
  /** For brokers, an id or `default`. */
  readonly name: string;
}

/** The protocol's code for each type of resource. */
export const RESOURCE_TYPES = {
  topic: 2,
  broker: 4,
  'broker-logger': 8,
  'client-metrics': 16,
  group: 32,
} as const;

/** Where a value comes from. The index is the protocol's code. */
const SOURCES = [
  'unknown',
  'topic',
  'broker',
  'all-brokers',
  'startup',
  'default',
  'broker-logger',
  'client-metrics',
  'group',
] as const;
export type ConfigSource = (typeof SOURCES)[number];

/** The name of the broker resource whose settings apply to all brokers. */
const ALL_BROKERS = 'default';
const CONFIG_OPERATIONS = { set: 0, delete: 1 };

export interface ConfigValue {
  readonly name: string;
  /** Null if the setting has no value or is sensitive. */
  readonly value: string | null;
  readonly source: ConfigSource;
}

/** A setting with the value that is in effect. */
export interface ConfigEntry extends ConfigValue {
  readonly isSensitive: boolean;
  /** The values from all sources, in order of precedence (KIP-226). */
  readonly synonyms: readonly ConfigValue[];
  /** Present only with `withDocumentation`. Null if the broker has no text for the setting. */
  readonly documentation?: string | null;
}

/**
 * Lists all settings of a resource, sorted by name. Rejects with a NotFoundError if the topic does
 * not exist or the broker is not running.
 */
export async function describeConfigs(
  client: ClusterClient,
  resource: Resource,
  { withDocumentation = false } = {},
): Promise<ConfigEntry[]> {
  const { results } = await sendConfigRequest(client, resource, DescribeConfigs, {
    resources: [{ ...encodeResource(resource), configurationKeys: null }],
    includeSynonyms: true,
    includeDocumentation: withDocumentation,
  });
  const { configs } = checkConfigResult(results[0], resource);

  return sortAlphabetically(configs, ({ name }) => name).map((config) => {
    const entry = {
      name: config.name,
      value: config.value,
      source: decodeSource(config.configSource),
      isSensitive: config.isSensitive,
      synonyms: config.synonyms.map((synonym) => ({
        ...synonym,
        source: decodeSource(synonym.source),
      })),
    };
    return withDocumentation ? { ...entry, documentation: config.documentation } : entry;
  });
}

/** Lists the groups or metrics subscriptions that have settings of their own (KIP-1142). */
export async function listConfiguredResources(
  client: ClusterClient,
  type: 'group' | 'client-metrics',
): Promise<string[]> {
  const response = await client.sendToAny(ListConfigResources, (version) => ({
    // Version 0 has no filter, and always lists the metrics subscriptions.
    resourceTypes: version === 0 ? [] : [RESOURCE_TYPES[type]],
  }));
  const { configResources } = checkResult(response, `settings of ${type}`);
  return configResources
    .filter(({ resourceType }) => resourceType === RESOURCE_TYPES[type])
    .map(({ resourceName }) => resourceName);
}

/** Changes the named settings in one request. The value null resets a setting to its default. */
export async function alterConfigs(
  client: ClusterClient,
  resource: Resource,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const configs = [...changes].map(([name, value]) => ({
    name,
    value,
    configOperation: value === null ? CONFIG_OPERATIONS.delete : CONFIG_OPERATIONS.set,
  }));
  const request = { resources: [{ ...encodeResource(resource), configs }], validateOnly: false };
  const { responses } = await sendConfigRequest(client, resource, IncrementalAlterConfigs, request);
  checkConfigResult(responses[0], resource);
}

const decodeSource = (code: number): ConfigSource => SOURCES[code] ?? 'unknown';

const encodeResource = ({ type, name }: Resource) => ({
  resourceType: RESOURCE_TYPES[type],
  // In the protocol, the empty name stands for the defaults of all brokers.
  resourceName: type === 'broker' && name === ALL_BROKERS ? '' : name,
});

function checkConfigResult<Result extends { errorCode: number }>(
  result: Result | undefined,
  { type, name }: Resource,
): Result {
  // This code is retriable, so `client.retry` would otherwise wait for the topic to appear.
  if (result?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) {
    throw new NotFoundError(`the topic ${name} does not exist`);
  }
  return checkResult(result, `${type} ${name}`);
}

/** Sends to any broker, unless the resource is one broker: no other has its settings. */
async function sendConfigRequest<A extends AnyApi>(
  client: ClusterClient,
  { type, name }: Resource,
  api: A,
  request: RequestDraft<A>,
): Promise<ResponseOf<A>> {
  const isSingleBroker = (type === 'broker' || type === 'broker-logger') && name !== ALL_BROKERS;
  if (!isSingleBroker) return client.sendToAny(api, request);

  const { brokers } = await client.fetchMetadata([]);
  const brokerIds = brokers.map(({ nodeId }) => String(nodeId));
  if (brokerIds.includes(name)) return client.sendToBroker(Number(name), api, request);
  throw new NotFoundError(`broker ${name} is not running: use ${brokerIds.join(', ')} or default`);
}
