/** The endpoints of the Messages view. `tools/admin/browse/` does the reading. */
import { MAX_TOPIC_LENGTH } from '../../../base/ids';
import { invariant } from '../../../base/invariant';
import { nextTurn } from '../../../base/next-turn';
import {
  MAX_COLUMNS,
  MAX_CONDITIONS,
  parseCondition,
  parseField,
} from '../../../base/record-filter';
import { sumBy } from '../../../base/sum';
import type { Clock } from '../../../platform/platform';
import { ApiError, Errors } from '../../../protocol/errors';
import { FORMAT_TITLES, parseFormatChoice } from '../../admin/browse/formats/formats';
import { type LiveChanges, LiveTail, ROUND_MS } from '../../admin/browse/live';
import { exportLines, readPage } from '../../admin/browse/page';
import { type Reader, readRow } from '../../admin/browse/read';
import type { Row } from '../../admin/browse/rows';
import type * as Lookup from '../../admin/browse/schema-lookup';
import { listSources, refreshRanges, type Selection } from '../../admin/browse/sources';
import {
  type ClusterClient,
  catchRequestError,
  isRequestError,
  NotFoundError,
  toPartitionName,
} from '../../admin/cluster-client';
import { listGroupsUnsorted } from '../../admin/groups';
import { fetchCommittedOffsets } from '../../admin/offsets';
import { fetchPartitionStates } from '../../admin/partitions';
import { HttpError } from '../../http/types';
import {
  createArgumentError,
  readFlag,
  readInteger,
  readOptional,
  readString,
  type Source,
} from '../arguments';
import type { ConsoleContext } from '../context';
import { defineRead, defineStream, type Endpoint } from '../endpoint';
import { toFailure } from '../failures';
import { createRegistryClient } from '../schemas';
import { formatCursor, readCursor } from './cursors';
import { produceAction } from './produce';

const MAX_SEARCH_LENGTH = 200;
const MAX_FORMATS = 50;
const MAX_CHECKED_GROUPS = 1000;
/** Each export keeps its last chunk in memory until the client has read it. */
const MAX_EXPORTS = 2;
/** A response with a large record also stays in memory, and can take 20 MB. */
const MAX_LARGE_RECORDS = 4;
const MIN_LARGE_RECORD_CHARACTERS = 256 * 1024;

// These counters cover all consoles of the process, because they share its memory.
let runningExports = 0;
let unsentLargeRecords = 0;

function readSelection(query: Source): Selection {
  return {
    // A final `*` selects all topics with that prefix.
    topic: readOptional(query, 'topic', readString, MAX_TOPIC_LENGTH + '*'.length),
    partition: readOptional(query, 'partition', readInteger),
    includesInternal: readFlag(query, 'internal'),
  };
}

/** Reads a list whose items the page has joined with newlines. */
function readLines(query: Source, name: string, maxCount: number): string[] {
  const lines = readOptional(query, name, readString)?.split('\n').filter(Boolean) ?? [];
  if (lines.length > maxCount) throw createArgumentError(name, `at most ${maxCount} lines`);
  return lines;
}

/** Loads the code for schemas only if there is a registry. */
function createSchemaLookup(context: ConsoleContext): Reader['schemas'] {
  const registry = createRegistryClient(context);
  if (registry === undefined) return undefined;
  const { SchemaLookup }: typeof Lookup = require('../../admin/browse/schema-lookup');
  return new SchemaLookup(registry, context.platform.clock);
}

function createReader(context: ConsoleContext, client: ClusterClient, query: Source): Reader {
  return {
    client,
    offload: context.platform.offload,
    schemas: createSchemaLookup(context),
    filter: {
      text: readOptional(query, 'search', readString, MAX_SEARCH_LENGTH),
      conditions: readLines(query, 'where', MAX_CONDITIONS).map(parseCondition),
    },
    formats: readLines(query, 'formats', MAX_FORMATS).map(parseFormatChoice),
    columns: readLines(query, 'columns', MAX_COLUMNS).map(parseField),
  };
}

/**
 * Streams the page of records `before` or `from` a cursor. Without either, it streams the latest
 * page and then all changes, until the client disconnects.
 */
export const messages = defineStream('/messages', async function* (context, { query, signal }) {
  const selection = readSelection(query);
  const fromCursor = readOptional(query, 'from', readCursor);
  const cursor = fromCursor ?? readOptional(query, 'before', readCursor);
  const direction = fromCursor === undefined ? 'older' : 'newer';

  const client = context.createClient();
  try {
    const reader = createReader(context, client, query);
    const { sources } = await listSources(client, selection);
    // The request is valid, so the response can begin before the slow part.
    yield { kind: 'start' as const };
    await refreshRanges(client, sources);

    // The live tail needs the rows that were sent, to report later changes to them.
    const sentRows: Row[] = [];
    const page = readPage(reader, sources, {
      cursor: cursor ?? { kind: 'latest' },
      direction,
      signal,
    });
    for await (const line of page) {
      if (line.kind === 'progress') {
        sentRows.push(...line.rows);
        yield line;
      } else {
        const { older, newer } = line;
        yield { ...line, older: older && formatCursor(older), newer: newer && formatCursor(newer) };
      }
    }
    if (cursor !== undefined) return;

    await nextTurn(client.platform.clock);
    const tail = new LiveTail(reader, selection, sources);
    tail.trackRows(sentRows);
    yield* followTail(tail, context.platform.clock, signal);
  } finally {
    client.close();
  }
});

/** Polls the tail until `signal` is aborted, and yields a line whenever something has changed. */
async function* followTail(tail: LiveTail, clock: Clock, signal: AbortSignal) {
  let previousStatusJson: string | undefined;
  while (!signal.aborted) {
    // A failure is only another line, so that the stream survives an outage of all brokers.
    // `toFailure` rethrows bugs.
    const line = await tail
      .poll()
      .catch((error: unknown) => ({ kind: 'failed' as const, ...toFailure(error) }));
    const isLive = line.kind === 'live';
    // Without changes to records, a line is sent only if its status differs from the last one.
    const statusJson = JSON.stringify(isLive ? [line.partitions, line.problems] : line);
    if (statusJson !== previousStatusJson || (isLive && hasRecordChanges(line))) yield line;

    previousStatusJson = statusJson;
    await clock.sleep(ROUND_MS);
  }
}

function hasRecordChanges({ rows, gone, ended, skipped, undecoded }: LiveChanges): boolean {
  return rows.length + gone.length + ended.length + skipped + undecoded.count > 0;
}

/** Streams the matching records in chunks of complete JSON lines. The last item has `isDone`. */
export const messageExport = defineStream('/messages/export', async function* (context, request) {
  if (runningExports === MAX_EXPORTS) {
    throw new HttpError(429, `${MAX_EXPORTS} exports are running. Wait until one has finished.`);
  }
  const client = context.createClient();
  runningExports += 1;
  try {
    const reader = createReader(context, client, request.query);
    const { sources } = await listSources(client, readSelection(request.query));
    await refreshRanges(client, sources);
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

/** Lists the names of all topics. */
export const topicNames = defineRead('/messages/topics', async ({ client }) => {
  const { topics } = await client.fetchMetadata(null);
  return topics.map(({ name }) => name ?? '');
});

function isLargeRecord({ detail }: Row): boolean {
  if (detail === undefined) return false;
  const payloads = [detail.key, detail.value, ...detail.headers.map(({ value }) => value)];
  const texts = [
    ...payloads.flatMap((payload) => [payload?.base64, payload?.decoded]),
    ...detail.headers.map(({ key }) => key),
  ];
  return sumBy(texts, (text) => text?.length ?? 0) >= MIN_LARGE_RECORD_CHARACTERS;
}

/** Counts a large record until `signal` ends its response. Throws status 429 at the limit. */
function reserveLargeRecord(signal: AbortSignal): void {
  if (signal.aborted) return;
  if (unsentLargeRecords === MAX_LARGE_RECORDS) {
    throw new HttpError(429, 'The console is still sending other large records. Try again.');
  }
  unsentLargeRecords += 1;
  signal.addEventListener('abort', () => unsentLargeRecords--, { once: true });
}

/** Fetches one record with its bytes and its batch, and lists the formats for decoding it. */
export const record = defineRead('/messages/record', async (context, { query, signal }) => {
  const { client } = context;
  const topic = readString(query, 'topic', MAX_TOPIC_LENGTH);
  const partition = readInteger(query, 'partition');
  // The end of the fetched range, `offset + 1`, must also be a safe integer.
  const offset = readInteger(query, 'offset', 0, Number.MAX_SAFE_INTEGER - 1);

  const [state] = await fetchPartitionStates(client, topic, partition);
  invariant(state !== undefined, 'Fetching a partition fails if it does not exist.');
  const target = { topic, partition, leader: state.leader };
  const reader = createReader(context, client, query);
  const options = { hasDetail: true };
  const row = await readRow(reader, target, offset, options).catch((error: unknown) => {
    // An offset outside the log gets the same response as a gap within it.
    if (error instanceof ApiError && error.code === Errors.OFFSET_OUT_OF_RANGE) return undefined;
    throw error;
  });
  if (row === undefined) {
    throw new NotFoundError(
      `there is no offset ${offset} in ${toPartitionName(target)}. ` +
        'Compaction or retention may have removed it',
    );
  }

  if (isLargeRecord(row)) reserveLargeRecord(signal);
  return { ...row, formats: FORMAT_TITLES };
});

/**
 * Lists the groups that have committed an offset in a partition. `uncheckedCount` counts the groups
 * that were skipped, because their request failed or there are too many.
 */
export const commits = defineRead('/messages/commits', async ({ client }, { query, signal }) => {
  const target = {
    topic: readString(query, 'topic', MAX_TOPIC_LENGTH),
    partition: readInteger(query, 'partition'),
  };
  const listings = await listGroupsUnsorted(client);
  // Share groups commit no offsets.
  const candidates = listings.filter(({ type }) => type !== 'share');

  const groups = [];
  let checkedCount = 0;
  for (const { group } of candidates.slice(0, MAX_CHECKED_GROUPS)) {
    await nextTurn(client.platform.clock);
    if (signal.aborted) break;
    const offsets = await catchRequestError(() => fetchCommittedOffsets(client, group, target));
    if (isRequestError(offsets)) continue;

    checkedCount += 1;
    const committed = offsets.get(toPartitionName(target))?.offset;
    if (committed !== undefined) groups.push({ group, committed });
  }
  return { groups, uncheckedCount: candidates.length - checkedCount };
});

export const MESSAGE_ENDPOINTS: readonly Endpoint[] = [
  messages,
  messageExport,
  topicNames,
  record,
  commits,
  produceAction,
];
