/** When the producer sends a batch again: never if that could write it twice. */
import { ChannelError } from '../../../src/client/channel';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { nodeRandom } from '../../../src/platform/crypto/node-random';
import { Errors } from '../../../src/protocol/errors';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { fetchPartitionStates } from '../../../src/tools/admin/partitions';
import { Producer } from '../../../src/tools/admin/producer';
import type { Connection } from '../../../src/tools/admin/transport';

const NODE = { nodeId: 1, host: 'localhost', port: 9092 };
const PARTITION = { errorCode: 0, partitionIndex: 0, leaderId: 1, replicaNodes: [], isrNodes: [] };
const METADATA = {
  brokers: [NODE],
  topics: [{ errorCode: 0, name: 't', partitions: [PARTITION] }],
};
const MESSAGE = { timestamp: 0, key: null, value: null, headers: [] };

type Failure = ChannelError | { readonly errorCode: number; readonly baseOffset: number };

/** Sends one message to a broker at which only the first Produce fails. */
async function send(failure: Failure, identity?: { producerId: number; producerEpoch: number }) {
  let requests = 0;
  const connection = {
    latestUsableVersion: () => 9,
    async request({ name }: { name: string }) {
      if (name === 'Metadata') return METADATA;
      const result = requests++ === 0 ? failure : { errorCode: 0, baseOffset: 7 };
      if (result instanceof ChannelError) throw result;
      return { responses: [{ partitionResponses: [{ ...result, recordErrors: [] }] }] };
    },
  } as unknown as Connection;
  const transport = {
    bootstrap: [{ id: -1, ...NODE }],
    connect: async () => connection,
    close() {},
  };
  const clock = { ...nodeClock(), sleep: async () => undefined };
  const client = new ClusterClient({ clock, random: nodeRandom }, transport, 60_000);
  const producer = new Producer(client, 't', await fetchPartitionStates(client, 't'), {
    chooseKeylessIndex: () => 0,
    identity,
  });
  const result = await producer.send([MESSAGE]).catch((error: Error) => error.message);
  return { requests, result };
}

const REPEATED = { requests: 2, result: [{ partition: 0, offset: 7 }] };

describe.each<[string, Failure]>([
  ['the connection closes', new ChannelError('closed', 'closed')],
  ['no response arrives', new ChannelError('timed-out', 'late')],
  ['the replicas are too slow', { errorCode: Errors.REQUEST_TIMED_OUT, baseOffset: -1 }],
  ['the ISR shrinks', { errorCode: Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND, baseOffset: -1 }],
  ['the leader changes', { errorCode: Errors.NOT_LEADER_OR_FOLLOWER, baseOffset: 7 }],
])('if a batch may be in the log, and %s', (_, failure) => {
  test('a producer without an id gives up', async () => {
    const result = expect.stringContaining('replicas of t-0 have not all confirmed the messages');
    expect(await send(failure)).toEqual({ requests: 1, result });
  });

  test('a producer with an id sends it again', async () => {
    expect(await send(failure, { producerId: 5, producerEpoch: 0 })).toEqual(REPEATED);
  });
});

test.each<[string, Failure]>([
  ['cannot be reached', new ChannelError('unreachable', 'refused')],
  ['does not lead', { errorCode: Errors.NOT_LEADER_OR_FOLLOWER, baseOffset: -1 }],
])('a producer without an id sends a batch again if the broker %s', async (_, failure) => {
  expect(await send(failure)).toEqual(REPEATED);
});

test.each([null, Buffer.from('k')])('a topic without partitions rejects key %s', async (key) => {
  const producer = new Producer({} as ClusterClient, 't', [], { chooseKeylessIndex: () => 0 });
  await expect(producer.send([{ ...MESSAGE, key }])).rejects.toThrow('topic t has no partitions');
});
