/**
 * Builds the failed and truncated responses that injected faults send instead of the real ones. It
 * also takes care of the buffers and files of requests that a fault delays or drops.
 */
import { types } from 'node:util';
import { addTo } from '../../base/group-by';
import { ZERO_UUID } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { Metadata } from '../../protocol/apis/metadata';
import { Writer } from '../../protocol/codec/writer';
import { Errors } from '../../protocol/errors';
import { writeResponseFrame } from '../../protocol/header';
import { NO_BYTES } from '../../protocol/schema';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import { type FileSlice, takeBytes } from '../../storage/segment/data-file';
import { type NamedTopic, resolveTopicName } from '../../tools/observer/request-names';
import type { JournalEntry } from '../helpers/types';
import type * as ShareMessages from './share-messages';
import type { TopicFailure } from './share-messages';
import type { ClientRequest } from './traffic';

type FetchResponse = ResponseDraft<typeof Fetch>;
type MetadataResponse = ResponseDraft<typeof Metadata>;
/** A request or a response of any API, of which only the list of topics is used. */
type TopicLists = Record<string, readonly NamedTopic[]>;

/** The names of the fields in which an API lists its topics. */
interface TopicFields {
  readonly requestField: string;
  readonly responseField: string;
}

const ERROR_MESSAGE = 'A test injected this error.';
/** The size of the length that precedes each frame. */
const LENGTH_BYTES = 4;
const UNKNOWN_OFFSET = -1;

/** The APIs whose requests can be split, so that one topic fails and the others succeed. */
const TOPIC_FIELDS: { readonly [Api in JournalEntry['api']]?: TopicFields } = {
  Produce: { requestField: 'topicData', responseField: 'responses' },
  ListOffsets: { requestField: 'topics', responseField: 'topics' },
  OffsetCommit: { requestField: 'topics', responseField: 'topics' },
  TxnOffsetCommit: { requestField: 'topics', responseField: 'topics' },
};

/** Errors that Kafka reports for a whole Fetch. It reports all others for partitions. */
const SESSION_ERRORS: readonly number[] = [
  Errors.FETCH_SESSION_ID_NOT_FOUND,
  Errors.INVALID_FETCH_SESSION_EPOCH,
  Errors.FETCH_SESSION_TOPIC_ID_ERROR,
];

/**
 * Returns a response in which `failingTopic` has the error. Without a topic, or if the API cannot
 * fail a single one, everything has the error. `runHandler` answers the part that succeeds.
 */
export async function failRequest(
  call: ClientRequest,
  runHandler: () => unknown,
  errorCode: number,
  failingTopic?: string,
): Promise<unknown> {
  const { handler, body, apiVersion } = call.request;
  const { api } = handler;
  const isHit = (topic: NamedTopic) =>
    failingTopic === undefined || resolveTopicName(topic, call.services.image()) === failingTopic;
  const failure = { errorCode, isHit };

  if (api.name === 'Fetch') {
    return failFetch(call, (await runHandler()) as FetchResponse, failure);
  }
  if (api.name === 'ShareFetch' || api.name === 'ShareAcknowledge') {
    // Few tests use share groups, so this code loads on first use.
    const { failShareRequest }: typeof ShareMessages = require('./share-messages');
    return failShareRequest(call, runHandler, failure);
  }
  // REBOOTSTRAP_REQUIRED is an error of the whole response, not of a topic (KIP-1102).
  if (api.name === 'Metadata' && errorCode !== Errors.REBOOTSTRAP_REQUIRED) {
    return failMetadata((await runHandler()) as MetadataResponse, failure);
  }
  const fields = TOPIC_FIELDS[call.entry.api];
  if (fields === undefined || call.entry.topics.every(isHit)) {
    return api.errorResponse(body, errorCode, apiVersion, ERROR_MESSAGE);
  }
  return failSomeTopics(call, runHandler, failure, fields);
}

/** Hides the failing topics from the handler, and adds their errors to its response. */
async function failSomeTopics(
  { request }: ClientRequest,
  runHandler: () => unknown,
  { errorCode, isHit }: TopicFailure,
  { requestField, responseField }: TopicFields,
): Promise<TopicLists> {
  const { handler, apiVersion } = request;
  const body = request.body as TopicLists;
  const topics = body[requestField];
  invariant(topics !== undefined, 'TOPIC_FIELDS names a field of the request');
  const failingBody = { ...body, [requestField]: topics.filter(isHit) };
  const errorResponse = handler.api.errorResponse(
    failingBody,
    errorCode,
    apiVersion,
    ERROR_MESSAGE,
  );
  const failedTopics = (errorResponse as TopicLists)[responseField];
  invariant(failedTopics !== undefined, 'TOPIC_FIELDS names a field of the response');

  // The handler reads this same object, so it has to change in place.
  body[requestField] = topics.filter((topic) => !isHit(topic));
  try {
    // A Produce with acks=0 has no response.
    const response = (await runHandler()) as TopicLists | undefined;
    const otherTopics = response?.[responseField] ?? [];
    return { ...response, [responseField]: [...failedTopics, ...otherTopics] };
  } finally {
    body[requestField] = topics;
  }
}

/** Keeps the list of brokers, or clients would have no broker for their retry. */
function failMetadata(
  response: MetadataResponse,
  { errorCode, isHit }: TopicFailure,
): MetadataResponse {
  const topics = response.topics.map((topic) =>
    isHit(topic) ? { ...topic, errorCode, partitions: [] } : topic,
  );
  return { ...response, topics };
}

/** Changes the real response, so that the fetch session stays valid. */
function failFetch(
  call: ClientRequest,
  response: FetchResponse,
  { errorCode, isHit }: TopicFailure,
): FetchResponse {
  if (SESSION_ERRORS.includes(errorCode)) {
    discardResponse(call, response);
    return { errorCode, responses: [] };
  }
  discardResponse(call, { ...response, responses: response.responses.filter(isHit) });

  // In a session, the real response omits the partitions without news. Those must fail too.
  const indexesByTopic = new Map<string, number[]>();
  for (const { topic, partition } of call.connection.consumer?.listFetchedPartitions() ?? []) {
    if (isHit(topic)) addTo(indexesByTopic, topic, partition);
  }
  const failedTopics = Array.from(indexesByTopic, ([topic, indexes]) => ({
    topic,
    topicId: call.services.image().topicByName(topic)?.id ?? ZERO_UUID,
    partitions: indexes.map((partitionIndex) => ({
      partitionIndex,
      errorCode,
      highWatermark: UNKNOWN_OFFSET,
      records: NO_BYTES,
    })),
  }));
  const otherTopics = response.responses.filter((topic) => !isHit(topic));
  return { ...response, responses: [...failedTopics, ...otherTopics] };
}

/** The frame announces its full length, but only half of the bytes follow. */
class TruncatedResponse extends EncodedResponse {
  override writeFrame(writer: Writer): void {
    writer.ensure(LENGTH_BYTES);
    writer.putInt32(this.bytes.length);
    writer.raw(this.bytes.subarray(0, Math.floor(this.bytes.length / 2)));
  }
}

/** Encodes a response so that the connection sends only its first half. */
export function truncateResponse(call: ClientRequest, response: unknown): EncodedResponse {
  if (response instanceof EncodedResponse) return new TruncatedResponse(response.bytes);
  const parts = encodeResponse(call, response).map((part) =>
    types.isUint8Array(part) ? part : takeBytes(part),
  );
  return new TruncatedResponse(Buffer.concat(parts).subarray(LENGTH_BYTES));
}

/**
 * Replaces all buffers in the body of a request with copies. Call it before you delay a request,
 * because its bytes belong to the read buffer of the connection.
 */
export function copyBuffers(body: unknown): void {
  if (typeof body !== 'object' || body === null) return;
  for (const [name, value] of Object.entries(body)) {
    if (types.isUint8Array(value)) Object.assign(body, { [name]: Buffer.from(value) });
    else copyBuffers(value);
  }
}

/** Releases the segment files that a response refers to. Call it if the response is not sent. */
export function discardResponse(call: ClientRequest, response: unknown): void {
  if (call.entry.api !== 'Fetch' && call.entry.api !== 'ShareFetch') return;
  // Encoding collects the file slices, wherever the response has them.
  for (const part of encodeResponse(call, response)) {
    if (!types.isUint8Array(part)) part.release();
  }
}

function encodeResponse(
  { request }: ClientRequest,
  response: unknown,
): readonly (Uint8Array | FileSlice)[] {
  const { handler, apiVersion, correlationId } = request;
  const writer = new Writer();
  writeResponseFrame(writer, handler.api, apiVersion, correlationId, response);
  // The codec does not know the storage, but every part that is not in memory comes from there.
  return writer.take() as readonly (Uint8Array | FileSlice)[];
}
