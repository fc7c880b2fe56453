/**
 * Compares ottla's compaction with that of Apache Kafka 4.4, and lets each continue the other's.
 */
import { deepStrictEqual, doesNotMatch, match, strictEqual } from 'node:assert';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { dumpDir, dumpLogs } from '../../clients/java/tools';
import { missingKafka } from '../../support/apache-kafka';
import { removeBusyMachineErrors } from '../../support/kafka-log';
import { temporaryDir } from '../../support/ottla';
import type { OwnBrokersSuite } from '../../support/suite';
import { Broker, type BrokerKind } from './broker';
import { History, type TopicPlan, tableOf } from './history';

const TOPICS: readonly TopicPlan[] = [
  { name: 'few-keys', keys: 8, settings: {} },
  // With aborted transactions and a full map, Kafka 4.4.0 left some outdated records behind.
  { name: 'more-keys-than-fit', keys: 120, neverAborts: true, settings: {} },
  { name: 'lasting-tombstones', keys: 40, settings: { 'delete.retention.ms': '86400000' } },
  { name: 'deleting', keys: 40, settings: { 'cleanup.policy': 'compact,delete' } },
];
const ROUNDS = 5;
const DELETED_RECORDS = 45;

export const suite: OwnBrokersSuite = {
  name: 'compaction',
  broker: 'own',
  missing: missingKafka,
  cases: [
    {
      name: 'the same history leaves the same records and batches as in Apache Kafka',
      run: () =>
        inDir(async (dir) => {
          const ours = await resultsOf('ottla', join(dir, 'ottla'));
          const theirs = await resultsOf('kafka', join(dir, 'kafka'));
          for (const [step, lines] of theirs)
            deepStrictEqual({ [step]: ours.get(step) }, { [step]: lines });
          // The history must contain the cases that matter.
          const all = [...theirs.values()].flat().join('\n');
          for (const isControl of [true, false]) {
            match(all, new RegExp(`count: 0 .*isControl: ${isControl}`));
            match(all, new RegExp(`isControl: ${isControl} deleteHorizonMs: set`));
          }
        }),
    },
    {
      name: 'each broker continues to compact after the other was stopped, or killed in a cleaning',
      run: () => inDir((dir) => takeTurns(join(dir, 'data'))),
    },
  ],
};

/** Returns the records and batches of each topic after each round. */
async function resultsOf(kind: BrokerKind, dir: string): Promise<Map<string, string[]>> {
  const results = new Map<string, string[]>();
  const broker = await Broker.start(kind, dir);
  const run = async (history: History): Promise<void> => {
    const { topic } = history;
    await history.createTopic(broker.channel);
    await broker.until(`${topic} has a leader`, () => history.isLed(broker.channel));
    for (let round = 1; round <= ROUNDS; round++) {
      await history.writeRound(broker);
      if (topic === 'deleting' && round === 1) {
        await history.deleteRecords(broker.channel, DELETED_RECORDS);
        const isDeleted = () => (broker.segmentOffsets(topic)[1] ?? 0) > DELETED_RECORDS;
        await broker.until('old segments are deleted', isDeleted);
      }
      const records = await compact(broker, history);
      results.set(`${topic}, round ${round}`, [...records, ...(await batchesOf(dir, topic))]);
    }
  };
  try {
    await Promise.all(TOPICS.map((plan) => run(new History(plan))));
    return results;
  } finally {
    await broker.stop('SIGKILL');
  }
}

/** Lets the broker compact the topic. Checks the records that remain, and returns them. */
async function compact(broker: Broker, history: History): Promise<string[]> {
  const { topic } = history;
  await history.release(broker.channel);
  await broker.until(`${topic} is compacted`, () => broker.isCompacted(topic));
  const records = await history.read(broker.channel);
  deepStrictEqual(tableOf(records), history.table);
  const activeOffset = broker.segmentOffsets(topic).at(-1) ?? 0;
  const keys = records.filter(({ offset }) => offset < activeOffset).map(({ key }) => `${key}`);
  strictEqual(new Set(keys).size, keys.length, `${topic} in ${broker.dir} has old records`);
  return records.map(({ offset, key, value, timestamp, headers }) =>
    [offset, key, `${value}`, timestamp, JSON.stringify(headers)].join(' '),
  );
}

/** What kafka-dump-log says, without what depends on the clock or on the codec's library. */
async function batchesOf(dir: string, topic: string): Promise<string[]> {
  const lines = (await dumpLogs(dir, new RegExp(`^${topic}-0$`))).split('\n');
  return lines
    .filter((line) => line.startsWith('baseOffset: '))
    .map((line) =>
      line
        .replace(/ (position|size|crc): \d+/g, '')
        .replace(/OptionalLong\[\d+\]/, 'set')
        .replace(/(isControl: true.*) CreateTime: \d+/, '$1'),
    );
}

/** A broker with a pattern is killed while it has such a file. The others stop cleanly. */
const TURNS: readonly (readonly [BrokerKind, RegExp?])[] = [
  ['ottla'],
  ['kafka'],
  ['ottla', /[1-9]\d*\.log\.swap$/],
  ['kafka', /[1-9]\d*\.log\.(cleaned|swap)$/],
  ['ottla'],
];

async function takeTurns(dir: string): Promise<void> {
  const histories = TOPICS.map((plan) => new History(plan));
  for (const [turn, [kind, killedAt]] of TURNS.entries()) {
    const broker = await Broker.start(kind, dir);
    const { channel, server } = broker;
    const continueWith = async (history: History): Promise<void> => {
      if (turn === 0) await history.createTopic(channel);
      await broker.until(`${history.topic} has a leader`, () => history.isLed(channel));
      deepStrictEqual(tableOf(await history.read(channel)), history.table);
      for (let round = 0; round < 2; round++) {
        await history.writeRound(broker);
        await compact(broker, history);
      }
      doesNotMatch(broker.files(history.topic).join(), /\.(cleaned|swap)/);
    };
    try {
      await Promise.all(histories.map(continueWith));
      doesNotMatch(readdirSync(dir).join(), /-stray/);
      const log = removeBusyMachineErrors(server.output);
      doesNotMatch(log, / (ERROR|FATAL) | WARN \S*\.log\.|"module":"storage"/);
      if (killedAt === undefined) await broker.stop();
      else await freezeInCleaning(broker, histories, killedAt);
    } catch (cause) {
      throw new Error(`turn ${turn + 1} (${kind}): ${(cause as Error).message}`, { cause });
    } finally {
      await broker.stop('SIGKILL');
    }
  }
  await dumpDir(dir);
}

/** Writes more rounds until it catches the broker with a file that matches. */
function freezeInCleaning(broker: Broker, histories: readonly History[], file: RegExp) {
  const { server, channel } = broker;
  const hasFile = () =>
    histories.some(({ topic }) => broker.files(topic).some((name) => file.test(name)));
  let isFrozen = false;
  const isOver = async (): Promise<boolean> => {
    if (!hasFile()) return histories.every(({ topic }) => broker.isCompacted(topic));
    server.signal('SIGSTOP');
    await sleep(100);
    isFrozen = hasFile();
    if (!isFrozen) server.signal('SIGCONT');
    return isFrozen;
  };
  return broker.until(`there is a file like ${file}`, async () => {
    await Promise.all(histories.map((history) => history.writeRound(broker)));
    await Promise.all(histories.map((history) => history.release(channel)));
    await broker.until('the topics are compacted', isOver, 0);
    return isFrozen;
  });
}

async function inDir(body: (dir: string) => Promise<void>): Promise<void> {
  const dir = temporaryDir();
  try {
    await body(dir.path);
  } finally {
    dir.end();
  }
}
