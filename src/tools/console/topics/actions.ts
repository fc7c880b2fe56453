/** The actions of the Topics view, which create, change, empty and delete topics. */

import { MAX_REPLICATION_FACTOR } from '../../../base/limits';
import { checkResult, NotFoundError } from '../../admin/cluster-client';
import { alterConfigs } from '../../admin/configs';
import { emptyTopic } from '../../admin/empty-topic';
import { addPartitions, createTopics, deleteTopic } from '../../admin/topics';
import {
  type Body,
  readInteger,
  readList,
  readObject,
  readOptional,
  readString,
  readTopic,
  SAFE_STRING_LENGTH,
} from '../arguments';
import { defineAction } from '../endpoint';

const MAX_SETTINGS = 200;

/** Creates `topic`, with optional `partitions`, `replicas` and `settings` (`[{name, value}]`). */
export const topicCreation = defineAction('/topics/create', async ({ client }, body) => {
  const topic = readTopic(body);
  const settings = readSettings(body);
  const partitions = readOptional(body, 'partitions', readInteger, 1);
  const replicationFactor = readOptional(body, 'replicas', readInteger, 1, MAX_REPLICATION_FACTOR);
  await createTopics(client, [{ topic, partitions, replicationFactor, settings }]);

  // The page opens the topic next, and brokers learn of it a moment after the controller.
  await client.retry(async () => {
    const { topics } = await client.fetchMetadata([topic]);
    checkResult(topics[0], `topic ${topic}`);
  });
  return {};
});

function readSettings(body: Body): Map<string, string> {
  const settings = new Map<string, string>();
  for (const setting of readList(body, 'settings', readObject, MAX_SETTINGS)) {
    const name = readString(setting, 'name', SAFE_STRING_LENGTH);
    settings.set(name, readString(setting, 'value', SAFE_STRING_LENGTH));
  }
  return settings;
}

/** Adds partitions to `topic`, so that it has `partitions` in total. */
export const partitionIncrease = defineAction(
  '/topics/add-partitions',
  async ({ client }, body) => {
    await addPartitions(client, readTopic(body), readInteger(body, 'partitions', 1));
    return {};
  },
);

/** Changes the setting `name` of `topic`. Without a `value`, the broker's value applies again. */
export const settingChange = defineAction('/topics/change-setting', async ({ client }, body) => {
  const value = readOptional(body, 'value', readString, SAFE_STRING_LENGTH) ?? null;
  const changes = new Map([[readString(body, 'name', SAFE_STRING_LENGTH), value]]);
  await alterConfigs(client, { type: 'topic', name: readTopic(body) }, changes);
  return {};
});

/** Deletes the records of `topic`, or only of its `partition`. */
export const recordDeletion = defineAction('/topics/empty', async ({ client }, body) => {
  await emptyTopic(client, readTopic(body), readOptional(body, 'partition', readInteger));
  return {};
});

/** Deletes `topic`. The status is 404 if it does not exist. */
export const topicDeletion = defineAction('/topics/delete', async ({ client }, body) => {
  const topic = readTopic(body);
  const wasDeleted = await deleteTopic(client, topic);
  if (!wasDeleted) throw new NotFoundError(`the topic ${topic} does not exist`);
  return {};
});
