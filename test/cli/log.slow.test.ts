/** `ottla log dump` and `ottla log verify`, on a directory that a broker wrote, and with damage. */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { TopicClient } from '../../compat-tests/support/topic-client';
import { dumpFile } from '../../src/cli/log/dump';
import { verify } from '../../src/cli/log/verify';
import { setCrc } from '../../src/protocol/records/batch';
import { batchPositions } from '../../src/protocol/records/batches';
import { crc32c } from '../../src/protocol/records/crc32c';
import { downConvertTask } from '../../src/protocol/records/message-set';
import { batchOf } from '../storage/support';
import { samplePositions } from '../support/variants';
import { readyOf, Sandbox } from './command';

const place = new Sandbox();
const FIRST = 'orders-0/00000000000000000000';
const SETTINGS = [
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'log.index.interval.bytes=1',
];

beforeAll(async () => {
  const flags = SETTINGS.flatMap((setting) => ['--set', setting]);
  const server = await place.start('--data', 'clean', '--port', '0', '--json', ...flags);
  const kafka = new Kafka({
    brokers: [readyOf(server).bootstrapServers],
    logLevel: logLevel.NOTHING,
  });
  const createPartitioner = Partitioners.DefaultPartitioner;
  const producer = kafka.producer({ transactionalId: 'shop', createPartitioner });
  const orders = new TopicClient(readyOf(server).bootstrapServers, 'orders', 1);
  // Each transaction fills one segment.
  await orders.create({ 'internal.segment.bytes': '360' });
  await producer.connect();
  for (const [at, end] of (['abort', 'commit', 'commit'] as const).entries()) {
    const transaction = await producer.transaction();
    for (const value of ['text\u001b', Buffer.of(0xff), null]) {
      const messages = [{ key: `k${at}`, value, headers: { from: 'test' } }];
      await transaction.send({ topic: 'orders', messages });
    }
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, offset: '2' }] }];
    await transaction.sendOffsets({ consumerGroupId: 'readers', topics });
    await transaction[end]();
  }
  await producer.disconnect();
  server.signal('SIGSTOP');
  cpSync(place.path('clean'), place.path('killed'), { recursive: true });
  server.signal('SIGCONT');
  await server.stop();
}, 120_000);

afterAll(() => place.end());

const fail = (problem: string): void => {
  throw new Error(problem);
};

function dump(file: string, report = fail) {
  return [...dumpFile(place.path(file), { json: true }, report)].map((line) => JSON.parse(line));
}

/** Runs `body` while the file is changed. A result of null removes the file. */
async function whileDamaged(file: string, change: Change, body: () => unknown): Promise<void> {
  const path = place.path(`clean/${file}`);
  const original = readFileSync(path);
  const bytes = Buffer.from(original);
  const result = change(bytes);
  if (result === null) rmSync(path);
  else writeFileSync(path, typeof result === 'number' || result === undefined ? bytes : result);
  try {
    await body();
  } finally {
    writeFileSync(path, original);
  }
}

type Change = (bytes: Buffer) => Buffer | string | number | null | undefined;

const flip = (at: number) => (bytes: Buffer) => bytes.writeUInt8(bytes.readUInt8(at) ^ 0x40, at);
const inSecondBatch = (at: number, value: number) => (bytes: Buffer) => {
  const position = batchPositions(bytes)[1] as number;
  bytes.writeInt32BE(value, position + at);
  setCrc(bytes, position);
  return bytes;
};

test.each(['clean', 'killed', 'clean/orders-0', '.'])('verify finds nothing in %s', (dir) => {
  const { problems, checked } = verify(place.path(dir));
  expect(problems).toEqual([]);
  expect(checked.records).toBeGreaterThan(10);
});

// Apache Kafka 4.4 leaves it like this after a clean stop.
test('verify accepts an incomplete index at the end of the metadata log', () =>
  whileDamaged(
    '__cluster_metadata-0/00000000000000000000.timeindex',
    () => '',
    () => expect(verify(place.path('clean')).problems).toEqual([]),
  ));

const SNAPSHOT = 'orders-0/00000000000000000004.snapshot';

test.each<[string, string, Change]>([
  ['wrong CRC', `${FIRST}.log`, flip(70)],
  ['is incomplete', `${FIRST}.log`, (bytes) => bytes.subarray(0, -3)],
  ['is invalid', `${FIRST}.log`, flip(16)],
  ['out of order', `${FIRST}.log`, inSecondBatch(4, 0)],
  ['has leader epoch 0 after 5', `${FIRST}.log`, inSecondBatch(12, 5)],
  ['has sequence 9', `${FIRST}.log`, inSecondBatch(53, 9)],
  ['invalid record', `${FIRST}.log`, inSecondBatch(57, 2)],
  ['offsets 4 to 7 are missing', 'orders-0/00000000000000000004.log', () => null],
  ['the log ends at offset 8', 'orders-0/00000000000000000008.log', () => ''],
  ['does not match', `${FIRST}.index`, flip(7)],
  ['is missing', `${FIRST}.index`, () => null],
  ['does not match', `${FIRST}.timeindex`, flip(3)],
  ['lacks the greatest timestamp', `${FIRST}.timeindex`, () => ''],
  ['aborted at offset 3', `${FIRST}.txnindex`, () => null],
  ['wrong CRC', SNAPSHOT, flip(20)],
  [
    'has epoch 0 in the log, but 64',
    SNAPSHOT,
    (bytes) => {
      flip(bytes.length - 37)(bytes);
      return bytes.writeUInt32BE(crc32c(bytes, 6), 2);
    },
  ],
  ['but 3 here', 'orders-0/leader-epoch-checkpoint', () => '0\n2\n0 0\n3 5\n'],
  ['but none here', 'orders-0/leader-epoch-checkpoint', () => null],
  [
    'the metadata log has',
    'orders-0/partition.metadata',
    () => `version: 0\ntopic_id: ${'A'.repeat(22)}`,
  ],
  ['directory is missing', 'recovery-point-offset-checkpoint', () => '0\n1\nlost 0 5\n'],
  ['malformed', 'replication-offset-checkpoint', () => 'x'],
])('verify reports "%s" for corruption in %s', (expected, file, change) =>
  whileDamaged(file, change, () => {
    const found = verify(place.path('clean')).problems.map(({ problem }) => problem);
    expect(found.join('\n')).toContain(expected);
  }),
);

test.each(
  ['.log', '.index', '.timeindex', '.txnindex'].map((suffix) => FIRST + suffix).concat(SNAPSHOT),
)(
  'verify notices a change of any byte in %s',
  async (file) => {
    const { length } = readFileSync(place.path(`clean/${file}`));
    expect(length).toBeGreaterThan(0);
    const missed: string[] = [];
    for (const at of samplePositions(3)) {
      if (at >= length) break;
      for (const bit of file.endsWith('.log') ? [0x01] : [0x01, 0x04, 0x80]) {
        const change = (bytes: Buffer) => bytes.writeUInt8(bytes.readUInt8(at) ^ bit, at);
        await whileDamaged(file, change, () => {
          if (verify(place.path('clean/orders-0')).problems.length === 0)
            missed.push(`${at} ^ ${bit}`);
        });
      }
    }
    expect(missed).toEqual([]);
  },
  60_000,
);

test.each<[string, Change]>([
  ['is empty', () => ''],
  ['is cut', (bytes) => bytes.subarray(0, -1)],
  ['has only zeros', (bytes) => bytes.fill(0)],
  ['ends with zeros', (bytes) => Buffer.concat([bytes, Buffer.alloc(bytes.length)])],
  ['has an entry twice', (bytes) => Buffer.concat([bytes, bytes])],
])('verify reports a transaction index that %s', (_how, change) =>
  whileDamaged(`${FIRST}.txnindex`, change, () => {
    const file = place.path(`clean/${FIRST}.txnindex`);
    expect(verify(place.path('clean')).problems).toMatchObject([{ file }]);
  }),
);

test('dump shows batches with their records and markers', () => {
  expect(dump(`clean/${FIRST}.log`)).toMatchObject([
    { isTransactional: true, records: [{ key: 'k0', headers: [{ key: 'from', value: 'test' }] }] },
    { baseSequence: 1, records: [{ offset: 1, value: { base64: '/w==' } }] },
    { records: [{ value: null }] },
    { isControl: true, records: [{ type: 'abort' }] },
  ]);
  expect(dump(`clean/${FIRST}.txnindex`)).toMatchObject([{ firstOffset: 0, lastOffset: 3 }]);
});

test.each([
  ['__cluster_metadata', 'TopicRecord', { value: { name: 'orders' } }],
  ['__consumer_offsets', 'OffsetCommit', { key: { group: 'readers' }, value: { offset: 2 } }],
  ['__transaction_state', 'TransactionLog', { key: { transactionalId: 'shop' } }],
])('dump decodes the records of %s', (topic, wanted, expected) => {
  const records = dump(`clean/${topic}-0/00000000000000000000.log`).flatMap((one) => one.records);
  expect(records.find(({ type }) => type === wanted)).toMatchObject(expected);
});

test('dump shows messages of the old formats', () => {
  const batches = batchOf(2);
  const { messageSet } = downConvertTask.work({
    batches,
    magic: 1,
    fetchOffset: 0,
    maxBytes: 1000,
  });
  writeFileSync(place.path('old.log'), messageSet);
  expect(dump('old.log')[1]).toMatchObject({ magic: 1, records: [{ offset: 1, key: 'k1' }] });
});

test('both commands read every type of file, and no corruption makes them throw', async () => {
  const names = readdirSync(place.path('clean'), { recursive: true }) as string[];
  for (const file of names.filter((name) => !/(-0|\.lock)$/.test(name))) {
    dump(`clean/${file}`);
    const overwrite = (bytes: Buffer) => bytes.fill(0xff, bytes.length >> 1);
    await whileDamaged(file, overwrite, () => [
      dump(`clean/${file}`, jest.fn()),
      verify(place.path('clean')),
    ]);
  }
}, 60_000);

test('the commands exit with 0, with 1 for corruption, and with 2 for a wrong name', async () => {
  expect((await place.run('log', 'verify', 'clean')).exitCode).toBe(0);
  expect((await place.run('log', 'dump', 'missing.log')).exitCode).toBe(2);
  await whileDamaged(`${FIRST}.log`, flip(20), async () => {
    const problem = expect.stringContaining(`${FIRST}.log: the batch at position 0`);
    expect(await place.run('log', 'verify', 'clean')).toMatchObject({
      exitCode: 1,
      stdout: problem,
    });
    const dumped = await place.run('log', 'dump', `clean/${FIRST}.log`);
    expect(dumped).toMatchObject({ exitCode: 1, stderr: problem });
    expect(dumped.stdout).toMatch(/^OFFSET .* VALUE\n0 .* k0 .* text\\x1b$/m);
  });
}, 60_000);

test('verify finds a partition whose directory has a suffix, as on Windows and macOS', () => {
  cpSync(place.path('clean'), place.path('suffix'), { recursive: true });
  renameSync(place.path('suffix/orders-0'), place.path('suffix/orders-0+1'));
  expect(verify(place.path('suffix')).problems).toEqual([]);
});
