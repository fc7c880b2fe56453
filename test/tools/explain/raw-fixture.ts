/** A broker whose time only the test moves, and clients that send single requests to it. */
import { connect } from 'node:net';
import { type StartBrokerOptions, startBroker } from '../../../src';
import { monotonicMs, wallMs } from '../../../src/base/times';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { LeaveGroup } from '../../../src/protocol/apis/leave-group';
import { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { OffsetFetch } from '../../../src/protocol/apis/offset-fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { SyncGroup } from '../../../src/protocol/apis/sync-group';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { ProcessClock } from '../../../src/testing/embed/process/clock';
import { checkResult } from '../../../src/tools/admin/cluster-client';
import { GroupClient, LONG_SESSIONS } from '../console/groups-support';

const GROUP = 'billing';
const [TOPIC, PARTITION] = ['orders', 0];
const LONG_MS = 600_000;

/** It reads and writes partition 0 of `orders`, for the classic group `billing`. */
export class RawClient extends GroupClient {
  #member = { memberId: '', generationId: -1 };

  /** As the only member. */
  async joinAlone(
    fields: { groupInstanceId?: string; rebalanceTimeoutMs?: number } = {},
    topics = [TOPIC],
  ) {
    const metadata = encodeSubscription({ topics });
    const send = (memberId: string) =>
      this.client.sendToCoordinator('group', GROUP, JoinGroup, {
        groupId: GROUP,
        memberId,
        sessionTimeoutMs: LONG_MS,
        rebalanceTimeoutMs: LONG_MS,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata }],
        ...fields,
      });
    let joined = await send('');
    if (joined.errorCode === Errors.MEMBER_ID_REQUIRED) joined = await send(joined.memberId);
    const { memberId, generationId } = checkResult(joined, GROUP);
    this.#member = { memberId, generationId };
    const assignment = encodeAssignment({
      assignedPartitions: topics.map((topic) => ({ topic, partitions: [PARTITION] })),
    });
    await this.client.sendToCoordinator('group', GROUP, SyncGroup, {
      groupId: GROUP,
      ...this.#member,
      groupInstanceId: fields.groupInstanceId ?? null,
      protocolType: 'consumer',
      protocolName: 'range',
      assignments: [{ memberId, assignment }],
    });
  }

  async leave(reason: string | null = null) {
    const members = [{ memberId: this.#member.memberId, reason }];
    await this.client.sendToCoordinator('group', GROUP, LeaveGroup, { groupId: GROUP, members });
  }

  async fetchCommittedOffset() {
    const topics = [{ name: TOPIC, partitionIndexes: [PARTITION] }];
    await this.client.sendToCoordinator('group', GROUP, OffsetFetch, { groupId: GROUP, topics });
  }

  async listLatestOffset() {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: PARTITION, timestamp: -1n }] }];
    await this.client.sendToAny(ListOffsets, { replicaId: -1, topics });
  }

  async commitAt(offset: number, groupInstanceId: string | null = null) {
    const partitions = [
      { partitionIndex: PARTITION, committedOffset: BigInt(offset), committedMetadata: '' },
    ];
    await this.client.sendToCoordinator('group', GROUP, OffsetCommit, {
      groupId: GROUP,
      memberId: this.#member.memberId,
      generationIdOrMemberEpoch: this.#member.generationId,
      groupInstanceId,
      topics: [{ name: TOPIC, partitions }],
    });
  }

  async fetchAt(offset: number, { minBytes = 1, maxWaitMs = 0 } = {}) {
    const partitions = [
      { partition: PARTITION, fetchOffset: BigInt(offset), partitionMaxBytes: 100_000 },
    ];
    await this.client.sendToAny(Fetch, {
      maxWaitMs,
      minBytes,
      topics: [{ topic: TOPIC, partitions }],
    });
  }

  /** Sends one record without a key. */
  async send({ bytes = 1, acks = 1 } = {}) {
    const record = { key: null, value: Buffer.alloc(bytes), headers: [], timestamp: 1 };
    const partitionData = [{ index: PARTITION, records: buildBatch([record]) }];
    const request = { acks, timeoutMs: 1000, topicData: [{ name: TOPIC, partitionData }] };
    await this.client.sendToAny(Produce, request);
  }
}

export async function startFixture({ settings, ...options }: StartBrokerOptions = {}) {
  const broker = await startBroker({
    topics: [TOPIC],
    settings: {
      ...LONG_SESSIONS,
      // The broker sends no heartbeats during `advance`, so the controller would fence it.
      'broker.session.timeout.ms': 86_400_000,
      'offsets.topic.num.partitions': 1,
      ...settings,
    },
    ...options,
  });
  const clients: RawClient[] = [];
  // The coordinator loads in real time.
  const first = new RawClient(broker, 'ottla-cli');
  const hasCoordinator = !(
    settings?.['advertised.listeners'] ?? settings?.['offsets.topic.replication.factor']
  );
  if (hasCoordinator) await first.commit('other', TOPIC, 0);
  first.client.close();
  const [realMonotonic, startedAt] = [ProcessClock.prototype.monotonicMs, Date.now()];
  let [baseMs, passedMs] = [undefined as number | undefined, 0];
  const spies = [
    jest.spyOn(ProcessClock.prototype, 'monotonicMs').mockImplementation(function (
      this: ProcessClock,
    ) {
      baseMs ??= 1000 * Math.ceil(realMonotonic.call(this) / 1000);
      return monotonicMs(baseMs + passedMs);
    }),
    jest
      .spyOn(ProcessClock.prototype, 'wallMs')
      .mockImplementation(() => wallMs(startedAt + passedMs)),
  ];
  return {
    broker,
    client(clientId: string, host?: string) {
      const client = new RawClient(broker, clientId, host);
      clients.push(client);
      return client;
    },
    advance(ms: number) {
      passedMs += ms;
    },
    /** The records have the keys `k0`, `k1` and so on. */
    produce: (count: number) =>
      broker.produce(
        TOPIC,
        Array.from({ length: count }, (_, at) => ({
          key: `k${at}`,
          value: 'a',
          timestamp: startedAt + passedMs,
        })),
      ),
    async [Symbol.asyncDispose]() {
      for (const spy of spies) spy.mockRestore();
      for (const { client } of clients) client.close();
      await broker.stop();
    },
  };
}

export type Fixture = Awaited<ReturnType<typeof startFixture>>;

export async function disconnect(fixture: Fixture, ...clients: RawClient[]) {
  for (const { client } of clients) client.close();
  // The broker sees the end of a connection before it responds on a new one.
  await fixture.client('probe').client.fetchMetadata([]);
}

/** The broker closes a connection that speaks another protocol. */
export function sendHttpRequest({ broker }: Fixture, host: string): Promise<unknown> {
  const socket = connect(broker.port, host).end('GET / HTTP/1.1\r\n\r\n');
  return new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume());
}
