/** Finds the error codes of a response, wherever its API has them. */
import type { AnyApi, ResponseDraft } from '../protocol/api';
import type { Fetch } from '../protocol/apis/fetch';
import type { Heartbeat } from '../protocol/apis/heartbeat';
import type { OffsetCommit } from '../protocol/apis/offset-commit';
import type { Produce } from '../protocol/apis/produce';
import { decodeResponse } from '../protocol/codec/codec';
import { Reader } from '../protocol/codec/reader';
import { Errors } from '../protocol/errors';
import { readResponseHeader } from '../protocol/header';
import { isPresent, type Shape } from '../protocol/schema';
import { EncodedResponse } from './forwarding/encoded-response';

type Struct = Readonly<Record<string, unknown>>;

export interface FirstError {
  readonly code: number;
  /** The part of the response that names the topic, if the error belongs to one. */
  readonly topic: Struct | undefined;
}

/** Where a struct has error codes. Every response is searched, so the search skips the rest. */
interface ErrorFields {
  readonly codeField: string | undefined;
  /** ShareFetch has a second code in each partition, for the acknowledgements. */
  readonly hasAcknowledgeCode: boolean;
  readonly isTopic: boolean;
  readonly arrays: readonly { readonly field: string; readonly errorFields: ErrorFields }[];
}

/** Decoding a larger response would delay other clients. */
const MAX_DECODED_BYTES = 1024 * 1024;

/** By the key of the API and the version. */
const errorFieldsByApi: (ErrorFields | undefined)[][] = [];

/**
 * Returns the first error, and adds all of them to `counts`. `result` is what a handler has
 * returned. A response of the controller to a forwarded request is only searched up to 1 MiB.
 */
export function findErrors(
  api: AnyApi,
  version: number,
  result: unknown,
  counts?: Map<number, number>,
): FirstError | undefined {
  const response =
    result instanceof EncodedResponse ? decodeForwarded(api, version, result) : result;
  if (response === undefined || isFreeOfErrors(api, response)) return undefined;
  errorFieldsByApi[api.key] ??= [];
  const ofApi = errorFieldsByApi[api.key] as ErrorFields[];
  ofApi[version] ??= errorFieldsOf(api.response.shape, version);
  return search(response as Struct, ofApi[version], undefined, counts);
}

/** A shortcut for the most frequent responses, because `search` finds their fields by name. */
function isFreeOfErrors({ name }: AnyApi, response: unknown): boolean {
  if (name === 'Fetch') {
    const { errorCode, responses } = response as ResponseDraft<typeof Fetch>;
    return !errorCode && responses.every(({ partitions }) => partitions.every(hasNoError));
  }
  if (name === 'Produce') {
    const { responses } = response as ResponseDraft<typeof Produce>;
    return responses.every(({ partitionResponses }) => partitionResponses.every(hasNoError));
  }
  if (name === 'OffsetCommit') {
    const { topics } = response as ResponseDraft<typeof OffsetCommit>;
    return topics.every(({ partitions }) => partitions.every(hasNoError));
  }
  return name === 'Heartbeat' && hasNoError(response as ResponseDraft<typeof Heartbeat>);
}

const hasNoError = ({ errorCode }: { readonly errorCode?: number | undefined }): boolean =>
  !errorCode;

function search(
  struct: Struct,
  { codeField, hasAcknowledgeCode, isTopic, arrays }: ErrorFields,
  outerTopic: Struct | undefined,
  counts: Map<number, number> | undefined,
): FirstError | undefined {
  const topic = isTopic ? struct : outerTopic;
  let code = codeField === undefined ? undefined : (struct[codeField] as number | undefined);
  if (hasAcknowledgeCode) code ||= struct.acknowledgeErrorCode as number | undefined;
  let first: FirstError | undefined;
  if (code !== undefined && code !== Errors.NONE) {
    counts?.set(code, (counts.get(code) ?? 0) + 1);
    first = { code, topic };
  }
  for (const { field, errorFields } of arrays) {
    const items = struct[field];
    if (!Array.isArray(items)) continue;
    for (const item of items) {
      const error = search(item, errorFields, topic, counts);
      first ??= error;
    }
  }
  return first;
}

function errorFieldsOf(shape: Shape, version: number, arrayName = ''): ErrorFields {
  const fields = Object.entries(shape).filter(([, { spec }]) => isPresent(spec, version));
  return {
    codeField: fields.find(([name]) => name === 'errorCode' || name === 'partitionErrorCode')?.[0],
    hasAcknowledgeCode: 'acknowledgeErrorCode' in shape,
    isTopic: ['topics', 'responses', 'resultsByTopicV3AndBelow'].includes(arrayName),
    arrays: fields.flatMap(([field, { spec }]) => {
      const { type } = spec;
      if (type.kind !== 'array' || type.element.kind !== 'struct') return [];
      const errorFields = errorFieldsOf(type.element.shape, version, field);
      return errorFields.codeField === undefined && errorFields.arrays.length === 0
        ? []
        : { field, errorFields };
    }),
  };
}

export function decodeForwarded(api: AnyApi, version: number, { bytes }: EncodedResponse): unknown {
  // The other encoded responses are bare messages of SASL.
  if (!api.isForwardable || bytes.length > MAX_DECODED_BYTES) return undefined;
  const reader = new Reader(bytes);
  readResponseHeader(reader, api, version);
  return decodeResponse(api, version, reader);
}
