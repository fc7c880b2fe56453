/** Claims about classic groups and KIP-848 groups. */
import { setTimeout as sleep } from 'node:timers/promises';
import * as apis from '../../../src/protocol/apis';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { until } from '../../support/until';
import { errorNameOf, requireNoError, stopwatch, takesAtLeast } from './client';
import { Consumer, intervalProbes } from './members';
import type { Claim } from './probe';

const classicJoin = (groupId: string) => ({
  groupId,
  memberId: '',
  sessionTimeoutMs: 30_000,
  rebalanceTimeoutMs: 30_000,
  protocolType: 'other',
  protocols: [{ name: 'p', metadata: Buffer.alloc(0) }],
});

const byPattern = (name: string) => ({
  subscribedTopicNames: [],
  subscribedTopicRegex: `${name}.*`,
});

export const GROUP_CLAIMS: readonly Claim[] = [
  ...intervalProbes('consumer'),
  {
    row: 'group.initial.rebalance.delay.ms',
    claim: 'the first JoinGroup waits 3 s',
    async observe(target, name) {
      const node = await target.node();
      const connection = await node.connect();
      const join = async () =>
        requireNoError(await connection.ask(apis.JoinGroup, classicJoin(name), 3));
      return [await node.setting(this.row), await takesAtLeast(3000, join)];
    },
    kafka: ['3000', true],
    ottla: ['0', false],
  },
  {
    row: 'regex-at-once',
    claim: 'the first heartbeat with a pattern gets epoch 1 and no topic',
    async observe(target, name) {
      const member = new Consumer(await target.node(), name);
      await member.node.createTopic(name);
      const first = await member.heartbeat(byPattern(name));
      if (member.assignedIn(first) === 0) await member.untilAssigned();
      return [first.memberEpoch, member.assignedIn(first), member.epoch];
    },
    kafka: [1, 0, 2],
    ottla: [2, 1, 2],
  },
  {
    row: 'regex-at-once',
    claim: 'a pattern finds a new topic 10 s after its last search',
    async observe(target, name) {
      const member = new Consumer(await target.node(), name);
      const elapsedMs = stopwatch();
      await member.heartbeat(byPattern(name));
      await member.node.createTopic(name);
      return member.whenAssigned(10_000, elapsedMs);
    },
    kafka: 'after the pause',
    ottla: 'at once',
  },
  {
    row: 'regex-at-once',
    claim: "a second member's pattern waits for the same 10 s",
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name);
      const elapsedMs = stopwatch();
      await new Consumer(node, name).heartbeat(byPattern('nothing'));
      await sleep(500);
      return new Consumer(node, name, 'B').whenAssigned(10_000, elapsedMs, byPattern(name));
    },
    kafka: 'after the pause',
    ottla: 'at once',
  },
  {
    row: 'regex-at-once',
    claim: 'the next heartbeat does not notice a new ACL',
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name);
      const acl = { resourceType: 2, resourceName: name, resourcePatternType: 3, host: '*' };
      const allow = async (principal: string) => {
        const creations = [{ ...acl, principal, operation: 3, permissionType: 3 }];
        requireNoError((await node.ask(apis.CreateAcls, { creations })).results[0]);
      };
      const isVisible = async () => (await node.describe(name))?.errorCode === 0;
      await allow('User:other');
      await until(async () => !(await isVisible()));
      const member = new Consumer(node, name);
      await member.heartbeat(byPattern(name));
      await sleep(500);
      await allow('User:ANONYMOUS');
      await until(isVisible);
      return member.assignedIn(await member.heartbeat());
    },
    kafka: 0,
    ottla: 1,
  },
  {
    row: 'regex-at-once',
    claim: 'a pattern notices a new ACL after 10 min',
    reason: 'That takes too long, and Kafka does not describe the setting for it.',
  },
  {
    row: 'hidden-unknown-group',
    claim: 'a member whose session has ended, and whose group was deleted, gets a fatal error',
    async observe(target, name) {
      const { node } = await target.specialNode();
      const member = new Consumer(node, name);
      await member.heartbeat();
      await until(async () => {
        const { results } = await node.ask(apis.DeleteGroups, { groupsNames: [name] });
        return results[0]?.errorCode === 0;
      });
      return errorNameOf(await member.tryHeartbeat());
    },
    kafka: 'GROUP_ID_NOT_FOUND',
    ottla: 'UNKNOWN_MEMBER_ID',
  },
  {
    row: 'static-member-rejoins',
    claim: 'a static consumer cannot join again, with its own member id or with another',
    async observe(target, name) {
      const node = await target.node();
      const join = async (id: string) =>
        errorNameOf(await new Consumer(node, name, id).tryHeartbeat({ instanceId: 'i' }));
      return [await join('A'), await join('A'), await join('B')];
    },
    kafka: ['NONE', 'UNRELEASED_INSTANCE_ID', 'UNRELEASED_INSTANCE_ID'],
    ottla: ['NONE', 'NONE', 'UNRELEASED_INSTANCE_ID'],
  },
  {
    row: 'slow-sync',
    claim: 'a member without SyncGroup is removed after the rebalance timeout',
    async observe(target, groupId) {
      const node = await target.node();
      const join = { ...classicJoin(groupId), rebalanceTimeoutMs: 500 };
      const { memberId, generationId } = requireNoError(await node.ask(apis.JoinGroup, join, 3));
      await sleep(4000);
      return errorNameOf(await node.ask(apis.SyncGroup, { groupId, memberId, generationId }, 3));
    },
    kafka: 'UNKNOWN_MEMBER_ID',
    ottla: 'NONE',
  },
  {
    row: 'unused-member-ids',
    claim: 'the second rebalance waits for the session of an unused member id',
    async observe(target, groupId) {
      const connection = await (await target.node()).connect();
      const request = { ...classicJoin(groupId), sessionTimeoutMs: 12_000 };
      const join = (fields = {}) => connection.ask(apis.JoinGroup, { ...request, ...fields }, 5);
      return takesAtLeast(request.sessionTimeoutMs, async () => {
        await join();
        const { memberId } = await join();
        requireNoError(await join({ memberId }));
        requireNoError(
          await join({ memberId, protocols: [{ name: 'p', metadata: Buffer.from('new') }] }),
        );
      });
    },
    kafka: true,
    ottla: false,
  },
  {
    row: 'lost-heartbeat-response',
    claim: 'a heartbeat on a new connection does not get an unchanged assignment again',
    async observe(target, name) {
      const member = new Consumer(await target.node(), name);
      await member.node.createTopic(name);
      await member.untilAssigned();
      return member.assignedIn(await member.heartbeat());
    },
    kafka: 0,
    ottla: 1,
  },
  {
    row: 'error-messages',
    claim: 'an empty group id gets INVALID_REQUEST, and the message names the field GroupId',
    async observe(target) {
      const response = await new Consumer(await target.node(), '').tryHeartbeat();
      return [errorNameOf(response), response.errorMessage?.includes('GroupId')];
    },
    kafka: ['INVALID_REQUEST', true],
    ottla: ['INVALID_REQUEST', false],
  },
  {
    row: 'order-of-groups',
    claim: 'groups and members are listed in the order of a hash table',
    reason: "Kafka's own ListGroupsRequestTest and ConsumerGroupDescribeRequestTest show it.",
  },
  {
    row: 'large-assignments',
    claim: 'SyncGroup fails with an assignment of 1.5 MB',
    async observe(target, groupId) {
      const node = await target.node();
      const { memberId, generationId } = await node.ask(apis.JoinGroup, classicJoin(groupId), 3);
      const assignments = [{ memberId, assignment: Buffer.alloc(1_500_000) }];
      const request = { groupId, memberId, generationId, assignments };
      return errorNameOf(await node.ask(apis.SyncGroup, request, 3));
    },
    kafka: 'UNKNOWN_SERVER_ERROR',
    ottla: 'NONE',
  },
  {
    row: 'cooperative-upgrade',
    claim: "a KIP-848 member cannot join a group whose assignments have librdkafka's user data",
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name);
      const metadata = encodeSubscription({ topics: [name], ownedPartitions: [] });
      const protocols = [{ name: 'cooperative-sticky', metadata }];
      const join = { ...classicJoin(name), protocolType: 'consumer', protocols };
      const { memberId, generationId } = requireNoError(await node.ask(apis.JoinGroup, join, 3));
      const assignment = encodeAssignment({
        assignedPartitions: [{ topic: name, partitions: [0] }],
        userData: Buffer.alloc(8),
      });
      const assignments = [{ memberId, assignment }];
      const sync = { groupId: name, memberId, generationId, assignments };
      requireNoError(await node.ask(apis.SyncGroup, sync, 3));
      return errorNameOf(await new Consumer(node, name).tryHeartbeat());
    },
    kafka: 'GROUP_ID_NOT_FOUND',
    ottla: 'NONE',
  },
];
