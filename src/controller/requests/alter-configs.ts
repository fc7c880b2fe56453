/** AlterConfigs replaces all configs of a resource, IncrementalAlterConfigs changes single ones. */
import type { NodeId } from '../../base/ids';
import { splitList } from '../../base/split-list';
import { supports } from '../../metadata/features';
import {
  type ConfigResource,
  type Overrides,
  RESOURCE_TYPES,
  type ResourceType,
  resourceKey,
  resourceTypeOf,
} from '../../metadata/image/config-resources';
import {
  type MetadataRecord,
  metadataRecord,
  type RecordOf,
} from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AlterConfigs } from '../../protocol/apis/alter-configs';
import type { IncrementalAlterConfigs } from '../../protocol/apis/incremental-alter-configs';
import { ApiError } from '../../protocol/errors';
import { BROKER_SETTINGS } from '../../settings/broker-settings';
import {
  CLIENT_METRICS_SETTINGS,
  validateClientMetricsSettings,
} from '../../settings/client-metrics-settings';
import type { SettingProblem, SettingsTable } from '../../settings/definition';
import { GROUP_SETTINGS, validateGroupSettings } from '../../settings/group-settings';
import { TOPIC_SETTINGS, validateTopicSettings } from '../../settings/topic-settings';
import {
  type ControllerContext,
  type ControllerResult,
  MIN_INSYNC_REPLICAS,
  type RequestEnv,
} from '../context';
import { checkRecordCount, isRejected, type Rejected, rejected } from '../rejections';
import { topicNameError } from '../topic-names';

type ConfigRecord = RecordOf<'ConfigRecord'>;

/** Kafka's AlterConfigOp.OpType, by number. */
const OPERATIONS = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'] as const;
type Operation = (typeof OPERATIONS)[number];

export interface Alteration {
  readonly name: string;
  readonly operation: Operation;
  /** Null only for DELETE. */
  readonly value: string | null;
}

const MAX_VALUE_LENGTH = 32_767;

export function incrementalAlterConfigs(
  context: ControllerContext,
  request: RequestOf<typeof IncrementalAlterConfigs>,
  env: RequestEnv,
): ControllerResult<ResponseDraft<typeof IncrementalAlterConfigs>> {
  return alterEach(context, request, env, (resource, { configs }) => {
    const alterations = configs.map(({ name, configOperation, value }) => {
      const operation = OPERATIONS[configOperation];
      if (operation === undefined) return rejected('INVALID_REQUEST', 'Unknown operation.');
      return { name, operation, value };
    });
    const wrong = alterations.find(isRejected);
    return wrong ?? alterResource(context, resource, alterations as readonly Alteration[]);
  });
}

export function alterConfigs(
  context: ControllerContext,
  request: RequestOf<typeof AlterConfigs>,
  env: RequestEnv,
): ControllerResult<ResponseDraft<typeof AlterConfigs>> {
  return alterEach(context, request, env, (resource, { configs }) => {
    const current = context.image.configOf(resource);
    const wanted = new Map(configs.map(({ name, value }) => [name, value]));
    const altered = [...wanted]
      .filter(([name, value]) => isBroker(resource) || (current.get(name) ?? null) !== value)
      .map(([name, value]) => configRecord(resource, name, value));
    const deleted = [...current.keys()]
      .filter((name) => !wanted.has(name))
      .map((name) => configRecord(resource, name, null));
    const records = [...altered, ...deleted];
    return validateRecords(context, resource, records) ?? records;
  });
}

/** Returns the records that change configs of a resource, which need not exist yet, or an error. */
export function alterResource(
  context: ControllerContext,
  resource: ConfigResource,
  alterations: readonly Alteration[],
): readonly ConfigRecord[] | Rejected {
  const current = context.image.configOf(resource);
  const records: ConfigRecord[] = [];
  for (const [name, alteration] of new Map(alterations.map((each) => [each.name, each]))) {
    const before = current.get(name) ?? null;
    const after = altered(resource, before, alteration);
    if (isRejected(after)) return after;
    // Write a broker config even if it is unchanged: this tells the broker to reload it
    // (KAFKA-14136).
    if (after !== before || isBroker(resource)) records.push(configRecord(resource, name, after));
  }
  return validateRecords(context, resource, records) ?? records;
}

interface RequestedResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

interface ResourceResponse extends RequestedResource, Rejected {}

function alterEach<R extends RequestedResource>(
  context: ControllerContext,
  request: { readonly resources: readonly R[]; readonly validateOnly: boolean },
  { isDirect, quorum }: RequestEnv,
  decide: (resource: ConfigResource, requested: R) => readonly ConfigRecord[] | Rejected,
): ControllerResult<{ readonly responses: readonly ResourceResponse[] }> {
  const records: MetadataRecord[] = [];
  const responses: ResourceResponse[] = [];
  const repeated = repeatedOf(request.resources);
  for (const requested of request.resources) {
    const { resourceType, resourceName } = requested;
    const outcome = outcomeOf(requested, repeated, (resource) => {
      const decided = decide(resource, requested);
      if (isRejected(decided)) return decided;
      const missing = validateExistence(context, resource, quorum.voters);
      if (missing !== undefined || isDirect !== true) return missing ?? decided;
      return rejectNewCordon(context.image.configOf(resource), decided) ?? decided;
    });
    if (outcome === undefined) continue;
    const failed = isRejected(outcome);
    if (!failed) records.push(...outcome);
    const response = failed ? outcome : rejected('NONE');
    responses.push({ resourceType, resourceName, ...response });
  }
  checkRecordCount(records.length);
  records.push(...clearElrRecords(context, records));
  return { records: request.validateOnly ? [] : records, response: { responses } };
}

/** Only a broker knows its log directory paths, so only it can check new ones (KIP-1066). */
function rejectNewCordon(
  current: Overrides,
  records: readonly ConfigRecord[],
): Rejected | undefined {
  const name = 'cordoned.log.dirs';
  const before = splitList(current.get(name) ?? '');
  const after = splitList(records.find(({ value }) => value.name === name)?.value.value ?? '');
  if (after.every((dir) => before.includes(dir))) return undefined;
  return rejected(
    'INVALID_CONFIG',
    `To add directories to ${name}, send the request to the broker.`,
  );
}

/**
 * If a request contains a resource more than once, it gets a single error. Returns `undefined` for
 * the repetitions.
 */
function outcomeOf<R extends RequestedResource>(
  requested: R,
  repeated: Map<string, boolean>,
  decide: (resource: ConfigResource, requested: R) => readonly ConfigRecord[] | Rejected,
): readonly ConfigRecord[] | Rejected | undefined {
  const type = resourceTypeOf(requested.resourceType);
  if (type === undefined) {
    return rejected('UNSUPPORTED_VERSION', `Unknown resource type ${requested.resourceType}.`);
  }
  const resource = { type, name: requested.resourceName };
  const key = resourceKey(resource);
  const isResourceResponse = repeated.get(key);
  if (isResourceResponse === true) return undefined;
  if (isResourceResponse === false) {
    repeated.set(key, true);
    return rejected('INVALID_REQUEST', 'Duplicate resource.');
  }
  return decide(resource, requested);
}

/**
 * Keys of the resources that the request contains more than once. The value says whether the error
 * was already returned.
 */
function repeatedOf(resources: readonly RequestedResource[]): Map<string, boolean> {
  const seen = new Set<string>();
  const repeated = new Map<string, boolean>();
  for (const { resourceType, resourceName } of resources) {
    const key = `${resourceType}:${resourceName}`;
    if (seen.has(key)) repeated.set(key, false);
    seen.add(key);
  }
  return repeated;
}

function altered(
  resource: ConfigResource,
  before: string | null,
  { name, operation, value }: Alteration,
): string | null | Rejected {
  switch (operation) {
    case 'SET':
      return value;
    case 'DELETE':
      return null;
    case 'APPEND':
    case 'SUBTRACT': {
      const definition = TABLES[resource.type]?.get(name);
      if (definition?.type !== 'list') {
        // Kafka's PlaintextAdminIntegrationTest compares this message.
        return rejected(
          'INVALID_CONFIG',
          `Can't ${operation} to key ${name} because its type is not LIST.`,
        );
      }
      return changedList(operation, before ?? definition.default ?? '', value ?? '');
    }
  }
}

/** The elements of `before`, with those of `value` added or removed. */
export function changedList(
  operation: 'APPEND' | 'SUBTRACT',
  before: string,
  value: string,
): string {
  const parts = splitAtCommas(before).filter((part) => part !== '');
  const given = splitAtCommas(value);
  return (operation === 'APPEND' ? appended : subtracted)(parts, given).join(',');
}

const appended = (parts: readonly string[], given: readonly string[]): readonly string[] => {
  const before = new Set(parts);
  return [...parts, ...new Set(given.filter((part) => !before.has(part)))];
};

/** Each element of `given` removes one equal element. */
function subtracted(parts: readonly string[], given: readonly string[]): readonly string[] {
  const left = new Map<string, number>();
  for (const part of given) left.set(part, (left.get(part) ?? 0) + 1);
  return parts.filter((part) => {
    const count = left.get(part) ?? 0;
    if (count > 0) left.set(part, count - 1);
    return count === 0;
  });
}

/** Like Java's `split`: drops empty elements at the end. */
function splitAtCommas(text: string): string[] {
  const parts = text.split(',');
  while (parts.length > 1 && parts.at(-1) === '') parts.pop();
  return parts;
}

const TABLES: Readonly<Record<ResourceType, SettingsTable | undefined>> = {
  topic: TOPIC_SETTINGS,
  broker: BROKER_SETTINGS,
  brokerLogger: undefined,
  clientMetrics: CLIENT_METRICS_SETTINGS,
  group: GROUP_SETTINGS,
};

function validateRecords(
  context: ControllerContext,
  resource: ConfigResource,
  records: readonly ConfigRecord[],
): Rejected | undefined {
  const existing = context.image.configOf(resource);
  const all = new Map<string, string>(existing);
  for (const { value: record } of records) {
    const error = validateRecord(context, resource, record.name, record.value);
    if (error !== undefined) return error;
    if (record.value === null) all.delete(record.name);
    else all.set(record.name, record.value);
  }
  return validateResource(context, resource, all, existing);
}

function validateRecord(
  context: ControllerContext,
  resource: ConfigResource,
  name: string,
  value: string | null,
): Rejected | undefined {
  if (isBroker(resource) && name === MIN_INSYNC_REPLICAS && context.elrIsEnabled) {
    if (resource.name !== '') {
      return rejected(
        'INVALID_CONFIG',
        'Eligible leader replicas (ELR) need the same min.insync.replicas on all brokers. ' +
          'Change it for the cluster or for a topic.',
      );
    }
    if (value === null) {
      return rejected(
        'INVALID_CONFIG',
        'Eligible leader replicas (ELR) need a min.insync.replicas for the cluster. ' +
          'Set a value instead of deleting it.',
      );
    }
  }
  if (isBroker(resource) && name === 'cordoned.log.dirs') {
    if (!supports.cordonedDirectories(context.metadataVersion)) {
      return rejected(
        'INVALID_CONFIG',
        'To use cordoned.log.dirs, upgrade metadata.version to 4.3-IV0 or later.',
      );
    }
  }
  if ((value?.length ?? 0) > MAX_VALUE_LENGTH) {
    return rejected(
      'INVALID_CONFIG',
      `The value of ${name} is too long. Use at most ${MAX_VALUE_LENGTH} characters.`,
    );
  }
  return undefined;
}

function validateResource(
  context: ControllerContext,
  resource: ConfigResource,
  all: Overrides,
  existing: Overrides,
): Rejected | undefined {
  const { settings } = context;
  switch (resource.type) {
    case 'topic': {
      if (resource.name === '') {
        return rejected('INVALID_REQUEST', 'The resource name is empty. Name a topic.');
      }
      const nameError = topicNameError(resource.name);
      if (nameError !== undefined) return rejected('INVALID_TOPIC_EXCEPTION', nameError);
      return rejectedSetting(validateTopicSettings(all, existing, settings.given));
    }
    case 'broker':
      return validateBrokerName(resource.name);
    case 'clientMetrics':
      return rejectedSetting(
        validateClientMetricsSettings(resource.name, all, (pattern) =>
          patternProblem(context, pattern),
        ),
      );
    case 'group':
      if (resource.name === '') {
        return rejected('INVALID_REQUEST', 'The resource name is empty. Name a group.');
      }
      return rejectedSetting(
        validateGroupSettings(all, (name) => settings.brokerValue(name) ?? ''),
      );
    case 'brokerLogger':
      return rejected('INVALID_REQUEST', 'Unknown resource type BROKER_LOGGER');
  }
}

function validateExistence(
  context: ControllerContext,
  resource: ConfigResource,
  voters: readonly NodeId[],
): Rejected | undefined {
  if (resource.type === 'topic' && context.image.topicByName(resource.name) === undefined) {
    const message = `The topic '${resource.name}' does not exist.`;
    return rejected('UNKNOWN_TOPIC_OR_PARTITION', message);
  }
  if (!isBroker(resource) || resource.name === '') return undefined;
  const id = Number(resource.name);
  const { image } = context;
  if (image.broker(id) !== undefined || image.controllers.has(id) || voters.includes(id)) {
    return undefined;
  }
  return rejected('BROKER_ID_NOT_REGISTERED', `No node with id ${id} found.`);
}

function validateBrokerName(name: string): Rejected | undefined {
  if (name === '') return undefined;
  if (/^[+-]?[0-9]+$/.test(name) && Number(name) >= 0) return undefined;
  const message = `'${name}' is not a node id. Use 0 or more, or an empty name for all brokers.`;
  return rejected('INVALID_REQUEST', message);
}

/** Eligible leader replicas depend on min.insync.replicas, so a new value clears them. */
function clearElrRecords(
  context: ControllerContext,
  records: readonly MetadataRecord[],
): MetadataRecord[] {
  if (!context.elrIsEnabled) return [];
  const cleared: MetadataRecord[] = [];
  for (const record of records) {
    if (record.type !== 'ConfigRecord' || record.value.name !== MIN_INSYNC_REPLICAS) continue;
    const isTopic = record.value.resourceType === RESOURCE_TYPES.topic;
    const topicName = isTopic ? record.value.resourceName : '';
    cleared.push(metadataRecord('ClearElrRecord', 0, { topicName }));
  }
  return cleared;
}

const isBroker = (resource: ConfigResource): boolean => resource.type === 'broker';

const rejectedSetting = (problem: SettingProblem | undefined): Rejected | undefined =>
  problem === undefined ? undefined : rejected(problem.error, problem.message);

function configRecord(resource: ConfigResource, name: string, value: string | null): ConfigRecord {
  const resourceType = RESOURCE_TYPES[resource.type];
  return metadataRecord('ConfigRecord', 0, {
    resourceType,
    resourceName: resource.name,
    name,
    value,
  });
}

function patternProblem({ patterns }: ControllerContext, pattern: string): string | undefined {
  try {
    patterns.compile(pattern);
    return undefined;
  } catch (error) {
    if (error instanceof ApiError) return error.message;
    throw error;
  }
}
