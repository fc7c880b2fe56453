/**
 * Fetch 0–3: these consumers do not know record batches. The broker fetches batches for them as
 * usual, and converts these to messages on the worker thread.
 */
import { ZERO_UUID } from '../../../base/ids';
import { Mutex } from '../../../base/mutex';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import type { Fetch } from '../../../protocol/apis/fetch';
import { Errors } from '../../../protocol/errors';
import { downConvertTask } from '../../../protocol/records/message-set';
import { NO_BYTES } from '../../../protocol/schema';
import type { FileSlice } from '../../../storage/segment/data-file';
import { CloseConnection } from '../../close-connection';
import type { RequestContext } from '../../context';
import type { Services } from '../../services';

type Request = RequestOf<typeof Fetch>;
type Response = ResponseDraft<typeof Fetch>;
type PartitionResponse = NonNullable<Response['responses']>[number]['partitions'][number];
type PendingPartition = Request['topics'][number]['partitions'][number];

/** Unlike batches, messages are in memory until they are sent. So the responses are smaller. */
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
const MAX_PARTITION_BYTES = 1024 * 1024;
/**
 * While the responses of all clients take more memory, partitions stay empty, and their clients
 * fetch again. That lasts only seconds, because the server closes clients that do not read.
 */
const MAX_TOTAL_BYTES = 128 * 1024 * 1024;

/** A node's conversions run one at a time, so each sees how much memory the others use. */
interface Running {
  readonly conversions: Set<Conversion>;
  readonly mutex: Mutex;
}

const runningOn = new WeakMap<Services, Running>();

/** `fetchBatches` handles a request as for a newer client. */
export async function fetchMessages(
  request: Request,
  context: RequestContext,
  services: Services,
  fetchBatches: (request: Request) => Response | Promise<Response>,
): Promise<Response> {
  const running = runningOn.get(services) ?? { conversions: new Set(), mutex: new Mutex() };
  runningOn.set(services, running);
  const conversion = new Conversion(request, context, services, running);
  running.conversions.add(conversion);
  try {
    return await fetchAndConvert(request, conversion, services, fetchBatches);
  } finally {
    running.conversions.delete(conversion);
  }
}

async function fetchAndConvert(
  request: Request,
  conversion: Conversion,
  { clock }: Services,
  fetchBatches: (request: Request) => Response | Promise<Response>,
): Promise<Response> {
  const untilMs = clock.monotonicMs() + request.maxWaitMs;
  for (;;) {
    const maxWaitMs = conversion.hasResult ? 0 : Math.ceil(untilMs - clock.monotonicMs());
    const batches = await fetchBatches({ ...request, topics: conversion.topics, maxWaitMs });
    const slices = (batches.responses ?? []).flatMap(({ partitions }) =>
      partitions.flatMap((partition) => sliceOf(partition) ?? []),
    );
    try {
      const response = await conversion.convert(batches);
      // If the batches were only transaction markers, or empty after compaction, the client cannot
      // learn that it has to skip them. So the broker keeps reading.
      if (!conversion.hasSkipped) return response;
    } finally {
      for (const slice of slices) slice.release();
    }
  }
}

class Conversion {
  /** The response has a message or an error, so it must not wait any longer. */
  hasResult = false;
  /** In the last call of `convert`, a partition had only batches without messages. */
  hasSkipped = false;
  /** The response so far, by topic and partition. */
  readonly #converted = new Map<string, Map<number, PartitionResponse>>();
  /** Partitions without a result. Their fetch offsets advance past batches without messages. */
  readonly #wanted = new Map<string, Map<number, PendingPartition>>();
  readonly #maxBytes: number;
  #sizeInBytes = 0;

  constructor(
    { topics, maxBytes }: Request,
    private readonly context: RequestContext,
    private readonly services: Services,
    private readonly running: Running,
  ) {
    this.#maxBytes = Math.min(maxBytes, MAX_RESPONSE_BYTES);
    // Old clients always list their partitions in the same order, so each needs its own share.
    const count = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
    const share = Math.min(MAX_PARTITION_BYTES, Math.ceil(MAX_RESPONSE_BYTES / count));
    for (const { topic, partitions } of topics) {
      const ofTopic = this.#wanted.get(topic) ?? new Map<number, PendingPartition>();
      this.#wanted.set(topic, ofTopic);
      for (const wanted of partitions) {
        const partitionMaxBytes = Math.min(wanted.partitionMaxBytes, share);
        ofTopic.set(wanted.partition, { ...wanted, partitionMaxBytes });
      }
    }
  }

  /** What to fetch next. */
  get topics(): Request['topics'] {
    return Array.from(this.#wanted, ([topic, ofTopic]) => ({
      topic,
      topicId: ZERO_UUID,
      partitions: [...ofTopic.values()],
    }));
  }

  async convert(batches: Response): Promise<Response> {
    this.hasSkipped = false;
    for (const { topic = '', partitions } of batches.responses ?? []) {
      const ofTopic = this.#converted.get(topic) ?? new Map<number, PartitionResponse>();
      this.#converted.set(topic, ofTopic);
      for (const each of partitions) {
        const convert = () => this.#convert(topic, each);
        const converted = await (sliceOf(each) ? this.running.mutex.run(convert) : convert());
        ofTopic.set(each.partitionIndex, converted);
      }
    }
    const responses = Array.from(this.#converted, ([topic, ofTopic]) => ({
      topic,
      partitions: [...ofTopic.values()],
    }));
    return { ...batches, responses };
  }

  async #convert(topic: string, response: PartitionResponse): Promise<PartitionResponse> {
    const { replicas, offload } = this.services;
    const { partitionIndex } = response;
    if (response.errorCode !== Errors.NONE) return response;
    const empty = { ...response, records: NO_BYTES };
    if (replicas.get(topic, partitionIndex)?.settings.isDownConversionEnabled === false) {
      const reason = 'message.downconversion.enable is false: update the client';
      return this.#fail(topic, empty, Errors.UNSUPPORTED_VERSION, reason);
    }
    const slice = sliceOf(response);
    const wanted = this.#wanted.get(topic)?.get(partitionIndex);
    const isFirst = this.#sizeInBytes === 0;
    const remainingBytes = this.#maxBytes - this.#sizeInBytes;
    if (slice === undefined || wanted === undefined) return empty;
    if ((remainingBytes <= 0 && !isFirst) || this.#exceedsMemoryLimit()) return empty;
    const { messageSet, nextOffset, problem } = await offload.run(downConvertTask, {
      batches: readSlice(slice),
      magic: this.context.apiVersion < 2 ? 0 : 1,
      fetchOffset: Number(wanted.fetchOffset),
      maxBytes: Math.min(wanted.partitionMaxBytes, remainingBytes),
    });
    if (messageSet.length > remainingBytes && !isFirst) return empty;
    if (messageSet.length > 0) {
      this.#finish(topic, partitionIndex);
      this.#sizeInBytes += messageSet.length;
      return { ...response, records: messageSet };
    }
    if (problem !== undefined || nextOffset <= wanted.fetchOffset) {
      // Also for zstd, because these clients do not know UNSUPPORTED_COMPRESSION_TYPE.
      return this.#fail(topic, empty, Errors.CORRUPT_MESSAGE, problem ?? 'the log is corrupt');
    }
    this.#wanted.get(topic)?.set(partitionIndex, { ...wanted, fetchOffset: BigInt(nextOffset) });
    this.hasSkipped = true;
    return empty;
  }

  #exceedsMemoryLimit(): boolean {
    let bytes = this.services.unsentBytes();
    for (const conversion of this.running.conversions) bytes += conversion.#sizeInBytes;
    return bytes > MAX_TOTAL_BYTES;
  }

  #finish(topic: string, partition: number): void {
    this.hasResult = true;
    this.#wanted.get(topic)?.delete(partition);
  }

  #fail(topic: string, empty: PartitionResponse, errorCode: number, reason: string) {
    const { session, clientId } = this.context;
    const fields = {
      ...session.logFields,
      clientId,
      topic,
      partition: empty.partitionIndex,
      reason,
    };
    this.services.logger.recurring('warn', 'an old client cannot read records', fields, topic);
    this.#finish(topic, empty.partitionIndex);
    return { ...empty, errorCode };
  }
}

const sliceOf = ({ records }: PartitionResponse): FileSlice | undefined =>
  records && 'release' in records ? (records as FileSlice) : undefined;

function readSlice({ file, position, length }: FileSlice): Buffer {
  const bytes = Buffer.allocUnsafeSlow(length);
  let readBytes: number;
  try {
    readBytes = file.read(bytes, 0, length, position);
  } catch (error) {
    throw new CloseConnection('the log could not be read', { fields: { error } });
  }
  if (readBytes < length) throw new CloseConnection('the log was truncated while it was read');
  return bytes;
}
