/** The endpoints of the Messages view. `tools/admin/browse/` does the reading. */
import { MAX_TOPIC_LENGTH } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import {
  MAX_COLUMNS,
  MAX_CONDITIONS,
  parseCondition,
  parseField,
} from '../../../base/record-filter';
import { FORMAT_TITLES, parseFormatChoice } from '../../admin/browse/formats/formats';
import { LiveTail, ROUND_MS } from '../../admin/browse/live';
import { exportLines, readPage } from '../../admin/browse/page';
import { type Reader, readRow } from '../../admin/browse/read';
import type { Row } from '../../admin/browse/scan';
import type * as Lookup from '../../admin/browse/schema-lookup';
import { findRanges, problemOf, type Selection, sourcesOf } from '../../admin/browse/sources';
import { type ClusterClient, NotFoundError, partitionName } from '../../admin/cluster-client';
import { listGroupsUnsorted } from '../../admin/groups';
import { parseLinesTask } from '../../admin/message-json';
import { committedOffsets } from '../../admin/offsets';
import { partitionsOf } from '../../admin/partitions';
import { Producer } from '../../admin/producer';
import { createTopics } from '../../admin/topics';
import { HttpError } from '../../http/types';
import { flag, integer, invalidArgument, list, optional, type Source, string } from '../arguments';
import type { ConsoleContext } from '../context';
import { action, type Endpoint, read, stream } from '../endpoint';
import { type Failure, failureOf } from '../failures';
import { registryOf } from '../schemas';
import { cursor, formatCursor } from './cursors';

const MAX_SEARCH = 200;
const MAX_FORMATS = 50;
const MAX_GROUPS = 1000;
const MAX_LINES = 1000;
/** Each export keeps its last chunk in memory until the client has read it. */
const MAX_EXPORTS = 2;
/** A response with a large record also stays in memory, and can take 20 MB. */
const MAX_LARGE_RECORDS = 4;
const LARGE_RECORD_CHARACTERS = 256 * 1024;
/** A record of 2 MiB in base64, and the rest of its line. */
const MAX_PRODUCE_BYTES = 3 * 1024 * 1024;
/** The event loop parses this many characters itself. */
const INLINE_CHARACTERS = 32 * 1024;

const selectionOf = (query: Source): Selection => ({
  topic: optional(query, 'topic', string, MAX_TOPIC_LENGTH + '*'.length),
  partition: optional(query, 'partition', integer),
  hasInternal: flag(query, 'internal'),
});

/** The page joins the items of a list with newlines. */
function linesOf(query: Source, name: string, maxCount: number): string[] {
  const lines = optional(query, name, string)?.split('\n').filter(Boolean) ?? [];
  if (lines.length > maxCount) throw invalidArgument(name, `at most ${maxCount} lines`);
  return lines;
}

function lookupOf(context: ConsoleContext): Reader['schemas'] {
  const registry = registryOf(context);
  if (registry === undefined) return undefined;
  const { SchemaLookup }: typeof Lookup = require('../../admin/browse/schema-lookup');
  return new SchemaLookup(registry, context.platform.clock);
}

const readerOf = (context: ConsoleContext, client: ClusterClient, query: Source): Reader => ({
  client,
  offload: context.platform.offload,
  schemas: lookupOf(context),
  filter: {
    text: optional(query, 'search', string, MAX_SEARCH),
    conditions: linesOf(query, 'where', MAX_CONDITIONS).map(parseCondition),
  },
  formats: linesOf(query, 'formats', MAX_FORMATS).map(parseFormatChoice),
  columns: linesOf(query, 'columns', MAX_COLUMNS).map(parseField),
});

/**
 * The page of records `before` or `from` a cursor. Without either, the latest page and then what
 * changes, until the client disconnects.
 */
export const messages = stream('/messages', async function* (context, { query, signal }) {
  const selection = selectionOf(query);
  const from = optional(query, 'from', cursor);
  const start = from ?? optional(query, 'before', cursor);
  const client = context.newClient();
  try {
    const reader = readerOf(context, client, query);
    const { sources } = await sourcesOf(client, selection);
    yield { kind: 'start' as const };
    await findRanges(client, sources);
    const direction = from === undefined ? 'older' : 'newer';
    const rows = [];
    for await (const line of readPage(
      reader,
      sources,
      start ?? { kind: 'latest' },
      direction,
      signal,
    )) {
      if (line.kind === 'progress') {
        rows.push(...line.rows);
        yield line;
      } else {
        const { older, newer } = line;
        yield { ...line, older: older && formatCursor(older), newer: newer && formatCursor(newer) };
      }
    }
    if (start !== undefined) return;
    await nextTurn(client.platform.clock);
    const tail = new LiveTail(reader, selection, sources);
    tail.show(rows);
    for (let last = ''; !signal.aborted; await context.platform.clock.sleep(ROUND_MS)) {
      // The stream survives an outage of all brokers.
      const line = await tail
        .round()
        .catch((error: unknown) => ({ kind: 'failed' as const, ...failureOf(error) }));
      const hasChanges =
        line.kind === 'live' &&
        line.rows.length +
          line.gone.length +
          line.ended.length +
          line.skipped +
          line.undecoded.count >
          0;
      const state = JSON.stringify(line.kind === 'live' ? [line.partitions, line.problems] : line);
      if (hasChanges || state !== last) yield line;
      last = state;
    }
  } finally {
    client.close();
  }
});

/** For all consoles of the process, because they share its memory. */
let runningExports = 0;

/** The matching records in chunks, each with complete lines of JSON. The last item has `isDone`. */
export const exportMessages = stream('/messages/export', async function* (context, request) {
  if (runningExports === MAX_EXPORTS) {
    throw new HttpError(429, `${MAX_EXPORTS} exports are running. Wait until one has finished.`);
  }
  const client = context.newClient();
  runningExports += 1;
  try {
    const reader = readerOf(context, client, request.query);
    const { sources } = await sourcesOf(client, selectionOf(request.query));
    await findRanges(client, sources);
    for await (const chunk of exportLines(reader, sources)) {
      if (request.signal.aborted) return;
      yield { ...chunk, isDone: false };
    }
    yield { lines: '', undecoded: 0, isDone: true };
  } finally {
    runningExports -= 1;
    client.close();
  }
});

export const topicNames = read('/messages/topics', async ({ client }) => {
  const { topics } = await client.metadata(null);
  return topics.map(({ name }) => name ?? '');
});

/** For all consoles of the process. */
let unsentLargeRecords = 0;

/** Throws an HttpError if there are too many. `signal` is aborted when the response has ended. */
function countIfLarge({ detail }: Row, signal: AbortSignal): void {
  if (detail === undefined || signal.aborted) return;
  const parts = [detail.key, detail.value, ...detail.headers.map(({ value }) => value)];
  const strings = [
    ...parts.flatMap((part) => [part?.base64, part?.decoded]),
    ...detail.headers.map(({ key }) => key),
  ];
  if (strings.reduce((sum, text = '') => sum + text.length, 0) < LARGE_RECORD_CHARACTERS) return;
  if (unsentLargeRecords === MAX_LARGE_RECORDS) {
    throw new HttpError(429, 'The console is still sending other large records. Try again.');
  }
  unsentLargeRecords += 1;
  signal.addEventListener('abort', () => unsentLargeRecords--, { once: true });
}

/** One record with its bytes and its batch, and the formats in which it can be read. */
export const record = read('/messages/record', async (context, { query, signal }) => {
  const { client } = context;
  const topic = string(query, 'topic', MAX_TOPIC_LENGTH);
  const partition = integer(query, 'partition');
  const offset = integer(query, 'offset', 0, Number.MAX_SAFE_INTEGER - 1);
  const [state] = await partitionsOf(client, topic, partition);
  const target = { topic, partition, leader: state?.leader ?? -1 };
  const row = await readRow(readerOf(context, client, query), target, offset, true).catch(
    (error) => {
      if (problemOf(error) !== 'OFFSET_OUT_OF_RANGE') throw error;
    },
  );
  if (row !== undefined) {
    countIfLarge(row, signal);
    return { ...row, formats: FORMAT_TITLES };
  }
  const why = 'Compaction or retention may have removed it';
  throw new NotFoundError(`there is no offset ${offset} in ${partitionName(target)}. ${why}`);
});

/** The groups that have committed an offset in a partition. `unknown` counts those not queried. */
export const commits = read('/messages/commits', async ({ client }, { query, signal }) => {
  const target = {
    topic: string(query, 'topic', MAX_TOPIC_LENGTH),
    partition: integer(query, 'partition'),
  };
  // Share groups commit no offsets.
  const all = (await listGroupsUnsorted(client)).filter(({ type }) => type !== 'share');
  const groups = [];
  let unknown = all.length;
  for (const { group } of all.slice(0, MAX_GROUPS)) {
    await nextTurn(client.platform.clock);
    if (signal.aborted) break;
    const offsets = await committedOffsets(client, group, target).catch(problemOf);
    if (typeof offsets === 'string') continue;
    unknown -= 1;
    const committed = offsets.get(partitionName(target))?.offset;
    if (committed !== undefined) groups.push({ group, committed });
  }
  return { groups, unknown };
});

/**
 * Writes `lines` in the format of the export, up to the first invalid one. After a `failure`,
 * `written` still says what is in the topic. `invalid.line` counts from 0.
 */
export const produce = action(
  '/messages/produce',
  async (context, body) => {
    const { client, platform } = context;
    const topic = string(body, 'topic', MAX_TOPIC_LENGTH);
    const lines = list(
      body,
      'lines',
      (one, name) => string(one, name, MAX_PRODUCE_BYTES),
      MAX_LINES,
    );
    const keepsPartitions = flag(body, 'keepsPartitions');
    if (flag(body, 'createsTopic')) await createTopics(client, [{ topic, ifNotExists: true }]);
    const leaders = await partitionsOf(client, topic);
    const partitions = keepsPartitions ? leaders.length : undefined;
    const input = { lines, partitions, timestamp: context.now() };
    const isSmall = lines.reduce((sum, { length }) => sum + length, 0) <= INLINE_CHARACTERS;
    const { messages, invalid } = isSmall
      ? parseLinesTask.work(input)
      : await platform.offload.run(parseLinesTask, input);
    // Messages without a key keep their order, also across the requests of an import.
    const producer = new Producer(client, topic, leaders, () => 0);
    let failure: Failure | undefined;
    await producer.send(messages).catch((error: unknown) => {
      failure = failureOf(error);
    });
    return { written: producer.written, invalid, failure: failure as Failure | undefined };
  },
  { maxBodyBytes: MAX_PRODUCE_BYTES },
);

export const MESSAGES: readonly Endpoint[] = [
  messages,
  exportMessages,
  topicNames,
  record,
  commits,
  produce,
];
