/**
 * Encodes the keys and values of messages with schemas, for the test helpers and the commands. It
 * is separate from `messages.ts`, which must load without the rest of this directory.
 */
import { ArgumentError } from '../../base/argument-error';
import { invariant } from '../../base/invariant';
import type { NewMessage } from '../admin/messages';
import { RegistryFailure } from './client';
import { SchemaError } from './formats/format';
import { PARTS, type Part } from './frame';
import type { SchemaChoices } from './messages';
import type { RecordCodec, SchemaChoice } from './records';
import { InvalidValueError } from './schema-worker';

/**
 * Returns copies of the messages, in which each part that has a schema in `choices` is converted
 * from JSON to the schema's format. A null key or value stays null.
 *
 * Rejects with an ArgumentError if a part does not fit. `describePart` names that part in the
 * message, as in `the key of line 3`. Rejects with a RegistryFailure if a schema is unusable.
 */
export async function encodeWithSchemas<Message extends Pick<NewMessage, Part>>(
  codec: RecordCodec,
  choices: SchemaChoices,
  messages: readonly Message[],
  describePart: (messageIndex: number, part: Part) => string,
): Promise<Message[]> {
  const encodedMessages = [...messages];
  for (const part of PARTS) {
    const choice = choices[part];
    if (choice === undefined) continue;

    const inputs = encodedMessages
      .map((message, messageIndex) => ({ message, messageIndex }))
      .filter(({ message }) => message[part] !== null);
    const describeInput = (inputIndex: number): string => {
      const input = inputs[inputIndex];
      invariant(input !== undefined, 'the codec rejects only a value that it was given');
      return describePart(input.messageIndex, part);
    };
    const jsonTexts = inputs.map(({ message }) => String(message[part]));
    const outputs = await encodeTexts(codec, choice, jsonTexts, describeInput);

    for (const [inputIndex, { message, messageIndex }] of inputs.entries()) {
      const output = outputs[inputIndex];
      invariant(output !== undefined, 'the codec encodes each value or rejects');
      encodedMessages[messageIndex] = { ...message, [part]: output };
    }
  }
  return encodedMessages;
}

/** Calls the codec, and adds the subject and the rejected input to its errors. */
async function encodeTexts(
  codec: RecordCodec,
  choice: SchemaChoice,
  jsonTexts: readonly string[],
  describeInput: (index: number) => string,
): Promise<Buffer[]> {
  const { subject } = choice;
  try {
    return await codec.encode(choice, jsonTexts);
  } catch (error) {
    if (error instanceof InvalidValueError) {
      const input = describeInput(error.index);
      throw new ArgumentError(`${input} does not fit the schema of ${subject}. ${error.message}`);
    }
    if (error instanceof RegistryFailure || error instanceof SchemaError) {
      throw new RegistryFailure(`Cannot use the schema of ${subject}. ${error.message}`);
    }
    throw error;
  }
}
