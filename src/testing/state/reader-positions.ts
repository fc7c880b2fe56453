/**
 * Decides whether the offset of a Fetch is from before the last reset. A reader is a client id with
 * a partition, because a Fetch says no more about its sender.
 */
import type { Partition } from '../../replication/partition/partition';
import type { ClientConnection } from '../traffic/client-connection';

/** The limit of each map. The oldest entry is forgotten first. */
const MAX_ENTRIES = 10_000;

export class ReaderPositions {
  /** The offsets that OffsetFetch has returned since the last reset. */
  readonly #committed = new Map<string, bigint>();
  /** The latest Fetch since the last reset that a leader has accepted. */
  readonly #accepted = new Map<string, { leader: Partition; offset: bigint }>();
  /** The last offsets of readers whose node was stopped or killed, until they fetch again. */
  readonly #interrupted = new Map<string, number>();
  /** The old offsets of members, until they fetch another one. */
  readonly #rejected = new Map<string, bigint>();
  #wasReset = false;

  /** Whether `isOld` must see the fetches of new connections. */
  get isWatching(): boolean {
    return this.#wasReset || this.#interrupted.size > 0;
  }

  onReset(): void {
    this.#wasReset = true;
    this.#committed.clear();
    this.#accepted.clear();
  }

  onOffsetFetch(reader: string, committedOffset: bigint): void {
    remember(this.#committed, reader, committedOffset);
  }

  /** A member that is joining may discard the error, and then fetch the same offset again. */
  keepRejecting(reader: string, offset: bigint): void {
    remember(this.#rejected, reader, offset);
  }

  /** The reader has asked for a new offset, which may by chance be its old one. */
  onLookUp(reader: string): void {
    this.#rejected.delete(reader);
    this.#interrupted.delete(reader);
  }

  onInterrupted({ clientId, fetchOffsets }: ClientConnection): void {
    for (const [topic, offsets] of fetchOffsets) {
      for (const [index, offset] of offsets) {
        remember(this.#interrupted, readerKey(topic, index, clientId), offset);
      }
    }
  }

  /** Call it for each Fetch of a partition. */
  isOld(
    reader: string,
    partition: Partition,
    offset: bigint,
    isFirstOnOldConnection: boolean,
  ): boolean {
    const last = this.#accepted.get(reader);
    const followsLeader = last !== undefined && last.leader !== partition && offset >= last.offset;
    const hasReconnected =
      last === undefined && offset >= (this.#interrupted.get(reader) ?? Infinity);
    const mayBeOld =
      offset === this.#rejected.get(reader) ||
      (isFirstOnOldConnection ? !followsLeader : this.#wasReset && hasReconnected);
    const isOld =
      mayBeOld && offset > partition.startOffset && offset !== this.#committed.get(reader);
    this.#interrupted.delete(reader);
    this.#rejected.delete(reader);
    if (!isOld && partition.isLeader)
      remember(this.#accepted, reader, { leader: partition, offset });
    return isOld;
  }
}

export const readerKey = (
  topic: string | undefined,
  index: number,
  clientId: string | null,
): string => `${topic} ${index} ${clientId ?? ''}`;

/** Sets an entry in a map of limited size. */
export function remember<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > MAX_ENTRIES) map.delete(map.keys().next().value as string);
}
