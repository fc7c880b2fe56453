/** A message, as the commands and the test helpers write and read it. */
import type { Offset } from '../../base/ids';

/** A record header (KIP-82). */
export interface Header {
  readonly key: string;
  readonly value: Buffer | null;
}

/** A message to write. */
export interface NewMessage {
  readonly key: Buffer | null;
  /** Null is a tombstone. */
  readonly value: Buffer | null;
  /** Headers keep their order, and a key can occur several times. */
  readonly headers: readonly Header[];
  /** Milliseconds since 1970. */
  readonly timestamp: number | bigint;
  /** By default, the one that Kafka's Java client chooses for the key. */
  readonly partition?: number | undefined;
}

/** Where a message is stored in its topic. */
export interface MessagePosition {
  readonly partition: number;
  readonly offset: Offset;
}

/** A message that has been read from a topic. */
export type Message = NewMessage & MessagePosition & { readonly timestamp: number };
