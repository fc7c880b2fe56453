/** Runs the queries of `reports/inspection.ts`. A broker loads this file for the first query. */
import { ApiError, Errors } from '../../../protocol/errors';
import type { InspectionKind } from '../reports/inspection';
import { reportClients, reportRequests } from './clients';
import { reportConsumers } from './consumers';
import { reportEvidence } from './evidence';
import type { QueryArguments, QueryContext, QueryHandler } from './query';
import { reportRates } from './rates';
import { reportRebalances } from './rebalances';
import { reportRecordAges } from './record-ages';
import { reportRecordLocks } from './record-locks';

const HANDLERS: { readonly [Kind in InspectionKind]: QueryHandler<Kind> } = {
  consumers: reportConsumers,
  evidence: reportEvidence,
  rates: reportRates,
  rebalances: reportRebalances,
  recordAges: reportRecordAges,
  recordLocks: reportRecordLocks,
  clients: reportClients,
  requests: reportRequests,
};

/** Enough for the longest group id, even if JSON has to escape each of its characters. */
const MAX_QUERY_BYTES = 256 * 1024;

/**
 * Runs a JSON query and resolves with its JSON result. Resolves with null for an unknown kind, so
 * that a newer client can do without it. Rejects with an ApiError if the query is invalid or not
 * allowed.
 */
export async function runQuery(bytes: Uint8Array, context: QueryContext): Promise<Buffer | null> {
  const query = parseQuery(bytes);
  if (query === undefined) {
    const message = `A query must be a JSON object of at most ${MAX_QUERY_BYTES} bytes.`;
    throw new ApiError(Errors.INVALID_REQUEST, message);
  }
  if (!isKnownKind(query.kind)) return null;

  const result = await HANDLERS[query.kind](query, context);
  return Buffer.from(JSON.stringify(result));
}

/** Returns undefined for an oversized or malformed query. An array passes, but has no `kind`. */
function parseQuery(bytes: Uint8Array): QueryArguments | undefined {
  if (bytes.length > MAX_QUERY_BYTES) return undefined;
  try {
    const query = JSON.parse(Buffer.from(bytes).toString());
    return typeof query === 'object' && query !== null ? query : undefined;
  } catch (error) {
    // `instanceof` is unreliable in the sandbox of a test runner, which has its own globals.
    if ((error as Error).name === 'SyntaxError') return undefined;
    throw error;
  }
}

const isKnownKind = (kind: unknown): kind is InspectionKind =>
  typeof kind === 'string' && Object.hasOwn(HANDLERS, kind);
