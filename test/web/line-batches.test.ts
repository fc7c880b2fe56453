import { readLineBatches } from '../../web/views/messages/files/line-batches';

const MIB = 1024 * 1024;

test('lines survive the end of a chunk, and the last one needs no newline', async () => {
  const lines = ['a'.repeat(2 * MIB), 'ä'.repeat(MIB), '', 'last'];
  const batches: string[][] = [];
  for await (const batch of readLineBatches(new Blob([lines.join('\n')]))) batches.push(batch);
  expect(batches.flat()).toEqual(lines);
});

test.each([
  { reason: 'not UTF-8', line: Uint8Array.of(0xff) },
  { reason: 'longer than 3 MiB', line: 'x'.repeat(3 * MIB + 1) },
])('a line that is $reason fails after the lines before it', async ({ reason, line }) => {
  const batches = readLineBatches(new Blob(['first\n', line, '\nlast\n']));
  expect((await batches.next()).value).toEqual(['first']);
  await expect(batches.next()).rejects.toThrow(`Line 2 is invalid: it is ${reason}.`);
});
