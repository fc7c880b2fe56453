/** The endpoints for the page of one topic, which shows its partitions and its settings. */
import { defaultText } from '../../../settings/definition';
import { TOPIC_SETTINGS } from '../../../settings/topic-settings';
import { type ConfigEntry, describeConfigs } from '../../admin/configs';
import {
  ContentsReader,
  type PartitionContents,
  sumContents,
} from '../../admin/partition-contents';
import { fetchPartitionStates } from '../../admin/partitions';
import { readTopic } from '../arguments';
import type { ConsoleContext } from '../context';
import { defineRead } from '../endpoint';
import { summarizeTopic } from './summary';

const MAX_PARTITIONS = 2_000;

/** Lists the partitions of `topic`. The `summary` covers all, even if the list is truncated. */
export const topicDetail = defineRead('/topics/detail', async ({ client }, { query }) => {
  const partitions = await fetchPartitionStates(client, readTopic(query));
  const contents = await new ContentsReader(client).read(partitions);
  return {
    summary: summarizeTopic(contents),
    partitions: contents.slice(0, MAX_PARTITIONS).map(toPartitionRow),
  };
});

function toPartitionRow(contents: PartitionContents) {
  // The page knows the topic, and gets the totals in place of the raw counts.
  const { topic: _topic, counts: _counts, ...fields } = contents;
  return { ...fields, ...sumContents([contents]) };
}

/** Lists all settings of `topic` with their documentation, but without sensitive values. */
export const topicSettings = defineRead('/topics/settings', async (context, { query }) => {
  const { client } = context;
  const resource = { type: 'topic', name: readTopic(query) } as const;
  const settings = await describeConfigs(client, resource, { withDocumentation: true });
  return settings.map((setting) => toSettingRow(context, setting));
});

function toSettingRow({ isInBroker }: ConsoleContext, setting: ConfigEntry) {
  const { synonyms, value, ...fields } = setting;
  const visibleSynonyms = setting.isSensitive ? [] : synonyms;
  const reportedDefault = visibleSynonyms.find(({ source }) => source === 'default')?.value ?? null;
  const brokerSetting = visibleSynonyms.find(
    ({ source }) => source !== 'topic' && source !== 'default',
  );
  // Brokers report only some defaults. ottla knows its own, but another broker's may differ.
  const definition = isInBroker ? TOPIC_SETTINGS.get(setting.name) : undefined;

  return {
    ...fields,
    value: setting.isSensitive ? null : value,
    /** Null if there is no default, or if it is not known. */
    defaultValue: definition === undefined ? reportedDefault : defaultText(definition),
    /** The setting of the broker that applies if the topic has no value of its own. */
    inherited: brokerSetting ?? null,
  };
}
