/** The `.log` file of a segment: failed appends, slices, and the limit on open files. */
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { OpenFiles } from '../../../src/storage/files/open-files';
import { DataFile, type FileSlice } from '../../../src/storage/segment/data-file';
import { ReadBuffer } from '../../../src/storage/segment/read-buffer';
import { FaultyDisk } from '../faulty-disk';

const bytes = (text: string): Buffer => Buffer.from(text);

function textOf(slice: FileSlice): string {
  const into = Buffer.alloc(slice.length);
  return into.toString('utf8', 0, slice.file.read(into, 0, slice.length, slice.position));
}

test('a file is unchanged after a failed write', () => {
  const disk = new FaultyDisk();
  const file = DataFile.create('/a', new OpenFiles(disk, 10));
  void file.append(bytes('sound'));
  disk.writableBytes = 3;
  expect(() => file.append(bytes('broken'))).toThrow('ENOSPC');
  expect(file.size).toBe(5);
  expect(disk.readFile('/a').toString()).toBe('sound');
  disk.writableBytes = 100;
  void file.append(bytes(' again'));
  expect(disk.readFile('/a').toString()).toBe('sound again');
});

test('creating a file removes the contents of an existing one', () => {
  const disk = memoryDisk();
  const openFiles = new OpenFiles(disk, 10);
  void DataFile.create('/a', openFiles).append(bytes('old'));
  expect(DataFile.create('/a', openFiles).size).toBe(0);
  expect(disk.readFile('/a').length).toBe(0);
});

test('a slice stays readable after its file was closed and deleted', () => {
  const disk = new FaultyDisk();
  const file = DataFile.create('/a', new OpenFiles(disk, 10));
  void file.append(bytes('0123456789'));
  const slice = file.slice(2, 5, new ReadBuffer());
  file.close();
  disk.remove('/a');
  expect(textOf(slice)).toBe('23456');
  expect(disk.openHandles).toBe(1);
  slice.release();
  expect(disk.openHandles).toBe(0);
  expect(() => slice.release()).toThrow('released once');
});

function written(path: string, openFiles: OpenFiles): DataFile {
  const file = DataFile.create(path, openFiles);
  void file.append(bytes(path));
  return file;
}

test('the limit on open files holds while slices of all files wait to be sent', () => {
  const disk = new FaultyDisk();
  const openFiles = new OpenFiles(disk, 3);
  const paths = Array.from({ length: 10 }, (_, at) => `/${at}`);
  const slices = paths.map((path) => written(path, openFiles).slice(0, 2, new ReadBuffer()));
  expect(disk.openHandles).toBe(3);
  expect(slices.map(textOf)).toEqual(paths);
  expect(disk.openHandles).toBe(3);
});

test('the least recently used file is closed, and a later sync still covers it', async () => {
  const disk = new FaultyDisk();
  const openFiles = new OpenFiles(disk, 2);
  const [a, b] = [written('/a', openFiles), written('/b', openFiles)];
  void a.append(bytes('more'));
  written('/c', openFiles);
  const open = jest.spyOn(disk, 'open');
  await a.sync();
  await b.sync();
  expect(open.mock.calls).toEqual([['/b', 'write']]);
  expect(disk.synced).toEqual(['/a', '/b']);
});

test.each([true, false])(
  'a slice never reads a newer file at its path (can open: %s)',
  (canOpen) => {
    const disk = new FaultyDisk();
    const openFiles = new OpenFiles(disk, 1);
    const old = written('/a', openFiles);
    const slice = old.slice(0, 2, new ReadBuffer());
    written('/b', openFiles).close();
    disk.openLimit = canOpen ? 10 : 0;
    old.close();
    disk.openLimit = 10;
    disk.rename('/b', '/a');
    written('/c', openFiles);
    if (canOpen) expect(textOf(slice)).toBe('/a');
    else expect(() => textOf(slice)).toThrow('/a is closed');
  },
);

test('a slice moves into a response only if it is in memory and was not truncated', () => {
  const file = DataFile.create('/a', new OpenFiles(memoryDisk(), 10));
  void file.append(bytes('old records'));
  const buffer = new ReadBuffer();
  const [moved, late] = [file.slice(0, 3, buffer), file.slice(0, 3, buffer)];
  const into = bytes('.....');
  expect(moved.moveInto?.(into, 1)).toBe(false);
  buffer.fill(file, 0, file.size);
  expect(moved.moveInto?.(into, 1)).toBe(true);
  expect(() => moved.release()).toThrow('a slice is released once');
  file.truncate(0);
  void file.append(bytes('new records'));
  buffer.fill(file, 0, file.size);
  expect(late.moveInto?.(into, 1)).toBe(false);
  expect(into.toString()).toBe('.old.');
});
