/** The responses that injected faults send instead of the real ones. */

import { types } from 'node:util';
import { groupBy } from '../../base/group-by';
import { ZERO_UUID } from '../../base/ids';
import type { ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { Metadata } from '../../protocol/apis/metadata';
import { Writer } from '../../protocol/codec/writer';
import { Errors } from '../../protocol/errors';
import { writeResponseFrame } from '../../protocol/header';
import { NO_BYTES, type Part } from '../../protocol/schema';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import { type FileSlice, takeBytes } from '../../storage/segment/data-file';
import { type NamedTopic, topicName } from '../../tools/observer/request-names';
import type * as ShareMessages from './share-messages';
import type { ClientRequest } from './traffic';

const MESSAGE = 'A test injected this error.';
const LENGTH_BYTES = 4;

/** Requests in which one topic can fail alone: the list of topics in request and response. */
const TOPIC_LISTS: Readonly<Record<string, readonly [string, string]>> = {
  Produce: ['topicData', 'responses'],
  ListOffsets: ['topics', 'topics'],
  OffsetCommit: ['topics', 'topics'],
  TxnOffsetCommit: ['topics', 'topics'],
};

/** Errors that Kafka reports for a whole Fetch. It reports all others for partitions. */
const SESSION_ERRORS: readonly number[] = [
  Errors.FETCH_SESSION_ID_NOT_FOUND,
  Errors.INVALID_FETCH_SESSION_EPOCH,
  Errors.FETCH_SESSION_TOPIC_ID_ERROR,
];

type TopicLists = Record<string, readonly NamedTopic[]>;

/** The response with an error for `topic`, or for everything. `run` handles the other topics. */
export async function failedResponse(
  call: ClientRequest,
  run: () => unknown,
  errorCode: number,
  topic?: string,
): Promise<unknown> {
  const { handler, body, apiVersion } = call.request;
  const { api } = handler;
  const isHit = (named: NamedTopic) =>
    topic === undefined || topicName(named, call.services.image()) === topic;
  if (api.name === 'Fetch') {
    return failedFetch(call, (await run()) as ResponseDraft<typeof Fetch>, errorCode, isHit);
  }
  if (api.name === 'ShareFetch' || api.name === 'ShareAcknowledge') {
    const { failedShareResponse }: typeof ShareMessages = require('./share-messages');
    return failedShareResponse(call, run, errorCode, isHit);
  }
  if (api.name === 'Metadata' && errorCode !== Errors.REBOOTSTRAP_REQUIRED) {
    // The list of brokers stays, or clients would have no broker for their retry.
    const response = (await run()) as ResponseDraft<typeof Metadata>;
    const failed = { errorCode, partitions: [] };
    const topics = response.topics.map((one) => (isHit(one) ? { ...one, ...failed } : one));
    return { ...response, topics };
  }
  const lists = TOPIC_LISTS[api.name];
  if (lists === undefined || call.entry.topics.every(isHit)) {
    return api.errorResponse(body, errorCode, apiVersion, MESSAGE);
  }
  const [inRequest, inResponse] = lists;
  const request = body as TopicLists;
  const topics = request[inRequest] ?? [];
  const hit = { ...request, [inRequest]: topics.filter(isHit) };
  const failed = api.errorResponse(hit, errorCode, apiVersion, MESSAGE) as TopicLists;
  request[inRequest] = topics.filter((one) => !isHit(one));
  try {
    const rest = (await run()) as TopicLists | undefined;
    return {
      ...rest,
      [inResponse]: [...(failed[inResponse] ?? []), ...(rest?.[inResponse] ?? [])],
    };
  } finally {
    request[inRequest] = topics;
  }
}

/** Changes the real response, so that the fetch session stays valid. */
function failedFetch(
  call: ClientRequest,
  response: ResponseDraft<typeof Fetch>,
  errorCode: number,
  isHit: (topic: NamedTopic) => boolean,
): ResponseDraft<typeof Fetch> {
  if (SESSION_ERRORS.includes(errorCode)) {
    discard(call, response);
    return { errorCode, responses: [] };
  }
  discard(call, { ...response, responses: response.responses.filter(isHit) });
  const failed = [...groupBy([...(call.connection.consumer?.fetching() ?? [])], ([topic]) => topic)]
    .filter(([topic]) => isHit(topic))
    .map(([topic, fetched]) => ({
      topic,
      topicId: call.services.image().topicByName(topic)?.id ?? ZERO_UUID,
      partitions: fetched.map(([, partitionIndex]) => ({
        partitionIndex,
        errorCode,
        highWatermark: -1,
        records: NO_BYTES,
      })),
    }));
  const others = response.responses.filter((one) => !isHit(one));
  return { ...response, responses: [...failed, ...others] };
}

/** The frame announces its full length, but only half of the bytes follow. */
class TruncatedResponse extends EncodedResponse {
  override writeFrame(writer: Writer): void {
    writer.ensure(LENGTH_BYTES);
    writer.putInt32(this.bytes.length);
    writer.raw(this.bytes.subarray(0, this.bytes.length >> 1));
  }
}

/** The response, of which the connection sends only the first half. */
export function truncated(call: ClientRequest, response: unknown): EncodedResponse {
  if (response instanceof EncodedResponse) return new TruncatedResponse(response.bytes);
  const parts = encoded(call, response).map((part) =>
    types.isUint8Array(part) ? part : takeBytes(part as FileSlice),
  );
  return new TruncatedResponse(Buffer.concat(parts).subarray(LENGTH_BYTES));
}

/** The bytes in a request belong to the buffer of its connection. Call this before you delay it. */
export function copyBuffers(part: unknown): void {
  if (typeof part !== 'object' || part === null) return;
  for (const [name, value] of Object.entries(part)) {
    if (types.isUint8Array(value)) Reflect.set(part, name, Buffer.from(value));
    else copyBuffers(value);
  }
}

/** Releases the files of a response that is not sent. */
export function discard(call: ClientRequest, response: unknown): void {
  if (call.entry.api !== 'Fetch' && call.entry.api !== 'ShareFetch') return;
  for (const part of encoded(call, response)) {
    if (!types.isUint8Array(part)) (part as FileSlice).release();
  }
}

function encoded({ request }: ClientRequest, response: unknown): readonly Part[] {
  const { handler, apiVersion, correlationId } = request;
  const writer = new Writer();
  writeResponseFrame(writer, handler.api, apiVersion, correlationId, response);
  return writer.take();
}
