/** One stream thread, which is one member. Instead of processing records, it only commits. */
import type { Channel } from '../../../src/client/channel';
import { OffsetCommit, StreamsGroupHeartbeat } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import type { ClientProcess } from '../clients/client';
import { expectNoError, RetriableError } from '../clients/cluster-view';
import type { Participant } from '../groups/churning-group';
import { REBALANCE_TIMEOUT_MS } from '../groups/plan';
import { INPUTS, SOURCE_TOPIC, STREAMS_GROUP, TOPOLOGY } from './plan';
import { type TaskHold, type TaskLedger, taskOf } from './task-ledger';

export interface ThreadIdentity {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly processId: string;
}

type Task = Pick<TaskHold, 'subtopologyId' | 'partition' | 'role'>;
type TaskIds = readonly { subtopologyId: string; partitions: readonly number[] }[];

const MAX_PAUSE_MS = 800;
/** After these errors the thread is not a member, and has no tasks. */
const FENCED: readonly number[] = [
  Errors.UNKNOWN_MEMBER_ID,
  Errors.FENCED_MEMBER_EPOCH,
  Errors.FENCED_INSTANCE_ID,
  Errors.UNRELEASED_INSTANCE_ID,
];

export class StreamThread {
  readonly holds = new Map<string, TaskHold>();
  #assigned: readonly Task[] = [];
  #epoch = 0;

  constructor(
    private readonly process: ClientProcess,
    private readonly identity: ThreadIdentity,
    private readonly mood: Pick<Participant, 'isBehind' | 'isLeaving'>,
    private readonly ledger: TaskLedger,
  ) {}

  /** Resolves when the thread has left. */
  async run(): Promise<void> {
    const { cluster, platform } = this.process;
    while (!this.mood.isLeaving) {
      await cluster.retry(
        async () => this.#round(await cluster.coordinator(STREAMS_GROUP)),
        () => this.mood.isLeaving,
      );
      await platform.clock.sleep(platform.random.below(MAX_PAUSE_MS));
    }
    this.holds.clear();
    // Like real clients, it ignores the response.
    const memberEpoch = this.identity.instanceId === null ? -1 : -2;
    await cluster.retry(async () => {
      const channel = await cluster.coordinator(STREAMS_GROUP);
      const body = {
        ...this.identity,
        groupId: STREAMS_GROUP,
        memberEpoch,
        endpointInformationEpoch: 0,
      };
      await channel.request(StreamsGroupHeartbeat, 1, body);
    });
  }

  async #round(channel: Channel): Promise<void> {
    const epochBefore = this.#epoch;
    await this.#heartbeat(channel);
    // In a real client, the heartbeat can overtake a commit (KAFKA-19779).
    if (epochBefore > 0 && epochBefore < this.#epoch) await this.#commit(channel, epochBefore);
    this.#reconcile();
    await this.#commit(channel, this.#epoch);
  }

  async #heartbeat(channel: Channel): Promise<void> {
    const joining = { topology: TOPOLOGY, rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS };
    const answer = await channel.request(StreamsGroupHeartbeat, 1, {
      ...this.identity,
      ...(this.#epoch === 0 ? joining : {}),
      groupId: STREAMS_GROUP,
      memberEpoch: this.#epoch,
      activeTasks: this.#taskIds('active'),
      standbyTasks: this.#taskIds('standby'),
      warmupTasks: [],
      endpointInformationEpoch: 0,
    });
    this.#check(answer.errorCode, 'StreamsGroupHeartbeat');
    this.#epoch = answer.memberEpoch;
    const { activeTasks, standbyTasks } = answer;
    if (activeTasks === null || standbyTasks === null) return;
    this.#assigned = [...tasksOf(activeTasks, 'active'), ...tasksOf(standbyTasks, 'standby')];
  }

  /** A thread that is behind takes new tasks, but revokes none. */
  #reconcile(): void {
    for (const [name, { role }] of this.mood.isBehind ? [] : this.holds) {
      const isKept = this.#assigned.some((task) => taskOf(task) === name && task.role === role);
      if (!isKept) this.holds.delete(name);
    }
    const { memberId: member, processId, instanceId } = this.identity;
    for (const task of this.#assigned) {
      const held = this.holds.get(taskOf(task))?.role;
      if (held === task.role || held === 'active') continue;
      this.holds.set(taskOf(task), { ...task, member, processId, since: this.ledger.now() });
      if (instanceId !== null) this.ledger.counts['tasks of static members'] += 1;
    }
  }

  async #commit(channel: Channel, epoch: number): Promise<void> {
    if (this.holds.size === 0) return;
    const sentAt = this.ledger.now();
    const topic = (name: string, partitions: readonly number[]) => ({
      name,
      partitions: partitions.map((partitionIndex) => ({
        partitionIndex,
        committedOffset: BigInt(sentAt),
        committedMetadata: null,
      })),
    });
    const active = this.#taskIds('active').map(({ subtopologyId, partitions }) =>
      topic(INPUTS[subtopologyId] as string, partitions),
    );
    const { topics } = await channel.request(OffsetCommit, 9, {
      groupId: STREAMS_GROUP,
      memberId: this.identity.memberId,
      groupInstanceId: this.identity.instanceId,
      generationIdOrMemberEpoch: epoch,
      // A thread with only standbys needs a proof too. The current epoch may commit any partition.
      topics: active.length > 0 ? active : [topic(SOURCE_TOPIC, [0])],
    });
    for (const { errorCode } of topics.flatMap(({ partitions }) => [...partitions])) {
      if (errorCode === Errors.STALE_MEMBER_EPOCH) return;
      this.#check(errorCode, 'OffsetCommit');
    }
    this.ledger.counts[epoch === this.#epoch ? 'commits' : 'commits with an older epoch'] += 1;
    for (const hold of this.holds.values()) this.ledger.confirmed(hold, sentAt);
  }

  #taskIds(role: Task['role']) {
    const holds = [...this.holds.values()].filter((hold) => hold.role === role);
    return [...new Set(holds.map((hold) => hold.subtopologyId))].map((subtopologyId) => ({
      subtopologyId,
      partitions: holds
        .filter((hold) => hold.subtopologyId === subtopologyId)
        .map(({ partition }) => partition),
    }));
  }

  #check(errorCode: number, what: string): void {
    if (FENCED.includes(errorCode)) {
      if (this.#epoch > 0) this.ledger.counts['fenced members'] += 1;
      this.holds.clear();
      [this.#epoch, this.#assigned] = [0, []];
      throw new RetriableError('the member was fenced');
    }
    expectNoError(errorCode, `${what} of ${this.identity.memberId}`);
  }
}

const tasksOf = (ids: TaskIds, role: Task['role']): Task[] =>
  ids.flatMap(({ subtopologyId, partitions }) =>
    partitions.map((partition) => ({ subtopologyId, partition, role })),
  );
