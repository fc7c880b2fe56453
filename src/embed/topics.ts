/** The topics and settings in the options of `startBroker` and `startCluster`. */
import * as admin from '../admin/topics';
import { OperatorError } from '../base/operator-error';
import { errorMessage } from '../base/system-error';
import type { KafkaNode } from '../broker/node';
import { closestSetting } from '../settings/closest-setting';
import { resolvePlaceholders, type SecretSources } from '../settings/config-providers';
import { isKnownSetting, type Properties } from '../settings/settings';
import { checkFields, type OptionNames } from '../testing/helpers/arguments';
import type { TopicOptions } from '../testing/types';

const CREATE_TIMEOUT_MS = 60_000;
const OPTION_NAMES: OptionNames<TopicOptions> = {
  topic: true,
  partitions: true,
  settings: true,
  ifNotExists: true,
};

/** Rejects with an Error that names the topic that could not be created, and the reason. */
export async function createTopics(
  node: KafkaNode,
  topics: readonly (string | TopicOptions)[],
): Promise<void> {
  if (!Array.isArray(topics)) throw new TypeError("topics must be an array, like ['orders'].");
  if (topics.length === 0) return;
  const newTopics = topics.map((entry) => {
    const topic: TopicOptions = typeof entry === 'string' ? { topic: entry } : entry;
    checkFields('topics', 'a topic', topic, OPTION_NAMES);
    return { ...topic, settings: new Map(textEntries(topic.settings)) };
  });
  const client = { toController: node.askController.bind(node), timeoutMs: CREATE_TIMEOUT_MS };
  await admin.createTopics(client, newTopics).catch((error: unknown) => {
    throw new OperatorError(errorMessage(error));
  });
}

/**
 * The settings as text, without placeholders. Throws if a setting does not exist. (In a properties
 * file this causes only a warning, because the file can contain settings of plug-ins.)
 */
export function brokerSettings(
  sources: SecretSources,
  options: Pick<TopicOptions, 'settings'> & { readonly strict?: boolean },
): Properties {
  const { strict } = options;
  const settings = { ...options.settings, ...(strict !== undefined && { 'ottla.strict': strict }) };
  const unknown = Object.keys(settings).find((name) => !isKnownSetting(name));
  if (unknown === undefined) return resolvePlaceholders(new Map(textEntries(settings)), sources);
  throw new OperatorError(
    `No broker setting has the name '${unknown}'. The closest one is '${closestSetting(unknown)}'.`,
  );
}

function textEntries(
  settings: Readonly<Record<string, string | number | boolean>> = {},
): [string, string][] {
  return Object.entries(settings).map(([name, value]) => [name, String(value)]);
}
