/** `kafka-console-producer`: writes each line of standard input as a message. */
import { setTimeout as sleep } from 'node:timers/promises';
import { deferred } from '../../base/deferred';
import { ChannelError } from '../../client/channel';
import { ApiError } from '../../protocol/errors';
import { COMPRESSION_TYPES, type CompressionType } from '../../protocol/records/batch';
import { prepareZstd } from '../../protocol/records/compression/zstd';
import { NotFoundError } from '../../tools/admin/cluster-client';
import type { NewMessage } from '../../tools/admin/messages';
import { Producer } from '../../tools/admin/producer';
import { linesOf } from '../shared/input';
import { type Arguments, flag, integerOf, optionalString, string, UsageError } from './arguments';
import { CONNECTION_OPTIONS, waitForBrokers } from './connection';
import { deprecatedAmong, fileOf, pairsOf, type Renamed, warnOfUnused } from './console-options';
import { LineReader } from './line-reader';
import type { Tool, ToolContext } from './tool';

const PROPERTY: Renamed = ['command-property', 'producer-property'];
const CONFIG: Renamed = ['command-config', 'producer.config'];
const READER_PROPERTY: Renamed = ['reader-property', 'property'];

/** They tune Java's producer. This one sends at once, retries, and waits for all replicas. */
const TUNING = [
  ...['timeout', 'request-required-acks', 'request-timeout-ms', 'message-send-max-retries'],
  ...['retry-backoff-ms', 'metadata-expiry-ms', 'max-memory-bytes', 'socket-buffer-size'],
];
const UNUSED_PROPERTIES = /^(transactional\.id|partitioner\..*|interceptor\.classes)$/;
const DEFAULT_BATCH_BYTES = 16 * 1024;
/** How long to wait for pending writes after a signal. */
const FINISH_MS = 2_000;

export const PRODUCER: Tool = {
  summary: 'writes each line of standard input to a topic',
  options: {
    ...CONNECTION_OPTIONS,
    'bootstrap-server': string(CONNECTION_OPTIONS['bootstrap-server'].describe, 'broker-list'),
    topic: string('the topic to write to'),
    'reader-property': string('how to read a line, such as parse.key=true; can be repeated'),
    'reader-config': string('a file with such properties'),
    'command-property': string('a client setting, name=value; can be repeated'),
    'compression-codec': optionalString(`${COMPRESSION_TYPES.join(', ')}; without a value, gzip`),
    sync: flag('send one message at a time, and fail with the first that is not written'),
    'batch-size': string('how many bytes to send at a time'),
    'max-block-ms': string('how long to wait for the cluster and the topic (60000)'),
    property: string('the old name of --reader-property'),
    'producer-property': string('the old name of --command-property'),
    'producer.config': string('the old name of --command-config'),
    ...Object.fromEntries(TUNING.map((name) => [name, string('has no effect')])),
  },
  unsupported: ['line-reader', 'max-partition-memory-bytes'],
  async run(args, context) {
    const topic = args.required('topic');
    for (const [current, old] of deprecatedAmong(args, PROPERTY, CONFIG, READER_PROPERTY)) {
      await context.print(
        `Warning: --${old} is deprecated and will be removed in a future version. ` +
          `Use --${current} instead.`,
      );
    }
    const reader = new LineReader(
      new Map([...fileOf(args, 'reader-config'), ...pairsOf(args, READER_PROPERTY)]),
    );
    const send = await sender(topic, args, context);
    const maxBytes = args.has('sync') ? 0 : (args.integer('batch-size') ?? DEFAULT_BATCH_BYTES);
    const input = context.input();
    const prompt = (count: number) => input.isTTY && context.write('>'.repeat(count));
    const write = async (lines: readonly Buffer[]): Promise<void> => {
      const messages: NewMessage[] = [];
      try {
        for (const line of lines) messages.push(reader.read(line.toString()));
      } finally {
        // The lines before an invalid one are still written.
        for (const batch of batchesOf(messages, maxBytes)) await send(batch);
      }
      await prompt(lines.length);
    };
    await prompt(1);
    return untilStopped(linesOf(input), write, context);
  },
};

/** Resolves with the exit code. After a signal, it tries to finish the lines that it has read. */
async function untilStopped<T>(
  chunks: AsyncIterable<T>,
  write: (lines: T) => Promise<void>,
  { onStop, warn }: ToolContext,
): Promise<number> {
  const stopped = deferred<number>();
  onStop(stopped.resolve);
  let isStopped = false;
  let writing = Promise.resolve();
  const writeAll = async (): Promise<number> => {
    for await (const lines of chunks) {
      if (isStopped) break;
      writing = write(lines);
      await writing;
    }
    return 0;
  };
  const exitCode = await Promise.race([writeAll(), stopped.promise]);
  isStopped = true;
  const isTooSlow = await Promise.race([writing, sleep(FINISH_MS, true, { ref: false })]);
  if (isTooSlow) warn('ERROR stopped before the cluster acknowledged the last messages');
  return exitCode;
}

/** Like the original, it connects with the first message, and only `--sync` makes it fail. */
async function sender(topic: string, args: Arguments, { open, warn }: ToolContext) {
  const properties = new Map([
    ['client.id', 'console-producer'],
    ...fileOf(args, ...CONFIG),
    ...pairsOf(args, PROPERTY),
    ['bootstrap.servers', args.required('bootstrap-server')],
  ]);
  const maxBlockMs = args.string('max-block-ms') ?? properties.get('max.block.ms') ?? '60000';
  properties.set('default.api.timeout.ms', `${integerOf('max.block.ms', maxBlockMs.trim())}`);
  const unused = [...properties.keys()].filter((name) => UNUSED_PROPERTIES.test(name));
  warnOfUnused([...args.among(...TUNING).map((name) => `--${name}`), ...unused], warn);
  const compression = compressionOf(args);
  if (compression === 'zstd') await prepareZstd();
  const client = open(properties);
  let producer: Producer | undefined;
  return async (messages: readonly NewMessage[]): Promise<void> => {
    try {
      if (producer === undefined) await waitForBrokers(client, 1, warn);
      producer ??= await Producer.open(client, topic, {
        compression,
        creationMs: client.timeoutMs,
      });
      await producer.send(messages);
    } catch (error) {
      const isOfCluster = [ApiError, ChannelError, NotFoundError].some(
        (one) => error instanceof one,
      );
      if (args.has('sync') || !isOfCluster) throw error;
      warn(`ERROR ${messages.length} messages may not be in ${topic}: ${(error as Error).message}`);
      // The sequence number that the broker expects is now unknown.
      producer = undefined;
    }
  };
}

function compressionOf(args: Arguments): CompressionType {
  const name = args.has('compression-codec') ? args.string('compression-codec') || 'gzip' : 'none';
  const type = COMPRESSION_TYPES.find((known) => known === name);
  if (type !== undefined) return type;
  throw new UsageError(`--compression-codec must be one of ${COMPRESSION_TYPES.join(', ')}`);
}

/** A large message is alone in its batch, so that no other one fails with it. */
function* batchesOf(messages: readonly NewMessage[], maxBytes: number): Generator<NewMessage[]> {
  let batch: NewMessage[] = [];
  let bytes = 0;
  for (const message of messages) {
    const size = 1 + (message.key?.length ?? 0) + (message.value?.length ?? 0);
    if (batch.length > 0 && bytes + size > maxBytes) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(message);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
