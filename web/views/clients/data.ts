/** The response types of this view, and a hook that pauses its live lists. */
import { useRef, useState } from 'preact/hooks';
import type { clientList, clientRequests } from '../../../src/tools/console/clients';
import type { ResponseOf } from '../../lib/api';

export type ClientList = ResponseOf<typeof clientList>;
export type Client = ClientList['clients'][number];
export type Denial = ClientList['denials'][number];
export type Rejection = ClientList['rejections'][number];
export type ClientRequests = ResponseOf<typeof clientRequests>;
export type Connection = ClientRequests['connections'][number];
export type Request = ClientRequests['requests'][number];

/**
 * While a list is paused, its rows update, but none is added, removed or moved. `filter` names what
 * the user has chosen to see: if it changes, so do the rows.
 */
export function useStableRows<Row>(rows: readonly Row[], keyOf: (row: Row) => string, filter = '') {
  const [isHeld, onHold] = useState(false);
  const shown = useRef({ filter, rows });
  const current = new Map(rows.map((row) => [keyOf(row), row]));
  const isFrozen = isHeld && shown.current.filter === filter && shown.current.rows.length > 0;
  const stable = isFrozen ? shown.current.rows.map((row) => current.get(keyOf(row)) ?? row) : rows;
  shown.current = { filter, rows: stable };
  for (const row of stable) current.delete(keyOf(row));
  return { rows: stable, newCount: current.size, onHold };
}
