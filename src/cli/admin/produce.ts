/** `ottla produce`: writes the arguments, or each line of standard input, as a message. */

import { ArgumentError } from '../../base/argument-error';
import { jsonAt } from '../../base/json-tokens';
import { errorMessage } from '../../base/system-error';
import { parseMessageJson } from '../../tools/admin/message-json';
import type { NewMessage } from '../../tools/admin/messages';
import { Producer } from '../../tools/admin/producer';
import { encodeWithSchemas } from '../../tools/schemas/encode-messages';
import { getSchemaHeaderName, PARTS, type Part } from '../../tools/schemas/frame';
import type { SchemaChoices } from '../../tools/schemas/messages';
import { readLineBatches } from '../shared/input';
import { ExitError, USAGE } from '../shared/output';
import { parseOptionalInteger, parseSettingPairs } from '../shared/values';
import { type AdminCommand, defineFlag, defineList, defineOption, formatTable } from './command';
import { REGISTRY_OPTIONS, type RegistryArgs, requireRegistry } from './registry';

interface ProduceArgs extends RegistryArgs {
  topic: string;
  values?: string[];
  key?: string;
  keySeparator?: string;
  header?: string[];
  partition?: string;
  input?: 'lines' | 'json';
  encoding?: BufferEncoding;
  schema?: boolean;
  subject?: string;
  message?: string;
  keySchema?: boolean;
  keySubject?: string;
  keyMessage?: string;
}

/** Matches the colon in `subject:3`. A subject can contain other colons. */
const VERSION_SEPARATOR = /:(?=\d+$)/;
/** Matches the start of a JSON object, array or string, or a whole literal or number. */
const LOOKS_LIKE_JSON = /^\s*([[{"]|(true|false|null|-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?)\s*$)/;

export const PRODUCE: AdminCommand<ProduceArgs> = {
  usage: 'produce <topic> [values..]',
  describe: 'write messages: the arguments, or the lines of standard input',
  options: {
    key: { ...defineOption('the key of all messages'), alias: 'k' },
    'key-separator': { ...defineOption('each line is key, separator, value'), conflicts: 'key' },
    header: { ...defineList('a header, key=value; can be repeated'), alias: 'H' },
    partition: { ...defineOption('the partition (chosen by the key)'), alias: 'p' },
    input: {
      ...defineOption('plain lines (the default), or JSON as from `consume --json`'),
      choices: ['lines', 'json'],
    },
    encoding: {
      ...defineOption('encoding of the strings in JSON input (utf8)'),
      choices: ['utf8', 'base64', 'hex'],
    },
    schema: defineFlag('encode the values, which are JSON, with the schema of <topic>-value'),
    subject: defineOption('the same with another schema: subject[:version]'),
    message: defineOption('the Protobuf message type (the first)'),
    'key-schema': defineFlag('encode the keys with the schema of <topic>-key'),
    'key-subject': defineOption('as --subject, for the keys'),
    'key-message': defineOption('as --message, for the keys'),
    ...REGISTRY_OPTIONS,
  },
  async run(args, { client, input, print }) {
    const { topic, values = [] } = args;
    checkInputOptions(args);
    const choices = parseSchemaChoices(args);
    const parse = createParser(args, choices);
    const encode = createEncoder(args, choices);
    const partition = parseOptionalInteger('--partition', args.partition);

    // Encoding no messages checks the subjects, before opening the producer can create the topic.
    await encode([]);
    const producer = await Producer.open(client, topic, { onlyPartition: partition });
    const printSummary = (): Promise<void> => {
      const rows = producer.written.map((row) => ({ topic, ...row }));
      return print(
        rows,
        formatTable(rows, ['topic', 'partition', 'messages', 'firstOffset', 'lastOffset']),
      );
    };

    const lineBatches =
      values.length > 0 ? [values.map((value) => Buffer.from(value))] : readLineBatches(input());
    try {
      for await (const lines of lineBatches) {
        const messages = await encode(lines.map(parse));
        await producer.send(messages);
      }
    } catch (error) {
      // The user must know what was written before retrying.
      if (producer.written.length > 0) await printSummary();
      throw error;
    }
    await printSummary();
  },
};

function checkInputOptions({ input, keySeparator, encoding }: ProduceArgs): void {
  if (input === 'json' && keySeparator !== undefined) {
    throw new ExitError(USAGE, 'ottla: remove either --key-separator or --input json.');
  }
  if (input !== 'json' && encoding !== undefined) {
    throw new ExitError(USAGE, 'ottla: --encoding needs --input json.');
  }
}

function parseSchemaChoices(args: ProduceArgs): SchemaChoices {
  const key = parseSchemaChoice(args, 'key');
  const value = parseSchemaChoice(args, 'value');
  if (args.registryUrl && !key && !value && args.input !== 'json') {
    throw new ExitError(USAGE, 'ottla: to encode with the registry, add --schema or --key-schema.');
  }
  return { key, value };
}

/** Returns undefined unless one of the part's three options asks for a schema. */
function parseSchemaChoice(args: ProduceArgs, part: Part): SchemaChoices[Part] {
  const keyOptions = { schema: args.keySchema, subject: args.keySubject, message: args.keyMessage };
  const { schema, subject, message } = part === 'key' ? keyOptions : args;
  if (!schema && subject === undefined && message === undefined) return undefined;

  const subjectAndVersion = subject ?? `${args.topic}-${part}`;
  const [name = '', version] = subjectAndVersion.split(VERSION_SEPARATOR);
  return { subject: name, version: parseOptionalInteger('the version', version, 1), message };
}

/** Returns a function that encodes the next messages. It counts them to name a line in errors. */
function createEncoder(
  args: ProduceArgs,
  choices: SchemaChoices,
): (messages: NewMessage[]) => Promise<NewMessage[]> {
  if (!choices.key && !choices.value) return async (messages) => messages;

  const { codec } = requireRegistry(args);
  let lineCount = 0;
  const describePart = (index: number, part: string) =>
    `the ${part} of line ${lineCount + index + 1}`;
  return async (messages) => {
    try {
      const encodedMessages = await encodeWithSchemas(codec, choices, messages, describePart);
      lineCount += messages.length;
      return encodedMessages;
    } catch (error) {
      if (error instanceof ArgumentError) throw new ExitError(USAGE, `ottla: ${error.message}`);
      throw error;
    }
  };
}

/** Returns a function that parses the next line, or throws an ExitError with the line's number. */
function createParser(args: ProduceArgs, choices: SchemaChoices): (line: Buffer) => NewMessage {
  const { keySeparator, input, encoding = 'utf8' } = args;
  // Each header is parsed on its own, because a name can occur more than once.
  const pairs = (args.header ?? []).flatMap((pair) => [...parseSettingPairs([pair], '--header')]);
  const headers = pairs.map(([name, value]) => ({ key: name, value: Buffer.from(value) }));
  const key = args.key === undefined ? null : Buffer.from(args.key);

  let lineNumber = 0;
  return (line) => {
    lineNumber += 1;
    const message = { timestamp: Date.now(), key, value: line, headers };
    try {
      if (input === 'json') {
        const jsonLine = line.toString();
        const parsedMessage = parseMessageJson(jsonLine, message, { defaultEncoding: encoding });
        if (choices.key || choices.value) checkTextEncoding(jsonLine, encoding);
        return prepareForSchemas(parsedMessage, choices, jsonLine);
      }
      if (keySeparator === undefined) return prepareForSchemas(message, choices);
      return prepareForSchemas({ ...message, ...splitLine(line, keySeparator) }, choices);
    } catch (error) {
      throw new ExitError(USAGE, `ottla: line ${lineNumber} is invalid: ${errorMessage(error)}.`);
    }
  };
}

function splitLine(line: Buffer, separator: string): { key: Buffer; value: Buffer } {
  const keyEnd = line.indexOf(separator);
  if (keyEnd < 0) throw new Error(`it does not contain '${separator}'`);
  const valueStart = keyEnd + Buffer.byteLength(separator);
  return { key: line.subarray(0, keyEnd), value: line.subarray(valueStart) };
}

/** Converts the parts that a schema will encode to JSON. `jsonLine` comes from `--input json`. */
function prepareForSchemas(
  message: NewMessage,
  choices: SchemaChoices,
  jsonLine?: string,
): NewMessage {
  const schemaParts = PARTS.filter((part) => choices[part] !== undefined);
  const result = { ...message };
  for (const part of schemaParts) {
    // A schema id in a header would override the new id.
    result.headers = result.headers.filter(({ key }) => key !== getSchemaHeaderName(part));
    result[part] = toJsonPart(message, part, jsonLine);
  }
  return result;
}

/** The line must have passed `parseMessageJson`, so that it is known to be a JSON object. */
function checkTextEncoding(jsonLine: string, defaultEncoding: BufferEncoding): void {
  const { encoding = defaultEncoding }: { encoding?: unknown } = JSON.parse(jsonLine);
  if (encoding !== 'utf8') throw new Error('it contains raw bytes, which a schema cannot encode');
}

/** Returns the part as JSON. Plain text such as `abc` becomes a JSON string. */
function toJsonPart(
  message: NewMessage,
  part: Part,
  jsonLine: string | undefined,
): NewMessage[Part] {
  // The original text of the member keeps its quotes, and all digits of its numbers.
  // If the member is repeated, the last one counts, as in `JSON.parse`.
  const json = jsonLine && [...jsonAt(jsonLine, [part])].at(-1)?.text;
  if (json) return json === 'null' ? null : Buffer.from(json);

  const text = message[part]?.toString();
  const isUnquotedString = text !== undefined && !LOOKS_LIKE_JSON.test(text);
  return isUnquotedString ? Buffer.from(JSON.stringify(text)) : message[part];
}
