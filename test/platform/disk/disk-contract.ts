/** The tests that every implementation of `Disk` must pass. */
import type { Disk } from '../../../src/platform/platform';
import { skipOnWindows } from '../../support/skip';

export interface DiskUnderTest {
  readonly disk: Disk;
  /** An empty directory. */
  readonly root: string;
  /** Waits for the result of an asynchronous call. */
  wait<Value>(promise: Promise<Value>): Promise<Value>;
  close(): void;
}

const testPosixErrors = skipOnWindows('Windows does not have the file errors of POSIX').test;

const text = (value: string): Buffer => Buffer.from(value);

function codeOf(action: () => unknown): unknown {
  try {
    action();
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  }
  return 'none';
}

export function diskContract(name: string, make: () => DiskUnderTest): void {
  describe(name, () => {
    let world: DiskUnderTest;
    let disk: Disk;
    const path = (...names: string[]): string => [world.root, ...names].join('/');
    const put = (file: string, value: string): void => {
      const opened = disk.open(path(file), 'create');
      opened.write([text(value)], 0);
      opened.close();
    };
    const get = (file: string): string => disk.readFile(path(file)).toString();
    const waitedCode = (promise: Promise<unknown>): Promise<unknown> =>
      world.wait(
        promise.then(
          () => 'none',
          (error: NodeJS.ErrnoException) => error.code,
        ),
      );

    beforeEach(() => {
      world = make();
      ({ disk } = world);
    });
    afterEach(() => world.close());

    test('reads the bytes that were written at any position', () => {
      const file = disk.open(path('a'), 'create');
      file.write([text('hello '), text(''), text('world')], 0);
      file.write([text('HE')], 0);
      expect(file.length()).toBe(11);
      const into = Buffer.alloc(8, '.');
      expect(file.read(into, 2, 5, 4)).toBe(5);
      expect(into.toString()).toBe('..o wor.');
      expect(file.read(into, 0, 8, 9)).toBe(2);
      expect(file.read(into, 0, 8, 11)).toBe(0);
      expect(file.read(into, 0, 8, 99)).toBe(0);
      file.close();
      expect(get('a')).toBe('HEllo world');
    });

    test('fills gaps with zeros', () => {
      const file = disk.open(path('a'), 'create');
      file.write([text('x')], 3);
      file.truncate(6);
      file.close();
      expect([...disk.readFile(path('a'))]).toEqual([0, 0, 0, 120, 0, 0]);
    });

    test('truncates a file, and fills it with zeros when it grows again', () => {
      const file = disk.open(path('a'), 'create');
      file.write([text('secret')], 0);
      file.truncate(2);
      file.truncate(6);
      file.close();
      expect([...disk.readFile(path('a'))]).toEqual([115, 101, 0, 0, 0, 0]);
    });

    test('writes many and large buffers in one call', () => {
      const parts = Array.from({ length: 3000 }, (_, at) => Buffer.alloc(at % 700, at));
      const file = disk.open(path('a'), 'create');
      file.write(parts, 5);
      const into = Buffer.alloc(file.length() - 5);
      expect(file.read(into, 0, into.length, 5)).toBe(into.length);
      file.close();
      expect(into.equals(Buffer.concat(parts))).toBe(true);
    });

    test('does not clear an existing file that is opened for writing', () => {
      put('a', 'kept');
      const file = disk.open(path('a'), 'create');
      expect(file.length()).toBe(4);
      file.close();
    });

    test('fails to open a missing file, and to write to a file that is opened for reading', () => {
      expect(codeOf(() => disk.open(path('a'), 'read'))).toBe('ENOENT');
      expect(codeOf(() => disk.open(path('a'), 'write'))).toBe('ENOENT');
      expect(codeOf(() => disk.open(path('no', 'a'), 'create'))).toBe('ENOENT');
      put('a', 'x');
      const file = disk.open(path('a'), 'read');
      expect(codeOf(() => file.write([text('y')], 0))).toBe('EBADF');
      file.close();
      expect(get('a')).toBe('x');
    });

    test('rejects operations on a closed file', () => {
      const file = disk.open(path('a'), 'create');
      file.close();
      file.close();
      expect(() => file.write([text('x')], 0)).toThrow('a closed file must not be used');
      expect(() => file.read(Buffer.alloc(1), 0, 1, 0)).toThrow('a closed file must not be used');
      expect(() => file.length()).toThrow('a closed file must not be used');
      expect(() => file.sync()).toThrow('a closed file must not be used');
    });

    test('lists a directory in the order of names, and marks directories', () => {
      put('b', '');
      put('Z', '');
      put('a', '');
      disk.makeDir(path('c', 'd'));
      expect(disk.list(world.root)).toEqual([
        { name: 'Z', isDir: false },
        { name: 'a', isDir: false },
        { name: 'b', isDir: false },
        { name: 'c', isDir: true },
      ]);
      expect(disk.list(path('c'))).toEqual([{ name: 'd', isDir: true }]);
      expect(codeOf(() => disk.list(path('no')))).toBe('ENOENT');
      expect(codeOf(() => disk.list(path('a')))).toBe('ENOTDIR');
    });

    test('creates directories that may already exist, but fails if there is a file with that name', () => {
      disk.makeDir(path('c', 'd'));
      disk.makeDir(path('c', 'd'));
      put('a', '');
      expect(codeOf(() => disk.makeDir(path('a')))).toBe('EEXIST');
      expect(() => disk.makeDir(path('a', 'b'))).toThrow();
      expect([disk.exists(path('c', 'd')), disk.exists(path('c', 'e'))]).toEqual([true, false]);
    });

    test('renames files over existing ones, and moves directories', () => {
      put('a', 'new');
      put('b', 'old');
      disk.rename(path('a'), path('b'));
      expect(get('b')).toBe('new');
      expect(disk.exists(path('a'))).toBe(false);
      disk.makeDir(path('c', 'd'));
      disk.rename(path('c'), path('e'));
      expect(disk.list(path('e'))).toEqual([{ name: 'd', isDir: true }]);
      expect(codeOf(() => disk.rename(path('no'), path('x')))).toBe('ENOENT');
    });

    testPosixErrors('does not confuse files and directories', () => {
      put('file', '');
      disk.makeDir(path('dir'));
      expect(codeOf(() => disk.makeDir(path('file', 'below')))).toBe('ENOTDIR');
      expect(codeOf(() => disk.rename(path('file'), path('dir')))).toBe('EISDIR');
      expect(codeOf(() => disk.rename(path('dir'), path('file')))).toBe('ENOTDIR');
    });

    test('an open file stays usable after it is removed', () => {
      put('a', 'alive');
      put('b', 'other');
      const file = disk.open(path('a'), 'write');
      disk.remove(path('a'));
      const replaced = disk.open(path('b'), 'read');
      put('c', 'newer');
      disk.rename(path('c'), path('b'));
      const into = Buffer.alloc(5);
      file.write([text('A')], 0);
      file.read(into, 0, 5, 0);
      expect(into.toString()).toBe('Alive');
      replaced.read(into, 0, 5, 0);
      expect(into.toString()).toBe('other');
      file.close();
      replaced.close();
    });

    test('an open file moves with its directory, also during an fsync', async () => {
      disk.makeDir(path('a'));
      const file = disk.open(path('a', 'kept'), 'create');
      const closed = disk.open(path('a', 'closed'), 'create');
      file.write([text('one')], 0);
      const syncs = [file.sync(), file.sync(), closed.sync(), closed.sync()];
      closed.close();
      disk.rename(path('a'), path('b'));
      disk.makeDir(path('a'));
      put('a/kept', 'another file');
      disk.rename(path('b', 'kept'), path('b', 'renamed'));
      file.write([text(' two')], 3);
      disk.rename(path('b'), path('c'));
      file.write([text(' three')], 7);
      await world.wait(Promise.all([...syncs, file.sync()]));
      file.close();
      expect([get('c/renamed'), get('a/kept')]).toEqual(['one two three', 'another file']);
    });

    test('an open file keeps neither its name nor its directory from being used again', () => {
      disk.makeDir(path('a'));
      const files = ['removed', 'kept'].map((name) => {
        put(`a/${name}`, name);
        return disk.open(path('a', name), 'read');
      });
      disk.remove(path('a', 'removed'));
      put('a/removed', 'new');
      disk.rename(path('a'), path('b'));
      disk.removeDir(path('b'));
      const into = Buffer.alloc(9);
      const texts = files.map((file) => into.toString('utf8', 0, file.read(into, 0, 9, 0)));
      for (const file of files) file.close();
      expect(texts).toEqual(['removed', 'kept']);
      expect(disk.list(world.root)).toEqual([]);
    });

    test('resolves a path to a form that it accepts, without `..`', () => {
      put('a', 'here');
      const resolved = disk.resolve(`${world.root}/directory/../a`);
      expect([resolved, `${disk.readFile(resolved)}`]).toEqual([disk.resolve(path('a')), 'here']);
    });

    test('removes files, and directories with their contents', () => {
      put('a', '');
      disk.remove(path('a'));
      expect(codeOf(() => disk.remove(path('a')))).toBe('ENOENT');
      disk.makeDir(path('c', 'd'));
      put('c/d/e', '');
      disk.removeDir(path('c'));
      disk.removeDir(path('c'));
      expect(disk.list(world.root)).toEqual([]);
    });

    test('syncs files and directories, even if they are closed meanwhile', async () => {
      const file = disk.open(path('a'), 'create');
      file.write([text('x')], 0);
      const syncs = [file.sync(), file.sync(), file.sync()];
      file.close();
      await world.wait(Promise.all(syncs));
      await world.wait(disk.syncDir(world.root));
    });

    testPosixErrors('fails to sync a missing directory', async () => {
      // It must reject and not throw, or nobody would wait for the syncs that began before it.
      expect(await waitedCode(disk.syncDir(path('no')))).toBe('ENOENT');
    });

    test('replaces files atomically and in order', async () => {
      const replacing = ['one', 'two, longer', '3'].map((value) =>
        disk.replace(path('a'), text(value)),
      );
      await world.wait(Promise.all(replacing));
      expect(get('a')).toBe('3');
      expect(disk.list(world.root).map(({ name }) => name)).toEqual(['a']);
      expect(await waitedCode(disk.replace(path('no', 'a'), text('x')))).toBe('ENOENT');
      await world.wait(disk.replace(path('a'), text('after a failure')));
      expect(get('a')).toBe('after a failure');
    });

    test('returns the total and usable space for an existing directory', () => {
      const { totalBytes, usableBytes } = disk.space(world.root);
      expect(totalBytes).toBeGreaterThan(0);
      expect(usableBytes).toBeGreaterThan(0);
      expect(usableBytes).toBeLessThanOrEqual(totalBytes);
      expect(codeOf(() => disk.space(path('no-such-directory')))).toBe('ENOENT');
    });

    test('a lock has only one holder', () => {
      const lock = disk.lock(path('.lock'));
      expect(lock?.isEnforced).toBe(true);
      expect(disk.lock(path('.lock'))).toBeUndefined();
      lock?.unlock();
      lock?.unlock();
      const next = disk.lock(path('.lock'));
      expect(next).toBeDefined();
      next?.unlock();
      expect(disk.exists(path('.lock'))).toBe(true);
    });
  });
}
