/**
 * The inputs of stories about consumer groups and migrations, and how their results are written.
 * `t:0+1,u:2` is a list of partitions. Each story starts with the topic `t` of 4 partitions.
 */
import { ZERO_UUID } from '../../src/base/ids';
import type { JoinResponse, LeaveResponse, SyncResponse } from '../../src/group/classic/messages';
import type { ConsumerGroup } from '../../src/group/consumer/group';
import type { ConsumerHeartbeatResponse } from '../../src/group/consumer/heartbeat';
import { MemberState } from '../../src/group/consumer/member';
import type { PartitionList } from '../../src/group/epochs/partitions';
import type { AssignorRun } from '../../src/group/epochs/update';
import type { CommitResponse, FetchResponse } from '../../src/group/offsets';
import { GROUP_RECORDS, type GroupRecord } from '../../src/group/records';
import { GroupState } from '../../src/group/state';
import { RESOURCE_TYPES } from '../../src/metadata/image/config-resources';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import {
  decodeAssignment,
  encodeAssignment,
  encodeSubscription,
} from '../../src/protocol/consumer-protocol';
import { Errors, errorName } from '../../src/protocol/errors';
import { recordCodec } from '../../src/state-machine/record-codec';
import {
  config,
  imageOf,
  level,
  partition,
  registered,
  topic,
  uuid,
} from '../metadata/record-builders';
import {
  format,
  formatGroup,
  GroupStory,
  list,
  testCaller,
  type Words,
  wordsOf,
} from './group-story';
import { settled } from './manual-context';
import type { StoryRunner } from './stories';

interface Client {
  memberId: string;
  instanceId: string | null;
  epoch: number;
  /** The last assignment that it got. */
  assignment: PartitionList;
}

const groupId = 'g';
const codec = recordCodec(GROUP_RECORDS);

export class ConsumerStory {
  readonly #base = new GroupStory();
  readonly #clients = new Map<string, Client>();
  /** The index is the number in the topic's id. */
  readonly #topics: string[] = [];
  #lines: string[] = [];
  #shown = 'gone';
  #showsRecords = false;

  constructor() {
    const brokers = [registered(0, { rack: 'even' }), registered(1, { rack: 'odd' })];
    this.#changeImage([level('metadata.version', 33), ...brokers]);
    this.#changeTopic('t', '4');
    this.#base.set({ 'group.consumer.assignment.interval.ms': '0' });
  }

  get machine() {
    return this.#base.machine;
  }

  readonly runInput: StoryRunner = async (input) => {
    const base = this.#base;
    const seen = base.log.entries.length;
    this.#lines = [];
    await this.#execute(input);
    await settled();
    const records = base.log.entries.flatMap(({ record }) => record ?? []);
    if (this.#showsRecords) this.#lines.push(...records.slice(seen).map(formatRecord));
    const logged = base.context.lines.splice(0);
    this.#lines.push(
      ...logged.filter((line) => /^warn|rebalance started/.test(line)).map(formatLogLine),
    );
    const classic = base.machine.soft.classicGroup(groupId);
    const text = classic ? `classic, ${formatGroup(classic)}` : this.#stored(base.machine.state);
    if (text !== this.#shown) this.#lines.push(`g is ${text}`);
    this.#shown = text;
    expect(base.context.failures).toEqual([]);
    const owners = base.machine.decider.consumer.find(groupId)?.owned.values() ?? [];
    expect(owners.filter((count) => count > 1)).toEqual([]);
    // The cleaner may have reached any point of the log.
    for (const end of records.length > seen ? [seen >> 1, seen, records.length] : []) {
      expect(this.#stored(replayCompacted(records, end))).toBe(this.#stored(base.machine.state));
    }
    return this.#lines;
  };

  async #execute(input: string): Promise<void> {
    const words = wordsOf(input);
    const [who = '', verb = '', rest = ''] = words.plain;
    if (['time', 'set', 'log', 'coordinator'].includes(who)) await this.#base.runInput(input);
    else if (who === 'timers') this.#lines.push(...(await this.#base.runInput(input)).slice(0, 1));
    else if (who === 'topic') this.#changeTopic(verb, rest);
    else if (who === 'show') this.#showsRecords = true;
    else if (who === 'worker') this.#finishJob(verb);
    else if (who === 'group') {
      const entries = Object.entries(words.named);
      this.#changeImage(entries.map((entry) => config(RESOURCE_TYPES.group, groupId, ...entry)));
    } else this.#request(who, verb, words);
  }

  /** `change`: the new number of partitions, or `deleted`. */
  #changeTopic(name: string, change: string): void {
    const known = this.#base.image.topicByName(name);
    if (known === undefined) this.#changeImage([topic(name, this.#topics.push(name) - 1)]);
    const id = this.#topics.lastIndexOf(name);
    const all = Array.from({ length: Number(change) }, (_, at) => partition(id, at, [at % 2]));
    const removal = metadataRecord('RemoveTopicRecord', 0, { topicId: uuid(id) });
    this.#changeImage(change === 'deleted' ? [removal] : all.slice(known?.partitions.length));
  }

  #changeImage(records: readonly MetadataRecord[]): void {
    this.#base.image = imageOf(records, this.#base.image);
  }

  #finishJob(verb: string): void {
    const job = this.#base.context.sender.sends.shift();
    if (job === undefined) throw new Error('the worker has no job');
    const { task, input } = job.effect.request as AssignorRun;
    const response = task.work(structuredClone(input) as never);
    job.done(
      verb === 'fails' ? { kind: 'failed', reason: 'test' } : { kind: 'response', response },
    );
  }

  #request(who: string, verb: string, { plain, named }: Words): void {
    const client: Client = this.#clients.get(who) ?? {
      memberId: verb === 'joins' ? '' : who,
      instanceId: named.instance ?? null,
      epoch: -1,
      assignment: [],
    };
    this.#clients.set(who, client);
    const memberId = named.id ?? client.memberId;
    const groupInstanceId = named.instance ?? client.instanceId;
    const epoch = Number(named.epoch ?? client.epoch);
    const identity = { groupId, memberId, groupInstanceId, generationId: epoch };
    const caller = (version: number) => ({
      ...testCaller(who, Number(named.version ?? version)),
      mayDescribeTopic: (name: string) => name !== named.denied,
    });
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
    const heartbeat = (memberEpoch: number, owned: PartitionList | null, defaults = {}): void => {
      const fields: Words['named'] = { ...defaults, ...named };
      const request = {
        groupId: fields.group ?? groupId,
        memberId,
        memberEpoch,
        instanceId: groupInstanceId,
        rackId: fields.rack ?? null,
        rebalanceTimeoutMs: Number(fields.rebalance ?? -1),
        subscribedTopicNames: fields.topics === undefined ? null : topicNames(fields.topics),
        subscribedTopicRegex: fields.regex ?? null,
        serverAssignor: fields.assignor ?? null,
        topicPartitions: fields.owns === undefined ? owned : this.#parse(fields.owns),
      };
      send<ConsumerHeartbeatResponse>(
        (all, ticket, now) => all.consumer.consumerHeartbeat(request, caller(1), ticket, now),
        (response) => this.#onHeartbeat(client, response),
      );
    };

    const verbs: Readonly<Record<string, () => void>> = {
      // ConsumerGroupHeartbeat.
      enters: () => heartbeat(0, [], { rebalance: 30_000, topics: named.regex ? undefined : 't' }),
      pings: () => heartbeat(epoch, null),
      confirms: () => heartbeat(epoch, client.assignment),
      exits: () => heartbeat(plain.includes('temporarily') ? -2 : -1, null),

      // The classic protocol.
      joins: () => {
        const subscription = {
          topics: topicNames(named.topics ?? 't'),
          ownedPartitions: this.#parse(named.owns),
          rackId: named.rack ?? null,
        };
        const metadata = named.metadata
          ? Buffer.from(named.metadata)
          : encodeSubscription(subscription);
        const request = {
          ...identity,
          sessionTimeoutMs: Number(named.session ?? 10_000),
          rebalanceTimeoutMs: 15_000,
          protocolType: named.type ?? 'consumer',
          protocols: list(named.protocol ?? 'range').map((name) => ({ name, metadata })),
          reason: named.reason ?? null,
        };
        send<JoinResponse>(
          (all, ticket, now) =>
            all.classicProtocolOf(groupId).join(request, caller(3), ticket, now),
          ({ errorCode, generationId, leader, ...response }) => {
            client.memberId = response.memberId || client.memberId;
            client.epoch = generationId ?? client.epoch;
            return format({ errorCode, generationId, leader });
          },
        );
      },
      // The leader writes `A=t:0+1 B=t:2`.
      syncs: () => {
        const assignments = [...this.#clients].map(([name, other]) => ({
          memberId: other.memberId,
          assignment: encodeAssignment({
            assignedPartitions: this.#parse(named[name]),
            userData: Buffer.from(named.userData ?? ''),
          }),
        }));
        const request = {
          ...identity,
          protocolType: named.type ?? null,
          protocolName: named.protocol ?? null,
          assignments,
        };
        send<SyncResponse>(
          (all, ticket, now) => all.classicProtocolOf(groupId).sync(request, ticket, now),
          ({ errorCode, assignment }) =>
            errorCode
              ? errorName(errorCode)
              : `gets ${formatTopics(decodeAssignment(assignment).assignedPartitions)}`,
        );
      },
      beats: () =>
        send((all, ticket, now) => all.classicProtocolOf(groupId).heartbeat(identity, ticket, now)),
      leaves: () =>
        send<LeaveResponse>(
          (all, ticket, now) =>
            all
              .classicProtocolOf(groupId)
              .leave(groupId, [{ ...identity, reason: null }], ticket, now),
          ({ members }) => formatCode(members?.[0]),
        ),

      // Offsets and administration.
      commits: () => {
        const offset = { committedOffset: 1n, committedLeaderEpoch: -1, committedMetadata: null };
        const topics = this.#offsetTopics(plain[2], offset);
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
          (response) => formatCode(response.topics[0]?.partitions[0]),
        );
      },
      fetches: () => {
        const request = { groupId, memberId: memberId || null, memberEpoch: epoch, topics: null };
        send<FetchResponse>(
          (all, ticket) => all.fetchOffsets(request, false, ticket),
          ({ errorCode = 0, topics }) =>
            format({ errorCode, topics: topics.map(({ name }) => name) }),
        );
      },
      forgets: () =>
        send((all, ticket) =>
          all.deleteOffsets({ groupId, topics: this.#offsetTopics(plain[2], {}) }, ticket),
        ),
      describes: () =>
        send((all, ticket, now) =>
          plain.includes('classic')
            ? all.classic.describe(groupId, caller(6), ticket)
            : all.consumer.describe(groupId, ticket, now),
        ),
      lists: () => send((all, ticket) => all.list(list(named.states), list(named.types), ticket)),
      deletes: () =>
        send<number>(
          (all, ticket) => all.delete(groupId, ticket),
          (errorCode) => formatCode({ errorCode }),
        ),
    };
    const act = verbs[verb];
    if (act === undefined) throw new Error(`nobody "${verb}"`);
    act();
  }

  #onHeartbeat(client: Client, response: ConsumerHeartbeatResponse): string {
    const { errorCode, errorMessage, memberEpoch, assignment, heartbeatIntervalMs } = response;
    if (errorCode !== Errors.NONE) return `${errorName(errorCode)}: ${errorMessage}`;
    client.memberId = response.memberId ?? '';
    client.epoch = memberEpoch;
    client.assignment = assignment?.topicPartitions ?? client.assignment;
    return format({
      epoch: memberEpoch,
      gets: assignment && this.#format(assignment.topicPartitions),
      interval: [0, 5_000].includes(heartbeatIntervalMs) ? null : heartbeatIntervalMs,
    });
  }

  #parse(text: string | undefined) {
    return list(text).map((one) => {
      const [name = '', numbers = ''] = one.split(':');
      const topicId = this.#base.image.topicByName(name)?.id ?? ZERO_UUID;
      return { topic: name, topicId, partitions: numbers.split('+').map(Number) };
    });
  }

  #offsetTopics<Fields>(text: string | undefined, fields: Fields) {
    return this.#parse(text).map(({ topic: name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map((partitionIndex) => ({ partitionIndex, ...fields })),
    }));
  }

  #format(topics: PartitionList): string {
    const nameOf = (id: string) => this.#topics.find((_, index) => uuid(index) === id) ?? id;
    return formatTopics(topics.map((one) => ({ ...one, topic: nameOf(one.topicId) })));
  }

  /** The state, the group epoch, the assignment epoch and the members. */
  #stored(state: GroupState): string {
    const group = state.epochGroup(groupId) as ConsumerGroup | undefined;
    if (group === undefined) return state.group(groupId)?.state ?? 'gone';
    const members = group.members
      .keys()
      .sort()
      .map((id) => this.#formatMember(group, id));
    return `${group.state} ${group.epoch}/${group.assignmentEpoch} [${members.join('; ')}]`;
  }

  #formatMember(group: ConsumerGroup, memberId: string): string {
    const { memberEpoch, state, assigned, revoking } = group.assignmentOf(memberId);
    const owns = this.#format(assigned);
    const target = this.#format(group.targetOf(memberId));
    return [
      `${memberId}@${memberEpoch} ${owns}`,
      state === MemberState.unrevoked ? ` revokes ${this.#format(revoking)}` : '',
      state === MemberState.unreleased ? ' waits' : '',
      target === owns ? '' : ` -> ${target}`,
    ].join('');
  }
}

/** `x*3` stands for `x0,x1,x2`. */
const topicNames = (text: string): string[] =>
  list(text).flatMap((word) => {
    const [name = '', count] = word.split('*');
    if (count === undefined) return name;
    return Array.from({ length: Number(count) }, (_, index) => `${name}${index}`);
  });

/** Encodes the records, and keeps only the newest value of each key before `end`. */
export function replayCompacted(records: readonly GroupRecord[], end: number): GroupState {
  const keys = records.map(({ type, key }) => JSON.stringify([type, key]));
  const state = new GroupState();
  records.forEach((record, offset) => {
    const isReplaced = keys.lastIndexOf(keys[offset] ?? '', end - 1) > offset;
    if (offset < end && (isReplaced || record.value === null)) return;
    const { key, value } = codec.encode(record);
    const decoded = codec.decode(key, value);
    if (decoded.kind === 'record') state.replay(decoded.record, { offset });
  });
  return state;
}

function formatTopics(topics: readonly { topic: string; partitions: readonly number[] }[]): string {
  const texts = topics.map(({ topic: name, partitions }) => {
    const numbers = partitions.length > 12 ? `(${partitions.length})` : partitions.join('+');
    return `${name.slice(0, 12)}:${numbers}`;
  });
  return texts.sort().join(',') || 'nothing';
}

const formatCode = (part: { readonly errorCode: number } | undefined): string =>
  format({ errorCode: part?.errorCode });

export const formatRecord = ({ type, key, value }: GroupRecord): string =>
  `${value === null ? '-' : '+'} ${type} ${Object.values(key).join(' ')}`;

export function formatLogLine(line: string): string {
  const start = line.indexOf(' {');
  const { memberId, reason } = JSON.parse(line.slice(start));
  return `${line.slice(0, start)}: ${reason}${memberId ? ` (${memberId})` : ''}`;
}
