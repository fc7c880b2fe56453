/** Claims about share groups on one node. */
import { equal } from 'node:assert/strict';
import * as apis from '../../../src/protocol/apis';
import { errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { until } from '../../support/until';
import {
  batchOf,
  type Connection,
  type Draft,
  errorNameOf,
  type Node,
  requireNoError,
  takesAtLeast,
} from './client';
import { MAX_WAIT_MS } from './fetch';
import { intervalProbes, ShareMember } from './members';
import type { Claim, Probe } from './probe';
import { MAX_SHARE_SESSIONS } from './target';

const ACCEPT = 1;
/** So many ranges of record states exceed the `message.max.bytes` of the special node. */
const SNAPSHOT_RANGES = 120;

/** A group and its topic, which have the same name. One member owns all partitions. */
export class Queue {
  private constructor(
    readonly node: Node,
    readonly name: string,
    readonly topicId: string,
    readonly member: ShareMember,
  ) {}

  static async create(node: Node, name: string, reset = 'earliest', replicas = [[node.id]]) {
    await node.setForGroup(name, 'share.auto.offset.reset', reset);
    const topicId = await node.createTopic(name, replicas);
    const queue = new Queue(node, name, topicId, new ShareMember(node, name));
    await queue.member.untilAssigned();
    return queue;
  }

  /** Writes one batch. */
  write(count: number, timestamp = Date.now()): Promise<void> {
    return this.node.write(this.name, buildBatch(Array(count).fill({ timestamp })));
  }

  async session(memberId = 'A', clientId?: string): Promise<Session> {
    return new Session(this, await this.node.connect(clientId), memberId);
  }

  async describe() {
    const groups = [{ groupId: this.name, topics: [{ topicName: this.name, partitions: [0] }] }];
    const response = await this.node.ask(apis.DescribeShareGroupOffsets, { groups });
    return requireNoError(response.groups[0]).topics[0]?.partitions[0];
  }

  async alter(startOffset: bigint): Promise<string> {
    const topics = [{ topicName: this.name, partitions: [{ partitionIndex: 0, startOffset }] }];
    const request = { groupId: this.name, topics };
    const response = await this.node.ask(apis.AlterShareGroupOffsets, request);
    return errorNameOf(response.responses[0]?.partitions[0] ?? response);
  }
}

class Session {
  epoch = 0;

  constructor(
    private readonly queue: Queue,
    readonly connection: Connection,
    private readonly memberId: string,
  ) {}

  #fields(partitions: readonly number[], accepted?: readonly [bigint, bigint]) {
    const acknowledgementBatches = accepted
      ? [{ firstOffset: accepted[0], lastOffset: accepted[1], acknowledgeTypes: [ACCEPT] }]
      : [];
    const { name: groupId, topicId } = this.queue;
    const wanted = partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionMaxBytes: 0,
      acknowledgementBatches,
    }));
    const topics = wanted.length === 0 ? [] : [{ topicId, partitions: wanted }];
    return { groupId, memberId: this.memberId, shareSessionEpoch: this.epoch++, topics };
  }

  /** Returns the errors and the acquired offsets, like `0-9`, or an empty string. */
  async fetch(more: Draft<typeof apis.ShareFetch> = {}, partitions = [0]): Promise<string> {
    const limits = { maxWaitMs: 2000, minBytes: 1, maxRecords: 500, batchSize: 500 };
    const request = { ...this.#fields(partitions), ...limits, ...more };
    const { errorCode, responses } = await this.connection.ask(apis.ShareFetch, request);
    const all = responses.flatMap((topic) => topic.partitions);
    const errors = [errorCode, ...all.map((each) => each.errorCode)].filter((code) => code !== 0);
    const ranges = all.flatMap(({ acquiredRecords }) => acquiredRecords);
    const texts = ranges.map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`);
    return [...errors.map(errorName), ...texts].join(' ');
  }

  untilFetched(partitions?: number[]): Promise<string> {
    return until(async () => (await this.fetch({}, partitions)) || undefined);
  }

  /** Returns the error. */
  async tryToAccept(first: bigint, last: bigint): Promise<string> {
    const request = this.#fields([0], [first, last]);
    const response = await this.connection.ask(apis.ShareAcknowledge, request);
    return errorNameOf(requireNoError(response).responses[0]?.partitions[0]);
  }

  async accept(first: bigint, last: bigint): Promise<void> {
    equal(await this.tryToAccept(first, last), 'NONE');
  }

  async close(): Promise<void> {
    const request = { ...this.#fields([]), shareSessionEpoch: -1 };
    requireNoError(await this.connection.ask(apis.ShareAcknowledge, request));
  }
}

const withMinBytes = (expected: 'waits' | 'returns', full: number[]): Probe => ({
  row: 'same',
  claim: `a ShareFetch for 3/4 of its limit ${expected} if ${full.length} of 2 partitions are full`,
  async observe(target, name) {
    const queue = await Queue.create(await target.node(), name, 'earliest', [[1], [1]]);
    const session = await queue.session();
    // Both partitions are loaded when they have delivered a record.
    for (const index of [0, 1]) {
      await queue.node.write(name, batchOf(200), index);
      await session.untilFetched([0, 1]);
    }
    for (const index of full) await queue.node.write(name, batchOf(3000), index);
    const limits = { minBytes: 1500, maxBytes: 2000, maxWaitMs: MAX_WAIT_MS };
    return takesAtLeast(MAX_WAIT_MS, () => session.fetch(limits, [0, 1]));
  },
  kafka: expected === 'waits',
  ottla: expected === 'waits',
});

export const SHARE_CLAIMS: readonly Claim[] = [
  ...intervalProbes('share'),
  withMinBytes('waits', [0]),
  withMinBytes('returns', [0, 1]),
  {
    row: 'share-assignment-at-once',
    claim: 'the first heartbeat of a new group gets no partitions',
    async observe(target, name) {
      const member = new ShareMember(await target.node(), name);
      await member.node.createTopic(name);
      return member.assignedIn(await member.heartbeat());
    },
    kafka: 0,
    ottla: 1,
  },
  {
    row: 'share-start-at-assignment',
    claim: 'with latest, a record between the assignment and the first fetch is skipped',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name, 'latest');
      await queue.write(1);
      const session = await queue.session();
      const first = await until(async () => {
        const fetched = await session.fetch();
        await queue.write(1);
        return fetched || undefined;
      });
      return first.startsWith('0-') ? 'delivered' : 'skipped';
    },
    kafka: 'skipped',
    ottla: 'delivered',
  },
  {
    row: 'share-start-offsets',
    claim: 'with latest, a fetch does not store the start offset',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name, 'latest');
      const session = await queue.session();
      await until(async () => {
        await queue.write(1);
        return (await session.fetch()) !== '';
      });
      return (await queue.describe())?.startOffset === -1 ? 'not stored' : 'stored';
    },
    kafka: 'not stored',
    ottla: 'stored',
  },
  {
    row: 'share-start-offsets',
    claim: 'an offset reset is ignored while a connection stays open',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name);
      await queue.write(3);
      const session = await queue.session();
      await session.untilFetched();
      await session.accept(0n, 2n);
      await queue.member.leave();
      return [await queue.alter(0n), await session.fetch()];
    },
    kafka: ['NONE', ''],
    ottla: ['NONE', '0-2'],
  },
  {
    row: 'share-deliveries',
    claim: 'a member that holds an earlier record gets the deleted records of a batch',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name);
      const session = await queue.session();
      await queue.write(1);
      await session.untilFetched();
      await queue.write(9);
      const topics = [{ name, partitions: [{ partitionIndex: 0, offset: 5n }] }];
      const deleted = await queue.node.ask(apis.DeleteRecords, { topics, timeoutMs: 60_000 });
      requireNoError(deleted.topics[0]?.partitions[0]);
      return session.untilFetched();
    },
    kafka: '1-9',
    ottla: '5-9',
  },
  {
    row: 'share-deliveries',
    claim: 'a former leader delivers records that were accepted',
    reason: 'It must be cut off from the cluster but not from the client, which needs a firewall.',
  },
  {
    row: 'share-deliveries',
    claim: 'a fetch above the quota locks records that nobody gets',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name);
      const other = await queue.session('B');
      await queue.write(1);
      await other.untilFetched();
      const entity = [{ entityType: 'client-id', entityName: name }];
      const ops = [{ key: 'consumer_byte_rate', value: 600, remove: false }];
      const quotas = await queue.node.ask(apis.AlterClientQuotas, { entries: [{ entity, ops }] });
      requireNoError(quotas.entries[0]);
      await queue.node.caughtUp();
      await queue.node.write(name, batchOf(8000));
      return (await (await queue.session('A', name)).fetch()) + (await other.fetch());
    },
    kafka: '',
    ottla: '1-1',
  },
  {
    row: 'share-deliveries',
    claim: 'the locks of a forgotten partition outlive the session',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name);
      await queue.write(1);
      const [session, other] = [await queue.session(), await queue.session('B')];
      await session.untilFetched();
      const forgottenTopicsData = [{ topicId: queue.topicId, partitions: [0] }];
      await session.fetch({ forgottenTopicsData, maxWaitMs: 0 }, []);
      await session.close();
      return other.fetch();
    },
    kafka: '',
    ottla: '0-0',
  },
  {
    row: 'share-deliveries',
    claim: 'by_duration fails while no record is young enough',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name, 'by_duration:PT1H');
      await queue.write(1, Date.now() - 7_200_000);
      const session = await queue.session();
      return (await session.fetch()) || (await session.fetch()) || session.fetch();
    },
    kafka: 'OFFSET_NOT_AVAILABLE',
    ottla: '',
  },
  {
    row: 'share-write-failures',
    claim: 'acknowledgements fail when the snapshot has outgrown max.message.bytes',
    observe: (target, name) =>
      target.inTurn('share sessions', async () => {
        const queue = await Queue.create((await target.specialNode()).node, name);
        await queue.write(SNAPSHOT_RANGES * 2);
        const session = await queue.session();
        await session.untilFetched();
        const errors: string[] = [];
        for (let offset = 1n; offset < SNAPSHOT_RANGES * 2; offset += 2n) {
          errors.push(await session.tryToAccept(offset, offset));
        }
        await session.close();
        return [errors[0] === 'NONE', errors.at(-1) === 'NONE'];
      }),
    kafka: [true, false],
    ottla: [true, true],
  },
  {
    row: 'fair-share-sessions',
    claim: 'one connection can take all share sessions',
    observe: (target, name) =>
      target.inTurn('share sessions', async () => {
        const queue = await Queue.create((await target.specialNode()).node, name);
        const connection = await queue.node.connect();
        for (let index = 0; index < MAX_SHARE_SESSIONS; index++) {
          await new Session(queue, connection, `greedy-${index}`).fetch({ maxWaitMs: 0 });
        }
        return (await queue.session()).fetch({ maxWaitMs: 0 });
      }),
    kafka: 'SHARE_SESSION_LIMIT_REACHED',
    ottla: '',
  },
  {
    row: 'share-offsets-in-range',
    claim: 'AlterShareGroupOffsets accepts -5, and 100 in an empty partition',
    async observe(target, name) {
      const queue = await Queue.create(await target.node(), name);
      await queue.member.leave();
      return [await queue.alter(-5n), await queue.alter(100n)];
    },
    kafka: ['NONE', 'NONE'],
    ottla: ['OFFSET_OUT_OF_RANGE', 'OFFSET_OUT_OF_RANGE'],
  },
  {
    row: 'share-initialization',
    claim: 'an interrupted initialization is repeated after 30 s, from offset 0',
    reason: 'The group coordinator must crash between two of its own writes.',
  },
  {
    row: 'share-write-failures',
    claim: 'a dead letter is lost after five attempts, or if too few replicas are in sync',
    reason: 'The topic for dead letters must fail while the share partition works.',
  },
  {
    row: 'stale-share-state',
    claim: 'the state of a deleted topic stays if its coordinator was not running',
    reason: 'No request shows the state of a topic that does not exist.',
  },
];
