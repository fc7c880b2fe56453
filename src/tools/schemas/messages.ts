/**
 * Decodes the keys and values of messages, for the test helpers and the commands. A broker without
 * a registry also uses it, to say that it lacks one. So of this module it loads only `frame.ts`.
 */
import { eachInTurns, flatMapping, inTurns, type StepClock } from '../../base/steps';
import type { NewMessage } from '../admin/messages';
import type { Decoded } from './formats/jobs';
import { framed, type Part } from './frame';
import type { RecordCodec, SchemaChoice } from './records';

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

/** Why the part cannot be decoded, if it seems to have a schema id. */
export function problemIn({ decoded }: { readonly decoded?: DecodedParts }, part: Part) {
  const found = decoded?.[part];
  return found !== undefined && 'problem' in found ? found.problem : undefined;
}

/** Adds `decoded` to the messages with a schema id. Without a codec, pass the reason for that. */
export async function decodeWithSchemas<Message extends Contents>(
  clock: StepClock,
  codec: RecordCodec | string,
  messages: readonly Message[],
): Promise<(Message & { decoded?: DecodedParts })[]> {
  const all: (Message & { decoded?: DecodedParts })[] = [...messages];
  // Keys come last, because binary ones can exhaust the codec's limit on unknown ids.
  for (const part of ['value', 'key'] as const) {
    const framing = flatMapping(all.entries(), ([index, message]) => {
      const frame = framed(message[part], message.headers, part);
      return frame === undefined ? [] : [{ ...frame, index, message }];
    });
    const frames = await inTurns(clock, framing);
    const results =
      typeof codec === 'string'
        ? frames.map(() => ({ problem: codec }))
        : await codec.decode(frames);
    await eachInTurns(clock, frames.entries(), ([at, { index, message }]) => {
      const result = results[at] as Decoded;
      if ('problem' in result && isJsonObject(message[part])) return;
      all[index] = { ...message, decoded: { ...message.decoded, [part]: result } };
    });
  }
  return all;
}

/** With the id in a header, the data of a JSON Schema is plain JSON, and needs no registry. */
const isJsonObject = (bytes: Buffer | null): boolean =>
  bytes !== null && bytes.toString('latin1', 0, 2) === '{"' && bytes.at(-1) === 0x7d;
