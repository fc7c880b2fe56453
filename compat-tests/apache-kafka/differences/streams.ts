/** Claims about streams groups. */

import { until } from '../../support/until';
import { errorNameOf, type Node, stopwatch } from './client';
import { intervalProbes, NO_TASKS, StreamsMember, topologyOf } from './members';
import type { Claim } from './probe';

/** A member of a group that assigns tasks without the initial delay. */
async function promptMember(node: Node, name: string): Promise<StreamsMember> {
  await node.setForGroup(name, 'streams.initial.rebalance.delay.ms', '0');
  return new StreamsMember(node, name);
}

const endpoint = (port: number) => ({ userEndpoint: { host: 'localhost', port } });

export const STREAMS_CLAIMS: readonly Claim[] = [
  ...intervalProbes('streams'),
  {
    row: 'group.streams.initial.rebalance.delay.ms',
    claim: 'the first tasks come after 3 s',
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name);
      const when = await new StreamsMember(node, name).whenAssigned(3000, stopwatch());
      return [await node.setting(this.row), when];
    },
    kafka: ['3000', 'after the pause'],
    ottla: ['0', 'at once'],
  },
  {
    row: 'static-member-rejoins',
    claim: 'a static member of a streams group cannot join again',
    async observe(target, name) {
      const node = await target.node();
      const join = async (id: string) =>
        errorNameOf(await new StreamsMember(node, name, id).tryHeartbeat({ instanceId: 'i' }));
      return [await join('A'), await join('A'), await join('B')];
    },
    kafka: ['NONE', 'UNRELEASED_INSTANCE_ID', 'UNRELEASED_INSTANCE_ID'],
    ottla: ['NONE', 'NONE', 'UNRELEASED_INSTANCE_ID'],
  },
  {
    row: 'internal-topics-at-once',
    claim: 'the heartbeat that creates the internal topics gets no tasks, but a later one does',
    async observe(target, name) {
      const member = await promptMember(await target.node(), name);
      await member.node.createTopic(name);
      const first = await member.heartbeat({ topology: topologyOf(name, [`${name}store`]) });
      if (member.assignedIn(first) === 0) await member.untilAssigned();
      return member.assignedIn(first);
    },
    kafka: 0,
    ottla: 1,
  },
  {
    row: 'late-source-topics',
    claim: 'a short heartbeat interval also applies while a source topic is missing',
    async observe(target, name) {
      const { node } = await target.specialNode();
      return (await new StreamsMember(node, name).heartbeat()).heartbeatIntervalMs;
    },
    kafka: 100,
    ottla: 5000,
  },
  {
    row: 'late-source-topics',
    claim: 'Kafka Streams fails after two such intervals',
    reason: 'The client decides that, and the probes send raw requests.',
  },
  {
    row: 'tasks-again',
    claim: 'a member that lists no tasks does not get its tasks again',
    async observe(target, name) {
      const member = await promptMember(await target.node(), name);
      await member.node.createTopic(name);
      await member.untilAssigned();
      return member.assignedIn(await member.heartbeat(NO_TASKS));
    },
    kafka: 0,
    ottla: 1,
  },
  {
    row: 'streams-faults',
    claim: 'a member that has missed the response with its tasks does not get them again',
    async observe(target, name) {
      const member = await promptMember(await target.node(), name);
      await member.heartbeat();
      await member.node.createTopic(name);
      const before = await until(async () => {
        const memberEpoch = member.epoch;
        return member.assignedIn(await member.heartbeat()) > 0 && { memberEpoch };
      });
      return member.assignedIn(await member.heartbeat({ ...before, ...NO_TASKS }));
    },
    kafka: 0,
    ottla: 1,
  },
  {
    row: 'streams-faults',
    claim: 'a member is not told that the endpoint of another one is gone',
    async observe(target, name) {
      const node = await target.node();
      const [member, other] = [await promptMember(node, name), new StreamsMember(node, name, 'B')];
      await node.setForGroup(name, 'streams.assignment.interval.ms', '0');
      await node.createTopic(name);
      const first = await member.heartbeat(endpoint(1));
      if (member.assignedIn(first) === 0) await member.untilAssigned();
      await other.heartbeat(endpoint(2));
      let endpointInformationEpoch = -1;
      let ports: number[] = [];
      const learn = async () => {
        const response = await member.heartbeat({ endpointInformationEpoch, ...endpoint(1) });
        ({ endpointInformationEpoch } = response);
        ports = response.partitionsByUserEndpoint?.map((each) => each.userEndpoint.port) ?? ports;
      };
      await until(() => learn().then(() => ports.length === 2 && member.epoch >= other.epoch));
      const { epoch } = member;
      await other.leave();
      await until(() => learn().then(() => member.epoch > epoch));
      await learn();
      return ports.sort();
    },
    kafka: [1, 2],
    ottla: [1],
  },
  {
    row: 'streams-faults',
    claim: 'a member with an endpoint gets an error while a source topic is missing',
    async observe(target, name) {
      const member = await promptMember(await target.node(), name);
      const first = await member.tryHeartbeat(endpoint(1));
      const again = { ...endpoint(1), endpointInformationEpoch: -1 };
      return errorNameOf(first.errorCode === 0 ? await member.tryHeartbeat(again) : first);
    },
    kafka: 'UNKNOWN_SERVER_ERROR',
    ottla: 'NONE',
  },
];
