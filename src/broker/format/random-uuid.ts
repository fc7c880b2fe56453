/** Random ids for clusters, log directories, topics, node starts and members of groups. */

import { formatUuid } from '../../base/format-uuid';
import type { Uuid } from '../../base/ids';
import type { Random } from '../../platform/platform';
import { uuidOf } from '../../protocol/uuid';

/** Kafka reserves the ids below this value, for example for "unassigned" and "lost". */
const RESERVED_BELOW = 100n;

export function randomUuid(random: Random): Uuid {
  for (;;) {
    const bytes = version4Bytes(random);
    const id = uuidOf(bytes);
    if (!id.startsWith('-') && !isReserved(bytes)) return id;
  }
}

/** A UUID in Java's string format, with dashes. Kafka uses it in the ids of members. */
export const randomJavaUuid = (random: Random): string => formatUuid(version4Bytes(random));

function version4Bytes(random: Random): Buffer {
  const bytes = random.bytes(16);
  bytes[6] = ((bytes[6] as number) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80;
  return bytes;
}

const isReserved = (bytes: Buffer): boolean =>
  bytes.readBigUInt64BE(0) === 0n && bytes.readBigUInt64BE(8) < RESERVED_BELOW;
