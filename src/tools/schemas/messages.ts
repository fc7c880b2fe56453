/**
 * Decodes the keys and values of messages with their schemas, for the test helpers and the
 * commands. They also use it without a registry, to explain that a record needs one. So at run
 * time, it must import nothing from this directory but `frame.ts`.
 */
import { invariant } from '../../base/invariant';
import { eachInTurns, type StepClock } from '../../base/steps';
import type { NewMessage } from '../admin/messages';
import type { Decoded } from './formats/jobs';
import { type Frame, type Part, parseFrame } from './frame';
import type { RecordCodec, SchemaChoice } from './records';

/** Keys come last, because binary ones can exhaust the codec's limit on unknown ids. */
const DECODING_ORDER = ['value', 'key'] as const;
const CLOSING_BRACE = '}'.charCodeAt(0);

/** The results of decoding a message. It has only the parts that seem to have a schema id. */
export type DecodedParts = { [part in Part]?: Decoded };
/** The schemas with which to encode keys and values. A part without one stays as it is. */
export type SchemaChoices = { readonly [part in Part]?: SchemaChoice | undefined };

type MessageContents = Pick<NewMessage, Part | 'headers'>;

interface WithDecodedParts {
  readonly decoded?: DecodedParts;
}

interface MessageFrame<Message> extends Frame {
  readonly message: Message;
  readonly messageIndex: number;
}

/**
 * Returns the messages, with the field `decoded` added to those that have a schema id. Without a
 * registry, pass a sentence that says so in place of the codec. It becomes the problem of each
 * part with a schema id. A part that looks like a plain JSON object never gets a problem.
 */
export async function decodeWithSchemas<Message extends MessageContents>(
  clock: StepClock,
  codecOrProblem: RecordCodec | string,
  messages: readonly Message[],
): Promise<(Message & WithDecodedParts)[]> {
  const decodedMessages: (Message & WithDecodedParts)[] = [...messages];
  for (const part of DECODING_ORDER) {
    const frames = await collectFrames(clock, decodedMessages, part);
    const results =
      typeof codecOrProblem === 'string'
        ? frames.map(() => ({ problem: codecOrProblem }))
        : await codecOrProblem.decode(frames);

    await eachInTurns(clock, frames.entries(), ([frameIndex, { message, messageIndex }]) => {
      const result = results[frameIndex];
      invariant(result !== undefined, 'the codec has a result for each frame');
      // With the id in a header, the data of a JSON Schema is plain JSON, and needs no registry.
      if ('problem' in result && looksLikeJsonObject(message[part])) return;
      const decoded = { ...message.decoded, [part]: result };
      decodedMessages[messageIndex] = { ...message, decoded };
    });
  }
  return decodedMessages;
}

/** Returns the JSON of a part, or undefined if it has no schema or could not be decoded. */
export function getDecodedJson({ decoded }: WithDecodedParts, part: Part): string | undefined {
  const result = decoded?.[part];
  return result !== undefined && 'json' in result ? result.json : undefined;
}

/** Returns why a part could not be decoded, although it seems to have a schema id. */
export function getDecodingProblem({ decoded }: WithDecodedParts, part: Part): string | undefined {
  const result = decoded?.[part];
  return result !== undefined && 'problem' in result ? result.problem : undefined;
}

async function collectFrames<Message extends MessageContents>(
  clock: StepClock,
  messages: readonly Message[],
  part: Part,
): Promise<MessageFrame<Message>[]> {
  const frames: MessageFrame<Message>[] = [];
  await eachInTurns(clock, messages.entries(), ([messageIndex, message]) => {
    const frame = parseFrame(message[part], message.headers, part);
    if (frame !== undefined) frames.push({ ...frame, message, messageIndex });
  });
  return frames;
}

function looksLikeJsonObject(bytes: Buffer | null): boolean {
  return bytes?.toString('latin1', 0, 2) === '{"' && bytes.at(-1) === CLOSING_BRACE;
}
