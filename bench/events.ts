/** Batches of JSON events, which compress about as well as those of an application. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isInstalled, runOrThrow } from '../compat-tests/support/process';
import {
  type CompressionType,
  compression,
  recordCount,
  sizeInBytes,
} from '../src/protocol/records/batch';
import { buildBatch } from '../src/protocol/records/builder';
import type { Target } from './targets';
import { partitionDirs, withTopic } from './topics';

export const CODECS = ['lz4', 'snappy', 'zstd', 'gzip'] as const;
const MAX_BATCH_BYTES = 20e6;
/** The settings of a topic that accepts all of these batches. */
export const LARGE_BATCH_SETTINGS = [{ name: 'max.message.bytes', value: `${MAX_BATCH_BYTES}` }];
/** A record in a batch is about this much longer than its value. */
const RECORD_OVERHEAD_BYTES = 10;

export interface EventBatch {
  readonly batch: Buffer;
  readonly uncompressedBytes: number;
}

/** Returns the events that fill a batch of about this size. Each call returns the same ones. */
export function createEvents(batchBytes: number): string[] {
  const events: string[] = [];
  for (let bytes = 0; bytes < batchBytes; ) {
    const event = createEvent(events.length);
    events.push(event);
    bytes += event.length + RECORD_OVERHEAD_BYTES;
  }
  return events;
}

function createEvent(index: number): string {
  const random = hash('sha256', `${index}`, 'buffer');
  const pick = (position: number, choices: readonly string[]) =>
    choices[random.readUInt8(position) % choices.length];
  return JSON.stringify({
    eventId: random.toString('hex', 0, 8),
    timestamp: new Date(Date.UTC(2025, 0) + 7 * index).toISOString(),
    type: pick(8, ['page_viewed', 'item_added', 'item_removed', 'order_placed']),
    userId: random.readUInt16BE(9),
    sessionId: random.toString('base64url', 11, 17),
    url: `https://shop.example.com/products/${random.readUInt8(17)}`,
    priceCents: 100 * random.readUInt8(18) + 99,
    currency: 'EUR',
    country: pick(19, ['DE', 'ES', 'FR', 'IT', 'NL']),
    platform: pick(20, ['android', 'ios', 'web']),
  });
}

/** Returns why `createEventBatch` cannot use the codec here, or undefined. */
export async function missingCodec(codec: CompressionType): Promise<string | undefined> {
  if (codec === 'none' || (await isInstalled('kcat'))) return undefined;
  return 'kcat is not installed, and it compresses the batches';
}

export async function createEventBatch(
  target: Target,
  codec: CompressionType,
  batchBytes: number,
): Promise<EventBatch> {
  const events = createEvents(batchBytes);
  const timestamp = Date.now();
  const uncompressed = buildBatch(events.map((value) => ({ timestamp, value })));
  const batch = codec === 'none' ? uncompressed : await compressWithKcat(target, codec, events);
  return { batch, uncompressedBytes: uncompressed.length };
}

/**
 * The framing and the block sizes of an encoder affect the speed of a decoder. So librdkafka itself
 * produces the batch, and this reads it back from the segment.
 */
function compressWithKcat(
  target: Target,
  codec: CompressionType,
  events: readonly string[],
): Promise<Buffer> {
  // With these settings, only the last event completes the batch.
  const settings = [
    `compression.codec=${codec}`,
    `batch.num.messages=${events.length}`,
    `batch.size=${MAX_BATCH_BYTES}`,
    `message.max.bytes=${MAX_BATCH_BYTES}`,
    'linger.ms=10000',
  ].flatMap((setting) => ['-X', setting]);
  const produce = async (topic: string): Promise<Buffer> => {
    const args = ['-P', '-b', `127.0.0.1:${target.port}`, '-t', topic, ...settings];
    await runOrThrow('kcat', args, { input: `${events.join('\n')}\n` });
    const [dir] = partitionDirs(target, topic);
    if (dir === undefined) throw new Error(`${target.name} has no directory for ${topic}`);
    const segment = readFileSync(join(dir, '00000000000000000000.log'));
    if (recordCount(segment, 0) !== events.length || compression(segment, 0) !== codec) {
      throw new Error(`kcat did not send ${events.length} records as one batch with ${codec}`);
    }
    return segment.subarray(0, sizeInBytes(segment, 0));
  };
  return withTopic(target, produce, 1, LARGE_BATCH_SETTINGS);
}
