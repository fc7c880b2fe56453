/** Compares ottla's definitions with those in Kafka's jars. Each test lists all differences. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { KAFKA_VERSION } from '../../compat-tests/support/apache-kafka';
import {
  FEATURES,
  LATEST_METADATA_VERSION,
  METADATA_VERSION,
  MINIMUM_METADATA_VERSION,
  metadataVersionAt,
} from '../../src/metadata/features';
import type { AnyMessage } from '../../src/protocol/api';
import { APIS } from '../../src/protocol/apis';
import { Errors, retriability } from '../../src/protocol/errors';
import { OTTLA_TAG } from '../../src/protocol/last-rebalance';
import {
  type FieldSpec,
  type FieldType,
  isNullable,
  isTagged,
  type Shape,
} from '../../src/protocol/schema';
import { BROKER_SETTINGS } from '../../src/settings/broker-settings';
import { CLIENT_METRICS_SETTINGS } from '../../src/settings/client-metrics-settings';
import {
  defaultText,
  describeValidValues,
  type SettingDefinition,
} from '../../src/settings/definition';
import { GROUP_SETTINGS } from '../../src/settings/group-settings';
import { TOPIC_SETTINGS } from '../../src/settings/topic-settings';
import {
  FACTS_DIR,
  formatVersions,
  intersectVersions,
  listDifferences,
  parseFacts,
  readFacts,
  type VersionRange,
} from '../support/kafka-facts';
import { ALL_MESSAGES, versionsOf } from '../support/messages';

test('the facts are from the release of Kafka that the tests use', () => {
  const files = readdirSync(FACTS_DIR).filter((name) => name.endsWith('.txt'));
  expect(files).not.toEqual([]);
  const outdatedFiles = files.filter(
    (file) => !readFileSync(join(FACTS_DIR, file), 'utf8').includes(`Kafka ${KAFKA_VERSION},`),
  );
  if (outdatedFiles.length === 0) return;
  throw new Error(`Run \`npm run facts\` to update ${outdatedFiles.join(', ')}.`);
});

test('the APIs have the keys, versions and listeners of Kafka', () => {
  const lines = APIS.map((api) => {
    const words = [api.name, api.key, api.servedVersions.join('-'), api.listeners.join(',')];
    if (api.isForwardable) words.push('forwardable');
    if (api.isClusterAction) words.push('cluster-action');
    return words.join(' ');
  });
  expectSameFacts('apis.txt', lines);
});

test('the errors have the codes and the retriability of Kafka', () => {
  const lines = Object.entries(Errors)
    .sort(([, a], [, b]) => a - b)
    .map(([name, code]) => `${name} ${code} ${retriability(code)}`.replace(' fatal', ''));
  expectSameFacts('errors.txt', lines);
});

test('the features have the levels of Kafka', () => {
  const lines: string[] = [];
  for (let level = MINIMUM_METADATA_VERSION; level <= LATEST_METADATA_VERSION; level++) {
    const version = metadataVersionAt(level);
    const flag = version?.changesRecords ? ' changes-records' : '';
    lines.push(`${METADATA_VERSION}=${level} ${version?.name}${flag}`);
  }
  for (const { name, bootstrapFrom, requires } of FEATURES) {
    for (const [index, metadataVersion] of bootstrapFrom.entries()) {
      const dependency = requires[index] ? ` requires ${METADATA_VERSION}=${requires[index]}` : '';
      lines.push(`${name}=${index + 1} default-from ${metadataVersion}${dependency}`);
    }
  }
  expectSameFacts('features.txt', lines);
});

test('the settings have the types, defaults and valid values of Kafka', () => {
  const tables = {
    broker: BROKER_SETTINGS,
    topic: TOPIC_SETTINGS,
    group: GROUP_SETTINGS,
    'client-metrics': CLIENT_METRICS_SETTINGS,
  };
  const lines = Object.entries(tables).flatMap(([resource, { definitions }]) =>
    definitions
      .filter(({ name }) => resource !== 'broker' || !name.startsWith('ottla.'))
      .map((setting) => `${resource}/${formatSetting(setting)}`),
  );
  expectSameFacts('settings.txt', lines.sort());
});

test('the messages have the fields, versions and defaults of Kafka', () => {
  const omittedMessages = [
    // Version 0 of ListConfigResources had this name before Kafka 4.1.
    /^ListClientMetricsResources(Request|Response)$/,
    // ottla has no tiered storage, so it never reads these records.
    /^Remote(Log|Partition)/,
    // The code that reads and writes these needs no schema.
    /^(AbortedTxn|ControlRecordTypeSchema|DefaultPrincipalData|ProducerSnapshot|QuorumStateData)$/,
  ];
  const kafkaLines = [...parseFacts(readFacts('messages.txt'))]
    .filter(([name]) => !omittedMessages.some((pattern) => pattern.test(name)))
    .flatMap(([name, { description, childLines }]) => [
      `${name} ${description}`,
      ...childLines.map((line) => ` ${line}`),
    ]);
  const messages = [...ALL_MESSAGES].sort((a, b) => (a.name < b.name ? -1 : 1));
  expectSameFacts('messages.txt', messages.flatMap(formatMessage), kafkaLines);
});

test('ListClientMetricsResources equals version 0 of ListConfigResources', () => {
  const messages = parseFacts(readFacts('messages.txt'));
  expect(messages.get('ListClientMetricsResourcesRequest')?.childLines).toEqual([]);
  expect(messages.get('ListClientMetricsResourcesResponse')?.childLines).toEqual([
    'throttleTimeMs int32',
    'errorCode int16',
    'clientMetricsResources []struct',
    ' name string',
  ]);
});

test('each version of a request or response has the schema of Kafka', () => {
  const kafkaLines: string[] = [];
  for (const line of readFacts('schemas.txt')) {
    const [name, range, ...words] = line.split(' ') as [string, string, ...string[]];
    const [first, last = first] = range.split('-').map(Number) as [number, number?];
    for (let version = first; version <= last; version++) {
      kafkaLines.push(...expandSchema(name, version, words.join(' ')));
    }
  }
  const messages: AnyMessage[] = APIS.flatMap((api) => [api.request, api.response]);
  const ottlaLines = messages.flatMap((message) =>
    versionsOf(message).flatMap((version) =>
      expandSchema(message.name, version, formatSchema(message, version)),
    ),
  );
  expectSameFacts('schemas.txt', ottlaLines, kafkaLines);
});

test('the comparison names each new, removed, changed and moved fact once', () => {
  const kafkaLines = ['New 0', ' id int8', 'Both 0-1', ' b struct', '  c bool 1+', ' a int8'];
  const ottlaLines = ['Both 0-0', ' a int8', ' b struct', 'Removed 0', ' id int8'];
  expect(listDifferences(kafkaLines, ottlaLines)).toEqual([
    'only in Kafka: New 0',
    'changed: Both 0-1 (ottla: 0-0)',
    'only in Kafka: Both.b.c bool 1+',
    'earlier in Kafka: Both.b',
    'only in ottla: Removed 0',
  ]);
});

/** Throws a plain list, because Jest's diff would not say to which message a field belongs. */
function expectSameFacts(file: string, ottlaLines: string[], kafkaLines = readFacts(file)): void {
  const differences = listDifferences(kafkaLines, ottlaLines).map((line) => `${file} ${line}`);
  const acceptedDifferences = readFacts('../accepted-differences.txt').filter((line) =>
    line.startsWith(`${file} `),
  );
  const problems = differences.filter((line) => !acceptedDifferences.includes(line));
  for (const line of acceptedDifferences) {
    if (!differences.includes(line)) problems.push(`outdated in accepted-differences.txt: ${line}`);
  }
  if (problems.length > 0) throw new Error(problems.join('\n'));
}

/** Formats a setting as in settings.txt. */
function formatSetting(setting: SettingDefinition): string {
  const { name, type, valid, importance, synonyms } = setting;
  const defaultValue = setting.isRequired ? 'required' : (defaultText(setting) ?? 'null');
  const columns = [type, defaultValue || "''", describeValidValues(valid) || '-', importance];
  if (setting.isInternal) columns.push('internal');
  if (synonyms) columns.push(`broker: ${synonyms.map((synonym) => synonym.name).join(' ')}`);
  return `${name} ${columns.join(' | ')}`;
}

/** Gives each field of a schema an indented line, so that a difference names the field. */
function expandSchema(name: string, version: number, schema: string): string[] {
  const fields = schema === '' ? [] : schema.split(';');
  return [`${name}.v${version}`, ...fields.map((field) => ` ${field.replaceAll('.', ' ')}`)];
}

/** Leaves out the tagged fields that ottla adds. */
function listKafkaFields(shape: Shape) {
  return Object.entries(shape).filter(([, { spec }]) => spec.tag?.number !== OTTLA_TAG);
}

/** Formats one version of a message as in schemas.txt. */
function formatSchema(message: AnyMessage, version: number): string {
  const isFlexible = version >= message.flexibleSince;
  const lines: string[] = [];
  const walk = (shape: AnyMessage['shape'], dots: string, prefix: string): void => {
    const fields = listKafkaFields(shape).filter(
      ([, { spec }]) => version >= spec.versions.first && version <= spec.versions.last,
    );
    const regular = fields.filter(([, { spec }]) => !isTagged(spec, version));
    const tagged = fields
      .filter(([, { spec }]) => isTagged(spec, version))
      .sort(([, a], [, b]) => (a.spec.tag?.number ?? 0) - (b.spec.tag?.number ?? 0));
    for (const [name, { spec }] of [...regular, ...tagged]) {
      const tag = isTagged(spec, version) ? `@${spec.tag?.number}` : '';
      const path = `${prefix}${name.toLowerCase()}${tag}`;
      const mark = isNullable(spec, version) ? '?' : '';
      if (spec.type.kind === 'struct') walk(spec.type.shape, dots, `${path}/`);
      else if (spec.type.kind !== 'array') lines.push(`${dots}${path} ${typeName(spec, version)}`);
      else if (spec.type.element.kind !== 'struct') {
        const element: FieldSpec = { ...spec, type: spec.type.element };
        lines.push(`${dots}${path} []${typeName(withoutNull(element), version)}${mark}`);
      } else {
        lines.push(`${dots}${path} []${mark}`);
        walk(spec.type.element.shape, `${dots}.`, '');
      }
    }
  };
  const typeName = (spec: FieldSpec, v: number): string => {
    const { kind } = spec.type;
    if (kind === 'bool') return 'BOOLEAN';
    if (kind === 'bigint64') return 'INT64';
    const compact = isFlexible && !spec.isInflexible ? 'COMPACT_' : '';
    if (kind === 'records') return `${compact}RECORDS`;
    if (kind !== 'string' && kind !== 'bytes') return kind.toUpperCase();
    return `${compact}${isNullable(spec, v) ? 'NULLABLE_' : ''}${kind.toUpperCase()}`;
  };
  walk(message.shape, '', '');
  return lines.join(';');
}

function withoutNull(spec: FieldSpec): FieldSpec {
  return { ...spec, nullable: undefined };
}

/** Formats all versions of a message as in messages.txt. */
function formatMessage({
  name,
  versions: [first, last],
  flexibleSince,
  shape,
}: AnyMessage): string[] {
  const flexible = flexibleSince === Number.POSITIVE_INFINITY ? 'never' : flexibleSince;
  return [`${name} ${first}-${last} ${flexible}`, ...formatFields(shape, { first, last }, ' ')];
}

function formatFields(shape: AnyMessage['shape'], outer: VersionRange, indent: string): string[] {
  return listKafkaFields(shape).flatMap(([name, { spec }]) => {
    const range = intersectVersions(spec.versions, outer);
    const words = [name, formatType(spec.type), formatVersions(range, outer)];
    if (spec.nullable !== undefined)
      words.push(`?${formatVersions(intersectVersions(spec.nullable, range), range)}`);
    if (spec.tag !== undefined) {
      const since = spec.tag.first > range.first ? `:${spec.tag.first}+` : '';
      words.push(`@${spec.tag.number}${since}`);
    }
    if (spec.explicitDefault !== undefined) words.push(formatDefault(spec.explicitDefault.value));
    if (spec.isIgnorable) words.push('~');
    if (spec.isInflexible) words.push('inflexible');
    const line = `${indent}${words.filter((word) => word !== '').join(' ')}`;
    const inner = spec.type.kind === 'array' ? spec.type.element : spec.type;
    return [
      line,
      ...(inner.kind === 'struct' ? formatFields(inner.shape, range, `${indent} `) : []),
    ];
  });
}

function formatType(type: FieldType): string {
  if (type.kind === 'array') return `[]${formatType(type.element)}`;
  return type.kind === 'bigint64' ? 'int64' : type.kind;
}

/** A default that equals the implicit one is omitted. */
function formatDefault(value: unknown): string {
  return value === 0 || value === 0n || value === '' || value === false ? '' : `=${String(value)}`;
}
