/**
 * Keeps a consumer from continuing at an offset from before a reset, where it would skip new
 * records. Most members look up new offsets when they join. This is for those that keep their
 * position, and for consumers without a group.
 */
import type { Offset } from '../../base/ids';
import type { Session } from '../../server/session';
import type { ClientConnection } from '../traffic/client-connection';

export class OldPositions {
  /**
   * The partitions that a client will fetch on another connection, because the node is gone or no
   * longer the leader. The value is true if the client's position is from before a reset.
   */
  readonly #moving = new Map<string, boolean>();

  constructor(private readonly open: ReadonlyMap<Session, ClientConnection>) {}

  onNodeLost(connection: ClientConnection): void {
    for (const key of connection.fetched) this.#moving.set(idOf(connection, key), false);
    for (const key of connection.oldPositions.keys()) this.#moving.set(idOf(connection, key), true);
  }

  /** `leaders` has the node id for each `partitionKey`. */
  onReset(leaders: ReadonlyMap<string, number>): void {
    const staying: string[] = [];
    for (const connection of this.open.values()) {
      const { fetched, oldPositions, lookedUp, nodeId } = connection;
      for (const key of connection.deliveries) connection.oldDeliveries.add(key);
      connection.deliveries.clear();
      const keys = [...fetched, ...oldPositions.keys()];
      for (const table of [fetched, oldPositions, lookedUp]) table.clear();
      for (const key of keys.filter((one) => leaders.has(one))) {
        this.#moving.set(idOf(connection, key), true);
        if (leaders.get(key) !== nodeId) continue;
        oldPositions.set(key, undefined);
        staying.push(idOf(connection, key));
      }
    }
    for (const id of staying) this.#moving.delete(id);
    for (const id of this.#moving.keys()) this.#moving.set(id, true);
  }

  /** Whether a Fetch of the partition at this offset must get OFFSET_OUT_OF_RANGE. */
  isOld(connection: ClientConnection, key: string, offset: Offset, startOffset: Offset): boolean {
    const { fetched, oldPositions, clientId } = connection;
    if (fetched.has(key)) return false;
    if (this.#moving.get(idOf(connection, key))) oldPositions.set(key, undefined);
    this.#moving.delete(idOf(connection, key));
    if (!oldPositions.has(key)) return false;
    // A client may ignore the error while it joins, so the error repeats until the offset changes.
    const hasChanged = offset !== (oldPositions.get(key) ?? offset);
    const wasLookedUp = [...this.open.values()].some(
      (other) => other.clientId === clientId && other.lookedUp.get(key) === offset,
    );
    if (offset === startOffset || hasChanged || wasLookedUp) oldPositions.delete(key);
    else oldPositions.set(key, offset);
    return oldPositions.has(key);
  }
}

const idOf = ({ clientId }: ClientConnection, key: string): string => `${key} ${clientId}`;
