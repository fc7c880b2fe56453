#!/usr/bin/env node
/**
 * The executable `ottla`. It runs the bundle of `main.ts` with compiled code from an earlier start,
 * which halves the time that ottla needs to start. See docs/decisions/startup-time.md.
 */
import { loadWithCache } from '../platform/process/cached-code';

type Command = typeof import('./main');

/** By then V8 has compiled all functions that startup needs. */
const SAVE_AFTER_MS = 1000;
/** The caches that are waiting to be written. One listener for `exit` serves them all. */
const unsaved = new Set<() => void>();

const args = process.argv.slice(2);
const name = nameOfCache();
const cached =
  name && loadWithCache('./command.js', { dir: __dirname, name, onOutdated: saveLater, require });
const command = (cached ?? require('./command.js')) as Command;
// Cached code cannot call import(), so this file does it.
void command.main(args, () => import('yargs'));

/** Commands that run the same code share a cache. Undefined if this run uses none. */
function nameOfCache(): string | undefined {
  const [command = ''] = args;
  // What follows `--` belongs to another program.
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  if (own.some((arg) => /^(-h|-v|--help|--version)$/.test(arg))) return undefined;
  if (command === 'start' && own.includes('--test')) return 'exec';
  if (/^(start|exec|container)$/.test(command)) return command;
  return /^(kafka-.*|z.*|[cd]?ub|rpk)$/.test(command) ? 'tools' : undefined;
}

function saveLater(save: () => void): void {
  if (unsaved.size === 0) process.on('exit', saveAfterSuccess);
  unsaved.add(save);
  setTimeout(() => {
    unsaved.delete(save);
    if (unsaved.size === 0) process.off('exit', saveAfterSuccess);
    save();
  }, SAVE_AFTER_MS).unref();
}

function saveAfterSuccess(exitCode: number): void {
  if (exitCode === 0) for (const save of unsaved) save();
}
