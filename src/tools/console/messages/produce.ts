/** The action of the Messages view that writes records, from its form or from a file. */
import { MAX_TOPIC_LENGTH } from '../../../base/ids';
import { sumBy } from '../../../base/sum';
import { parseLinesTask } from '../../admin/message-json';
import { fetchPartitionStates } from '../../admin/partitions';
import { Producer } from '../../admin/producer';
import { createTopics } from '../../admin/topics';
import { readFlag, readList, readString, type Source } from '../arguments';
import { defineAction } from '../endpoint';
import { type Failure, toFailure } from '../failures';

const MAX_LINES = 1000;
/** A record of 2 MiB in base64, and the rest of its line. */
const MAX_BODY_BYTES = 3 * 1024 * 1024;
/** A line may fill the whole body, in which each character takes at least one byte. */
const MAX_LINE_LENGTH = MAX_BODY_BYTES;
/** A worker parses larger input, so that it does not stall the event loop. */
const MAX_INLINE_CHARACTERS = 32 * 1024;

/**
 * Writes `lines` in the format of the export, up to the first invalid one. After a `failure`,
 * `written` still says what is in the topic. `invalid.line` counts from 0.
 */
export const produceAction = defineAction(
  '/messages/produce',
  async (context, body) => {
    const { client, platform } = context;
    const topic = readString(body, 'topic', MAX_TOPIC_LENGTH);
    const readLine = (source: Source, name: string) => readString(source, name, MAX_LINE_LENGTH);
    const lines = readList(body, 'lines', readLine, MAX_LINES);
    const keepsPartitions = readFlag(body, 'keepsPartitions');
    if (readFlag(body, 'createsTopic')) await createTopics(client, [{ topic, ifNotExists: true }]);

    const partitions = await fetchPartitionStates(client, topic);
    // Without a count, the parser ignores the partitions that the lines name.
    const partitionCount = keepsPartitions ? partitions.length : undefined;
    const input = { lines, partitionCount, timestamp: context.now() };
    const isSmall = sumBy(lines, (line) => line.length) <= MAX_INLINE_CHARACTERS;
    const { messages, invalid } = isSmall
      ? parseLinesTask.work(input)
      : await platform.offload.run(parseLinesTask, input);

    // Messages without a key all go to one partition, so they keep their order, also across the
    // requests of an import.
    const chooseKeylessIndex = () => 0;
    const producer = new Producer(client, topic, partitions, { chooseKeylessIndex });
    let failure: Failure | undefined;
    try {
      await producer.send(messages);
    } catch (error) {
      failure = toFailure(error);
    }
    return { written: producer.written, invalid, failure };
  },
  { maxBodyBytes: MAX_BODY_BYTES },
);
