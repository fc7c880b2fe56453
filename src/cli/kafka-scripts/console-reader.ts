/** What `kafka-console-consumer` and `kafka-console-share-consumer` have in common. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../base/system-error';
import { prepareZstd } from '../../protocol/records/compression/zstd';
import type { Properties } from '../../settings/settings';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { explain } from '../shared/connect';
import { type Arguments, string, UsageError } from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import { deprecatedAmong, fileOf, pairsOf, type Renamed } from './console-options';
import { ToolError } from './java-errors';
import { formatterOf, type PrintableMessage } from './message-formatter';
import type { ToolContext } from './tool';

const PROPERTY: Renamed = ['command-property', 'consumer-property'];
const FORMATTER_PROPERTY: Renamed = ['formatter-property', 'property'];

/** Docker kills a container ten seconds after SIGTERM. */
const CLOSE_MS = 5_000;
const MAX_TIMER_MS = 2 ** 31 - 1;

/** Delivers the messages of a consumer. */
export interface Reader<Message> {
  /** Waits for messages, and returns at most `max`. Returns none after `stop`. */
  poll(max: number): Promise<Message[]>;
  /** Records the outcome of a message of the last `poll`, after it has been written. */
  settle?(message: Message, isSkipped: boolean): void;
  stop(): void;
  /** `commits` is false unless all messages of the last `poll` have been written or skipped. */
  close(options: { readonly commits: boolean }): Promise<void>;
}

interface Consumer<Message> {
  readonly properties: Properties;
  /** The old name of `--command-config`, which differs between the two tools. */
  readonly oldConfig: string;
  /** Whether it continues if a message cannot be deserialized. */
  readonly skipsErrors: boolean;
  /** `warn` is for each failure after which the reader continues. */
  open(client: ClusterClient, warn: (message: string) => void): Reader<Message>;
}

export const consumerOptions = (oldConfig: string) => ({
  ...CONNECTION_OPTIONS,
  topic: string('the topic to read'),
  'max-messages': string('stop after this many messages'),
  'timeout-ms': string('stop if no message arrives for this long'),
  'formatter-property': string('what to print, such as print.key=true; can be repeated'),
  'formatter-config': string('a file with such properties'),
  formatter: string('only DefaultMessageFormatter'),
  'key-deserializer': string("one of Kafka's classes for strings, UUIDs and integers"),
  'value-deserializer': string('the same for values'),
  'command-property': string('a client setting, name=value; can be repeated'),
  property: string('the old name of --formatter-property'),
  'consumer-property': string('the old name of --command-property'),
  [oldConfig]: string('the old name of --command-config'),
});

export const consumerProperties = (args: Arguments, clientId: string, oldConfig: string) =>
  new Map([
    ['client.id', clientId],
    ...fileOf(args, 'command-config', oldConfig),
    ...pairsOf(args, PROPERTY),
    ['bootstrap.servers', args.required('bootstrap-server')],
  ]);

export function groupOf(args: Arguments, properties: Properties): string | undefined {
  const named = [args.string('group'), properties.get('group.id')];
  const [group, other] = new Set(named.filter((name) => name !== undefined));
  if (other === undefined) return group;
  throw new UsageError(`--group ${group} contradicts group.id=${other}`);
}

/** As in the originals, the exit code is 0 after a timeout, and after an error response. */
export async function printMessages<Message extends PrintableMessage>(
  args: Arguments,
  { print, write, isOutputClosed, warn, onStop, open }: ToolContext,
  consumer: Consumer<Message>,
): Promise<number> {
  const config: Renamed = ['command-config', consumer.oldConfig];
  for (const [current, old] of deprecatedAmong(args, PROPERTY, config, FORMATTER_PROPERTY)) {
    await print(
      `Option --${old} is deprecated and will be removed in a future version. ` +
        `Use --${current} instead.`,
    );
  }
  const format = formatOf(args, consumer.skipsErrors, warn);
  const [max = -1, timeoutMs = -1] = [args.integer('max-messages'), args.integer('timeout-ms')];
  await prepareZstd();
  const client = open(consumer.properties);
  const told = new Set<string>();
  const reader = consumer.open(client, (message) => {
    if (!told.has(message)) warn(`WARN ${message}`);
    told.add(message);
  });
  const report = (error: unknown): Message[] => {
    const sentence = explain(error, client, { commandConfig: args.among(...config)[0] });
    if (sentence === undefined) throw error;
    warn(`ERROR ${sentence}`);
    return [];
  };
  const limit = max === -1 ? Number.POSITIVE_INFINITY : max;
  let [count, exitCode] = [0, 0];
  onStop((code) => {
    exitCode = code;
    reader.stop();
  });
  const timeOut = (): void => {
    warn(`ERROR no message has arrived for ${timeoutMs} ms (TimeoutException)`);
    reader.stop();
  };
  // Messages that were fetched but not printed must not be committed.
  let isAllPrinted = true;
  try {
    while (count < limit && isAllPrinted) {
      const timer =
        timeoutMs < 0 ? undefined : setTimeout(timeOut, Math.min(timeoutMs, MAX_TIMER_MS));
      const messages = await reader.poll(limit - count).catch(report);
      clearTimeout(timer);
      if (messages.length === 0) break;
      isAllPrinted = false;
      const lines = new Map<Message, Buffer | undefined>();
      try {
        for (const message of messages) lines.set(message, format(message));
      } finally {
        await write(Buffer.concat([...lines.values()].filter((line) => line !== undefined)));
        if (!isOutputClosed?.())
          for (const [message, line] of lines) reader.settle?.(message, !line);
      }
      count += lines.size;
      isAllPrinted = isOutputClosed?.() !== true;
    }
  } finally {
    // A member that does not leave blocks its group until its session expires.
    const closed = reader.close({ commits: isAllPrinted });
    await Promise.race([closed, sleep(CLOSE_MS, null, { ref: false })]).catch(report);
  }
  warn(`Processed a total of ${count} messages`);
  return exitCode;
}

/** The function returns undefined for a message that is skipped. */
function formatOf(args: Arguments, skipsErrors: boolean, warn: ToolContext['warn']) {
  const formatter = args.string('formatter');
  if (formatter !== undefined && !formatter.endsWith('.DefaultMessageFormatter')) {
    throw new UsageError(`ottla does not support the formatter ${formatter}`);
  }
  const deserializers = args
    .among('key-deserializer', 'value-deserializer')
    .map((name) => [name.replace('-', '.'), args.required(name)] as const);
  const format = formatterOf(
    new Map([
      ...fileOf(args, 'formatter-config'),
      ...deserializers,
      ...pairsOf(args, FORMATTER_PROPERTY),
    ]),
  );
  return (message: PrintableMessage): Buffer | undefined => {
    try {
      return format(message);
    } catch (error) {
      if (!(error instanceof ToolError && skipsErrors)) throw error;
      warn(`ERROR a message is skipped: ${errorMessage(error)}`);
      return undefined;
    }
  };
}
