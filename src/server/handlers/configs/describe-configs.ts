/**
 * DescribeConfigs 0–4: the settings of topics, brokers, groups and client-metrics subscriptions,
 * where each value comes from (KIP-133, KIP-226, KIP-569), and log levels (KIP-412).
 */
import { topicNameError } from '../../../controller/topic-names';
import { type Overrides, resourceTypeOf } from '../../../metadata/image/config-resources';
import type { MetadataImage } from '../../../metadata/image/image';
import type { LogLevels } from '../../../platform/logging/log-levels';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { DescribeConfigs } from '../../../protocol/apis/describe-configs';
import { ApiError, Errors } from '../../../protocol/errors';
import { BROKER_SETTINGS } from '../../../settings/broker-settings';
import { brokerSynonyms, findBrokerSetting } from '../../../settings/broker-synonyms';
import { CLIENT_METRICS_SETTINGS } from '../../../settings/client-metrics-settings';
import {
  defaultText,
  normalizedText,
  SETTING_SOURCES,
  SETTING_TYPES,
  type SettingDefinition,
  type SettingSource,
  type SettingsTable,
  type SettingType,
} from '../../../settings/definition';
import { GROUP_SETTINGS } from '../../../settings/group-settings';
import type { Settings } from '../../../settings/settings';
import { findTopicSetting, topicSettingsOf } from '../../../settings/topic-settings';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { mapInTurns } from '../../turns';
import { loggerLevels } from './broker-loggers';
import { configAclError } from './config-acls';
import { BUCKETS, bucketsFor, inKafkaOrder } from './kafka-order';

type Request = RequestOf<typeof DescribeConfigs>;
type Resource = Request['resources'][number];
type Result = ResponseDraft<typeof DescribeConfigs>['results'][number];

export const describeConfigs = serve({
  api: DescribeConfigs,
  checks: {
    'DESCRIBE_CONFIGS on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'DESCRIBE_CONFIGS on the group': 'GROUP_AUTHORIZATION_FAILED for the group',
    'DESCRIBE_CONFIGS on the cluster, for brokers, loggers and client metrics':
      'CLUSTER_AUTHORIZATION_FAILED for the resource',
  },
  async handle(request, { apiVersion, session }, services) {
    for (const { resourceType, resourceName } of request.resources) {
      if (resourceTypeOf(resourceType) !== undefined) continue;
      throw new ApiError(
        Errors.INVALID_REQUEST,
        `The resource '${resourceName}' has the unknown type ${resourceType}.`,
      );
    }
    const resources = withoutDuplicates(request.resources);
    const denied: Result[] = [];
    const allowed = resources.filter((resource) => {
      const { resourceType, resourceName } = resource;
      const error = configAclError('describeConfigs', resource, session);
      if (error !== undefined) denied.push({ resourceType, resourceName, ...error, configs: [] });
      return error === undefined;
    });
    const broker = new BrokerValues(services.settings, services.image());
    const shown = once((entry: ConfigEntry) => shownEntry(entry, request, apiVersion));
    const omitsEmptyMessage =
      apiVersion < FIRST_WITH_EMPTY_MESSAGE && services.settings.isLenient('null-error-message');
    const described = await mapInTurns(allowed, services.clock, (resource) => {
      const result = describe(resource, broker, shown, services);
      const hasMessage = !omitsEmptyMessage || result.errorMessage !== '';
      return hasMessage ? result : { ...result, errorMessage: null };
    });
    return { results: [...described, ...denied] };
  },
});

/** Without an error, older clients expect null instead of an empty message. */
const FIRST_WITH_EMPTY_MESSAGE = 4;

/** Memoizes `compute`. Most resources have the same value for most settings. */
function once<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const values = new Map<Key, Value>();
  return (key) => {
    const value = values.get(key) ?? compute(key);
    values.set(key, value);
    return value;
  };
}

/** Omits what the client did not request. Version 0 has `isDefault` instead of sources. */
const shownEntry = (entry: ConfigEntry, request: Request, apiVersion: number): ConfigEntry => ({
  ...entry,
  isDefault: apiVersion === 0 && entry.isDefault,
  synonyms: request.includeSynonyms ? entry.synonyms : [],
  documentation: request.includeDocumentation ? entry.documentation : null,
});

/** Merges the keys of a resource that is requested more than once. No keys means all keys. */
function withoutDuplicates(resources: readonly Resource[]): readonly Resource[] {
  const byName = new Map<string, { resource: Resource; keys: Set<string> }>();
  for (const resource of resources) {
    const name = `${resource.resourceType}:${resource.resourceName}`;
    const keys = resource.configurationKeys ?? [];
    const first = byName.get(name);
    if (first === undefined) byName.set(name, { resource, keys: new Set(keys) });
    else if (keys.length === 0) first.keys.clear();
    else if (first.keys.size > 0) for (const key of keys) first.keys.add(key);
  }
  return Array.from(byName.values(), ({ resource, keys }) => ({
    ...resource,
    configurationKeys: [...keys],
  }));
}

function describe(
  resource: Resource,
  broker: BrokerValues,
  shown: (entry: ConfigEntry) => ConfigEntry,
  services: Services,
): Result {
  const { resourceType, resourceName } = resource;
  try {
    const keys = new Set(resource.configurationKeys ?? []);
    const configs = entriesOf(resource, broker, services)
      .filter(({ name }) => keys.size === 0 || keys.has(name))
      .map(shown);
    return { resourceType, resourceName, errorCode: Errors.NONE, errorMessage: '', configs };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const { code: errorCode, message: errorMessage } = error;
    return { resourceType, resourceName, errorCode, errorMessage, configs: [] };
  }
}

interface ConfigEntry {
  readonly name: string;
  /** Null for passwords, and if there is no value. */
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly configSource: number;
  /** For a topic, each value that is not its own is a default. */
  readonly isDefault: boolean;
  readonly isSensitive: boolean;
  /** All sources that provide a value. The first one applies. */
  readonly synonyms: readonly ConfigSynonym[];
  readonly configType: number;
  readonly documentation: string | null;
}

interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: number;
}

function entriesOf(
  { resourceType, resourceName: name }: Resource,
  broker: BrokerValues,
  services: Services,
): readonly ConfigEntry[] {
  const { image } = broker;
  const type = resourceTypeOf(resourceType);
  switch (type) {
    case 'topic': {
      const nameError = topicNameError(name);
      if (nameError !== undefined) throw new ApiError(Errors.INVALID_TOPIC_EXCEPTION, nameError);
      if (image.topicByName(name) === undefined) {
        throw new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, '');
      }
      return topicEntries(image.configOf({ type, name }), broker);
    }
    case 'broker':
      if (name === '') return clusterDefaultEntries(broker);
      checkBrokerId(name, services.nodeId);
      return brokerEntries(broker);
    case 'group':
      if (name === '') throw invalid('Group name must not be empty');
      return groupEntries(image.configOf({ type, name }), broker);
    case 'clientMetrics':
      if (name === '') throw invalid('Name the client metrics subscription to describe.');
      return subscriptionEntries(image.configOf({ type, name }), broker);
    default:
      if (name === '') throw invalid('Broker id must not be empty');
      checkBrokerId(name, services.nodeId);
      return loggerEntries(services.logger.levels);
  }
}

function checkBrokerId(name: string, nodeId: number): void {
  if (!/^[+-]?[0-9]+$/.test(name)) {
    throw invalid(`'${name}' is not a node id: this node has the id ${nodeId}.`);
  }
  if (Number(name) === nodeId) return;
  throw invalid(`This is node ${nodeId}: ask node ${name} for its own settings.`);
}

const invalid = (message: string): ApiError => new ApiError(Errors.INVALID_REQUEST, message);

/** The sources from which a broker setting can get its value. */
class BrokerValues {
  constructor(
    private readonly settings: Settings,
    readonly image: MetadataImage,
  ) {}

  readonly #inherited = new Map<SettingDefinition, ConfigEntry>();
  readonly #ordered = new Map<SettingsTable, readonly SettingDefinition[]>();

  /**
   * The visible settings of a resource; internal ones only if they are set. An entry without a
   * value in `own` is the same for all resources, so they share it.
   */
  entries(
    table: SettingsTable,
    buckets: number,
    own: Overrides,
    entryOf: (definition: SettingDefinition) => ConfigEntry,
  ): readonly ConfigEntry[] {
    const ordered = this.#ordered.get(table) ?? inKafkaOrder(table.definitions, buckets);
    this.#ordered.set(table, ordered);
    const entries: ConfigEntry[] = [];
    for (const definition of ordered) {
      if (own.has(definition.name)) entries.push(entryOf(definition));
      else if (definition.isInternal !== true) {
        const entry = this.#inherited.get(definition) ?? entryOf(definition);
        this.#inherited.set(definition, entry);
        entries.push(entry);
      }
    }
    return entries;
  }

  /** Set for this broker while it runs. */
  get ownValues(): Overrides {
    return this.image.configOf({ type: 'broker', name: String(this.settings.nodeId) });
  }

  /** Set for all brokers while they run. */
  get clusterDefaults(): Overrides {
    return this.image.configOf({ type: 'broker', name: '' });
  }

  get properties(): Overrides {
    return this.settings.properties;
  }

  get propertiesAndOldDefaults(): Overrides {
    return this.settings.propertiesAndOldDefaults;
  }

  /** All sources that provide a value for a setting. The first one applies. */
  synonyms(name: string): readonly ConfigSynonym[] {
    const names = brokerSynonyms(name);
    const found: ConfigSynonym[] = [];
    const addValues = (
      source: SettingSource,
      getValue: (name: string) => string | null | undefined,
    ): void => {
      for (const name of names) {
        const value = getValue(name);
        if (value === undefined || value === null) continue;
        found.push({ name, value, source: SETTING_SOURCES[source] });
      }
    };
    addValues('broker', (name) => this.ownValues.get(name));
    addValues('clusterDefault', (name) => this.clusterDefaults.get(name));
    addValues('staticBroker', (name) => this.#property(name));
    addValues('default', (name) => {
      const definition = BROKER_SETTINGS.get(name);
      if (definition === undefined) return null;
      return this.settings.oldDefaults.get(name) ?? defaultText(definition);
    });
    // Like Kafka, omit what comes before the first value under this name.
    const first = found.findIndex((synonym) => synonym.name === name);
    return first < 0 ? [] : found.slice(first);
  }

  /** `broker.id` is the old name of `node.id`. */
  #property(name: string): string | undefined {
    const value = this.properties.get(name);
    return value ?? (name === 'broker.id' ? this.properties.get('node.id') : undefined);
  }
}

function topicEntries(own: Overrides, broker: BrokerValues): readonly ConfigEntry[] {
  const layers = {
    topic: own,
    broker: broker.ownValues,
    cluster: broker.clusterDefaults,
    static: broker.propertiesAndOldDefaults,
  };
  const table = topicSettingsOf(broker.properties);
  return broker.entries(table, BUCKETS.topic, own, (definition) => {
    const { value } = findTopicSetting(definition, layers);
    const [synonym] = definition.synonyms ?? [];
    const inherited = synonym === undefined ? [] : broker.synonyms(synonym.name);
    return entryOf(definition, value, own, 'topic', inherited);
  });
}

function groupEntries(own: Overrides, broker: BrokerValues): readonly ConfigEntry[] {
  return broker.entries(GROUP_SETTINGS, BUCKETS.group, own, (definition) => {
    const { name, type } = definition;
    const [synonym] = definition.synonyms ?? [];
    const defaultValue = defaultText(definition);
    const defaults =
      defaultValue === null ? [] : [{ name, value: defaultValue, source: SETTING_SOURCES.default }];
    const inherited = synonym === undefined ? defaults : broker.synonyms(synonym.name);
    const brokerValue = inherited[0]?.value ?? defaultValue;
    // The broker has a list of assignors. A group uses the first one unless it has its own setting.
    const groupDefault = type === 'string' ? (brokerValue?.split(',')[0] ?? null) : brokerValue;
    return entryOf(definition, own.get(name) ?? groupDefault, own, 'group', inherited);
  });
}

function subscriptionEntries(own: Overrides, broker: BrokerValues): readonly ConfigEntry[] {
  return broker.entries(CLIENT_METRICS_SETTINGS, BUCKETS.clientMetrics, own, (definition) => {
    const value = own.get(definition.name) ?? defaultText(definition);
    return entryOf(definition, value, own, 'clientMetrics', []);
  });
}

function entryOf(
  { name, type, documentation }: SettingDefinition,
  text: string | null,
  own: Overrides,
  ownSource: SettingSource,
  inherited: readonly ConfigSynonym[],
): ConfigEntry {
  const value = normalized(type, text);
  const ownValue = { name, value, source: SETTING_SOURCES[ownSource] };
  const synonyms = own.has(name) ? [ownValue, ...inherited] : inherited;
  const configSource = synonyms[0]?.source ?? SETTING_SOURCES.default;
  return {
    name,
    value,
    readOnly: false,
    configSource,
    isDefault: ownSource === 'topic' ? !own.has(name) : configSource === SETTING_SOURCES.default,
    isSensitive: false,
    synonyms,
    configType: SETTING_TYPES[type],
    documentation: documentation ?? null,
  };
}

/** All other settings that are set, for example for single listeners, then those in the table. */
function brokerEntries(broker: BrokerValues): readonly ConfigEntry[] {
  const known = BROKER_SETTINGS.definitions.filter(({ isInternal }) => isInternal !== true);
  const isKnown = new Set(known.map(({ name }) => name));
  const { ownValues, clusterDefaults, properties } = broker;
  const set = new Set([...ownValues.keys(), ...clusterDefaults.keys(), ...properties.keys()]);
  const others = Array.from(set, (name) => ({ name })).filter(({ name }) => !isKnown.has(name));
  const all = [
    ...inKafkaOrder(others, bucketsFor(set.size)),
    ...inKafkaOrder(known, BUCKETS.broker),
  ];
  return all.map(({ name }) => brokerEntry(name, broker.synonyms(name)));
}

function clusterDefaultEntries({ clusterDefaults }: BrokerValues): readonly ConfigEntry[] {
  const source = SETTING_SOURCES.clusterDefault;
  const settings = Array.from(clusterDefaults, ([name, value]) => ({ name, value, source }));
  return inKafkaOrder(settings, bucketsFor(settings.length)).map((setting) =>
    brokerEntry(setting.name, [setting]),
  );
}

function brokerEntry(name: string, synonyms: readonly ConfigSynonym[]): ConfigEntry {
  const definition = findBrokerSetting(name);
  // An unknown setting may be a password.
  const isSensitive = definition === undefined || definition.type === 'password';
  const [first] = synonyms;
  const configSource = first?.source ?? SETTING_SOURCES.default;
  return {
    name,
    value: isSensitive ? null : normalized(definition.type, first?.value ?? null),
    readOnly: BROKER_SETTINGS.get(name)?.update === undefined,
    configSource,
    isDefault: configSource === SETTING_SOURCES.default,
    isSensitive,
    synonyms: isSensitive ? synonyms.map((each) => ({ ...each, value: null })) : synonyms,
    configType: definition === undefined ? 0 : SETTING_TYPES[definition.type],
    documentation: definition?.documentation ?? null,
  };
}

function loggerEntries(levels: LogLevels): readonly ConfigEntry[] {
  const loggers = loggerLevels(levels);
  return inKafkaOrder(loggers, bucketsFor(loggers.length)).map((logger) => ({
    ...logger,
    readOnly: false,
    configSource: SETTING_SOURCES.brokerLogger,
    isDefault: false,
    isSensitive: false,
    synonyms: [],
    configType: 0,
    documentation: null,
  }));
}

const normalized = (type: SettingType, text: string | null): string | null =>
  text === null ? null : normalizedText(type, text);
