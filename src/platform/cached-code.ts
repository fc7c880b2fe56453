/**
 * Runs a bundle with code that V8 has compiled before: in an earlier process, or for an earlier
 * test file of this process. See docs/decisions/startup-time.md.
 */
import type * as Fs from 'node:fs';
import { join } from 'node:path';
import { type Context, isContext, runInThisContext, Script } from 'node:vm';
import { systemErrorCode } from '../base/system-error';

export interface CacheOptions {
  /** The folder of the bundle. Only users who can change the code can change a cache there. */
  readonly folder: string;
  /** Programs that run the same functions share a name, and with it their caches. */
  readonly name: string;
  /** Whether to write the caches that are missing or outdated, if the folder allows it. */
  readonly saves: boolean;
  /** Loads packages, and the files of the bundle for which there is no compiled code. */
  readonly require: (name: string) => unknown;
}

/** Each file ends with its hash. V8 itself only checks that cached code is for the same length. */
const HASH_BYTES = 64;
const BEFORE = '(function (module, require, __filename, __dirname) {';
const AFTER = '\n})';
/** By then V8 has compiled all functions that a start needs. */
const SAVE_AFTER_MS = 1000;

/** The real module, even in a test that has replaced it with a mock. */
const fs = (): typeof Fs => process.getBuiltinModule('node:fs');

/**
 * Returns the exports of `file`, which is relative to the folder. The parts of the bundle that it
 * requires are loaded in the same way. Returns undefined if `require` would be just as fast.
 */
export function loadWithCache(file: string, options: CacheOptions): unknown {
  if (!mayUseCaches()) return undefined;
  const sandbox = findSandbox();
  if (sandbox === undefined && runInThisContext('globalThis') !== globalThis) return undefined;
  const { folder, saves } = options;
  const canSave = saves && ifPossible(() => fs().accessSync(folder, fs().constants.W_OK)) !== null;
  return load(file, { ...options, saves: canSave }, sandbox);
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

function load(file: string, options: CacheOptions, sandbox: Context | undefined): unknown {
  const { folder, name, saves } = options;
  const filename = join(folder, file);
  const { version, platform, arch } = process;
  const path = `${filename}-${name}-${version}-${platform}-${arch}.cache`;
  const cache = fs().existsSync(path) ? ifPossible(() => fs().readFileSync(path)) : null;
  // Unlike Jest's way to compile, a script gets the code of an earlier one with the same source.
  if (cache === null && !saves && sandbox === undefined) return undefined;
  const bundle = ifPossible(() => fs().readFileSync(filename));
  if (bundle === null) return undefined;
  const hash = Buffer.from(bundle.subarray(-HASH_BYTES));
  const isCurrent = cache?.subarray(0, HASH_BYTES).equals(hash) === true;
  // The build checks that the bundle is ASCII. So this needs no decoding and no copy on the heap.
  const source = Buffer.concat([Buffer.from(BEFORE), bundle, Buffer.from(AFTER)]);
  const script = new Script(source.toString('latin1'), {
    filename,
    cachedData: isCurrent ? cache.subarray(HASH_BYTES) : undefined,
  });
  if (saves && (!isCurrent || script.cachedDataRejected === true)) saveLater(script, hash, path);
  const requireInBundle = (other: string): unknown =>
    (other.startsWith('./') ? load(other, options, sandbox) : undefined) ?? options.require(other);
  const run = sandbox === undefined ? script.runInThisContext() : script.runInContext(sandbox);
  const loaded = { exports: {} };
  run(loaded, Object.assign(requireInBundle, options.require), filename, folder);
  return loaded.exports;
}

/** The caches that are waiting to be written. One listener for `exit` serves them all. */
const unsaved = new Set<() => void>();

function saveLater(script: Script, hash: Buffer, path: string): void {
  const save = (): void => {
    unsaved.delete(save);
    if (unsaved.size === 0) process.off('exit', saveAfterSuccess);
    // Other processes must never read an incomplete file, not even after a power loss.
    const temporary = `${path}.${process.pid}.cache`;
    ifPossible(() => {
      const content = Buffer.concat([hash, script.createCachedData()]);
      fs().writeFileSync(temporary, content, { flag: 'wx', flush: true });
      fs().renameSync(temporary, path);
    });
    ifPossible(() => fs().rmSync(temporary));
  };
  if (unsaved.size === 0) process.on('exit', saveAfterSuccess);
  unsaved.add(save);
  setTimeout(save, SAVE_AFTER_MS).unref();
}

function saveAfterSuccess(exitCode: number): void {
  if (exitCode === 0) for (const save of unsaved) save();
}

/** Returns null if a file operation fails. Without its cache, ottla only starts more slowly. */
function ifPossible<T>(operation: () => T): T | null {
  try {
    return operation();
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return null;
  }
}
