/** The `.log` file of a segment: failed appends, slices, and the limit on open files. */
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { OpenFiles } from '../../../src/storage/files/open-files';
import { DataFile, type FileSlice, takeBytes } from '../../../src/storage/segment/data-file';
import { ReadBuffer } from '../../../src/storage/segment/read-buffer';
import {
  type BackgroundWriteMode,
  BackgroundWrites,
} from '../../../src/storage/segment/write-queue';
import { settled } from '../../support/manual-context';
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

test('segment files take at most half of the descriptors of the process', () => {
  const disk = new FaultyDisk();
  disk.descriptorLimit = 4;
  const openFiles = new OpenFiles(disk, 10);
  for (const path of ['/a', '/b', '/c']) written(path, openFiles);
  expect(disk.openHandles).toBe(2);
});

test('a closed file stays open until its last slice is released, even after closeAll', () => {
  const disk = new FaultyDisk();
  const openFiles = new OpenFiles(disk, 10);
  const file = written('/a', openFiles);
  const slices = [0, 1].map((position) => file.slice(position, 1, new ReadBuffer()));
  expect(() => file.slice(1, 2, new ReadBuffer())).toThrow('within its file');
  file.close();
  const texts = slices.map((slice) => {
    openFiles.closeAll();
    return takeBytes(slice).toString();
  });
  expect([texts, disk.openHandles, file.isClosed]).toEqual([['/', 'a'], 0, true]);
});

test('a truncation first detaches the pages that sockets hold, and ends all slices', () => {
  const disk = memoryDisk();
  const handle = disk.open('/a', 'create');
  const [sendTo, unshare] = [jest.fn(() => 2), jest.fn(() => handle.length())];
  disk.open = () => Object.assign(handle, { sendTo, unshare });
  const file = written('/a', new OpenFiles(disk, 10));
  const slice = file.slice(0, 2, new ReadBuffer());
  file.truncate(2);
  expect(slice.file.sendTo?.(7, 0, 2)).toBe(2);
  file.truncate(1);
  expect([slice.file.sendTo?.(7, 0, 2), takeBytes(slice).length]).toEqual([0, 0]);
  expect([sendTo.mock.calls, unshare.mock.calls]).toEqual([[[7, 0, 2]], [[1]]]);
  expect(unshare).toHaveReturnedWith(2);
});

test('creating, appending and truncating each need a sync that starts after them', async () => {
  const disk = new FaultyDisk();
  const file = DataFile.create('/a', new OpenFiles(disk, 10));
  const running = file.sync();
  void file.append(bytes('ab'));
  await running;
  await file.sync();
  file.truncate(1);
  await file.sync();
  expect(disk.synced).toHaveLength(3);
});

describe('while another thread writes', () => {
  /** The file has `/a`, and the thread is writing `bc`. */
  async function startWriting(mode: BackgroundWriteMode = 'always') {
    const disk = new FaultyDisk();
    disk.prefersBackground = true;
    const background = new BackgroundWrites(mode);
    const openFiles = new OpenFiles(disk, 10);
    const file = written('/a', openFiles);
    const append = (text: string) => file.append(bytes(text), background);
    void append('bc');
    await settled();
    const finishWrite = (): Promise<void> => {
      disk.backgroundWrites.shift()?.();
      return settled();
    };
    const readText = () => disk.readFile('/a').toString();
    return { disk, openFiles, background, file, append, finishWrite, readText };
  }

  test.each<[string, (file: DataFile, length: number) => unknown]>([
    ['a slice', (file, length) => file.slice(1, length, new ReadBuffer())],
    ['a read', (file, length) => file.readAt(Buffer.alloc(2), 0, length, 1)],
  ])('%s completes the file only if it needs the new bytes', async (_, read) => {
    const { disk, file, append, finishWrite, readText } = await startWriting();
    void append('d');
    read(file, 1);
    expect(readText()).toBe('/a');
    read(file, 2);
    expect(readText()).toBe('/abcd');
    expect(() => file.truncate(0)).toThrow('no other thread');
    await finishWrite();
    expect(disk.backgroundWrites).toEqual([]);
  });

  test.each([
    ['always', '/abcd'],
    ['auto', '/abcde'],
  ] as const)(
    'in mode %s, the append after a catch-up leaves %s in the file',
    async (mode, text) => {
      const { file, append, readText } = await startWriting(mode);
      void append('d');
      file.catchUp();
      void append('e');
      expect(readText()).toBe(text);
      file.catchUp();
      expect(readText()).toBe('/abcde');
    },
  );

  test('an append that has no room to wait leaves no hole', async () => {
    const { background, append, readText } = await startWriting();
    expect([1, 2].map((length) => background.hasRoom(length, 2 ** 24 - 1))).toEqual([true, false]);
    jest.spyOn(background.buffers, 'allocatedBytes', 'get').mockReturnValue(2 ** 25 - 1);
    expect([1, 2].map((length) => background.hasRoom(length))).toEqual([true, false]);
    expect([append('de'), readText()]).toEqual([undefined, '/abcde']);
  });

  test('a file with slices that closeAll had to skip can be closed afterwards', async () => {
    const { disk, openFiles, file, finishWrite } = await startWriting();
    file.slice(0, 2, new ReadBuffer());
    openFiles.closeAll();
    await finishWrite();
    openFiles.closeAll();
    expect(disk.openHandles).toBe(0);
  });

  test('closing rejects the waiting appends, and slices stay readable afterwards', async () => {
    const { file, append, finishWrite, readText } = await startWriting();
    const slice = file.slice(0, 2, new ReadBuffer());
    const waiting = append('d');
    file.close();
    await expect(waiting).rejects.toThrow('/a is closed');
    await finishWrite();
    expect([textOf(slice), readText()]).toEqual(['/a', '/abc']);
  });
});
