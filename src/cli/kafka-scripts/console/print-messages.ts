/**
 * The main loop of `kafka-console-consumer` and `kafka-console-share-consumer`. It makes sure that
 * a message counts as consumed only after it has reached standard output or was skipped on purpose.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Properties } from '../../../settings/settings';
import type { ClusterClient } from '../../../tools/admin/cluster-client';
import { explainClientError } from '../../shared/connect';
import type { Arguments } from '../arguments';
import { ToolError } from '../java-errors';
import type { Terminal, ToolContext, Warn } from '../tool';
import { printDeprecations, readFormatterProperties } from './consumer-options';
import { createFormatter, type Formatter, type PrintableMessage } from './message-formatter';
import { type ClientSyntax, resolveOptionName } from './options';

/** This stays well below the ten seconds after which Docker follows SIGTERM with SIGKILL. */
const CLOSE_TIMEOUT_MS = 5_000;
/** Node.js fires a timer with a longer delay at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;
/** This value turns `--max-messages` off. For `--timeout-ms`, every negative value does. */
const NO_LIMIT = -1;

export type Outcome = 'printed' | 'skipped';

/**
 * Delivers the messages of a consumer. A share consumer acknowledges single messages, so it has
 * `settle` and ignores `commits`. An ordinary consumer commits whole polls.
 */
export interface Reader<Message> {
  /** Waits for messages. Resolves with none only after `stop`. */
  poll(maxMessages: number): Promise<Message[]>;
  /** Records the outcome of a message of the last `poll`, after the output has been written. */
  settle?(message: Message, outcome: Outcome): void;
  /** Ends a pending `poll`. */
  stop(): void;
  /** Leaves the group. `commits` is true only if the last `poll` was processed completely. */
  close(options: { readonly commits: boolean }): Promise<void>;
}

/** The parts in which the two console consumers differ. */
interface ConsoleConsumer<Message> {
  readonly syntax: ClientSyntax;
  readonly properties: Properties;
  /** Whether the tool continues if a message cannot be deserialized. */
  readonly skipsInvalidMessages: boolean;
  /** Creates the reader, which calls `warn` for each failure after which it continues. */
  createReader(client: ClusterClient, warn: Warn): Reader<Message>;
}

interface LoopOptions {
  readonly format: Formatter;
  readonly skipsInvalidMessages: boolean;
  /** Infinity means no limit. */
  readonly maxMessages: number;
  /** How long to wait for the next message. Infinity means forever. */
  readonly timeoutMs: number;
  /** Returns the message for a failed request, or undefined for any other error. */
  explainError(error: unknown): string | undefined;
}

/**
 * Prints messages until a limit, a signal or a failure ends the tool, and resolves with the exit
 * code. As in Kafka, that is 0 even after a timeout or an error response.
 */
export async function printMessages<Message extends PrintableMessage>(
  args: Arguments,
  context: ToolContext,
  consumer: ConsoleConsumer<Message>,
): Promise<number> {
  await printDeprecations(args, consumer.syntax, context.print);
  const format = createFormatter(readFormatterProperties(args));
  const maxMessages = args.getInteger('max-messages') ?? NO_LIMIT;
  const timeoutMs = args.getInteger('timeout-ms') ?? NO_LIMIT;
  const configFile = args.get(resolveOptionName(args, consumer.syntax.configOption));

  const client = context.createClient(consumer.properties);
  const reader = consumer.createReader(client, createWarnOnce(context.warn));

  let exitCode = 0;
  context.onStop((signalExitCode) => {
    exitCode = signalExitCode;
    reader.stop();
  });

  const loop = new PrintLoop(reader, context, {
    format,
    skipsInvalidMessages: consumer.skipsInvalidMessages,
    maxMessages: maxMessages === NO_LIMIT ? Number.POSITIVE_INFINITY : maxMessages,
    timeoutMs: timeoutMs < 0 ? Number.POSITIVE_INFINITY : timeoutMs,
    explainError: (error) => explainClientError(error, client, { commandConfig: configFile }),
  });
  const messageCount = await loop.run();
  context.warn(`Processed a total of ${messageCount} messages`);
  return exitCode;
}

/** A reader retries often, so each of its warnings appears only once. */
function createWarnOnce(warn: Warn): Warn {
  const pastWarnings = new Set<string>();
  return (warning) => {
    if (!pastWarnings.has(warning)) warn(`WARN ${warning}`);
    pastWarnings.add(warning);
  };
}

class PrintLoop<Message extends PrintableMessage> {
  /** While this is true, a commit would skip messages that the user has not seen. */
  #hasUnprintedMessages = false;

  constructor(
    private readonly reader: Reader<Message>,
    private readonly terminal: Terminal,
    private readonly options: LoopOptions,
  ) {}

  /** Runs the loop, closes the reader, and resolves with the number of processed messages. */
  async run(): Promise<number> {
    const { maxMessages } = this.options;
    let messageCount = 0;
    try {
      while (messageCount < maxMessages) {
        const messages = await this.#poll(maxMessages - messageCount);
        if (messages.length === 0) break;

        this.#hasUnprintedMessages = true;
        await this.#printAndSettle(messages);
        messageCount += messages.length;
        // If the pipe has closed, these messages count as processed, but must not be committed.
        if (this.terminal.isOutputClosed()) break;
        this.#hasUnprintedMessages = false;
      }
    } finally {
      await this.#close();
    }
    return messageCount;
  }

  /** Resolves with no messages after a signal, a timeout or a failed request. */
  async #poll(maxMessages: number): Promise<Message[]> {
    const timer = this.#startTimeout();
    try {
      return await this.reader.poll(maxMessages);
    } catch (error) {
      this.#reportOrRethrow(error);
      return [];
    } finally {
      clearTimeout(timer);
    }
  }

  #startTimeout(): NodeJS.Timeout | undefined {
    const { timeoutMs } = this.options;
    if (timeoutMs === Number.POSITIVE_INFINITY) return undefined;

    const onTimeout = (): void => {
      this.terminal.warn(`ERROR no message has arrived for ${timeoutMs} ms (TimeoutException)`);
      this.reader.stop();
    };
    return setTimeout(onTimeout, Math.min(timeoutMs, MAX_TIMER_MS));
  }

  async #printAndSettle(messages: readonly Message[]): Promise<void> {
    const lines: Buffer[] = [];
    const outcomes = new Map<Message, Outcome>();
    try {
      for (const message of messages) {
        const line = this.#formatOrSkip(message);
        if (line !== undefined) lines.push(line);
        outcomes.set(message, line === undefined ? 'skipped' : 'printed');
      }
    } finally {
      // If an invalid message ends the tool, those before it are still printed.
      await this.terminal.write(Buffer.concat(lines));
      if (!this.terminal.isOutputClosed()) {
        for (const [message, outcome] of outcomes) this.reader.settle?.(message, outcome);
      }
    }
  }

  #formatOrSkip(message: Message): Buffer | undefined {
    try {
      return this.options.format(message);
    } catch (error) {
      if (!(error instanceof ToolError && this.options.skipsInvalidMessages)) throw error;
      this.terminal.warn(`ERROR a message is skipped: ${error.message}`);
      return undefined;
    }
  }

  /** Tries to leave the group, which otherwise waits for this member's session to expire. */
  async #close(): Promise<void> {
    try {
      await Promise.race([
        this.reader.close({ commits: !this.#hasUnprintedMessages }),
        sleep(CLOSE_TIMEOUT_MS, undefined, { ref: false }),
      ]);
    } catch (error) {
      this.#reportOrRethrow(error);
    }
  }

  #reportOrRethrow(error: unknown): void {
    const explanation = this.options.explainError(error);
    if (explanation === undefined) throw error;
    this.terminal.warn(`ERROR ${explanation}`);
  }
}
