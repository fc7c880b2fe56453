/**
 * The response to a Metadata request that creates a topic. The versions are those of each client.
 */
import { ApiVersions, Metadata } from '../../../src/protocol/apis';
import { errorName } from '../../../src/protocol/errors';
import { WholeNode } from '../support/whole-node';

const UNKNOWN = 'UNKNOWN_TOPIC_OR_PARTITION';

test.each([
  ['kafkajs', 'NONE', 2, 6],
  ['a later connection of kafkajs', 'NONE', undefined, 6],
  ['no-kafka', UNKNOWN, undefined, 0],
  ["ruby-kafka's has_topic?", UNKNOWN, undefined, 1],
  ["kafka-go's ReadPartitions", UNKNOWN, 0, 6],
  ["kafka-go's Writer", UNKNOWN, 0, 8],
  ['librdkafka', UNKNOWN, 3, 13],
])('%s gets %s, and the topic is created', async (_, first, ofApiVersions, ofMetadata) => {
  const node = await WholeNode.start();
  const software = { clientSoftwareName: 'a', clientSoftwareVersion: '1' };
  if (ofApiVersions !== undefined) await node.ask(ApiVersions, ofApiVersions, software);
  const next = async () => {
    const { topics } = await node.ask(Metadata, ofMetadata, { topics: [{ name: 't' }] });
    return errorName(topics[0]?.errorCode ?? -1);
  };
  expect([await next(), await next()]).toEqual([first, 'NONE']);
});
