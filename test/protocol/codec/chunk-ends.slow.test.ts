/** The writer continues in a new chunk when one is full. That can happen within any field. */
import fc from 'fast-check';
import { encodeMessage, writeMessage } from '../../../src/protocol/codec/codec';
import { Writer } from '../../../src/protocol/codec/writer';
import { valuesOf } from '../../support/message-values';
import { ALL_MESSAGES, versionsOf } from '../../support/messages';
import { sampleVariants } from '../../support/variants';

/** Longer samples are mostly long strings, and would take too long. */
const MAX_BYTES = 600;

test('a message has the same bytes, wherever a chunk of the writer ends', () => {
  const wrong = new Set<string>();
  for (const message of ALL_MESSAGES) {
    const version = versionsOf(message).at(-1) as number;
    const values = fc.sample(valuesOf(message, version, { isFull: true }), 3);
    for (const value of sampleVariants(values, 1)) {
      const expected = encodeMessage(message, version, value as never);
      for (let chunkBytes = 1; chunkBytes <= Math.min(expected.length, MAX_BYTES); chunkBytes++) {
        const writer = new Writer(chunkBytes);
        writeMessage(message, version, writer, value as never);
        if (!writer.takeBytes().equals(expected)) wrong.add(message.name);
      }
    }
  }
  expect([...wrong]).toEqual([]);
});
