/**
 * `kafka-console-producer` writes each line of standard input to a topic. As in Kafka, it connects
 * with the first message, and a failed write ends it only with `--sync`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { deferred } from '../../../base/deferred';
import { COMPRESSION_TYPES, type CompressionType } from '../../../protocol/records/batch';
import type { Properties } from '../../../settings/settings';
import { isRequestError, NotFoundError } from '../../../tools/admin/cluster-client';
import type { NewMessage } from '../../../tools/admin/messages';
import { Producer } from '../../../tools/admin/producer';
import { readLineBatches } from '../../shared/input';
import {
  type Arguments,
  defineFlag,
  defineOptionalValue,
  defineValue,
  parseSignedInteger,
  UsageError,
} from '../arguments';
import { CONNECTION_OPTIONS, waitForBrokers } from '../connection';
import { readPropertiesOption } from '../properties';
import type { Print, Tool, ToolContext } from '../tool';
import { LineReader } from './line-reader';
import {
  type ClientSyntax,
  findDeprecatedOptions,
  getRenamedPairs,
  type RenamedOption,
  readConsoleProperties,
  warnOfIgnored,
} from './options';

type SendBatch = (messages: readonly NewMessage[]) => Promise<void>;
type WriteLines = (lines: readonly Buffer[]) => Promise<void>;

const SYNTAX: ClientSyntax = {
  defaultClientId: 'console-producer',
  configOption: { name: 'command-config', deprecatedName: 'producer.config' },
  propertyOption: { name: 'command-property', deprecatedName: 'producer-property' },
};
const READER_PROPERTY: RenamedOption = { name: 'reader-property', deprecatedName: 'property' };

/** These tune Java's producer. This one sends at once, retries and waits for all replicas. */
const IGNORED_OPTIONS = [
  'timeout',
  'request-required-acks',
  'request-timeout-ms',
  'message-send-max-retries',
  'retry-backoff-ms',
  'metadata-expiry-ms',
  'max-memory-bytes',
  'socket-buffer-size',
];
/** These change what Java's producer writes, so users get a warning that this one ignores them. */
const IGNORED_PROPERTY_PATTERN = /^(transactional\.id|partitioner\..*|interceptor\.classes)$/;

const DEFAULT_BATCH_BYTES = 16 * 1024;
const DEFAULT_MAX_BLOCK_MS = 60_000;
/** How long to wait for pending writes after a signal. */
const FLUSH_TIMEOUT_MS = 2_000;
/** On a terminal, this precedes each line that the user types. */
const PROMPT = '>';

export const PRODUCER: Tool = {
  summary: 'writes each line of standard input to a topic',
  options: {
    ...CONNECTION_OPTIONS,
    'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], aliases: ['broker-list'] },
    topic: defineValue('the topic to write to'),
    'reader-property': defineValue('how to read a line, such as parse.key=true; can be repeated'),
    'reader-config': defineValue('a file with such properties'),
    'command-property': defineValue('a client setting, name=value; can be repeated'),
    'compression-codec': defineOptionalValue(
      `${COMPRESSION_TYPES.join(', ')}; without a value, gzip`,
    ),
    sync: defineFlag('send one message at a time, and fail with the first that is not written'),
    'batch-size': defineValue('how many bytes to send at a time'),
    'max-block-ms': defineValue(
      `how long to wait for the cluster and the topic (${DEFAULT_MAX_BLOCK_MS})`,
    ),
    property: defineValue('the old name of --reader-property'),
    'producer-property': defineValue('the old name of --command-property'),
    'producer.config': defineValue('the old name of --command-config'),
    ...Object.fromEntries(IGNORED_OPTIONS.map((name) => [name, defineValue('has no effect')])),
  },
  unsupported: ['line-reader', 'max-partition-memory-bytes'],
  async run(args, context) {
    const topic = args.getRequired('topic');
    await printDeprecations(args, context.print);
    const writeLines = await createLineWriter(topic, args, context);

    const input = context.openInput();
    const writeAndPrompt: WriteLines = async (lines) => {
      await writeLines(lines);
      if (input.isTTY) await context.write(PROMPT.repeat(lines.length));
    };
    if (input.isTTY) await context.write(PROMPT);
    return writeUntilStopped(readLineBatches(input), writeAndPrompt, context);
  },
};

async function printDeprecations(args: Arguments, print: Print): Promise<void> {
  const options = [SYNTAX.propertyOption, SYNTAX.configOption, READER_PROPERTY];
  for (const { name, deprecatedName } of findDeprecatedOptions(args, options)) {
    // Shell scripts filter out this line by its words up to "deprecated".
    await print(`Warning: --${deprecatedName} is deprecated. Its new name is --${name}.`);
  }
}

/**
 * Writes until the input ends or a signal arrives, and resolves with the exit code. After a signal,
 * it tries to finish the lines that it has already read.
 */
async function writeUntilStopped(
  input: AsyncIterable<Buffer[]>,
  writeLines: WriteLines,
  { onStop, warn }: ToolContext,
): Promise<number> {
  const signalExitCode = deferred<number>();
  onStop(signalExitCode.resolve);

  let isStopped = false;
  let pendingWrite = Promise.resolve();
  const writeAll = async (): Promise<number> => {
    for await (const lines of input) {
      if (isStopped) break;
      pendingWrite = writeLines(lines);
      await pendingWrite;
    }
    return 0;
  };
  // A signal must not wait for more input. The loop then outlives the race, so the flag ends it.
  const exitCode = await Promise.race([writeAll(), signalExitCode.promise]);
  isStopped = true;

  const timeout = sleep(FLUSH_TIMEOUT_MS, 'timeout', { ref: false });
  const outcome = await Promise.race([pendingWrite, timeout]);
  if (outcome === 'timeout') {
    warn('ERROR stopped before the cluster acknowledged the last messages');
  }
  return exitCode;
}

async function createLineWriter(
  topic: string,
  args: Arguments,
  context: ToolContext,
): Promise<WriteLines> {
  const readerProperties = new Map([
    ...readPropertiesOption(args, 'reader-config'),
    ...getRenamedPairs(args, READER_PROPERTY),
  ]);
  const reader = new LineReader(readerProperties);
  const sendBatch = await createBatchSender(topic, args, context);
  // With a limit of 0, every message is a batch of its own.
  const maxBytes = args.has('sync') ? 0 : (args.getInteger('batch-size') ?? DEFAULT_BATCH_BYTES);

  return async (lines) => {
    const messages: NewMessage[] = [];
    try {
      for (const line of lines) messages.push(reader.read(line.toString()));
    } finally {
      // The lines before an invalid one are still written.
      for (const batch of splitIntoBatches(messages, maxBytes)) await sendBatch(batch);
    }
  };
}

async function createBatchSender(
  topic: string,
  args: Arguments,
  { createClient, warn }: ToolContext,
): Promise<SendBatch> {
  const properties = readProducerProperties(args);
  warnOfIgnored(listIgnoredNames(args, properties), warn);

  const compression = parseCompression(args);
  const client = createClient(properties);
  const openProducer = async (): Promise<Producer> => {
    await waitForBrokers(client, warn);
    return Producer.open(client, topic, { compression, creationTimeoutMs: client.timeoutMs });
  };

  let producer: Producer | undefined;
  return async (messages) => {
    try {
      producer ??= await openProducer();
      await producer.send(messages);
    } catch (error) {
      const isClusterError = isRequestError(error) || error instanceof NotFoundError;
      if (args.has('sync') || !isClusterError) throw error;
      warn(`ERROR ${messages.length} messages may not be in ${topic}: ${error.message}`);
      // The sequence number that the broker expects is now unknown, so the next batch needs a new
      // producer.
      producer = undefined;
    }
  };
}

function listIgnoredNames(args: Arguments, properties: Properties): string[] {
  return [
    ...args.filterPresent(IGNORED_OPTIONS).map((name) => `--${name}`),
    ...[...properties.keys()].filter((name) => IGNORED_PROPERTY_PATTERN.test(name)),
  ];
}

/** The client has only one timeout, which here takes the value of `max.block.ms`. */
function readProducerProperties(args: Arguments): Properties {
  const properties = readConsoleProperties(args, SYNTAX);
  const text = args.get('max-block-ms') ?? properties.get('max.block.ms');
  const maxBlockMs =
    text === undefined ? DEFAULT_MAX_BLOCK_MS : parseSignedInteger('max.block.ms', text.trim());
  properties.set('default.api.timeout.ms', String(maxBlockMs));
  return properties;
}

/** As in Kafka's script, the property `compression.type` has no effect. */
function parseCompression(args: Arguments): CompressionType {
  if (!args.has('compression-codec')) return 'none';

  const name = args.get('compression-codec') || 'gzip';
  const compression = COMPRESSION_TYPES.find((type) => type === name);
  if (compression !== undefined) return compression;
  throw new UsageError(`--compression-codec must be one of ${COMPRESSION_TYPES.join(', ')}`);
}

/** A message above `maxBytes` is alone in its batch, so that no other one fails with it. */
function* splitIntoBatches(
  messages: readonly NewMessage[],
  maxBytes: number,
): Generator<NewMessage[]> {
  let batch: NewMessage[] = [];
  let batchBytes = 0;
  for (const message of messages) {
    // This estimate leaves out the headers. The extra byte makes empty messages count too.
    const messageBytes = 1 + (message.key?.length ?? 0) + (message.value?.length ?? 0);
    if (batch.length > 0 && batchBytes + messageBytes > maxBytes) {
      yield batch;
      batch = [];
      batchBytes = 0;
    }
    batch.push(message);
    batchBytes += messageBytes;
  }
  if (batch.length > 0) yield batch;
}
