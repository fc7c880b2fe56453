/** A message, as the commands and the test helpers write and read it. */
import type { Offset } from '../../base/ids';

export interface Header {
  readonly key: string;
  readonly value: Buffer | null;
}

export interface NewMessage {
  readonly key: Buffer | null;
  /** Null is a tombstone. */
  readonly value: Buffer | null;
  /** In their order. A key can occur several times. */
  readonly headers: readonly Header[];
  /** Milliseconds since 1970. */
  readonly timestamp: number | bigint;
  /** By default, the one that Kafka's Java client chooses for the key. */
  readonly partition?: number | undefined;
}

export interface MessagePosition {
  readonly partition: number;
  readonly offset: Offset;
}

export type Message = NewMessage & MessagePosition & { readonly timestamp: number };
