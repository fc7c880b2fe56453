import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { OpenFiles } from '../../../src/storage/files/open-files';
import { DataFile } from '../../../src/storage/segment/data-file';
import { ReadBuffer } from '../../../src/storage/segment/read-buffer';

/** The buffer has the bytes from 4096 until `end`. */
function fillBuffer(end = 20_000) {
  const openFiles = new OpenFiles(memoryDisk(), 2);
  const [file, other] = [DataFile.create('/a', openFiles), DataFile.create('/b', openFiles)];
  const contents = Buffer.alloc(20_000, 'abcdefg');
  void file.append(contents);
  const buffer = new ReadBuffer();
  buffer.fill(file, 5000, end);
  return { buffer, file, other, contents };
}

test.each([
  [20_000, 4095, false],
  [20_000, 4096, true],
  [20_000, 12_278, true],
  [20_000, 12_279, false],
  [6000, 5990, true],
  [6000, 5991, false],
])('a buffer that may read until %i has ten bytes at %i: %s', (end, position, isBuffered) => {
  const { buffer, file, contents } = fillBuffer(end);
  const readAt = jest.spyOn(file, 'readAt');
  const into = Buffer.alloc(11);
  expect(buffer.read(file, into, 1, 10, position)).toBe(10);
  expect(into.subarray(1)).toEqual(contents.subarray(position, position + 10));
  expect(readAt).toHaveBeenCalledTimes(isBuffered ? 0 : 1);
});

test('a block is not used for another file, after a truncation, or after a failed read', () => {
  const { buffer, file, other } = fillBuffer();
  expect(buffer.indexOf(other, 5000, 1)).toBe(-1);
  file.truncate(6000);
  expect(buffer.indexOf(file, 5000, 1)).toBe(-1);
  buffer.fill(file, 5000, file.size);
  expect(buffer.indexOf(file, 5000, 1)).not.toBe(-1);
  file.close();
  expect(() => buffer.fill(file, 5000, file.size)).toThrow('closed');
  expect(buffer.indexOf(file, 5000, 1)).toBe(-1);
});

test('consumers that read different files and positions in turn do not displace each other', () => {
  const openFiles = new OpenFiles(memoryDisk(), 4);
  const files = ['/a', '/b', '/c'].map((path) => DataFile.create(path, openFiles));
  for (const file of files) void file.append(Buffer.alloc(20_000, file.path));
  const buffer = new ReadBuffer();
  const places = files.flatMap((file) => [100, 12_200].map((position) => ({ file, position })));
  for (const { file, position } of places) buffer.fill(file, position, file.size);
  for (const { file, position } of places) {
    const at = buffer.indexOf(file, position + 4000, 96);
    expect(buffer.bytes.toString('latin1', at, at + 96)).toBe(file.path.repeat(48));
  }
});
