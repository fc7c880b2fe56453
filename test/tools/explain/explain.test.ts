/** The parts of the explanation that need no real consumer. `explain.slow.test.ts` has those. */

import { startBroker } from '../../../src';
import { isTypo } from '../../../src/base/closest';
import { nodePlatform } from '../../../src/platform/node';
import { ConsumerGroupHeartbeat } from '../../../src/protocol/apis/consumer-group-heartbeat';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { inspectAll } from '../../../src/tools/admin/inspect';
import { createNetworkTransport } from '../../../src/tools/admin/transport';
import { explainGroup } from '../../../src/tools/explain/explain';
import {
  formatCommand,
  formatGroup,
  formatList,
  msg,
  render,
} from '../../../src/tools/explain/sentence';
import { eventually } from '../../support/eventually';

test.each([
  ['orders', 'order', true],
  ['orders', 'odrers', true],
  ['order.events', 'Order_Events', true],
  ['shop.payments.v1', 'shop.paymnets.v1', true],
  ['orders', 'orders', false],
  ['orders', 'offers', false],
  ['orders', 'orders-dlq', false],
  ['orders1', 'orders2', false],
  ['orders-eu', 'orders-us', false],
  ['topic-a', 'topic-b', false],
])('%s and %s look like a typo: %s', (one, other, expected) => {
  expect([isTypo(one, other), isTypo(other, one)]).toEqual([expected, expected]);
});

test('a hostile name can neither control a terminal, nor fill it, nor add a command', () => {
  expect(render(msg`a ${formatGroup('\x1b[2J\n')} b`)).toBe('a \\x1b[2J\\x0a b');
  expect(render([formatGroup('g'.repeat(30_000))]).length).toBeLessThan(500);
  expect(formatCommand('abort', "x'; rm -r $HOME").name).toBe("ottla abort 'x'\\''; rm -r $HOME'");
  expect(render(formatList([...'abcde'], formatGroup))).toBe('a, b, c and 2 more');
});

test('a name can neither reorder nor break the line', () => {
  expect(render([formatGroup('\u202e\u2028\u{e0001}')])).toBe('\\u{202e}\\u{2028}\\u{e0001}');
});

test('a command is shown whole or not at all', () => {
  const command = formatCommand('txns', 'abort', 't'.repeat(500));
  expect(render([command])).toBe(command.name);
  expect(render([formatCommand('t'.repeat(30_000))])).toBe('a command that is too long to show');
});

function clientOf({ port }: { readonly port: number }, clientId: string) {
  const platform = nodePlatform();
  const options = { bootstrapServers: [{ host: '127.0.0.1', port }], clientId, timeoutMs: 60_000 };
  return new ClusterClient(platform, createNetworkTransport(platform, options), options.timeoutMs);
}

test('it explains the subscriptions of groups with the protocol of KIP-848', async () => {
  await using broker = await startBroker({
    topics: ['orders'],
    settings: { 'offsets.topic.num.partitions': 1 },
  });
  const client = clientOf(broker, 'shop');
  const sentenceFor = async (groupId: string, subscription: object) => {
    const request = { groupId, memberId: groupId, memberEpoch: 0, rebalanceTimeoutMs: 60_000 };
    const body = { ...request, topicPartitions: [], ...subscription };
    await eventually(async () => {
      const { errorCode } = await client.sendToCoordinator(
        'group',
        groupId,
        ConsumerGroupHeartbeat,
        body,
      );
      return errorCode === 0;
    });
    return (await explainGroup(client, groupId)).sentence;
  };
  expect(await sentenceFor('typo', { subscribedTopicNames: ['ordrs'] })).toMatch(
    /subscribes to the topic ordrs, which does not exist: if it means orders/,
  );
  expect(await sentenceFor('pattern', { subscribedTopicRegex: 'order' })).toMatch(
    /^The pattern order of the group pattern matches no topic/,
  );
  client.close();
});

test('a broker drops a failed lookup once the topic exists, and survives an invalid query', async () => {
  await using broker = await startBroker();
  const client = clientOf(broker, 'shop');
  await client.fetchMetadata(['orders']);
  expect(await broker.explain()).toMatchObject([{ group: null, cause: 'missing-topic' }]);
  const wrong = { kind: 'consumers', group: {}, clientIds: 7, topics: [null] } as never;
  expect(await inspectAll(client, wrong)).toMatchObject({ reports: [{}], failures: [] });
  await broker.createTopics(['orders']);
  expect(await broker.explain()).toEqual([]);
  client.close();
});
