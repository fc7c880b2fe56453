/** What the commands and the helpers say about one cluster, right after a write is confirmed. */
import { Readable } from 'node:stream';
import { type RunningCluster, startCluster } from '../../../src';
import type { AdminCommand } from '../../../src/cli/admin/command';
import { CONSUME } from '../../../src/cli/admin/consume';
import { GROUPS } from '../../../src/cli/admin/groups';
import { runAdmin } from '../../../src/cli/admin/run';
import { groupOf } from '../../support/groups';
import { consume, LONG_TIMEOUT, producerOf, withValues } from '../../testing/helpers/support';

const ROUNDS = 10;
let cluster: RunningCluster;

beforeAll(async () => {
  const settings = { 'offsets.topic.num.partitions': 3, 'transaction.state.log.num.partitions': 3 };
  cluster = await startCluster({ settings });
});
afterAll(() => cluster.stop());

/** The lines that the command prints with `--json`. */
async function run<Args>(command: AdminCommand<Args>, args: NoInfer<Args>) {
  let output = '';
  const common = { bootstrapServer: cluster.bootstrapServers, timeout: '60', json: true };
  const write = async (data: string | Buffer) => {
    output += data;
  };
  await runAdmin(command, { ...common, ...args }, { input: () => Readable.from([]), write });
  return output
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}

/** A topic, and a group of the same name that stays at its start. */
async function idleGroup(name: string): Promise<void> {
  await cluster.createTopics([name]);
  await run(GROUPS.reset, { group: name, topic: [name], to: 'earliest', execute: true });
}

describe.each(['a commit', 'a write with acks=1'])('right after %s', (kind) => {
  async function writerOf(topic: string): Promise<() => Promise<unknown>> {
    await idleGroup(topic);
    const record = { topic, messages: withValues('a') };
    const producer = await producerOf(
      cluster,
      kind === 'a commit' ? { transactionalId: topic } : {},
    );
    if (kind !== 'a commit') return () => producer.send({ ...record, acks: 1 });
    return async () => {
      const transaction = await producer.transaction();
      await transaction.send(record);
      await transaction.commit();
    };
  }

  test.each<[string, (name: string) => Promise<number | null>]>([
    ['groups', async (name) => (await groupOf(cluster, name)).unread],
    ['messages', async (name) => (await cluster.messages(name, LONG_TIMEOUT)).length],
  ])('%s sees the message', async (helper, countIn) => {
    const name = `${helper}-${kind.length}`;
    const write = await writerOf(name);
    for (let written = 1; written <= ROUNDS; written++) {
      await write();
      expect(await countIn(name)).toBe(written);
    }
  });

  test('waitForIdle sees the message', async () => {
    const name = `idle-${kind.length}`;
    await (await writerOf(name))();
    await expect(cluster.waitForIdle(name, { timeout: 0 })).rejects.toThrow('timed out');
  });
});

test('commands and helpers report the same lag for the same cluster', async () => {
  const [group, topic] = ['billing', 'orders'];
  await cluster.createTopics([{ topic, partitions: 3 }, 'former']);
  await cluster.produce('former', withValues('a', 'b'), LONG_TIMEOUT);
  await run(GROUPS.reset, { group, topic: ['former'], to: '1', execute: true });
  const producer = await producerOf(cluster, { transactionalId: 'pay' });
  const begin = async () => {
    const transaction = await producer.transaction();
    const messages = [0, 0, 1].map((partition) => ({ partition, key: 'k', value: 'v' }));
    await transaction.send({ topic, messages });
    return transaction;
  };
  const expectSame = async (figures: { lag: number; unread: number }) => {
    const helper = await groupOf(cluster, group);
    const [command] = await run(GROUPS.describe, { group });
    expect(helper).toMatchObject(figures);
    expect(command).toMatchObject({
      state: helper.state,
      type: helper.type,
      lag: helper.lag,
      members: helper.members.map(({ memberId }) => ({ memberId })),
      partitions: helper.partitions.map(
        ({ topic, partition, committedOffset, endOffset, lag }) => ({
          topic,
          partition,
          committed: committedOffset,
          end: endOffset,
          lag,
        }),
      ),
    });
    const printed = await run(CONSUME, { topic });
    printed.sort((one, other) => one.partition - other.partition);
    expect(printed).toMatchObject(await cluster.messages(topic, { as: 'string', ...LONG_TIMEOUT }));
  };
  const { consumer } = await consume(cluster, group, topic, { autoCommit: false });
  await (await begin()).commit();
  await expectSame({ lag: 1, unread: 3 });
  await consumer.commitOffsets([
    { topic, partition: 0, offset: '2' },
    { topic, partition: 1, offset: '1' },
  ]);
  // Kafka's lag includes the two markers.
  await expectSame({ lag: 3, unread: 0 });
  const open = await begin();
  await expectSame({ lag: 6, unread: 0 });
  await open.abort();
  await expectSame({ lag: 8, unread: 0 });
});
