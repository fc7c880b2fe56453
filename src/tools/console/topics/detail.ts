/** One topic: its partitions and its settings. */
import { defaultText } from '../../../settings/definition';
import { TOPIC_SETTINGS } from '../../../settings/topic-settings';
import { describeConfigs } from '../../admin/configs';
import { ContentsReader, totalsOf } from '../../admin/partition-contents';
import { partitionsOf } from '../../admin/partitions';
import { type Source, string } from '../arguments';
import { read } from '../endpoint';
import { summaryOf } from './summary';

const MAX_PARTITIONS = 2_000;

/** Allows more than the 249 characters of a topic, so that the broker explains that limit. */
export const topicOf = (source: Source): string => string(source, 'topic', 1_000);

/** The `summary` covers all partitions of `topic`, even if there are too many to list. */
export const topicDetail = read('/topics/detail', async ({ client }, { query }) => {
  const all = await new ContentsReader(client).of(await partitionsOf(client, topicOf(query)));
  const partitions = all.slice(0, MAX_PARTITIONS).map((contents) => {
    const { topic: _, counted: __, ...rest } = contents;
    return { ...rest, ...totalsOf([contents]) };
  });
  return { summary: summaryOf(all), partitions };
});

/** All settings of `topic`. `defaultValue` is null if there is none, or if it is not known. */
export const topicSettings = read('/topics/settings', async ({ client, isInBroker }, { query }) => {
  const resource = { type: 'topic', name: topicOf(query) } as const;
  const settings = await describeConfigs(client, resource, { withDocumentation: true });
  return settings.map(({ synonyms, value, ...rest }) => {
    const known = rest.isSensitive ? [] : synonyms;
    // Brokers name only some defaults, and another broker may not have the same ones as ottla.
    const definition = isInBroker ? TOPIC_SETTINGS.get(rest.name) : undefined;
    const named = known.find(({ source }) => source === 'default')?.value;
    return {
      ...rest,
      value: rest.isSensitive ? null : value,
      defaultValue: definition === undefined ? (named ?? null) : defaultText(definition),
      /** The setting of the broker that applies if the topic has no value of its own. */
      inherited: known.find(({ source }) => source !== 'topic' && source !== 'default') ?? null,
    };
  });
});
