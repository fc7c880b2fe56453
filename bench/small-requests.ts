/** The small requests whose CPU time `against-floor.ts` measures. */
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
  const member = await joinGroup(client, 'small-requests');
  client.close();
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
    {
      name: 'Heartbeat',
      isWrite: false,
      frames: [frame(Heartbeat, 3, member)],
      errorAt: HEARTBEAT_ERROR_AT,
    },
    // The response starts with the throttle time. The rest has the layout of a Produce response.
    { name: 'OffsetCommit', isWrite: true, frames: [commit], errorAt: 4 + produceErrorAt(TOPIC) },
  ];
}

/** After the length, the correlation id and the throttle time. */
const HEARTBEAT_ERROR_AT = 4 + 4 + 4;

/** Creates a stable classic group with one member. */
async function joinGroup(client: WireClient, groupId: string) {
  await client.askAny(FindCoordinator, { coordinatorKeys: [groupId] });
  let memberId = '';
  for (let attempt = 1; ; attempt++) {
    const joined = await client.askAny(JoinGroup, {
      groupId,
      memberId,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: SESSION_TIMEOUT_MS,
      protocolType: 'bench',
      protocols: [{ name: 'none', metadata: Buffer.alloc(0) }],
    });
    memberId = joined.memberId;
    if (joined.errorCode === Errors.NONE) {
      const member = { groupId, memberId, generationId: joined.generationId };
      await client.askAny(SyncGroup, {
        ...member,
        protocolType: 'bench',
        protocolName: 'none',
        assignments: [{ memberId, assignment: Buffer.alloc(1) }],
      });
      return member;
    }
    if (attempt === 100) throw new Error(`JoinGroup failed: ${errorName(joined.errorCode)}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
