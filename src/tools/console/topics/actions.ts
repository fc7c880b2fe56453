/** Creates, changes, empties and deletes topics. */
import { checked, NotFoundError } from '../../admin/cluster-client';
import { alterConfigs } from '../../admin/configs';
import { emptyTopic } from '../../admin/empty-topic';
import { addPartitions, createTopics, deleteTopic } from '../../admin/topics';
import { integer, list, object, optional, string } from '../arguments';
import { action } from '../endpoint';
import { topicOf } from './detail';

/** In UTF-8, this many characters always fit into a Kafka protocol string. */
const MAX_STRING_LENGTH = 10_000;
const MAX_SETTINGS = 200;

/** `partitions` and `replicas` are optional. `settings` is a list of `{name, value}`. */
export const create = action('/topics/create', async ({ client }, body) => {
  const topic = topicOf(body);
  const settings = list(body, 'settings', object, MAX_SETTINGS).map(
    (one) =>
      [string(one, 'name', MAX_STRING_LENGTH), string(one, 'value', MAX_STRING_LENGTH)] as const,
  );
  await createTopics(client, [
    {
      topic,
      partitions: optional(body, 'partitions', integer, 1),
      replicationFactor: optional(body, 'replicas', integer, 1, 2 ** 15 - 1),
      settings: new Map(settings),
    },
  ]);
  // The page opens the topic next, and brokers learn of it a moment after the controller.
  await client.retry(async () =>
    checked((await client.metadata([topic])).topics[0], `topic ${topic}`),
  );
  return {};
});

/** `partitions` is the new number of partitions. */
export const grow = action('/topics/add-partitions', async ({ client }, body) => {
  await addPartitions(client, topicOf(body), integer(body, 'partitions', 1));
  return {};
});

/** Without a `value`, the setting `name` is reset to the broker's value. */
export const changeSetting = action('/topics/change-setting', async ({ client }, body) => {
  const value = optional(body, 'value', string, MAX_STRING_LENGTH) ?? null;
  const changes = new Map([[string(body, 'name', MAX_STRING_LENGTH), value]]);
  await alterConfigs(client, { type: 'topic', name: topicOf(body) }, changes);
  return {};
});

/** Deletes the records of `topic`, or only of its `partition`. */
export const empty = action('/topics/empty', async ({ client }, body) => {
  await emptyTopic(client, topicOf(body), optional(body, 'partition', integer));
  return {};
});

export const remove = action('/topics/delete', async ({ client }, body) => {
  const topic = topicOf(body);
  if (await deleteTopic(client, topic)) return {};
  throw new NotFoundError(`the topic ${topic} does not exist`);
});
