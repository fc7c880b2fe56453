/** Members of consumer, share and streams groups, in which the broker assigns the partitions. */
import type { ResponseOf } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis';
import { until } from '../../support/until';
import { type Draft, type Node, requireNoError } from './client';
import type { Probe } from './probe';

export type GroupKind = 'consumer' | 'share' | 'streams';

interface Heartbeat {
  readonly errorCode: number;
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
}

/** The group has the name of the topic that it reads. */
abstract class Member<Response extends Heartbeat = Heartbeat, Fields = never> {
  epoch = 0;

  constructor(
    readonly node: Node,
    readonly groupId: string,
    readonly memberId = 'A',
  ) {}

  /** The first heartbeat joins. */
  async tryHeartbeat(fields?: Fields): Promise<Response> {
    const { groupId, memberId, epoch: memberEpoch } = this;
    const response = await this.send({ groupId, memberId, memberEpoch }, fields);
    if (response.errorCode === 0) this.epoch = response.memberEpoch;
    return response;
  }

  async heartbeat(fields?: Fields): Promise<Response> {
    return requireNoError(await this.tryHeartbeat(fields));
  }

  async untilAssigned(): Promise<void> {
    await until(async () => this.assignedIn(await this.heartbeat()) > 0);
  }

  /**
   * Whether the next heartbeat gets an assignment, or only one after `elapsedMs` has reached `ms`.
   */
  async whenAssigned(ms: number, elapsedMs: () => number, fields?: Fields): Promise<string> {
    if (this.assignedIn(await this.heartbeat(fields)) > 0) return 'at once';
    await this.untilAssigned();
    return elapsedMs() >= ms ? 'after the pause' : 'too early';
  }

  async leave(): Promise<void> {
    this.epoch = -1;
    await this.heartbeat();
  }

  /** The number of topics or subtopologies. */
  abstract assignedIn(response: Response): number;
  protected abstract send(sender: Sender, fields?: Fields): Promise<Response>;
}

type Sender = { groupId: string; memberId: string; memberEpoch: number };

export class Consumer extends Member<
  ResponseOf<typeof apis.ConsumerGroupHeartbeat>,
  Draft<typeof apis.ConsumerGroupHeartbeat>
> {
  assignedIn({ assignment }: ResponseOf<typeof apis.ConsumerGroupHeartbeat>): number {
    return assignment?.topicPartitions.length ?? 0;
  }

  protected send(sender: Sender, fields = {}) {
    const subscription = { subscribedTopicNames: [this.groupId], topicPartitions: [] };
    const join = sender.memberEpoch === 0 && { rebalanceTimeoutMs: 60_000, ...subscription };
    return this.node.ask(apis.ConsumerGroupHeartbeat, { ...sender, ...join, ...fields });
  }
}

export class ShareMember extends Member<ResponseOf<typeof apis.ShareGroupHeartbeat>> {
  assignedIn({ assignment }: ResponseOf<typeof apis.ShareGroupHeartbeat>): number {
    return assignment?.topicPartitions.length ?? 0;
  }

  protected send(sender: Sender) {
    const subscribedTopicNames = sender.memberEpoch === 0 ? [this.groupId] : null;
    return this.node.ask(apis.ShareGroupHeartbeat, { ...sender, subscribedTopicNames });
  }
}

export const NO_TASKS = { activeTasks: [], standbyTasks: [], warmupTasks: [] };

export function topologyOf(source: string, changelogs: string[] = []) {
  const stateChangelogTopics = changelogs.map((name) => ({
    name,
    partitions: 0,
    replicationFactor: 0,
    topicConfigs: [],
  }));
  const subtopology = {
    subtopologyId: '0',
    sourceTopics: [source],
    sourceTopicRegex: [],
    stateChangelogTopics,
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  };
  return { epoch: 0, subtopologies: [subtopology] };
}

export class StreamsMember extends Member<
  ResponseOf<typeof apis.StreamsGroupHeartbeat>,
  Draft<typeof apis.StreamsGroupHeartbeat>
> {
  assignedIn({ activeTasks }: ResponseOf<typeof apis.StreamsGroupHeartbeat>): number {
    return activeTasks?.length ?? 0;
  }

  protected send(sender: Sender, fields = {}) {
    const join = sender.memberEpoch === 0 && {
      rebalanceTimeoutMs: 60_000,
      topology: topologyOf(this.groupId),
      processId: this.memberId,
      ...NO_TASKS,
    };
    return this.node.ask(apis.StreamsGroupHeartbeat, { ...sender, ...join, ...fields });
  }
}

const MEMBERS = { consumer: Consumer, share: ShareMember, streams: StreamsMember };

/** The fast defaults that all three kinds have. */
export function intervalProbes(kind: GroupKind): Probe[] {
  const memberOf = (node: Node, groupId: string, memberId?: string): Member =>
    new MEMBERS[kind](node, groupId, memberId);
  return [
    {
      row: `group.${kind}.heartbeat.interval.ms`,
      claim: 'members are told to send a heartbeat every 5 s',
      async observe(target, name) {
        const node = await target.node();
        await node.createTopic(name);
        return (await memberOf(node, name).heartbeat()).heartbeatIntervalMs;
      },
      kafka: 5000,
      ottla: 100,
    },
    {
      row: `group.${kind}.assignment.interval.ms`,
      claim: 'members that join within the interval of 1 s share an assignment',
      async observe(target, name) {
        const node = await target.node();
        await node.createTopic(name);
        await memberOf(node, name).untilAssigned();
        const joins = [...'BCDEFGHI'].map((id) => memberOf(node, name, id).heartbeat());
        const epochs = new Set((await Promise.all(joins)).map(({ memberEpoch }) => memberEpoch));
        return [await node.setting(this.row), epochs.size < joins.length / 2];
      },
      kafka: ['1000', true],
      ottla: ['0', false],
    },
  ];
}
