/** The topics and settings in the options of `startBroker` and `startCluster`. */
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import { closestSetting } from '../../settings/closest-setting';
import { resolvePlaceholders, type SecretSources } from '../../settings/config-providers';
import { REGISTRY_HOST, REGISTRY_PORT, REGISTRY_URL } from '../../settings/http-port';
import { isKnownSetting, type Properties } from '../../settings/settings';
import * as admin from '../../tools/admin/topics';
import type { LeftoverTopics } from '../clients/leftover-topics';
import {
  BOOLEAN,
  check,
  checkFields,
  int32,
  integer,
  isObject,
  NAME,
  type OptionNames,
  rule,
} from '../helpers/arguments';
import { isClusterFailure } from '../helpers/failures';
import type { TopicOptions } from '../types';
import type { HelperOptions } from '../with-helpers';

type Topics = readonly (string | TopicOptions)[];
export type RegistryOption = boolean | { readonly port: number } | { readonly url: string };

const CREATE_TIMEOUT_MS = 60_000;
const IF_IT_EXISTS =
  'Set the option ifNotExists, or call reset() with the option deleteTopics between tests.';
const TOPICS = rule("an array like ['orders:6', { topic: 'invoices' }]", Array.isArray);
const TOPIC_STRING = rule("a string like 'orders' or 'orders:6'", (value) =>
  /^[^:]+(:0*[1-9]\d*)?$/.test(String(value)),
);
const SETTING = rule('a string, a number, true or false', (value) =>
  ['string', 'number', 'bigint', 'boolean'].includes(typeof value),
);
const OPTION_NAMES: OptionNames<TopicOptions> = {
  topic: NAME,
  partitions: int32(1),
  replicationFactor: (value) =>
    integer(1)(value) ?? (Number(value) < 2 ** 15 ? undefined : 'below 2^15'),
  settings: rule("an object like { 'retention.ms': 1000 }", isObject),
  ifNotExists: BOOLEAN,
};

/** Checks the topics, and parses strings like `orders:6,invoices` as `--topics` does. */
export function topicOptions(topics: Topics): TopicOptions[] {
  check('topics', 'topics', topics, TOPICS);
  const all = Array.from(topics).flatMap((entry) =>
    typeof entry === 'string' ? entry.split(',').map((text) => parseTopic(text.trim())) : [entry],
  );
  for (const topic of all) {
    checkFields('topics', 'topic', topic, OPTION_NAMES);
    check('topics', "the field 'topic'", topic.topic, NAME);
    checkSettings('topics', topic.settings);
  }
  return all;
}

function parseTopic(text: string): TopicOptions {
  check('topics', 'each topic', text, TOPIC_STRING);
  const [topic = '', partitions] = text.split(':');
  return partitions === undefined ? { topic } : { topic, partitions: Number(partitions) };
}

/** Otherwise `undefined` or an object would be stringified into a setting. */
function checkSettings(method: string, settings: TopicOptions['settings'] = {}): void {
  for (const [name, value] of Object.entries(settings)) {
    // An array becomes a list with commas, as Kafka expects.
    for (const item of [value].flat()) check(method, `the setting ${name}`, item, SETTING);
  }
}

/** Rejects with an Error that names the topic that could not be created, and the reason. */
export async function createTopics(
  node: KafkaNode,
  topics: Topics,
  leftovers?: LeftoverTopics,
): Promise<void> {
  const newTopics = topicOptions(topics).map((topic) => ({
    ...topic,
    settings: new Map(stringEntries(topic.settings)),
  }));
  if (newTopics.length === 0) return;
  const client = { toController: node.sendToController.bind(node), timeoutMs: CREATE_TIMEOUT_MS };
  await admin.createTopics(client, newTopics).catch((error: unknown) => {
    if (!isClusterFailure(error)) throw error;
    const { message } = error;
    const existing = newTopics.find(({ topic }) => message.includes(`'${topic}' already exists`));
    const advice = existing && (leftovers?.explain(existing.topic) ?? IF_IT_EXISTS);
    throw new OperatorError(advice ? `${message} ${advice}` : message, { cause: error });
  });
}

/**
 * The settings as strings, without placeholders. Throws if a setting does not exist. (In a
 * properties file this causes only a warning, because the file can contain settings of plug-ins.)
 */
export function brokerSettings(
  sources: SecretSources,
  options: Pick<TopicOptions, 'settings'> &
    HelperOptions & {
      readonly console?: boolean;
      readonly registry?: RegistryOption;
      readonly host?: string;
    },
): Properties {
  const { strict, groups, ignoreGroups, ignoreTopics, resetQuietPeriod } = options;
  const settings = {
    ...(options.registry && options.host !== undefined && { [REGISTRY_HOST]: options.host }),
    ...options.settings,
    ...(strict !== undefined && { 'ottla.strict': strict }),
    ...(groups && { 'ottla.idle.groups': groups.join() }),
    ...(ignoreGroups && { 'ottla.idle.ignore.groups': ignoreGroups.join() }),
    ...(ignoreTopics && { 'ottla.idle.ignore.topics': ignoreTopics.join() }),
    ...(resetQuietPeriod !== undefined && { 'ottla.reset.quiet.period.ms': resetQuietPeriod }),
    ...(options.console !== undefined && { 'ottla.console.enable': options.console }),
    ...registrySettings(options.registry),
  };
  checkSettings('settings', settings);
  checkSettingNames(Object.keys(settings));
  return resolvePlaceholders(new Map(stringEntries(settings)), sources);
}

function registrySettings(registry: RegistryOption = false): TopicOptions['settings'] {
  if (typeof registry === 'boolean') return registry ? { [REGISTRY_PORT]: 0 } : {};
  return 'url' in registry ? { [REGISTRY_URL]: registry.url } : { [REGISTRY_PORT]: registry.port };
}

/** Throws an OperatorError if no broker setting has one of these names. */
export function checkSettingNames(names: readonly string[]): void {
  const unknown = names.find((name) => !isKnownSetting(name));
  if (unknown === undefined) return;
  throw new OperatorError(
    `Unknown broker setting '${unknown}'. The closest match is '${closestSetting(unknown)}'.`,
  );
}

function stringEntries(
  settings: Readonly<Record<string, string | number | boolean>> = {},
): [string, string][] {
  return Object.entries(settings).map(([name, value]) => [name, String(value)]);
}
