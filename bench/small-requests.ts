/** The small requests that `against-floor.ts` and `instructions.ts` measure. */
import { Heartbeat } from '../src/protocol/apis/heartbeat';
import { Metadata } from '../src/protocol/apis/metadata';
import { OffsetCommit } from '../src/protocol/apis/offset-commit';
import { classicGroup, type Member } from './classic-group';
import { batchOf, fetchErrorAt, fetchFrame, frame, produceErrorAt, produceFrame } from './frames';
import type { Job } from './job';
import { WireClient } from './wire-client';

const TOPIC = 'small-requests';
const EMPTY_TOPIC = 'no-records';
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
  await client.requestAny(Metadata, { topics, allowAutoTopicCreation: true });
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

export const heartbeatLoad = (members: readonly Member[]): Pick<Job, 'frames' | 'errorAt'> => ({
  frames: members.map((member) => frame(Heartbeat, 3, member)),
  // After the length, the correlation id and the throttle time.
  errorAt: 4 + 4 + 4,
});
