/** `ottla consume --share-group`: prints the messages of a queue, and then accepts them. */
import { shellCommand } from '../../base/shell-command';
import { type ClusterClient, isRequestError, orError } from '../../tools/admin/cluster-client';
import { currentOffsets } from '../../tools/admin/group-offsets';
import { partitionsOf } from '../../tools/admin/partitions';
import { type Delivery, ShareConsumer } from '../../tools/admin/share-consumer';
import { ExitError, printError, USAGE } from '../shared/output';
import type { AdminContext } from './command';

interface Options {
  readonly group: string;
  readonly topic: string;
  readonly max: number;
  readonly follows: boolean;
  print(messages: readonly Delivery[]): Promise<void>;
}

/** As `max.poll.records`. */
const MESSAGES_PER_FETCH = 500;
/** If no record arrives for this long, the rest of the lag belongs to other members. */
const MAX_IDLE_MS = 2_000;

const setting = (group: string, value: string): string =>
  shellCommand(['ottla', 'configs', 'set', 'group', group, value]);
const rewind = (group: string, topic: string, to: string): string =>
  shellCommand(['ottla', 'groups', 'reset', group, '--topic', topic, `--to=${to}`, '--execute']);

/** Throws an ExitError for options that apply only to a consumer without a share group. */
export function checkShareOptions(
  group: string,
  args: { topic: string; from?: string; partition?: string; uncommitted?: boolean },
): void {
  const { topic, from, partition, uncommitted } = args;
  const usageError = (option: string, reason: string) =>
    new ExitError(USAGE, `ottla: ${option} does not work with --share-group, because ${reason}`);
  if (group === '') throw new ExitError(USAGE, 'ottla: --share-group needs the name of a group.');
  if (from !== undefined) {
    const command = `${rewind(group, topic, from)} --share`;
    throw usageError('--from', `all members share one start offset. To move it, run: ${command}`);
  }
  if (partition !== undefined)
    throw usageError('--partition', 'the broker assigns the partitions.');
  if (uncommitted) {
    const command = setting(group, 'share.isolation.level=read_uncommitted');
    throw usageError(
      '--uncommitted',
      `it is a group setting, and the default. To set it, run: ${command}`,
    );
  }
}

/** Acquiring a message uses up a delivery attempt, so it never fetches more than it will print. */
export async function consumeShareGroup(
  { client, onStop }: AdminContext,
  { group, topic, max, follows, print }: Options,
): Promise<void> {
  const { length: partitionCount } = await client.retry(() => partitionsOf(client, topic));
  const consumer = new ShareConsumer(client, group, [topic]);
  let [count, isStopped] = [0, false];
  // An in-flight fetch may have acquired messages, so they are still printed.
  onStop?.(() => {
    isStopped = true;
  });
  try {
    while (count < max && !isStopped) {
      const wanted = Math.min(max - count, MESSAGES_PER_FETCH);
      const fetched = await client.retry(async () => (isStopped ? [] : consumer.fetch(wanted)));
      const messages = fetched.slice(0, max - count);
      if (messages.length > 0) {
        await print(messages);
        count += messages.length;
        const failure = await orError(() => consumer.acknowledge(messages, 'accept'));
        if (isRequestError(failure)) {
          printError(`ottla: some printed messages may be redelivered: ${failure.message}.`);
        }
      } else if (!follows && !isStopped) {
        if (consumer.idleMs >= MAX_IDLE_MS) break;
        if ((await finishedPartitions(client, group, topic)) >= partitionCount) break;
      }
    }
  } finally {
    const failure = await orError(() => consumer.close());
    if (isRequestError(failure))
      printError(`ottla: could not leave the group: ${failure.message}.`);
  }
  if (count > 0 || isStopped) return;
  printError(
    `ottla: the share group ${group} has no messages now. Add --follow to wait for new ones.\n` +
      'By default, a new group skips the older ones. To get them, run: ' +
      rewind(group, topic, 'earliest'),
  );
}

async function finishedPartitions(client: ClusterClient, group: string, topic: string) {
  const offsets = await client.retry(() => currentOffsets(client, { group, type: 'share' }));
  return [...offsets.values()].filter((one) => one.topic === topic && one.lag === 0).length;
}
