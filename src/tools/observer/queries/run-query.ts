/** Runs the queries of `reports/inspection.ts`. A broker loads this file for the first query. */
import { ApiError, Errors } from '../../../protocol/errors';
import type { InspectionKind } from '../reports/inspection';
import { clients, requests } from './clients';
import { consumers } from './consumers';
import { evidence } from './evidence';
import type { Arguments, QueryContext, QueryHandler } from './query';
import { rates } from './rates';
import { rebalances } from './rebalances';
import { recordAges } from './record-ages';
import { recordLocks } from './record-locks';

const HANDLERS: { readonly [Kind in InspectionKind]: QueryHandler<Kind> } = {
  consumers,
  evidence,
  rates,
  rebalances,
  recordAges,
  recordLocks,
  clients,
  requests,
};

/** Enough for the longest group id, even if JSON has to escape each of its characters. */
const MAX_QUERY_BYTES = 256 * 1024;

/** Resolves with null for an unknown kind of query, so that a newer client can do without it. */
export async function runQuery(bytes: Uint8Array, context: QueryContext): Promise<Buffer | null> {
  const query = parse(bytes);
  const { kind } = query;
  if (typeof kind !== 'string' || !Object.hasOwn(HANDLERS, kind)) return null;
  const result = await HANDLERS[kind as InspectionKind](query, context);
  return Buffer.from(JSON.stringify(result));
}

function parse(bytes: Uint8Array): Arguments {
  const message = `A query must be a JSON object of at most ${MAX_QUERY_BYTES} bytes.`;
  try {
    const query = bytes.length <= MAX_QUERY_BYTES && JSON.parse(Buffer.from(bytes).toString());
    if (typeof query === 'object' && query !== null) return query;
  } catch (error) {
    if ((error as Error).name !== 'SyntaxError') throw error;
  }
  throw new ApiError(Errors.INVALID_REQUEST, message);
}
