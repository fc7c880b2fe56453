/** `ottla consume`: prints the messages of a topic, one per line. */

import { NO_BYTES } from '../../protocol/schema';
import { toPartitionName } from '../../tools/admin/cluster-client';
import { consume } from '../../tools/admin/consumer';
import { groupHeadersByName } from '../../tools/admin/message-json';
import type { Part } from '../../tools/schemas/frame';
import { getDecodedJson } from '../../tools/schemas/messages';
import { printError } from '../shared/output';
import { parseOptionalInteger } from '../shared/values';
import {
  type AdminCommand,
  alignCells,
  defineFlag,
  defineList,
  defineOption,
  formatCell,
  formatIsoTime,
  POSITIONS,
  parsePosition,
} from './command';
import { type DecodedMessage, type FilterArgs, MessageSelector } from './consume-filter';
import type * as ShareGroups from './consume-share-group';
import { REGISTRY_OPTIONS } from './registry';

/** Loads the share consumer only for `--share-group`, so that other commands start faster. */
const loadShareGroups = (): typeof ShareGroups => require('./consume-share-group');

interface ConsumeArgs extends FilterArgs {
  shareGroup?: string;
  from?: string;
  follow?: boolean;
  partition?: string;
  max?: string;
  uncommitted?: boolean;
  table?: boolean;
}

/** Only a share group counts deliveries. */
type ConsumedMessage = DecodedMessage & { readonly deliveryCount?: number };

const NEWLINE = Buffer.from('\n');
/** The widths are fixed, because later rows are not known yet. The last column is unpadded. */
const COLUMN_WIDTHS = { PARTITION: 9, OFFSET: 8, TIME: 24, KEY: 12, VALUE: 0 };

export const CONSUME: AdminCommand<ConsumeArgs> = {
  usage: 'consume <topic>',
  describe: 'print the messages of a topic',
  options: {
    'share-group': defineOption('consume from this share group (a queue), and accept the messages'),
    from: defineOption(`${POSITIONS}; earliest by default`),
    follow: { ...defineFlag('wait for new messages instead of stopping at the end'), alias: 'f' },
    partition: { ...defineOption('only this partition'), alias: 'p' },
    max: { ...defineOption('stop after this many messages'), alias: ['n', 'max-messages'] },
    uncommitted: defineFlag('also print messages of open and aborted transactions'),
    table: { ...defineFlag('also print partition, offset, time and key'), conflicts: 'json' },
    encoding: {
      ...defineOption('encoding of keys, values and headers (utf8)'),
      choices: ['utf8', 'base64', 'hex'],
    },
    where: {
      ...defineList("only messages with this field: 'value.total >= 10'"),
      conflicts: 'share-group',
    },
    search: { ...defineOption('only messages that contain this string'), conflicts: 'share-group' },
    ...REGISTRY_OPTIONS,
  },
  async run(args, context) {
    const { client, isJson, write } = context;
    const { topic, shareGroup } = args;
    if (shareGroup !== undefined) loadShareGroups().checkShareOptions(shareGroup, args);
    let messagesLeft = parseOptionalInteger('--max', args.max, 1) ?? Number.POSITIVE_INFINITY;
    const partition = parseOptionalInteger('--partition', args.partition);
    const from = parsePosition('--from', args.from ?? 'earliest');
    const follows = args.follow === true;
    const selector = new MessageSelector(args, client.platform.clock);
    const formatLine = (message: ConsumedMessage): Uint8Array => {
      if (args.table) return Buffer.from(formatTableRow(message, args));
      return isJson ? Buffer.from(formatJson(message, args)) : formatValue(message, args);
    };
    const print = (messages: readonly ConsumedMessage[]) =>
      write(Buffer.concat(messages.flatMap((message) => [formatLine(message), NEWLINE])));

    if (args.table) await write(`${formatColumns(Object.keys(COLUMN_WIDTHS))}\n`);
    if (shareGroup !== undefined) {
      return loadShareGroups().consumeShareGroup(context, {
        group: shareGroup,
        topic,
        maxMessages: messagesLeft,
        follows,
        print: async (messages) => print(await selector.select(messages)),
      });
    }

    const batches = consume(client, {
      topic,
      partition,
      from,
      follows,
      isReadCommitted: !args.uncommitted,
      onOffsetOutOfRange: (lostPartition, offset) => {
        const name = toPartitionName({ topic, partition: lostPartition });
        printError(`ottla: ${name} has no offset ${offset}: reading from its start.`);
      },
    });
    for await (const batch of batches) {
      const messages = await selector.select(batch);
      await print(messages.slice(0, messagesLeft));
      messagesLeft -= messages.length;
      // Once `--max` messages are found, it does not matter whether the search has missed others.
      if (messagesLeft <= 0) return;
    }
    selector.checkComplete();
  },
};

/** Without a schema or an encoding, the value's bytes are printed unchanged. */
function formatValue(message: ConsumedMessage, { encoding }: ConsumeArgs): Uint8Array {
  if (encoding) return Buffer.from(toText(message.value, encoding) ?? '');
  const json = getDecodedJson(message, 'value');
  if (json !== undefined) return Buffer.from(json);
  return message.value ?? NO_BYTES;
}

function formatTableRow(message: ConsumedMessage, { encoding }: ConsumeArgs): string {
  const { partition, offset, timestamp } = message;
  const formatPart = (part: Part) =>
    getJsonUnlessRaw(message, part, encoding) ?? toText(message[part], encoding);
  return formatColumns([
    partition,
    offset,
    formatIsoTime(timestamp),
    formatPart('key'),
    formatPart('value'),
  ]);
}

function formatColumns(values: readonly unknown[]): string {
  return alignCells(values.map(formatCell), Object.values(COLUMN_WIDTHS));
}

/** Joins the JSON as text, because parsing the decoded parts would round their 64-bit numbers. */
function formatJson(message: ConsumedMessage, { topic, encoding }: ConsumeArgs): string {
  const { partition, offset, timestamp, headers, deliveryCount } = message;
  const formatPart = (part: Part) =>
    getJsonUnlessRaw(message, part, encoding) ?? JSON.stringify(toText(message[part], encoding));
  const location = formatJsonMembers({ topic, partition, offset, timestamp });
  const details = formatJsonMembers({
    headers: groupHeadersByName(headers, (bytes) => toText(bytes, encoding)),
    deliveryCount,
    // The next two members let `produce --input json` restore the original bytes.
    encoding: encoding === 'utf8' ? undefined : encoding,
    base64: message.decoded && !encoding ? toBase64Parts(message) : undefined,
  });
  return `{${location},"key":${formatPart('key')},"value":${formatPart('value')},${details}}`;
}

/** Returns the JSON of an object without its braces. */
function formatJsonMembers(members: Record<string, unknown>): string {
  return JSON.stringify(members).slice(1, -1);
}

/** An explicit encoding asks for the raw bytes, even if a filter has decoded them. */
function getJsonUnlessRaw(
  message: ConsumedMessage,
  part: Part,
  encoding: BufferEncoding | undefined,
): string | undefined {
  return encoding ? undefined : getDecodedJson(message, part);
}

function toBase64Parts({ key, value, headers }: ConsumedMessage) {
  return {
    key: toText(key, 'base64'),
    value: toText(value, 'base64'),
    headers: headers.map((header) => [header.key, toText(header.value, 'base64')]),
  };
}

function toText(bytes: Buffer | null, encoding: BufferEncoding | undefined): string | null {
  return bytes?.toString(encoding) ?? null;
}
