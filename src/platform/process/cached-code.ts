/**
 * Runs a bundle with code that V8 has compiled before: in an earlier process, or for an earlier
 * test file of this process. See docs/decisions/startup-time.md.
 */
import type * as Fs from 'node:fs';
import type { Context, Script } from 'node:vm';
import { ownSandbox } from '../node-internals';

export interface CacheOptions {
  /** The directory of the bundle, and of its caches. */
  readonly dir: string;
  /** Programs that run the same functions share a name, and with it their caches. */
  readonly name: string;
  /**
   * Called for each cache that is missing or unusable, if the directory is writable. V8 compiles a
   * function on its first call, so a later `save` covers more. It never throws.
   */
  readonly onOutdated: (save: () => void) => void;
  /** Loads packages, and the files of the bundle for which there is no compiled code. */
  readonly require: (name: string) => unknown;
}

/** Each file ends with its hash. V8 itself only checks that cached code is for the same length. */
const HASH_BYTES = 64;
/** A cache has that hash, the CRC-32 of the code, and the code. V8 crashes if code is corrupt. */
const HEADER_BYTES = HASH_BYTES + 4;
const BEFORE = '(function (module, require, __filename, __dirname) {';
const AFTER = '\n})';

interface Loading extends CacheOptions {
  readonly sandbox: Context | undefined;
  readonly fs: ReturnType<typeof realFs>;
  readonly canSave: boolean;
}

/** The real functions, even if a test has mocked the module, or spies on them later. */
function realFs() {
  const fs: typeof Fs = process.getBuiltinModule('node:fs');
  const { accessSync, closeSync, existsSync, fstatSync, openSync, readFileSync, readSync } = fs;
  const { constants, renameSync, statSync, unlinkSync, writeFileSync } = fs;
  const reading = { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync, statSync };
  return { ...reading, accessSync, constants, renameSync, unlinkSync, writeFileSync };
}

/**
 * Returns the exports of `file`, which is relative to the directory. The parts of the bundle that
 * it requires are loaded in the same way. Returns undefined if `require` would be just as fast.
 */
export function loadWithCache(file: string, options: CacheOptions): unknown {
  if (!mayUseCaches()) return undefined;
  const { runInThisContext } = process.getBuiltinModule('node:vm');
  // Jest runs each test file in a context of its own. The library must run there too, or its arrays
  // and errors would not be instances of the test's classes.
  const isInSandbox = runInThisContext('globalThis') !== globalThis;
  const sandbox = isInSandbox ? ownSandbox() : undefined;
  if (isInSandbox && sandbox === undefined) return undefined;
  const fs = realFs();
  const canSave = ifPossible(() => fs.accessSync(options.dir, fs.constants.W_OK)) !== null;
  return load(file, { ...options, sandbox, fs, canSave });
}

/** Node.js finds source maps only for files that it loads itself. */
function mayUseCaches(): boolean {
  const { env, versions, sourceMapsEnabled } = process;
  if (env.NODE_DISABLE_COMPILE_CACHE !== undefined || sourceMapsEnabled) return false;
  return versions.bun === undefined && versions.deno === undefined;
}

function load(file: string, options: Loading): unknown {
  const { dir, name, sandbox, fs, canSave } = options;
  const vm = process.getBuiltinModule('node:vm');
  const filename = process.getBuiltinModule('node:path').join(dir, file);
  const { version, platform, arch } = process;
  const path = `${filename}-${name}-${version}-${platform}-${arch}.cache`;
  const cache = fs.existsSync(path) ? ifPossible(() => readCache(path, filename, fs)) : null;
  // Unlike Jest's way to compile, a script gets the code of an earlier one with the same source.
  if (cache === null && !canSave && sandbox === undefined) return undefined;
  const source = ifPossible(() => readAsFunction(filename, fs));
  if (source === null) return undefined;
  const hash = Buffer.from(source.subarray(-HASH_BYTES - AFTER.length, -AFTER.length));
  const isCurrent = cache?.subarray(0, HASH_BYTES).equals(hash) === true;
  // The build checks that the bundle is ASCII. So this needs no decoding and no copy on the heap.
  const script = new vm.Script(source.toString('latin1'), {
    filename,
    cachedData: isCurrent ? cache.subarray(HEADER_BYTES) : undefined,
  });
  if (canSave && (!isCurrent || script.cachedDataRejected === true)) {
    options.onOutdated(() => save(script, hash, path, filename, fs));
  }
  const requireInBundle = (other: string): unknown =>
    (other.startsWith('./') ? load(other, options) : undefined) ?? options.require(other);
  const run = sandbox === undefined ? script.runInThisContext() : script.runInContext(sandbox);
  const loaded = { exports: {} };
  run(loaded, Object.assign(requireInBundle, options.require), filename, dir);
  return loaded.exports;
}

/** Returns null unless the cache is intact and can be trusted like the code in `filename`. */
function readCache(path: string, filename: string, fs: Loading['fs']): Buffer | null {
  // A link can lead to a directory of another user, and a pipe would block.
  const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = fs.constants;
  const file = fs.openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    if (!isAsSafeAs(fs.statSync(filename), fs.fstatSync(file))) return null;
    const cache = fs.readFileSync(file);
    return cache.readUInt32LE(HASH_BYTES) === crc32(cache.subarray(HEADER_BYTES)) ? cache : null;
  } finally {
    fs.closeSync(file);
  }
}

/** Anyone who can write a cache can run code in this process. */
function isAsSafeAs(code: Fs.Stats, cache: Fs.Stats): boolean {
  const isOwnerTrusted = [code.uid, process.geteuid?.(), 0].includes(cache.uid);
  const allowed = cache.gid === code.gid ? code.mode : code.mode & ~0o020;
  return cache.isFile() && isOwnerTrusted && (cache.mode & ~allowed & 0o222) === 0;
}

/** A broker loads zlib anyway. */
const crc32 = (bytes: Buffer): number => process.getBuiltinModule('node:zlib').crc32(bytes);

/** Reads the file into the middle of the result, because a copy of so many bytes takes 2 ms. */
function readAsFunction(filename: string, fs: Loading['fs']): Buffer | null {
  const file = fs.openSync(filename, 'r');
  try {
    const { size } = fs.fstatSync(file);
    const source = Buffer.allocUnsafe(BEFORE.length + size + AFTER.length);
    source.write(BEFORE);
    source.write(AFTER, BEFORE.length + size);
    return fs.readSync(file, source, BEFORE.length, size, 0) === size ? source : null;
  } finally {
    fs.closeSync(file);
  }
}

/**
 * Many processes and threads may do this at once. On Windows the rename fails while another one
 * reads the file. There is no fsync, because the CRC finds what a power loss has corrupted.
 */
function save(script: Script, hash: Buffer, path: string, filename: string, fs: Loading['fs']) {
  const temporary = `${path}.${process.getBuiltinModule('node:crypto').randomUUID()}.cache`;
  const result = ifPossible(() => {
    const code = script.createCachedData();
    const content = Buffer.concat([hash, Buffer.alloc(HEADER_BYTES - HASH_BYTES), code]);
    content.writeUInt32LE(crc32(code), HASH_BYTES);
    const mode = fs.statSync(filename).mode & 0o644;
    fs.writeFileSync(temporary, content, { flag: 'wx', mode });
    fs.renameSync(temporary, path);
  });
  if (result === null) ifPossible(() => fs.unlinkSync(temporary));
}

/** Returns null if a file operation fails. A test's mock of the file system can throw anything. */
function ifPossible<T>(operation: () => T): T | null {
  try {
    return operation();
  } catch {
    // Without its cache, ottla only starts more slowly.
    return null;
  }
}
