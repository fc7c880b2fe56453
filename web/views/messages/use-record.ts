/** Loads one record in full, for the record pane and for producing a copy of it. */
import { useRef } from 'preact/hooks';
import { isPending, type ReadState, useRead } from '../../lib/hooks';
import { pickParams } from './query';
import { parseRecordId } from './record-id';
import type { LoadedRecord } from './types';

const POLL_INTERVAL_MS = 5000;

/** Polls a record, decoded in the chosen formats and with the matches of the current search. */
export function useRecord(id: string): ReadState<LoadedRecord> {
  const query = { ...parseRecordId(id), ...pickParams('search', 'where', 'formats') };
  const read = useRead<LoadedRecord>('/messages/record', query, POLL_INTERVAL_MS);

  // While the same record reloads in another format, keep the old data. Otherwise its components
  // would unmount, and lose their focus and folding.
  const lastResult = useRef({ id, data: read.data });
  const isReloading = isPending(read) && lastResult.current.id === id;
  if (!isReloading) lastResult.current = { id, data: read.data };
  return { data: lastResult.current.data, error: read.error };
}
