/** The small requests whose CPU time `against-floor.ts` and `console-cost.ts` measure. */
import { FindCoordinator } from '../src/protocol/apis/find-coordinator';
import { Heartbeat } from '../src/protocol/apis/heartbeat';
import { JoinGroup } from '../src/protocol/apis/join-group';
import { Metadata } from '../src/protocol/apis/metadata';
import { OffsetCommit } from '../src/protocol/apis/offset-commit';
import { SyncGroup } from '../src/protocol/apis/sync-group';
import { Errors, errorName } from '../src/protocol/errors';
import { batchOf, fetchErrorAt, fetchFrame, frame, produceErrorAt, produceFrame } from './frames';
import type { Job } from './job';
import { WireClient } from './wire-client';

const TOPIC = 'small-requests';
const EMPTY_TOPIC = 'no-records';
const SESSION_TIMEOUT_MS = 600_000;
const FETCHED_OFFSETS = 1000;

export interface SmallRequest extends Pick<Job, 'frames' | 'errorAt'> {
  readonly name: string;
  /** The broker appends to a file for this request, so the floor does too. */
  readonly isWrite: boolean;
}

/** Creates the topics and the group. Send the requests in order: Fetch reads what Produce wrote. */
export async function prepareSmallRequests(port: number): Promise<readonly SmallRequest[]> {
  const client = new WireClient([port], 30_000);
  const topics = [{ name: TOPIC }, { name: EMPTY_TOPIC }];
  await client.askAny(Metadata, { topics, allowAutoTopicCreation: true });
  client.close();
  const [member] = (await classicGroup(port, 'small-requests', 1)) as [Member];
  const batch = batchOf(100, 1);
  const commit = frame(OffsetCommit, 7, {
    groupId: member.groupId,
    memberId: member.memberId,
    generationIdOrMemberEpoch: member.generationId,
    topics: [
      {
        name: TOPIC,
        partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }],
      },
    ],
  });
  return [
    {
      name: 'Produce',
      isWrite: true,
      frames: [produceFrame(TOPIC, 0, 1, batch)],
      errorAt: produceErrorAt(TOPIC),
    },
    {
      name: 'Fetch',
      isWrite: false,
      frames: Array.from({ length: FETCHED_OFFSETS }, (_, offset) =>
        fetchFrame(TOPIC, 0, offset, batch.length),
      ),
      errorAt: fetchErrorAt(TOPIC),
    },
    {
      name: 'empty Fetch',
      isWrite: false,
      frames: [fetchFrame(EMPTY_TOPIC, 0, 0, 1024 * 1024, 0)],
      errorAt: fetchErrorAt(EMPTY_TOPIC),
    },
    { name: 'Heartbeat', isWrite: false, ...heartbeatLoad([member]) },
    // The response starts with the throttle time. The rest has the layout of a Produce response.
    { name: 'OffsetCommit', isWrite: true, frames: [commit], errorAt: 4 + produceErrorAt(TOPIC) },
  ];
}

interface Member {
  readonly groupId: string;
  readonly memberId: string;
  readonly generationId: number;
}

export const heartbeatLoad = (members: readonly Member[]): Pick<Job, 'frames' | 'errorAt'> => ({
  frames: members.map((member) => frame(Heartbeat, 3, member)),
  // After the length, the correlation id and the throttle time.
  errorAt: 4 + 4 + 4,
});

/** Creates a stable classic group. Its members stay for ten minutes without a heartbeat. */
export async function classicGroup(port: number, groupId: string, size: number): Promise<Member[]> {
  const joining: { readonly client: WireClient; readonly memberId: string }[] = [];
  let members: Member[] = [];
  while (joining.length < size) {
    const client = new WireClient([port], 60_000);
    joining.push({ client, memberId: await newMemberId(client, groupId) });
    // Only a later rebalance waits for all who have an id, so the first member starts alone.
    if (joining.length > 1 && joining.length < size) continue;
    members = await Promise.all(joining.map((one) => rebalance(one.client, groupId, one.memberId)));
  }
  for (const { client } of joining) client.close();
  return members;
}

const joinGroup = (client: WireClient, groupId: string, memberId: string) =>
  client.askAny(JoinGroup, {
    groupId,
    memberId,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    rebalanceTimeoutMs: SESSION_TIMEOUT_MS,
    protocolType: 'bench',
    protocols: [{ name: 'none', metadata: Buffer.alloc(0) }],
  });

/** Waits until the coordinator is ready. */
async function newMemberId(client: WireClient, groupId: string): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const { errorCode, memberId } = await joinGroup(client, groupId, '');
    if (errorCode === Errors.MEMBER_ID_REQUIRED) return memberId;
    if (attempt === 600) throw new Error(`JoinGroup failed: ${errorName(errorCode)}`);
    await client.askAny(FindCoordinator, { coordinatorKeys: [groupId] });
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

async function rebalance(client: WireClient, groupId: string, memberId: string): Promise<Member> {
  const { generationId, protocolType, protocolName, members } = await joinGroup(
    client,
    groupId,
    memberId,
  );
  const member = { groupId, memberId, generationId };
  const assignments = members.map((one) => ({
    memberId: one.memberId,
    assignment: Buffer.alloc(1),
  }));
  const { errorCode } = await client.askAny(SyncGroup, {
    ...member,
    protocolType,
    protocolName,
    assignments,
  });
  if (errorCode !== Errors.NONE) throw new Error(`SyncGroup failed: ${errorName(errorCode)}`);
  return member;
}
