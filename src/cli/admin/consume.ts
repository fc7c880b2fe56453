/** `ottla consume`: prints the messages of a topic, one per line. */

import { prepareZstd } from '../../protocol/records/compression/zstd';
import { NO_BYTES } from '../../protocol/schema';
import { consume } from '../../tools/admin/consumer';
import { headersByName } from '../../tools/admin/message-json';
import { PARTS } from '../../tools/schemas/frame';
import { jsonIn } from '../../tools/schemas/messages';
import { printError } from '../shared/output';
import { parseOptionalInteger } from '../shared/values';
import {
  type AdminCommand,
  cell,
  flag,
  POSITIONS,
  positionOf,
  string,
  strings,
  timeOf,
} from './command';
import { type DecodedMessage, type FieldArgs, FieldReader } from './consume-fields';
import { REGISTRY_OPTIONS } from './registry';

const sharing = (): typeof import('./consume-share-group') => require('./consume-share-group');

interface ConsumeArgs extends FieldArgs {
  shareGroup?: string;
  from?: string;
  follow?: boolean;
  partition?: string;
  max?: string;
  uncommitted?: boolean;
  table?: boolean;
}

/** Only a share group counts deliveries. */
type Printed = DecodedMessage & { readonly deliveryCount?: number };

const NEWLINE = Buffer.from('\n');
/** The widths are fixed, because later rows are not known yet. */
const COLUMNS = { PARTITION: 9, OFFSET: 8, TIME: 24, KEY: 12, VALUE: 0 };

export const CONSUME: AdminCommand<ConsumeArgs> = {
  usage: 'consume <topic>',
  describe: 'print the messages of a topic',
  options: {
    'share-group': string('consume from this share group (a queue), and accept the messages'),
    from: string(`${POSITIONS}; earliest by default`),
    follow: { ...flag('wait for new messages instead of stopping at the end'), alias: 'f' },
    partition: { ...string('only this partition'), alias: 'p' },
    max: { ...string('stop after this many messages'), alias: ['n', 'max-messages'] },
    uncommitted: flag('also print messages of open and aborted transactions'),
    table: { ...flag('also print partition, offset, time and key'), conflicts: 'json' },
    encoding: {
      ...string('encoding of keys, values and headers (utf8)'),
      choices: ['utf8', 'base64', 'hex'],
    },
    where: {
      ...strings("only messages with this field: 'value.total >= 10'"),
      conflicts: 'share-group',
    },
    search: { ...string('only messages that contain this string'), conflicts: 'share-group' },
    ...REGISTRY_OPTIONS,
  },
  async run(args, context) {
    const { client, isJson, write } = context;
    const { topic, shareGroup } = args;
    if (shareGroup !== undefined) sharing().checkShareOptions(shareGroup, args);
    let remaining = parseOptionalInteger('--max', args.max, 1) ?? Number.POSITIVE_INFINITY;
    const partition = parseOptionalInteger('--partition', args.partition);
    const from = positionOf('--from', args.from ?? 'earliest');
    const fields = new FieldReader(args, client.platform.clock);
    const print = (messages: readonly Printed[]) =>
      write(Buffer.concat(messages.flatMap((one) => [lineOf(one, args, isJson), NEWLINE])));
    await prepareZstd();
    if (args.table === true) await write(`${row(Object.keys(COLUMNS))}\n`);
    if (shareGroup !== undefined) {
      const follows = args.follow === true;
      return sharing().consumeShareGroup(context, {
        group: shareGroup,
        topic,
        max: remaining,
        follows,
        print: async (messages) => print(await fields.select(messages)),
      });
    }
    const batches = consume(client, {
      topic,
      partition,
      from,
      follows: args.follow === true,
      isReadCommitted: args.uncommitted !== true,
      lostPosition: (partition, offset) =>
        printError(`ottla: ${topic}-${partition} has no offset ${offset}: reading from its start.`),
    });
    for await (const batch of batches) {
      const messages = await fields.select(batch);
      await print(messages.slice(0, remaining));
      remaining -= messages.length;
      if (remaining <= 0) return;
    }
    fields.checkComplete();
  },
};

function lineOf(message: Printed, { topic, table, encoding }: ConsumeArgs, isJson: boolean) {
  const { partition, offset, timestamp, key, value, headers, deliveryCount } = message;
  const textOf = (bytes: Buffer | null): string | null => bytes?.toString(encoding) ?? null;
  // With an explicit encoding, print the raw bytes.
  const [keyJson, valueJson] = encoding ? [] : PARTS.map((part) => jsonIn(message, part));
  if (table === true) {
    const strings = [keyJson ?? textOf(key), valueJson ?? textOf(value)];
    return Buffer.from(row([partition, offset, timeOf(timestamp), ...strings]));
  }
  if (!isJson && valueJson !== undefined) return Buffer.from(valueJson);
  if (!isJson) return encoding ? Buffer.from(textOf(value) ?? '') : (value ?? NO_BYTES);
  const place = JSON.stringify({ topic, partition, offset, timestamp });
  const json = (bytes: Buffer | null) => JSON.stringify(textOf(bytes));
  const rest = JSON.stringify({
    headers: headersByName(headers, textOf),
    deliveryCount,
    // Without these, `produce` would mistake base64 or decoded fields for the raw payload.
    encoding: encoding === 'utf8' ? undefined : encoding,
    base64: encoding || !message.decoded ? undefined : inBase64(message),
  });
  const content = `"key":${keyJson ?? json(key)},"value":${valueJson ?? json(value)}`;
  return Buffer.from(`${place.slice(0, -1)},${content},${rest.slice(1)}`);
}

function inBase64({ key, value, headers }: Printed) {
  const textOf = (bytes: Buffer | null) => bytes?.toString('base64') ?? null;
  const pairs = headers.map((header) => [header.key, textOf(header.value)]);
  return { key: textOf(key), value: textOf(value), headers: pairs };
}

const row = (values: readonly unknown[]): string =>
  Object.values(COLUMNS)
    .map((width, at) => cell(values[at]).padEnd(width))
    .join('  ');
