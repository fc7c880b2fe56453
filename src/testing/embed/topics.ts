/** Creates the topics that users pass to the option `topics` or to `createTopics()`. */
import { formatText, type Text } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import { createTopics as requestTopics, TopicExistsError } from '../../tools/admin/topics';
import type { LeftoverTopics } from '../clients/leftover-topics';
import { isClusterFailure } from '../helpers/failures';
import { stringifySettings } from '../options/values';
import { parseTopics, type TopicList } from './plan-topics';

const CREATE_TIMEOUT_MS = 60_000;
const EXISTING_TOPIC_ADVICE: Text = (language) =>
  `Set the option ${language.formatName('ifNotExists')}, or call reset() with the option ` +
  `${language.formatName('deleteTopics')} between tests.`;

/**
 * Asks the controller, through `node`, to create the topics. Rejects with an OperatorError that
 * names the topic that could not be created, and the reason. If that topic exists because a reset
 * could not delete it, `leftovers` supplies the explanation.
 */
export async function createTopics(
  node: KafkaNode,
  topics: TopicList,
  leftovers?: LeftoverTopics,
): Promise<void> {
  const newTopics = parseTopics(topics).map((topic) => ({
    ...topic,
    settings: stringifySettings('topics', topic.settings),
  }));
  if (newTopics.length === 0) return;

  const client = {
    sendToController: node.sendToController.bind(node),
    timeoutMs: CREATE_TIMEOUT_MS,
  };
  await requestTopics(client, newTopics).catch((error: unknown) => {
    if (!isClusterFailure(error)) throw error;
    const { message } = error;
    if (!(error instanceof TopicExistsError)) throw new OperatorError(message, { cause: error });

    const advice = leftovers?.explain(error.topic) ?? EXISTING_TOPIC_ADVICE;
    throw new OperatorError((language) => `${message} ${formatText(advice, language)}`, {
      cause: error,
    });
  });
}
