/** `ottla produce`: writes the arguments, or each line of standard input, as a message. */

import { ArgumentError } from '../../base/argument-error';
import { jsonAt } from '../../base/json-tokens';
import { errorMessage } from '../../base/system-error';
import { messageFromJson } from '../../tools/admin/message-json';
import type { NewMessage } from '../../tools/admin/messages';
import { Producer } from '../../tools/admin/producer';
import { encodeWithSchemas } from '../../tools/schemas/encode-messages';
import { PARTS, schemaHeaderOf } from '../../tools/schemas/frame';
import type { SchemaChoices } from '../../tools/schemas/messages';
import { linesOf } from '../shared/input';
import { ExitError, USAGE } from '../shared/output';
import { parseOptionalInteger, settingsOf } from '../shared/values';
import { type AdminCommand, flag, string, strings, table } from './command';
import { REGISTRY_OPTIONS, type RegistryArgs, requiredRegistry } from './registry';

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

export const PRODUCE: AdminCommand<ProduceArgs> = {
  usage: 'produce <topic> [values..]',
  describe: 'write messages: the arguments, or the lines of standard input',
  options: {
    key: { ...string('the key of all messages'), alias: 'k' },
    'key-separator': { ...string('each line is key, separator, value'), conflicts: 'key' },
    header: { ...strings('a header, key=value; can be repeated'), alias: 'H' },
    partition: { ...string('the partition (chosen by the key)'), alias: 'p' },
    input: {
      ...string('json: lines as from `consume --json` (lines)'),
      choices: ['lines', 'json'],
    },
    encoding: {
      ...string('encoding of the strings in JSON input (utf8)'),
      choices: ['utf8', 'base64', 'hex'],
    },
    schema: flag('encode the values, which are JSON, with the schema of <topic>-value'),
    subject: string('the same with another schema: subject[:version]'),
    message: string('the Protobuf message type (the first)'),
    'key-schema': flag('encode the keys with the schema of <topic>-key'),
    'key-subject': string('as --subject, for the keys'),
    'key-message': string('as --message, for the keys'),
    ...REGISTRY_OPTIONS,
  },
  async run(args, { client, input, print }) {
    const { topic, values = [] } = args;
    const choices = schemaChoices(args);
    const parse = parser(args, choices);
    const encode = encoder(args, choices);
    const only = parseOptionalInteger('--partition', args.partition);
    // Opening can create the topic, so a wrong subject must fail before that.
    await encode([]);
    const producer = await Producer.open(client, topic, { only });
    const report = (): Promise<void> => {
      const rows = producer.written.map((row) => ({ topic, ...row }));
      return print(
        rows,
        table(rows, ['topic', 'partition', 'messages', 'firstOffset', 'lastOffset']),
      );
    };
    const chunks = values.length > 0 ? [values.map((one) => Buffer.from(one))] : linesOf(input());
    try {
      for await (const lines of chunks) await producer.send(await encode(lines.map(parse)));
    } catch (error) {
      // The user must know what was written before retrying.
      if (producer.written.length > 0) await report();
      throw error;
    }
    await report();
  },
};

function schemaChoices(args: ProduceArgs): SchemaChoices {
  const choice = (part: string, isRequested?: boolean, given?: string, message?: string) => {
    if (!isRequested && given === undefined && message === undefined) return undefined;
    const [subject = '', version] = (given ?? `${args.topic}-${part}`).split(/:(?=\d+$)/);
    return { subject, version: parseOptionalInteger('the version', version, 1), message };
  };
  const key = choice('key', args.keySchema, args.keySubject, args.keyMessage);
  const value = choice('value', args.schema, args.subject, args.message);
  if (args.registryUrl && !key && !value && args.input !== 'json') {
    throw new ExitError(USAGE, 'ottla: to encode with the registry, add --schema or --key-schema.');
  }
  return { key, value };
}

function encoder(args: ProduceArgs, choices: SchemaChoices) {
  if (!choices.key && !choices.value) return async (messages: NewMessage[]) => messages;
  const { codec } = requiredRegistry(args);
  let lineCount = 0;
  return async (messages: NewMessage[]) => {
    const nameOf = (index: number, part: string) => `the ${part} of line ${lineCount + index + 1}`;
    const encoded = await encodeWithSchemas(codec, choices, messages, nameOf).catch(
      (error: unknown) => {
        throw error instanceof ArgumentError
          ? new ExitError(USAGE, `ottla: ${error.message}`)
          : error;
      },
    );
    lineCount += messages.length;
    return encoded;
  };
}

/** Converts the parts that a schema will encode to JSON. `line` comes from `--input json`. */
function forSchemas(message: NewMessage, choices: SchemaChoices, line?: string): NewMessage {
  const result = { ...message };
  for (const part of PARTS) {
    if (choices[part] === undefined) continue;
    if (line && JSON.parse(line).encoding)
      throw new Error('it contains raw bytes, which a schema cannot encode');
    // A schema id in a header would override the new id.
    result.headers = result.headers.filter(({ key }) => key !== schemaHeaderOf(part));
    const json = line && [...jsonAt(line, [part])].at(-1)?.text;
    const given = result[part]?.toString();
    if (json) result[part] = json === 'null' ? null : Buffer.from(json);
    // Input that does not look like JSON is a string without quotes.
    else if (given !== undefined && !/^\s*([[{"]|(true|false|null|-?[\d.]+)\s*$)/.test(given)) {
      result[part] = Buffer.from(JSON.stringify(given));
    }
  }
  return result;
}

function parser(args: ProduceArgs, choices: SchemaChoices): (line: Buffer) => NewMessage {
  const { keySeparator, input, encoding = 'utf8' } = args;
  const pairs = (args.header ?? []).flatMap((pair) => [...settingsOf([pair], '--header')]);
  const headers = pairs.map(([name, value]) => ({ key: name, value: Buffer.from(value) }));
  const key = args.key === undefined ? null : Buffer.from(args.key);
  let lineNumber = 0;
  return (line) => {
    lineNumber += 1;
    const record = { timestamp: Date.now(), key, value: line, headers };
    try {
      if (input === 'json') {
        const json = line.toString();
        return forSchemas(messageFromJson(json, record, encoding), choices, json);
      }
      if (keySeparator === undefined) return forSchemas(record, choices);
      const at = line.indexOf(keySeparator);
      if (at < 0) throw new Error(`it does not contain '${keySeparator}'`);
      const value = line.subarray(at + Buffer.byteLength(keySeparator));
      return forSchemas({ ...record, key: line.subarray(0, at), value }, choices);
    } catch (error) {
      throw new ExitError(USAGE, `ottla: line ${lineNumber} is invalid: ${errorMessage(error)}.`);
    }
  };
}
