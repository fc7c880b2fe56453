/** Decodes and encodes the keys and values of messages, for the test helpers and the commands. */
import type { NewMessage } from '../admin/messages';
import { ArgumentError } from '../base/argument-error';
import { RegistryFailure } from './client';
import { SchemaError } from './formats/format';
import type { Decoded } from './formats/work';
import { framed } from './frame';
import type { RecordCodec, SchemaChoice } from './records';
import { MisfitValueError } from './schema-work';

export const PARTS = ['key', 'value'] as const;
export type Part = (typeof PARTS)[number];

/** Only a part that seems to have a schema id is in it. */
export type DecodedParts = { [part in Part]?: Decoded };
export type SchemaChoices = { readonly [part in Part]?: SchemaChoice | undefined };

type Contents = Pick<NewMessage, Part | 'headers'>;

/** Undefined if the part has no schema, or cannot be decoded. */
export function jsonIn(
  { decoded }: { readonly decoded?: DecodedParts },
  part: Part,
): string | undefined {
  const found = decoded?.[part];
  return found !== undefined && 'json' in found ? found.json : undefined;
}

/** Adds `decoded` to the messages with a schema id. Without a codec, pass the reason for that. */
export async function withDecoded<Message extends Contents>(
  codec: RecordCodec | string,
  messages: readonly Message[],
): Promise<(Message & { decoded?: DecodedParts })[]> {
  const all: (Message & { decoded?: DecodedParts })[] = [...messages];
  // Keys come last, because binary ones can use up the codec's patience with unknown ids.
  for (const part of ['value', 'key'] as const) {
    const frames = all.flatMap((message, index) => {
      const frame = framed(message[part], message.headers, part);
      return frame === undefined ? [] : { ...frame, index, message };
    });
    const results =
      typeof codec === 'string'
        ? frames.map(() => ({ problem: codec }))
        : await codec.decode(frames);
    for (const [at, { index, message }] of frames.entries()) {
      const result = results[at] as Decoded;
      if ('problem' in result && isJsonObject(message[part])) continue;
      all[index] = { ...message, decoded: { ...message.decoded, [part]: result } };
    }
  }
  return all;
}

/** With the id in a header, the data of a JSON Schema is plain JSON, and needs no registry. */
const isJsonObject = (bytes: Buffer | null): boolean =>
  bytes !== null && bytes.toString('latin1', 0, 2) === '{"' && bytes.at(-1) === 0x7d;

/**
 * Encodes the parts that have a choice, and are JSON so far. Null stays null. Rejects with an
 * ArgumentError if a part does not fit, which starts with `nameOf`, or else with a RegistryFailure.
 */
export async function withEncoded<Message extends Pick<Contents, Part>>(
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
    const texts = given.map(([, message]) => String(message[part]));
    const results = await codec.encode(choice, texts).catch((error: unknown) => {
      const schema = `the schema of ${choice.subject}`;
      if (error instanceof MisfitValueError) {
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
