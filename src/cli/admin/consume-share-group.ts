/** `ottla consume --share-group`: prints the messages of a queue, and then accepts them. */
import { shellCommand } from '../../base/shell-command';
import {
  type ClusterClient,
  catchRequestError,
  isRequestError,
} from '../../tools/admin/cluster-client';
import { fetchNumericOffsets } from '../../tools/admin/group-offsets';
import { fetchPartitionStates } from '../../tools/admin/partitions';
import { type Delivery, ShareConsumer } from '../../tools/admin/share-consumer';
import { ExitError, printError, USAGE } from '../shared/output';
import type { AdminContext } from './command';

interface ShareOptions {
  readonly group: string;
  readonly topic: string;
  readonly maxMessages: number;
  /** Whether to wait for new messages when the queue is empty. */
  readonly follows: boolean;
  print(messages: readonly Delivery[]): Promise<void>;
}

/** This is the default of `max.poll.records` in Kafka's consumer. */
const MESSAGES_PER_FETCH = 500;
/** If no record arrives for this long, the rest of the lag belongs to other members. */
const MAX_IDLE_MS = 2_000;

/**
 * Joins a share group (KIP-932) and prints its messages, until the queue is empty, the limit is
 * reached or a signal arrives. Acquiring a message uses up a delivery attempt, so it never asks for
 * more than it will print.
 */
export async function consumeShareGroup(
  { client, onStop }: AdminContext,
  { group, topic, maxMessages, follows, print }: ShareOptions,
): Promise<void> {
  const partitions = await client.retry(() => fetchPartitionStates(client, topic));
  const consumer = new ShareConsumer(client, group, [topic]);
  let printedCount = 0;
  let isStopped = false;
  // A signal only sets a flag, because a fetch in flight may have acquired messages to print.
  onStop?.(() => {
    isStopped = true;
  });

  try {
    while (printedCount < maxMessages && !isStopped) {
      const messagesLeft = maxMessages - printedCount;
      const limit = Math.min(messagesLeft, MESSAGES_PER_FETCH);
      // A signal can also arrive between two retries.
      const deliveries = await client.retry(async () => (isStopped ? [] : consumer.fetch(limit)));
      // A broker may exceed the limit, to deliver a whole batch. The surplus is not accepted.
      const messages = deliveries.slice(0, messagesLeft);
      if (messages.length > 0) {
        await print(messages);
        printedCount += messages.length;
        await acceptMessages(consumer, messages);
      } else if (!follows && !isStopped) {
        if (consumer.idleMs >= MAX_IDLE_MS) break;
        const drainedCount = await countDrainedPartitions(client, group, topic);
        if (drainedCount >= partitions.length) break;
      }
    }
  } finally {
    await leaveGroup(consumer);
  }
  if (printedCount === 0 && !isStopped) printEmptyQueueHint(group, topic);
}

/** Throws an ExitError for options that apply only to a consumer without a share group. */
export function checkShareOptions(
  group: string,
  args: { topic: string; from?: string; partition?: string; uncommitted?: boolean },
): void {
  const { topic, from, partition, uncommitted } = args;
  if (group === '') throw new ExitError(USAGE, 'ottla: --share-group needs the name of a group.');
  if (from !== undefined) {
    throw new ExitError(
      USAGE,
      'ottla: --from does not work with --share-group, because all members share one start ' +
        `offset. To move it, run: ${formatResetCommand(group, topic, from)} --share`,
    );
  }
  if (partition !== undefined) {
    throw new ExitError(
      USAGE,
      'ottla: --partition does not work with --share-group, ' +
        'because the broker assigns the partitions.',
    );
  }
  if (uncommitted) {
    const setting = 'share.isolation.level=read_uncommitted';
    const command = shellCommand(['ottla', 'configs', 'set', 'group', group, setting]);
    throw new ExitError(
      USAGE,
      'ottla: --uncommitted does not work with --share-group, because it is a group setting, ' +
        `and the default. To set it, run: ${command}`,
    );
  }
}

async function acceptMessages(
  consumer: ShareConsumer,
  messages: readonly Delivery[],
): Promise<void> {
  const result = await catchRequestError(() => consumer.acknowledge(messages, 'accept'));
  if (isRequestError(result)) {
    printError(`ottla: some printed messages may be redelivered: ${result.message}.`);
  }
}

async function leaveGroup(consumer: ShareConsumer): Promise<void> {
  const result = await catchRequestError(() => consumer.close());
  if (isRequestError(result)) printError(`ottla: could not leave the group: ${result.message}.`);
}

async function countDrainedPartitions(
  client: ClusterClient,
  group: string,
  topic: string,
): Promise<number> {
  const offsets = await client.retry(() => fetchNumericOffsets(client, { group, type: 'share' }));
  return [...offsets.values()].filter((entry) => entry.topic === topic && entry.lag === 0).length;
}

function printEmptyQueueHint(group: string, topic: string): void {
  const command = formatResetCommand(group, topic, 'earliest');
  printError(
    `ottla: the share group ${group} has no messages now. Add --follow to wait for new ones.\n` +
      `By default, a new group skips the older ones. To get them, run: ${command}`,
  );
}

function formatResetCommand(group: string, topic: string, position: string): string {
  const options = ['--topic', topic, `--to=${position}`, '--execute'];
  return shellCommand(['ottla', 'groups', 'reset', group, ...options]);
}
