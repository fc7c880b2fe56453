/** One topic: its partitions and its settings. */
import { describeConfigs } from '../../admin/configs';
import { ContentsReader } from '../../admin/partition-contents';
import { partitionsOf } from '../../admin/partitions';
import { type Source, text } from '../arguments';
import { read } from '../endpoint';
import { summaryOf } from './summary';

const MAX_PARTITIONS = 2_000;

/** Allows more than the 249 characters of a topic, so that the broker explains that limit. */
export const topicOf = (source: Source): string => text(source, 'topic', 1_000);

/** The `summary` covers all partitions of `topic`, also if there are too many to list. */
export const topicDetail = read('/topics/detail', async ({ client }, { query }) => {
  const all = await new ContentsReader(client).of(await partitionsOf(client, topicOf(query)));
  const partitions = all.slice(0, MAX_PARTITIONS).map(({ topic: _, ...rest }) => rest);
  return { summary: summaryOf(all), partitions };
});

/** All settings of `topic`. `inherited` is the value without the topic's own, if the broker tells it. */
export const topicSettings = read('/topics/settings', async ({ client }, { query }) => {
  const resource = { type: 'topic', name: topicOf(query) } as const;
  const settings = await describeConfigs(client, resource, { withDocumentation: true });
  return settings.map(({ synonyms, value, ...rest }) => {
    const inherited = synonyms.find(({ source }) => source !== 'topic');
    return {
      ...rest,
      value: rest.isSensitive ? null : value,
      // It has the name of a broker setting, whose unit can differ: log.retention.hours.
      inherited: inherited === undefined || rest.isSensitive ? null : inherited,
    };
  });
});
