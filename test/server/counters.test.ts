/** Each counter of a topic changes only for its own cause, and appears under its own name. */
import type { KafkaNode } from '../../src/broker/node';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import type { Counters, TopicCounters } from '../../src/server/counters';
import { Exposition } from '../../src/tools/metrics/exposition';
import { addTrafficSeries } from '../../src/tools/metrics/node-series';
import { parse } from '../tools/metrics/scrape';
import { WholeNode } from './support/whole-node';

const PREFIX = 'kafka_server_brokertopicmetrics_';
const BATCH = buildBatch(['a', 'b', 'c'].map((value) => ({ timestamp: 1, value })));
/** These zeros are written out, because `new TopicCounters()` would share a wrong initial value. */
const ZEROS = {
  bytesIn: 0,
  messagesIn: 0,
  bytesOut: 0,
  replicationBytesOut: 0,
  produceRequests: 0,
  failedProduceRequests: 0,
  fetchRequests: 0,
  failedFetchRequests: 0,
};

type Counts = Omit<TopicCounters, 'add'>;
type Cause = (counters: Counters) => void;

const fetchedBy =
  (reader: 'consumer' | 'follower', bytes: number, errorCode: number = Errors.NONE): Cause =>
  (counters) =>
    counters.onFetched('used', errorCode, bytes, reader === 'follower');

const CAUSES: [string, Cause, Partial<Counts>][] = [
  [
    'an appended batch',
    (counters) => counters.onAppended('used', BATCH),
    { produceRequests: 1, messagesIn: 3, bytesIn: BATCH.length },
  ],
  [
    'a routine rejection of a batch',
    (counters) => counters.onProduceRejected('used', false),
    { produceRequests: 1 },
  ],
  [
    'an invalid batch',
    (counters) => counters.onProduceRejected('used', true),
    { produceRequests: 1, failedProduceRequests: 1 },
  ],
  ['a fetch of a consumer', fetchedBy('consumer', 70), { fetchRequests: 1, bytesOut: 70 }],
  [
    'a fetch of a follower',
    fetchedBy('follower', 70),
    { fetchRequests: 1, replicationBytesOut: 70 },
  ],
  ['an empty fetch', fetchedBy('consumer', 0), { fetchRequests: 1 }],
  [
    'a fetch with a routine error',
    fetchedBy('consumer', 0, Errors.OFFSET_OUT_OF_RANGE),
    { fetchRequests: 1 },
  ],
  [
    'a fetch from a corrupt log',
    fetchedBy('consumer', 0, Errors.CORRUPT_MESSAGE),
    { fetchRequests: 1, failedFetchRequests: 1 },
  ],
  [
    'a fetch that meets a bug',
    fetchedBy('follower', 0, Errors.UNKNOWN_SERVER_ERROR),
    { fetchRequests: 1, failedFetchRequests: 1 },
  ],
];

let node: KafkaNode;

beforeAll(async () => {
  const whole = await WholeNode.start();
  await whole.createTopic('used');
  await whole.createTopic('unused');
  node = whole.node;
});
beforeEach(() => node.counters.reset());

/** Returns the metrics of a topic, or else the sums, by the end of their names. */
function readMetrics(topic?: string): Record<string, number> {
  const out = new Exposition({ includesPartitions: true, maxBytes: Infinity });
  Array.from(addTrafficSeries(out, node, node.services.image()));
  const text = Buffer.concat(out.finish()).toString();
  const series = parse(text).filter(
    ({ name, labels }) => name.startsWith(PREFIX) && labels.topic === topic,
  );
  return Object.fromEntries(series.map(({ name, value }) => [name.slice(PREFIX.length), value]));
}

const toMetrics = (counts: Counts) => ({
  bytesin_total: counts.bytesIn,
  messagesin_total: counts.messagesIn,
  bytesout_total: counts.bytesOut,
  totalproducerequests_total: counts.produceRequests,
  failedproducerequests_total: counts.failedProduceRequests,
  totalfetchrequests_total: counts.fetchRequests,
  failedfetchrequests_total: counts.failedFetchRequests,
});

describe.each(CAUSES)('%s', (_, cause, changes) => {
  const expected = { ...ZEROS, ...changes };

  test('changes only its own counters, in its topic and in the sum', () => {
    cause(node.counters);
    expect([...node.counters.topics]).toEqual([['used', expected]]);
    expect(node.counters.allTopics()).toEqual(expected);
  });

  test('changes only its own metrics, and none of another topic', () => {
    cause(node.counters);
    expect(readMetrics('used')).toEqual(toMetrics(expected));
    expect(readMetrics()).toEqual(toMetrics(expected));
    expect(readMetrics('unused')).toEqual(toMetrics(ZEROS));
  });

  test('counts again when it is repeated', () => {
    cause(node.counters);
    cause(node.counters);
    const doubled = Object.entries(expected).map(([name, count]) => [name, 2 * count]);
    expect(node.counters.allTopics()).toEqual(Object.fromEntries(doubled));
  });
});

test('a fetch that the ACLs deny changes no counter', () => {
  fetchedBy('consumer', 0, Errors.TOPIC_AUTHORIZATION_FAILED)(node.counters);
  expect(node.counters.allTopics()).toEqual(ZEROS);
});
