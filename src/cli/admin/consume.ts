/** `ottla consume`: prints the messages of a topic, one per line. */

import { consume } from '../../admin/consumer';
import { headersByName } from '../../admin/message-json';
import type { Message } from '../../admin/messages';
import { printError } from '../../command/output';
import { optionalNumber } from '../../command/values';
import { prepareZstd } from '../../protocol/records/compression/zstd';
import { NO_BYTES } from '../../protocol/schema';
import { type AdminCommand, cell, flag, POSITIONS, positionOf, text, timeOf } from './command';

const sharing = (): typeof import('./consume-shared') => require('./consume-shared');

interface ConsumeArgs {
  topic: string;
  shareGroup?: string;
  from?: string;
  follow?: boolean;
  partition?: string;
  max?: string;
  uncommitted?: boolean;
  table?: boolean;
  encoding?: BufferEncoding;
}

/** Only a share group counts deliveries. */
type Printed = Message & { readonly deliveryCount?: number };

const NEWLINE = Buffer.from('\n');
/** The widths are fixed, because later rows are not known yet. */
const COLUMNS = { PARTITION: 9, OFFSET: 8, TIME: 24, KEY: 12, VALUE: 0 };

export const CONSUME: AdminCommand<ConsumeArgs> = {
  usage: 'consume <topic>',
  describe: 'print the messages of a topic',
  options: {
    'share-group': text('take the messages from this share group (a queue), and accept them'),
    from: text(`${POSITIONS}; earliest by default`),
    follow: { ...flag('wait for new messages instead of stopping at the end'), alias: 'f' },
    partition: { ...text('only this partition'), alias: 'p' },
    max: { ...text('stop after this many messages'), alias: ['n', 'max-messages'] },
    uncommitted: flag('also print messages of open and aborted transactions'),
    table: { ...flag('also print partition, offset, time and key'), conflicts: 'json' },
    encoding: { ...text('of keys, values and headers (utf8)'), choices: ['utf8', 'base64', 'hex'] },
  },
  async run(args, context) {
    const { client, isJson, write } = context;
    const { topic, shareGroup } = args;
    if (shareGroup !== undefined) sharing().checkShareOptions(shareGroup, args);
    let remaining = optionalNumber('--max', args.max, 1) ?? Number.POSITIVE_INFINITY;
    const partition = optionalNumber('--partition', args.partition);
    const from = positionOf('--from', args.from ?? 'earliest');
    const print = (messages: readonly Printed[]) =>
      write(Buffer.concat(messages.flatMap((one) => [lineOf(one, args, isJson), NEWLINE])));
    await prepareZstd();
    if (args.table === true) await write(`${row(Object.keys(COLUMNS))}\n`);
    if (shareGroup !== undefined) {
      const follows = args.follow === true;
      const options = { group: shareGroup, topic, max: remaining, follows, print };
      return sharing().consumeShared(context, options);
    }
    const batches = consume(client, {
      topic,
      partition,
      from,
      follows: args.follow === true,
      isCommitted: args.uncommitted !== true,
      lostPosition: (partition, offset) =>
        printError(`ottla: ${topic}-${partition} has no offset ${offset}: reading from its start.`),
    });
    for await (const messages of batches) {
      await print(messages.slice(0, remaining));
      remaining -= messages.length;
      if (remaining <= 0) return;
    }
  },
};

function lineOf(
  { partition, offset, timestamp, key, value, headers, deliveryCount }: Printed,
  { topic, table, encoding }: ConsumeArgs,
  isJson: boolean,
): Uint8Array {
  const textOf = (bytes: Buffer | null): string | null => bytes?.toString(encoding) ?? null;
  if (table === true) {
    return Buffer.from(row([partition, offset, timeOf(timestamp), textOf(key), textOf(value)]));
  }
  if (!isJson) return encoding ? Buffer.from(textOf(value) ?? '') : (value ?? NO_BYTES);
  const message = { topic, partition, offset, timestamp, key: textOf(key), value: textOf(value) };
  // Without this, an import would take the digits for the text of the message.
  const note = encoding === 'utf8' ? {} : { encoding };
  return Buffer.from(
    JSON.stringify({ ...message, headers: headersByName(headers, textOf), deliveryCount, ...note }),
  );
}

const row = (values: readonly unknown[]): string =>
  Object.values(COLUMNS)
    .map((width, at) => cell(values[at]).padEnd(width))
    .join('  ');
