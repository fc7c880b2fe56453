/**
 * Requests as bytes that are created once and sent many times. Their versions work with both
 * brokers.
 */
import type { AnyApi, RequestDraft } from '../src/protocol/api';
import { Fetch } from '../src/protocol/apis/fetch';
import { Metadata } from '../src/protocol/apis/metadata';
import { Produce } from '../src/protocol/apis/produce';
import { encodeMessage } from '../src/protocol/codec/codec';
import { buildBatch } from '../src/protocol/records/builder';

const PRODUCE_VERSION = 7;
const FETCH_VERSION = 11;
const METADATA_VERSION = 4;
const CLIENT_ID = 'bench';

/** Returns a batch with as many records as fit into `batchBytes`, but at least one. */
export function batchOf(recordBytes: number, batchBytes: number): Buffer {
  const value = Buffer.alloc(recordBytes, 'ottla measures bytes and not words. ');
  const count = Math.max(1, Math.floor((batchBytes - 61) / (recordBytes + 12)));
  const timestamp = Date.now();
  return buildBatch(Array.from({ length: count }, () => ({ timestamp, value })));
}

/** Returns a batch of about 16 KiB. Its keys are different for each `number`. */
export function keyedBatchOf(number: number, timestamp: number): Buffer {
  const value = Buffer.alloc(100, 'ottla measures bytes and not words. ');
  return buildBatch(
    Array.from({ length: 140 }, (_, index) => ({ timestamp, key: `${number}-${index}`, value })),
  );
}

export function produceFrame(topic: string, index: number, acks: number, batch: Buffer): string {
  return multiPartitionProduceFrame(topic, [index], acks, batch);
}

/** Returns a request that writes the batch to each of the partitions. */
export function multiPartitionProduceFrame(
  topic: string,
  partitions: readonly number[],
  acks: number,
  batch: Buffer,
): string {
  const partitionData = partitions.map((index) => ({ index, records: batch }));
  return frame(Produce, PRODUCE_VERSION, {
    transactionalId: null,
    acks,
    timeoutMs: 30_000,
    topicData: [{ name: topic, partitionData }],
  });
}

/** The position of the partition's error code in the response to `produceFrame`. */
export const produceErrorAt = (topic: string): number => 4 + 4 + 4 + 2 + topic.length + 4 + 4;

export function fetchFrame(
  topic: string,
  partition: number,
  fetchOffset: number,
  partitionMaxBytes: number,
  maxWaitMs = 500,
): string {
  const wanted = { partition, fetchOffset: BigInt(fetchOffset), partitionMaxBytes };
  return frame(Fetch, FETCH_VERSION, {
    replicaId: -1,
    maxWaitMs,
    minBytes: 1,
    maxBytes: 50 * 1024 * 1024,
    topics: [{ topic, partitions: [wanted] }],
    forgottenTopicsData: [],
  });
}

/** The position of the partition's error code in the response to `fetchFrame`. */
export const fetchErrorAt = (topic: string): number =>
  4 + 4 + 4 + 2 + 4 + 4 + 2 + topic.length + 4 + 4;

export function metadataFrame(topic: string, allowAutoTopicCreation = false): string {
  return frame(Metadata, METADATA_VERSION, {
    topics: [{ name: topic }],
    allowAutoTopicCreation,
  });
}

/**
 * Metadata responses have no error code. This is the upper half of the number of brokers, which is
 * always 0.
 */
export const METADATA_ERROR_AT = 4 + 4 + 4;

/** A request with its length and header, in base64. Only for versions that are not flexible. */
export function frame<A extends AnyApi>(api: A, version: number, request: RequestDraft<A>): string {
  const body = encodeMessage(api.request, version, request);
  const head = Buffer.alloc(14 + CLIENT_ID.length);
  head.writeInt32BE(head.length - 4 + body.length, 0);
  head.writeInt16BE(api.key, 4);
  head.writeInt16BE(version, 6);
  head.writeInt32BE(1, 8);
  head.writeInt16BE(CLIENT_ID.length, 12);
  head.write(CLIENT_ID, 14);
  return Buffer.concat([head, body]).toString('base64');
}
