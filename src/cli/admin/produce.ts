/** `ottla produce`: writes the arguments, or each line of standard input, as a message. */

import { messageFromJson } from '../../admin/message-json';
import type { NewMessage } from '../../admin/messages';
import { Producer } from '../../admin/producer';
import { errorMessage } from '../../base/system-error';
import { linesOf } from '../../command/input';
import { ExitError, USAGE } from '../../command/output';
import { optionalNumber, settingsOf } from '../../command/values';
import { type AdminCommand, table, text, texts } from './command';

interface ProduceArgs {
  topic: string;
  values?: string[];
  key?: string;
  keySeparator?: string;
  header?: string[];
  partition?: string;
  input?: 'lines' | 'json';
  encoding?: BufferEncoding;
}

export const PRODUCE: AdminCommand<ProduceArgs> = {
  usage: 'produce <topic> [values..]',
  describe: 'write messages: the arguments, or the lines of standard input',
  options: {
    key: { ...text('the key of all messages'), alias: 'k' },
    'key-separator': { ...text('each line is key, separator, value'), conflicts: 'key' },
    header: { ...texts('a header, key=value; can be repeated'), alias: 'H' },
    partition: { ...text('the partition (chosen by the key)'), alias: 'p' },
    input: { ...text('json: lines as from `consume --json` (lines)'), choices: ['lines', 'json'] },
    encoding: { ...text('of the strings in JSON (utf8)'), choices: ['utf8', 'base64', 'hex'] },
  },
  async run(args, { client, input, print }) {
    const { topic, values = [] } = args;
    const parse = parser(args);
    const only = optionalNumber('--partition', args.partition);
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
      for await (const lines of chunks) await producer.send(lines.map(parse));
    } catch (error) {
      // The user has to know what is in the topic before trying again.
      if (producer.written.length > 0) await report();
      throw error;
    }
    await report();
  },
};

function parser(args: ProduceArgs): (line: Buffer) => NewMessage {
  const { keySeparator, input, encoding = 'utf8' } = args;
  const pairs = (args.header ?? []).flatMap((pair) => [...settingsOf([pair], '--header')]);
  const headers = pairs.map(([name, value]) => ({ key: name, value: Buffer.from(value) }));
  const key = args.key === undefined ? null : Buffer.from(args.key);
  let lineNumber = 0;
  return (line) => {
    lineNumber += 1;
    const record = { timestamp: Date.now(), key, value: line, headers };
    try {
      if (input === 'json') return messageFromJson(line.toString(), record, encoding);
      if (keySeparator === undefined) return record;
      const at = line.indexOf(keySeparator);
      if (at < 0) throw new Error(`it does not contain '${keySeparator}'`);
      const value = line.subarray(at + Buffer.byteLength(keySeparator));
      return { ...record, key: line.subarray(0, at), value };
    } catch (error) {
      throw new ExitError(USAGE, `ottla: line ${lineNumber} is invalid: ${errorMessage(error)}.`);
    }
  };
}
