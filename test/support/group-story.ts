/** The inputs of stories about groups, and how their results are written. */
import { ZERO_UUID } from '../../src/base/ids';
import type { ClassicGroup } from '../../src/group/classic/group';
import type { Caller, GroupChange, GroupDecision, GroupEnv } from '../../src/group/group';
import { type GroupMachine, type Groups, groupMachine } from '../../src/group/groups';
import type { GroupRecord } from '../../src/group/records';
import { MetadataImage } from '../../src/metadata/image/image';
import { Errors, errorName } from '../../src/protocol/errors';
import type { Settings } from '../../src/settings/settings';
import type { LoadStep, RequestResult, Ticket } from '../../src/state-machine/machine';
import { MachineRunner } from '../../src/state-machine/runner';
import {
  ManualClock,
  type ManualContext,
  ManualLog,
  manualContext,
  settled,
} from './manual-context';
import { testSettings } from './settings';
import { formatTimers, type StoryRunner } from './stories';

type Decide = (groups: Groups, ticket: Ticket, env: GroupEnv) => GroupDecision;

/** The state that a real client would keep. */
interface Client {
  memberId: string;
  generation: number;
}

/** One coordinator and its clients. The test controls the clock and the log. */
export class GroupStory {
  readonly clock = new ManualClock();
  log = new ManualLog<GroupRecord>();
  settings = testSettings({ 'group.initial.rebalance.delay.ms': 0 });
  image = MetadataImage.empty;
  machine!: GroupMachine;
  context!: ManualContext<GroupRecord, GroupChange>;
  runner!: MachineRunner<GroupRecord, GroupChange, GroupEnv>;
  readonly #clients = new Map<string, Client>();
  readonly #shown = new Map<string, string>();
  #lines: string[] = [];
  #seen = 0;
  #nextId = 1;

  constructor() {
    this.begin();
  }

  /** Starts a coordinator that replays the log, as after a crash or an election. */
  begin(): void {
    this.machine = groupMachine({
      get: (name) => this.settings.get(name),
      isLenient: (name) => this.settings.isLenient(name),
    } as Settings);
    this.context = manualContext({ clock: this.clock, log: this.log });
    this.runner = new MachineRunner<GroupRecord, GroupChange, GroupEnv>(this.machine, {
      ...this.context,
      now: () => ({
        ...this.clock.now(),
        image: this.image,
        newUuid: () => String(this.#nextId++),
      }),
    });
    this.runner.start({
      steps: stepsOf(this.log)[Symbol.iterator](),
      scheduler: {
        run: (work, done) => {
          while (work.next().done !== true);
          done();
          return { cancel: () => {} };
        },
      },
    });
  }

  set(changes: Readonly<Record<string, string>>): void {
    this.settings = testSettings({ ...Object.fromEntries(this.settings.properties), ...changes });
  }

  get runInput(): StoryRunner {
    return async (input) => {
      this.#lines = [];
      const words = wordsOf(input);
      await this.#execute(words);
      await settled();
      this.#showRecords();
      this.#showGroups();
      if (this.context.failures.length > 0) this.#lines.push(`BUG ${this.context.failures}`);
      return this.#lines;
    };
  }

  async #execute(words: Words): Promise<void> {
    const [who = '', verb = ''] = words.plain;
    switch (who) {
      case 'time':
        await this.clock.advance(durationMs(verb));
        return;
      case 'timers':
        this.#lines.push(formatTimers(this.runner.timers, this.clock.nowMs));
        return;
      case 'set':
        this.set(words.named);
        return;
      case 'log':
        this.#changeLog(verb, words);
        return;
      case 'coordinator':
        this.#changeCoordinator(verb);
        return;
      case 'transaction':
        void this.runner.completeTransaction({
          producerId: Number(verb),
          producerEpoch: 0,
          outcome: words.plain[2] === 'commits' ? 'commit' : 'abort',
          coordinatorEpoch: 0,
          transactionVersion: 0,
        });
        return;
      case 'topic':
        this.#send(`${who} ${verb} deleted`, (groups, ticket, now) =>
          groups.onTopicsDeleted([{ name: verb, id: words.named.id ?? ZERO_UUID }], ticket, now),
        );
        return;
      default:
        this.#request(who, verb, words);
    }
  }

  #changeLog(verb: string, words: Words): void {
    switch (verb) {
      case 'holds':
        this.log.hold();
        break;
      case 'commits':
        this.log.commit();
        this.runner.onHighWatermarkUpdated();
        break;
      case 'rejects':
        this.log.rejection = (words.plain[2] ?? 'not-leader') as NonNullable<
          typeof this.log.rejection
        >;
        break;
      case 'accepts':
        this.log.rejection = undefined;
        break;
      default:
        throw new Error(`a log does not "${verb}"`);
    }
  }

  #changeCoordinator(verb: string): void {
    if (verb === 'resigns') this.runner.close();
    else if (verb === 'restarts') {
      this.runner.close();
      this.#shown.clear();
      this.begin();
    } else throw new Error(`a coordinator does not "${verb}"`);
  }

  #request(who: string, verb: string, words: Words): void {
    const client = this.#client(who);
    const { named } = words;
    const groupId = named.group ?? 'g';
    const memberId = named.id ?? client.memberId;
    const caller = testCaller(who, Number(named.version ?? 9));
    const generationId = Number(named.generation ?? client.generation);
    const groupInstanceId = named.instance ?? null;
    const label = `${who} ${verb}`;
    switch (verb) {
      case 'joins': {
        const request = {
          groupId,
          sessionTimeoutMs: Number(named.session ?? 10_000),
          rebalanceTimeoutMs: Number(named.rebalance ?? 60_000),
          memberId,
          groupInstanceId,
          protocolType: named.type ?? 'consumer',
          protocols: protocolsOf(named.protocols ?? 'range:t'),
          reason: named.reason ?? null,
        };
        this.#send(label, (groups, ticket, now) =>
          groups.classicProtocolOf(groupId).join(request, caller, ticket, now),
        );
        break;
      }
      case 'syncs': {
        const request = {
          groupId,
          generationId,
          memberId,
          groupInstanceId,
          protocolType: named.type ?? null,
          protocolName: named.protocol ?? null,
          assignments: this.#assignmentsOf(named.assigns),
        };
        this.#send(label, (groups, ticket, now) =>
          groups.classicProtocolOf(groupId).sync(request, ticket, now),
        );
        break;
      }
      case 'beats': {
        const request = { groupId, generationId, memberId, groupInstanceId };
        this.#send(label, (groups, ticket, now) =>
          groups.classicProtocolOf(groupId).heartbeat(request, ticket, now),
        );
        break;
      }
      case 'leaves': {
        const members = (named.members?.split(',') ?? [undefined]).map((instance) => ({
          memberId: instance === undefined ? memberId : '',
          groupInstanceId: instance ?? groupInstanceId,
          reason: named.reason ?? null,
        }));
        this.#send(label, (groups, ticket, now) =>
          groups.classicProtocolOf(groupId).leave(groupId, members, ticket, now),
        );
        break;
      }
      case 'commits': {
        const request = {
          groupId,
          memberId,
          groupInstanceId,
          generationIdOrMemberEpoch: generationId,
          retentionTimeMs: BigInt(named.retention ?? -1),
          topics: offsetsOf(words.plain.slice(2), named),
        };
        const producer = named.transaction
          ? { producerId: Number(named.transaction), producerEpoch: 0 }
          : undefined;
        this.#send(label, (groups, ticket, now) =>
          groups.commitOffsets(request, caller, ticket, now, producer),
        );
        break;
      }
      case 'fetches': {
        const names = words.plain.slice(2).filter((word) => word !== 'stable');
        const topics = names.length === 0 ? null : partitionsOf(names, named.topicId ?? ZERO_UUID);
        const request = { groupId, memberId: null, memberEpoch: -1, topics };
        const requireStable = words.plain.includes('stable');
        this.#send(label, (groups, ticket) => groups.fetchOffsets(request, requireStable, ticket));
        break;
      }
      case 'forgets': {
        const topics = partitionsOf(words.plain.slice(2), ZERO_UUID).map((topic) => ({
          name: topic.name,
          partitions: topic.partitionIndexes.map((partitionIndex) => ({ partitionIndex })),
        }));
        this.#send(label, (groups, ticket) => groups.deleteOffsets({ groupId, topics }, ticket));
        break;
      }
      case 'describes':
        this.#send(label, (groups, ticket) => groups.classic.describe(groupId, caller, ticket));
        break;
      case 'lists':
        this.#send(label, (groups, ticket) =>
          groups.list(list(named.states), list(named.types), ticket),
        );
        break;
      case 'deletes':
        this.#send(label, (groups, ticket) => groups.delete(groupId, ticket));
        break;
      case 'forgot':
        client.memberId = '';
        client.generation = -1;
        break;
      default:
        throw new Error(`nobody "${verb}"`);
    }
  }

  /** Sends a request to the current coordinator. */
  request<Response>(decide: Decide): Promise<RequestResult<Response>> {
    const { decider } = this.machine;
    return this.runner.request<Response>((ticket, now) => decide(decider, ticket, now));
  }

  #send(label: string, decide: Decide): void {
    void this.request<Record<string, unknown>>(decide).then(
      (result) => {
        this.#remember(label, result);
        this.#lines.push(`${label}: ${formatResult(result)}`);
      },
      (error) => this.#lines.push(`BUG ${label}: ${error}`),
    );
  }

  #remember(label: string, result: RequestResult<Record<string, unknown>>): void {
    if (result.kind === 'rejected' || !label.endsWith('joins')) return;
    const { memberId, generationId, errorCode } = result.response as {
      memberId: string;
      generationId?: number;
      errorCode: number;
    };
    if (errorCode !== Errors.NONE && errorCode !== Errors.MEMBER_ID_REQUIRED) return;
    const client = this.#client(label.split(' ')[0] ?? '');
    if (memberId !== '') client.memberId = memberId;
    if (generationId !== undefined) client.generation = generationId;
  }

  #client(name: string): Client {
    const known = this.#clients.get(name);
    if (known !== undefined) return known;
    const client = { memberId: '', generation: -1 };
    this.#clients.set(name, client);
    return client;
  }

  /** `A:t-0,B:t-1`, by the names of clients. */
  #assignmentsOf(text: string | undefined): { memberId: string; assignment: Buffer }[] {
    return list(text).map((one) => {
      const [name = '', assignment = ''] = one.split(':');
      return {
        memberId: this.#clients.get(name)?.memberId ?? name,
        assignment: Buffer.from(assignment),
      };
    });
  }

  #showRecords(): void {
    for (const { record, marker } of this.log.entries.slice(this.#seen)) {
      if (record !== undefined) this.#lines.push(formatRecord(record));
      if (marker !== undefined) this.#lines.push(`marker ${marker.outcome}`);
    }
    this.#seen = this.log.entries.length;
  }

  #showGroups(): void {
    if (this.runner.phase !== 'leading') return;
    const known = new Set([...this.#shown.keys(), ...this.machine.state.groupIds()]);
    for (const groupId of known) {
      const group = this.machine.soft.classicGroup(groupId);
      const text = group === undefined ? 'gone' : formatGroup(group);
      if (this.#shown.get(groupId) === text) continue;
      this.#lines.push(`${groupId} is ${text}`);
      if (group === undefined) this.#shown.delete(groupId);
      else this.#shown.set(groupId, text);
    }
  }
}

/** Each client has its own connection. */
export const testCaller = (clientId: string, apiVersion: number): Caller => ({
  apiVersion,
  clientId,
  clientHost: '/127.0.0.1',
  connectionId: clientId.charCodeAt(0),
  mayDescribeTopic: () => true,
});

export interface Words {
  readonly plain: readonly string[];
  readonly named: Readonly<Record<string, string>>;
}

export function wordsOf(input: string): Words {
  const plain: string[] = [];
  const named: Record<string, string> = {};
  for (const word of input.match(/(?:[^\s"]|"[^"]*")+/g) ?? []) {
    const [, name, value] = /^([a-zA-Z.]+)=(.*)$/.exec(word) ?? [];
    if (name === undefined || value === undefined) plain.push(word);
    else named[name] = value.replaceAll('"', '');
  }
  return { plain, named };
}

export const list = (text: string | undefined): readonly string[] =>
  text === undefined || text === '' ? [] : text.split(',');

function durationMs(text: string): number {
  const [, count, unit] = /^(\d+)(ms|s|min|h|d)$/.exec(text) ?? [];
  const factors: Record<string, number> = { ms: 1, s: 1e3, min: 6e4, h: 3.6e6, d: 8.64e7 };
  const factor = factors[unit ?? ''];
  if (factor === undefined) throw new Error(`"${text}" is not a duration`);
  return Number(count) * factor;
}

/** `range:t1+t2,sticky:t1`: assignors and the topics of the member. */
function protocolsOf(text: string): { name: string; metadata: Buffer }[] {
  return list(text).map((one) => {
    const [name = '', topics = ''] = one.split(':');
    return { name, metadata: subscription(topics === '' ? [] : topics.split('+')) };
  });
}

/** ConsumerProtocolSubscription, version 0. */
export function subscription(topics: readonly string[]): Buffer {
  const parts = topics.map((topic) => {
    const bytes = Buffer.from(topic);
    const length = Buffer.alloc(2);
    length.writeInt16BE(bytes.length);
    return Buffer.concat([length, bytes]);
  });
  const head = Buffer.alloc(6);
  head.writeInt32BE(topics.length, 2);
  return Buffer.concat([head, ...parts, Buffer.from([0xff, 0xff, 0xff, 0xff])]);
}

/** `t-0=5 t-1=7`. */
function offsetsOf(words: readonly string[], named: Words['named']) {
  return words.map((word) => {
    const [, name = '', index, offset] = /^(.+)-(\d+)=(-?\d+)$/.exec(word) ?? [];
    return {
      name,
      topicId: named.topicId ?? ZERO_UUID,
      partitions: [
        {
          partitionIndex: Number(index),
          committedOffset: BigInt(offset ?? 0),
          committedLeaderEpoch: Number(named.epoch ?? -1),
          commitTimestamp: -1n,
          committedMetadata: named.metadata?.replace(/^x\*(\d+)$/, (_, n) => 'x'.repeat(n)) ?? null,
        },
      ],
    };
  });
}

/** `t-0 t-1`. */
function partitionsOf(words: readonly string[], topicId: string) {
  return words.map((word) => {
    const [, name = '', index] = /^(.+)-(\d+)$/.exec(word) ?? [];
    return { name, topicId, partitionIndexes: [Number(index)] };
  });
}

function formatResult(result: RequestResult<unknown>): string {
  if (result.kind === 'rejected') return `rejected, ${result.rejection}`;
  return format(result.response);
}

/** Leaves out fields with their default value. */
export function format(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  if (Buffer.isBuffer(value)) return value.length === 0 ? '' : formatBytes(value);
  if (Array.isArray(value)) return `[${value.map(format).join('; ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  const parts: string[] = [];
  for (const [name, field] of Object.entries(value)) {
    if (name === 'errorCode') {
      if (field !== 0) parts.unshift(errorName(field));
      continue;
    }
    if (isDefault(field)) continue;
    parts.push(`${name} ${format(field)}`);
  }
  return parts.length === 0 ? 'ok' : parts.join(', ');
}

const isDefault = (field: unknown): boolean =>
  field === null ||
  field === undefined ||
  field === '' ||
  field === false ||
  field === ZERO_UUID ||
  (Array.isArray(field) && field.length === 0) ||
  (Buffer.isBuffer(field) && field.length === 0);

/** Assignments are text. Subscriptions are shown as their topics. */
function formatBytes(bytes: Buffer): string {
  const isText = bytes.every((byte) => byte >= 32 && byte < 127);
  if (isText) return bytes.toString();
  const topics = bytes
    .subarray(6, -4)
    .toString()
    .replace(/[^\w.-]+/g, ' ')
    .trim();
  return `<${topics}>`;
}

function formatRecord(record: GroupRecord): string {
  if (record.type === 'GroupMetadata') {
    const { key, value } = record;
    if (value === null) return `- group ${key.group}`;
    const members = value.members.map(
      (member) => `${member.memberId}=${format(member.assignment)}`,
    );
    const protocol = value.protocol === null ? '' : `, ${value.protocol}`;
    return `+ group ${key.group} generation ${value.generation}${protocol} [${members.join(' ')}]`;
  }
  if (record.type === 'OffsetCommit') {
    const { group, topic, partition } = record.key;
    const { value } = record;
    if (value === null) return `- offset ${group} ${topic}-${partition}`;
    const metadata = value.metadata === '' ? '' : ` "${value.metadata}"`;
    const version = record.version === undefined ? '' : ` (version ${record.version})`;
    return `+ offset ${group} ${topic}-${partition} ${value.offset}${metadata}${version}`;
  }
  return `+ ${record.type}`;
}

export function formatGroup(group: ClassicGroup): string {
  const members = [...group.members].map(([id, member]) => {
    const waits = member.awaitingJoin !== undefined ? '(joining)' : '';
    return `${id}${waits}${member.awaitingSync !== undefined ? '(syncing)' : ''}`;
  });
  const pending = [...group.pendingMembers.keys()].map((id) => `${id}?`);
  return `${group.state} ${group.generationId} [${[...members, ...pending].join(' ')}]`;
}

/** What a new coordinator replays. */
export function* stepsOf(log: ManualLog<GroupRecord>): Generator<LoadStep<GroupRecord>> {
  for (const { offset, record, as, marker } of log.entries) {
    if (marker !== undefined) yield { kind: 'marker', offset, marker };
    if (record === undefined) continue;
    const records = [{ offsetDelta: 0, record }];
    yield {
      kind: 'records',
      baseOffset: offset,
      records,
      ...(as === undefined ? {} : { producer: as }),
    };
  }
}
