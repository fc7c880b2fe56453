/**
 * The inputs of stories about streams groups, and how their results are written. `0_1` is an active
 * task, and `s0_1` a standby. Each story starts with the topics `t` and `store` of 4 partitions.
 * Members have the topology `t,+store` (see topologies.ts) and a process of their own.
 */
import { ZERO_UUID } from '../../src/base/ids';
import type { AssignorRun } from '../../src/group/epochs/update';
import type { CommitResponse, FetchResponse } from '../../src/group/offsets';
import type { GroupState } from '../../src/group/state';
import type { DescribedStreamsGroup } from '../../src/group/streams/description';
import type { StreamsGroup } from '../../src/group/streams/group';
import type { HeartbeatResult } from '../../src/group/streams/groups';
import { MemberState, type Tasks } from '../../src/group/streams/member';
import { listsOf, type TaskLists, tasksOf } from '../../src/group/streams/tasks';
import { RESOURCE_TYPES } from '../../src/metadata/image/config-resources';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import { errorName } from '../../src/protocol/errors';
import { config, imageOf, level, partition, topic, uuid } from '../metadata/record-builders';
import { formatLogLine, formatRecord, replayCompacted } from './consumer-story';
import { format, GroupStory, list, testCaller, type Words, wordsOf } from './group-story';
import { settled } from './manual-context';
import type { StoryRunner } from './stories';
import { streamsJoin, topologyOf } from './topologies';

interface Client {
  instanceId: string | null;
  epoch: number;
  endpointEpoch: number;
  /** The last tasks that it got. */
  tasks: string;
}

const groupId = 'g';

export class StreamsStory {
  readonly #base = new GroupStory();
  readonly #clients = new Map<string, Client>();
  /** The index is the number in the topic's id. */
  readonly #topics: string[] = [];
  #lines: string[] = [];
  #shown = 'gone';
  #showsRecords = false;

  constructor() {
    this.#changeImage([level('metadata.version', 33)]);
    for (const name of ['t', 'store']) this.#changeTopic(name, '4');
    this.#base.set({
      'group.streams.assignment.interval.ms': '0',
      'group.streams.initial.rebalance.delay.ms': '0',
    });
  }

  readonly runInput: StoryRunner = async (input) => {
    const { log } = this.#base;
    const seen = log.entries.length;
    this.#lines = [];
    await this.#execute(input);
    await settled();
    const { context, machine } = this.#base;
    const records = log.entries.flatMap(({ record }) => record ?? []);
    if (this.#showsRecords) this.#lines.push(...records.slice(seen).map(formatRecord));
    this.#lines.push(...context.lines.splice(0).filter(isWarning).map(formatLogLine));
    const text = formatGroup(machine.state);
    if (text !== this.#shown) this.#lines.push(`g is ${text}`);
    this.#shown = text;
    expect(context.failures).toEqual([]);
    // The cleaner may have reached any point of the log.
    for (const end of records.length > seen ? [seen >> 1, seen, records.length] : []) {
      expect(formatGroup(replayCompacted(records, end))).toBe(text);
    }
    return this.#lines;
  };

  async #execute(input: string): Promise<void> {
    const base = this.#base;
    const words = wordsOf(input);
    const [who = '', verb = '', rest = ''] = words.plain;
    if (['time', 'set', 'coordinator'].includes(who)) await base.runInput(input);
    else if (who === 'topic') this.#changeTopic(verb, rest);
    else if (who === 'show') this.#showsRecords = true;
    else if (who === 'classic') {
      const lines = await base.runInput(input.slice(who.length));
      this.#lines.push(...lines.filter((line) => line.startsWith(verb)));
    } else if (who === 'worker') {
      const job = base.context.sender.sends.shift();
      if (job === undefined) throw new Error('the worker has no job');
      const { task, input: data } = job.effect.request as AssignorRun;
      job.done({ kind: 'response', response: task.work(structuredClone(data) as never) });
    } else if (who === 'timeline') {
      for (const one of base.machine.decider.timelineOf(groupId).rebalances) {
        const { reason, causedBy, waitedFor, result } = one;
        const waited = waitedFor && `${waitedFor.ms} ms for ${waitedFor.memberId}`;
        this.#lines.push(format({ reason, by: causedBy?.memberId, waited, result }));
      }
    } else if (who === 'group') {
      const entries = Object.entries(words.named);
      this.#changeImage(entries.map((entry) => config(RESOURCE_TYPES.group, groupId, ...entry)));
    } else this.#request(who, verb, words);
  }

  /** `change`: the new number of partitions, or `deleted`. */
  #changeTopic(name: string, change: string): void {
    const known = this.#base.image.topicByName(name);
    if (known === undefined) this.#changeImage([topic(name, this.#topics.push(name) - 1)]);
    const id = this.#topics.lastIndexOf(name);
    const all = Array.from({ length: Number(change) }, (_, at) => partition(id, at, [0]));
    const removal = metadataRecord('RemoveTopicRecord', 0, { topicId: uuid(id) });
    this.#changeImage(change === 'deleted' ? [removal] : all.slice(known?.partitions.length));
  }

  #changeImage(records: readonly MetadataRecord[]): void {
    this.#base.image = imageOf(records, this.#base.image);
  }

  #request(who: string, verb: string, { plain, named }: Words): void {
    const client = this.#clients.get(who) ?? {
      instanceId: named.instance ?? null,
      epoch: -1,
      endpointEpoch: 0,
      tasks: '',
    };
    this.#clients.set(who, client);
    const epoch = Number(named.epoch ?? client.epoch);
    const caller = (version: number) => testCaller(who, Number(named.version ?? version));
    const send = <Response>(
      decide: Parameters<GroupStory['request']>[0],
      show: (response: Response) => string = format,
    ): void => {
      void this.#base.request<Response>(decide).then(
        (result) => {
          const text = result.kind === 'response' ? show(result.response) : result.rejection;
          this.#lines.push(`${who}: ${text}`);
        },
        (bug) => this.#base.context.failures.push(bug),
      );
    };
    const heartbeat = (memberEpoch: number, owns = named.owns): void => {
      const isJoin = memberEpoch === 0;
      const none = { activeTasks: null, standbyTasks: null, warmupTasks: null };
      const topology = topologyOf(named.topology ?? 't,+store', Number(named.topologyEpoch ?? 0));
      const request = {
        ...streamsJoin('', who),
        ...(owns === undefined ? none : parseTasks(owns)),
        memberEpoch,
        instanceId: client.instanceId,
        endpointInformationEpoch: client.endpointEpoch,
        topology: isJoin ? topology : null,
        processId: named.process ?? (isJoin ? who : null),
        userEndpoint: named.endpoint ? { host: named.endpoint, port: 1 } : null,
        clientTags: named.tags ? list(named.tags).map((key) => ({ key, value: '' })) : null,
        taskOffsets: named.offsets === undefined ? null : list(named.offsets).map(parseOffset),
        shutdownApplication: plain.includes('shutdown'),
      };
      // The client of a lost response learns nothing.
      const receiver = plain.includes('lost') ? { ...client } : client;
      send<HeartbeatResult>(
        (all, ticket, now) => all.streams.streamsHeartbeat(request, caller(1), ticket, now),
        (result) => onHeartbeat(receiver, result),
      );
    };
    const [name = '', index] = plain[2]?.split('-') ?? [];
    const offset = { committedOffset: 1n, committedLeaderEpoch: -1, committedMetadata: null };
    const partitions = [{ partitionIndex: Number(index), ...offset }];
    const topics = [{ name, topicId: ZERO_UUID, partitions }];
    const memberId = named.id ?? who;
    const verbs: Readonly<Record<string, () => void>> = {
      joins: () => heartbeat(0, ''),
      pings: () => heartbeat(epoch),
      confirms: () => heartbeat(epoch, client.tasks),
      leaves: () => heartbeat(plain.includes('temporarily') ? -2 : -1),
      commits: () => {
        const identity = { groupId, memberId, groupInstanceId: null };
        const request = {
          ...identity,
          generationIdOrMemberEpoch: epoch,
          retentionTimeMs: -1n,
          topics,
        };
        const as = plain.includes('transactional')
          ? { producerId: 1, producerEpoch: 0 }
          : undefined;
        send<CommitResponse>(
          (all, ticket, now) => all.commitOffsets(request, caller(9), ticket, now, as),
          (response) => format({ errorCode: response.topics[0]?.partitions[0]?.errorCode }),
        );
      },
      fetches: () => {
        const request = { groupId, memberId: memberId || null, memberEpoch: epoch, topics: null };
        send<FetchResponse>(
          (all, ticket) => all.fetchOffsets(request, false, ticket),
          (response) => format({ ...response, groupId: '', topics: response.topics.map(nameOf) }),
        );
      },
      forgets: () => send((all, ticket) => all.deleteOffsets({ groupId, topics }, ticket)),
      describes: () =>
        send<DescribedStreamsGroup>((all, ticket, now) =>
          all.streams.describe(groupId, ticket, now),
        ),
      lists: () => send((all, ticket) => all.list(list(named.states), list(named.types), ticket)),
      deletes: () =>
        send<number>(
          (all, ticket) => all.delete(groupId, ticket),
          (errorCode) => format({ errorCode }),
        ),
    };
    const act = verbs[verb];
    if (act === undefined) throw new Error(`nobody "${verb}"`);
    act();
  }
}

const isWarning = (line: string): boolean => line.startsWith('warn');
const nameOf = ({ name }: { readonly name?: string | undefined }) => name;

function onHeartbeat(client: Client, { response, missingTopics }: HeartbeatResult): string {
  if (response === undefined) throw new Error('the join was postponed');
  const { errorCode, errorMessage, memberEpoch, activeTasks, heartbeatIntervalMs } = response;
  if (errorCode !== 0) return `${errorName(errorCode)}: ${errorMessage}`;
  expect(response.status).not.toBeNull();
  client.epoch = memberEpoch;
  client.endpointEpoch = response.endpointInformationEpoch;
  if (activeTasks) client.tasks = formatLists(response as TaskLists);
  const partitionsOf = (all: readonly { topic: string; partitions: readonly number[] }[]) =>
    all.map((one) => `${one.topic}:${one.partitions.join('+')}`).join();
  const endpoints = response.partitionsByUserEndpoint?.map((one) =>
    format({
      [one.userEndpoint.host]: partitionsOf(one.activePartitions) || 'nothing',
      standby: partitionsOf(one.standbyPartitions),
    }),
  );
  return format({
    epoch: memberEpoch,
    gets: activeTasks && shortened(client.tasks),
    interval: [0, 5_000].includes(heartbeatIntervalMs) ? null : heartbeatIntervalMs,
    status: response.status?.map((one) => `${one.statusCode} ${one.statusDetail}`),
    creates: missingTopics.map((one) => `${one.name}:${one.partitions}`),
    endpoints: endpoints && format(endpoints),
  });
}

function parseTasks(text: string): TaskLists {
  const standby = list(text).flatMap((task) => (task[0] === 's' ? task.slice(1) : []));
  return listsOf(
    list(text).filter((task) => task[0] !== 's'),
    standby,
  );
}

/** `0_1:50`. */
function parseOffset(text: string) {
  const [subtopologyId = '', number, offset = 0] = text.split(/[_:]/);
  return { subtopologyId, partition: Number(number), offset: BigInt(offset) };
}

const formatLists = ({ activeTasks, standbyTasks }: TaskLists): string =>
  [...tasksOf(activeTasks), ...tasksOf(standbyTasks).map((task) => `s${task}`)].join();

const shortened = (tasks: string): string =>
  tasks.length > 100 ? `${list(tasks).length} tasks` : tasks || 'nothing';

/** The state, the group epoch, the assignment epoch and the members. */
function formatGroup(state: GroupState): string {
  const group = state.epochGroup(groupId) as StreamsGroup | undefined;
  if (group === undefined) return state.has(groupId) ? 'classic' : 'gone';
  const textOf = ({ active, standby }: Tasks) =>
    shortened(formatLists(listsOf(active.keys(), standby)));
  const members = group.members.keys().map((memberId) => {
    const { memberEpoch, state: step, assigned, revoking } = group.assignmentOf(memberId);
    const target = shortened(formatLists(group.targetOf(memberId)));
    return [
      `${memberId}@${memberEpoch} ${textOf(assigned)}`,
      step === MemberState.unrevoked ? ` revokes ${textOf(revoking)}` : '',
      step === MemberState.unreleased ? ' waits' : '',
      target === textOf(assigned) ? '' : ` -> ${target}`,
    ].join('');
  });
  return `${group.state} ${group.epoch}/${group.assignmentEpoch} [${members.sort().join('; ')}]`;
}
