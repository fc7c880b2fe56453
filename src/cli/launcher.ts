#!/usr/bin/env node
/**
 * The executable `ottla`. It runs the bundle of `main.ts` with compiled code from an earlier start,
 * which halves the time that ottla needs to start. See docs/decisions/startup-time.md.
 */
import { accessSync, constants, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { systemErrorCode } from '../base/system-error';

type Command = typeof import('./main');

/** The two halves of the bundle: see scripts/split-bundle.js. */
const [MAIN, LAZY] = ['./command.js', './command.lazy.js'];
/** Each half ends with its hash. V8 itself only checks that cached code is for the same length. */
const HASH_BYTES = 64;
const BEFORE = Buffer.from('(function (module, require, __filename, __dirname) {');
const AFTER = Buffer.from('\n})');
/** By then V8 has compiled all functions that a start needs. */
const SAVE_AFTER_MS = 1000;

const args = process.argv.slice(2);
// From Node 22.8 on. It also covers packages, but not the functions that V8 compiles on first call.
require('node:module').enableCompileCache?.();
const cacheName = nameOfCache();
const command = load(MAIN) as Command;
// Cached code cannot call import(), so this file does it.
void command.main(args, () => import('yargs'));

/** Commands that run the same code share a cache. Undefined if this run uses none. */
function nameOfCache(): string | undefined {
  const { env, versions, sourceMapsEnabled } = process;
  const [name = ''] = args;
  if (args.includes('--help')) return undefined;
  if (env.NODE_DISABLE_COMPILE_CACHE !== undefined || sourceMapsEnabled) return undefined;
  if (versions.bun !== undefined || versions.deno !== undefined) return undefined;
  if (/^(start|exec|container)$/.test(name)) return name;
  return /^(kafka-.*|z.*|[cd]?ub|rpk)$/.test(name) ? 'tools' : undefined;
}

/**
 * The cache is next to the bundle, so only users who can change the code can change it. In the
 * image, it is written during the build, and containers can only read it.
 */
function load(half: string): unknown {
  if (cacheName === undefined) return require(half);
  const filename = join(__dirname, half);
  const part = half === LAZY ? '-lazy' : '';
  const path = join(__dirname, `${cacheName}${part}-${process.version}-${process.arch}.cache`);
  const cache = ifPossible(() => readFileSync(path));
  const canSave = ifPossible(() => accessSync(__dirname, constants.W_OK)) !== null;
  if (cache === null && !canSave) return require(half);
  const bundle = readFileSync(filename);
  const hash = Buffer.from(bundle.subarray(-HASH_BYTES));
  // The build checks that the bundle is ASCII. So this needs no decoding and no copy on the heap.
  const source = Buffer.concat([BEFORE, bundle, AFTER]).toString('latin1');
  const isCurrent = cache?.subarray(0, HASH_BYTES).equals(hash) === true;
  const script = new Script(source, {
    filename,
    cachedData: isCurrent ? cache.subarray(HASH_BYTES) : undefined,
  });
  if (canSave && (!isCurrent || script.cachedDataRejected === true)) saveLater(script, hash, path);
  const loaded = { exports: {} };
  const requireWithCache = (name: string): unknown => (name === LAZY ? load(name) : require(name));
  script.runInThisContext()(loaded, Object.assign(requireWithCache, require), filename, __dirname);
  return loaded.exports;
}

function saveLater(script: Script, hash: Buffer, path: string): void {
  const save = (): void => {
    process.off('exit', saveAfterSuccess);
    // Other processes must never read an incomplete file, not even after a power loss.
    const temporary = `${path}.${process.pid}.cache`;
    ifPossible(() => {
      writeFileSync(temporary, Buffer.concat([hash, script.createCachedData()]), {
        flag: 'wx',
        flush: true,
      });
      renameSync(temporary, path);
    });
    ifPossible(() => rmSync(temporary));
  };
  const saveAfterSuccess = (exitCode: number): void => {
    if (exitCode === 0) save();
  };
  setTimeout(save, SAVE_AFTER_MS).unref();
  process.on('exit', saveAfterSuccess);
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
