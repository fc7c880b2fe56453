/** Encodes the keys and values of messages, for the test helpers and the commands. */
import { ArgumentError } from '../../base/argument-error';
import type { NewMessage } from '../admin/messages';
import { RegistryFailure } from './client';
import { SchemaError } from './formats/format';
import { PARTS, type Part } from './frame';
import type { SchemaChoices } from './messages';
import type { RecordCodec } from './records';
import { InvalidValueError } from './schema-worker';

/**
 * Encodes the parts that have a choice, and are JSON so far. Null stays null. Rejects with an
 * ArgumentError if a part does not fit, which starts with `nameOf`, or else with a RegistryFailure.
 */
export async function encodeWithSchemas<Message extends Pick<NewMessage, Part>>(
  codec: RecordCodec,
  choices: SchemaChoices,
  messages: readonly Message[],
  nameOf: (index: number, part: Part) => string,
): Promise<Message[]> {
  const all = [...messages];
  for (const part of PARTS) {
    const choice = choices[part];
    if (choice === undefined) continue;
    const given = [...all.entries()].filter(([, message]) => message[part] !== null);
    const strings = given.map(([, message]) => String(message[part]));
    const results = await codec.encode(choice, strings).catch((error: unknown) => {
      const schema = `the schema of ${choice.subject}`;
      if (error instanceof InvalidValueError) {
        const name = nameOf(given[error.index]?.[0] ?? 0, part);
        throw new ArgumentError(`${name} does not fit ${schema}. ${error.message}`);
      }
      if (!(error instanceof RegistryFailure || error instanceof SchemaError)) throw error;
      throw new RegistryFailure(`Cannot use ${schema}. ${error.message}`);
    });
    for (const [at, [index, message]] of given.entries()) {
      all[index] = { ...message, [part]: results[at] };
    }
  }
  return all;
}
