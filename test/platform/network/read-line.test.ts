/** Reading one line from a stream, with a limit for its length. */
import { PassThrough, Readable } from 'node:stream';
import { readLine } from '../../../src/platform/network/read-line';

function createStream(text: string, chunkBytes: number): Readable {
  const bytes = Buffer.from(text);
  const chunks: Buffer[] = [];
  for (let start = 0; start < bytes.length; start += chunkBytes) {
    chunks.push(bytes.subarray(start, start + chunkBytes));
  }
  return Readable.from(chunks, { objectMode: false });
}

describe.each([1, 3, 100])('with chunks of %i bytes', (chunkBytes) => {
  test('each call returns the next complete line', async () => {
    const input = createStream('grün\n\ntea\nrest', chunkBytes);
    for (const line of ['grün', '', 'tea', undefined, undefined]) {
      expect(await readLine(input, 5)).toBe(line);
    }
  });

  test.each(['grüne', 'grüne\n'])('%j exceeds 5 bytes, and destroys the stream', async (text) => {
    const input = createStream(text, chunkBytes);
    await expect(readLine(input, 5)).rejects.toThrow('a line of over 5 bytes');
    expect(input.destroyed).toBe(true);
  });
});

test('an error of the stream rejects', async () => {
  const input = new PassThrough();
  const line = readLine(input);
  input.destroy(new Error('connection reset'));
  await expect(line).rejects.toThrow('connection reset');
});
