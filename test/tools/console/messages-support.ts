/** For the tests of the Messages view. */
import '../../support/patch-kafkajs';
import { Kafka, logLevel } from 'kafkajs';
import { TopicClient } from '../../../compat-tests/support/topic-client';
import type { RunningBroker } from '../../../src';
import { Produce } from '../../../src/protocol/apis/produce';
import {
  type BatchOptions,
  buildBatch,
  type RecordIn,
} from '../../../src/protocol/records/builder';
import type { Row } from '../../../src/tools/admin/browse/rows';
import { eventually } from '../../support/eventually';
import { callerOf } from './topics-support';

type Query = Record<string, string>;

export const idsOf = (rows: readonly Row[]): string[] =>
  rows.map(({ topic, partition, offset }) => `${topic}-${partition}@${offset}`);

/** A page, by default the latest one. Its rows are in the order in which they were read. */
export async function pageOf(link: string | undefined, query: Query) {
  const position = 'from' in query ? {} : { before: 'latest' };
  const lines = await callerOf(link).lines('/messages', { ...position, ...query });
  const rows: Row[] = lines.flatMap((line) => line.rows ?? []);
  return { rows, progress: lines.at(-2), end: lines.at(-1) };
}

/** Follows the links from page to page. */
export async function allPages(link: string | undefined, query: Query, side: 'older' | 'newer') {
  const rows: Row[] = [];
  for (let cursor = side === 'older' ? 'latest' : 'earliest'; cursor !== null; ) {
    const page = await pageOf(link, { ...query, [side === 'older' ? 'before' : 'from']: cursor });
    rows.push(...page.rows);
    cursor = page.end[side];
  }
  return rows;
}

/** Opens the live stream, and resolves when it has sent its first page. */
export async function follow(link: string | undefined, query: Query = {}) {
  const { origin, hash } = new URL(`${link}`);
  const stop = new AbortController();
  const { body } = await fetch(`${origin}/api/messages?${new URLSearchParams(query)}`, {
    headers: { authorization: `Bearer ${hash.replace('#token=', '')}` },
    signal: stop.signal,
  });
  let text = '';
  const reading = (async () => {
    const write = (part: string) => {
      text += part;
    };
    await body?.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write }));
  })().catch((error) => {
    if (!stop.signal.aborted) throw error;
  });
  const lines = () =>
    text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  await eventually(() => lines().some(({ kind }) => kind === 'end'));
  return {
    lines,
    /** What a page would show now, newest first. */
    rows() {
      let rows: Row[] = [];
      for (const { kind, gone = [], rows: added = [] } of lines()) {
        const kept = rows.filter((row) => !gone.includes(`${row.topic}-${row.partition}`));
        rows = kind === 'live' ? [...added, ...kept] : [...kept, ...added];
      }
      return rows;
    },
    async [Symbol.asyncDispose]() {
      stop.abort();
      await reading;
    },
  };
}

/** Writes one batch to partition 0, exactly as it is given. */
export async function writeBatch(
  broker: RunningBroker,
  topic: string,
  records: readonly RecordIn[],
  options?: BatchOptions,
) {
  const partitionData = [{ index: 0, records: buildBatch(records, options) }];
  const request = { acks: -1, timeoutMs: 60_000, topicData: [{ name: topic, partitionData }] };
  await using client = new TopicClient(broker.bootstrapServers, topic, 1);
  const { responses } = await client.ask(Produce, 7, request);
  expect(responses[0]?.partitionResponses[0]?.errorCode).toBe(0);
}

/** Writes a value in a transaction, and leaves that open. */
export async function openTransaction(broker: RunningBroker, topic: string, value: string) {
  const kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: `${topic}-${value}` });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: [{ value, partition: 0 }] });
  return async (how: 'commit' | 'abort') => {
    await transaction[how]();
    await producer.disconnect();
  };
}
