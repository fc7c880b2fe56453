/** The subscriptions of classic members are bytes of any size that a client has chosen. */
import type { ClassicGroup } from '../../src/group/classic/group';
import { consumerTopics } from '../../src/group/classic/subscriptions';
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
} from '../../src/protocol/consumer-protocol';
import { MalformedFrameError } from '../../src/protocol/errors';

const names = (length: number): string[] => Array.from({ length }, (_, index) => String(index));

function topicsOf(...subscriptions: readonly (readonly string[])[]) {
  return readTopics(
    subscriptions.map((topics, generationId) => encodeSubscription({ topics, generationId })),
  );
}

function readTopics(subscriptions: readonly Buffer[]) {
  const members = subscriptions.map((metadata, index) => {
    return [String(index), { protocols: [{ name: 'range', metadata }] }] as const;
  });
  const group = { protocolType: 'consumer', protocolName: 'range', members: new Map(members) };
  return consumerTopics(group as unknown as ClassicGroup);
}

test('a group subscribes to the topics of all members, without impossible names', () => {
  expect(topicsOf(['a'], ['a', 'b'], ['c'], ['x'.repeat(250)])).toEqual(new Set(['a', 'b', 'c']));
});

test('a name of the greatest valid length counts as a topic', () => {
  expect(topicsOf(['x'.repeat(249)])?.size).toBe(1);
});

test.each([
  ['no topics', [], '0000 00000000'],
  ['an empty name', [''], '0000 00000001 0000'],
  ['nothing after its topics', ['a'], '0009 00000001 0001 61'],
  ['a negative version', undefined, 'ffff 00000000'],
  ['a truncated count', undefined, '0000 000000'],
  ['a negative count', undefined, '0000 ffffffff'],
  ['a truncated length', undefined, '0000 00000001 00'],
  ['a negative length', undefined, '0000 00000001 ffff'],
  ['a truncated name', undefined, '0000 00000001 0002 61'],
])('the topics of a subscription with %s are %j', (_, topics, hex) => {
  const subscription = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  expect(readTopics([subscription])).toEqual(topics && new Set(topics));
});

test('many members can have the same long subscription', () => {
  expect(topicsOf(...new Array(60).fill(names(1000)))?.size).toBe(1000);
});

test('the topics of a group are unknown if reading them would delay other clients', () => {
  expect(topicsOf(names(30_000), names(30_001))).toBeUndefined();
});

test('subscriptions and assignments have the budget of a request', () => {
  const subscription = encodeSubscription({ topics: names(50_001) });
  expect(() => decodeSubscription(subscription)).toThrow(MalformedFrameError);
  const assignedPartitions = [{ topic: 'x'.repeat(32_000), partitions: new Array(1000).fill(0) }];
  expect(() => decodeAssignment(encodeAssignment({ assignedPartitions }))).toThrow(
    MalformedFrameError,
  );
});
