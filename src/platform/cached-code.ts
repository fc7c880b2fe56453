/**
 * Runs a bundle with code that V8 has compiled before: in an earlier process, or for an earlier
 * test file of this process. See docs/decisions/startup-time.md.
 */
import type * as Fs from 'node:fs';
import { join } from 'node:path';
import { type Context, isContext, runInThisContext, Script } from 'node:vm';

export interface CacheOptions {
  /** The folder of the bundle. Only users who can change the code can change a cache there. */
  readonly folder: string;
  /** Programs that run the same functions share a name, and with it their caches. */
  readonly name: string;
  /**
   * Called for each cache that is missing or outdated, if the folder is writable. V8 compiles a
   * function on its first call, so a later `save` covers more. It never throws.
   */
  readonly onOutdated: (save: () => void) => void;
  /** Loads packages, and the files of the bundle for which there is no compiled code. */
  readonly require: (name: string) => unknown;
}

/** Each file ends with its hash. V8 itself only checks that cached code is for the same length. */
const HASH_BYTES = 64;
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
  const { constants, renameSync, unlinkSync, writeFileSync } = fs;
  const reading = { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync };
  return { ...reading, accessSync, constants, renameSync, unlinkSync, writeFileSync };
}

/**
 * Returns the exports of `file`, which is relative to the folder. The parts of the bundle that it
 * requires are loaded in the same way. Returns undefined if `require` would be just as fast.
 */
export function loadWithCache(file: string, options: CacheOptions): unknown {
  if (!mayUseCaches()) return undefined;
  const sandbox = findSandbox();
  if (sandbox === undefined && runInThisContext('globalThis') !== globalThis) return undefined;
  const fs = realFs();
  const canSave = ifPossible(() => fs.accessSync(options.folder, fs.constants.W_OK)) !== null;
  return load(file, { ...options, sandbox, fs, canSave });
}

/** Node.js finds source maps only for files that it loads itself. */
function mayUseCaches(): boolean {
  const { env, versions, sourceMapsEnabled } = process;
  if (env.NODE_DISABLE_COMPILE_CACHE !== undefined || sourceMapsEnabled) return false;
  return versions.bun === undefined && versions.deno === undefined;
}

/**
 * Jest runs each test file in a context of its own. The library must run there too, or its arrays
 * and errors would not be instances of the test's classes. `vm` wants the object from which the
 * context was created, and only a getter of a global gets to see that object.
 */
function findSandbox(): Context | undefined {
  if (runInThisContext('globalThis') === globalThis) return undefined;
  const name = 'ottla sandbox';
  let owner: object = globalThis;
  function get(this: object): void {
    owner = this;
  }
  Reflect.defineProperty(globalThis, name, { get, configurable: true });
  Reflect.get(globalThis, name);
  Reflect.deleteProperty(globalThis, name);
  return isContext(owner) ? owner : undefined;
}

function load(file: string, options: Loading): unknown {
  const { folder, name, sandbox, fs, canSave } = options;
  const filename = join(folder, file);
  const { version, platform, arch } = process;
  const path = `${filename}-${name}-${version}-${platform}-${arch}.cache`;
  const cache = fs.existsSync(path) ? ifPossible(() => fs.readFileSync(path)) : null;
  // Unlike Jest's way to compile, a script gets the code of an earlier one with the same source.
  if (cache === null && !canSave && sandbox === undefined) return undefined;
  const source = ifPossible(() => readAsFunction(filename, fs));
  if (source === null) return undefined;
  const hash = Buffer.from(source.subarray(-HASH_BYTES - AFTER.length, -AFTER.length));
  const isCurrent = cache?.subarray(0, HASH_BYTES).equals(hash) === true;
  // The build checks that the bundle is ASCII. So this needs no decoding and no copy on the heap.
  const script = new Script(source.toString('latin1'), {
    filename,
    cachedData: isCurrent ? cache.subarray(HASH_BYTES) : undefined,
  });
  if (canSave && (!isCurrent || script.cachedDataRejected === true)) {
    options.onOutdated(() => save(script, hash, path, fs));
  }
  const requireInBundle = (other: string): unknown =>
    (other.startsWith('./') ? load(other, options) : undefined) ?? options.require(other);
  const run = sandbox === undefined ? script.runInThisContext() : script.runInContext(sandbox);
  const loaded = { exports: {} };
  run(loaded, Object.assign(requireInBundle, options.require), filename, folder);
  return loaded.exports;
}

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
 * Many processes and threads may do this at once, and none must ever read an incomplete file, not
 * even after a power loss. On Windows the rename fails while another one reads the file.
 */
function save(script: Script, hash: Buffer, path: string, fs: Loading['fs']): void {
  const temporary = `${path}.${process.getBuiltinModule('node:crypto').randomUUID()}.cache`;
  const result = ifPossible(() => {
    const content = Buffer.concat([hash, script.createCachedData()]);
    fs.writeFileSync(temporary, content, { flag: 'wx', flush: true });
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
