#!/usr/bin/env node
/**
 * The executable `ottla`. It runs the bundle of `main.ts` with compiled code from an earlier start,
 * which halves the time that ottla needs to start. See docs/decisions/startup-time.md.
 */
import { loadWithCache } from '../platform/process/cached-code';
import { exitIfNodeIsTooOld } from '../platform/process/node-version';

type MainModule = typeof import('./main');

/** By then V8 has compiled all functions that startup needs. */
const SAVE_AFTER_MS = 1000;
const HELP_OR_VERSION = /^(-h|-v|--help|--version)$/;
/** Matches the scripts of Kafka and ZooKeeper, Confluent's `cub`, `dub` and `ub`, and `rpk`. */
const TOOL_NAME = /^(kafka-.*|zookeeper-.*|zk.*|[cd]?ub|rpk)$/;

/** Each of these functions writes a cache. One listener for `exit` serves them all. */
const pendingSaves = new Set<() => void>();

exitIfNodeIsTooOld();
const args = process.argv.slice(2);
// Cached code cannot call import(), so this file does it.
void loadCommand().main(args, () => import('yargs'));

/** Loads the bundle that the build creates from `main.ts`. */
function loadCommand(): MainModule {
  const name = chooseCacheName();
  if (name === undefined) return require('./command.js');

  const options = { dir: __dirname, name, onOutdated: saveLater, require };
  return (
    (loadWithCache('./command.js', options) as MainModule | undefined) ?? require('./command.js')
  );
}

/** Commands that run the same code share a cache. Returns undefined if this run uses none. */
function chooseCacheName(): string | undefined {
  const [command = ''] = args;
  // What follows `--` belongs to another program.
  const ownArgs = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  if (ownArgs.some((arg) => HELP_OR_VERSION.test(arg))) return undefined;
  // `start --test` runs the broker of `exec`.
  if (command === 'start' && ownArgs.includes('--test')) return 'exec';
  if (['start', 'exec', 'container'].includes(command)) return command;
  return TOOL_NAME.test(command) ? 'tools' : undefined;
}

/** Calls `save` when startup is over, or at exit if the command succeeds before that. */
function saveLater(save: () => void): void {
  if (pendingSaves.size === 0) process.on('exit', saveAfterSuccess);
  pendingSaves.add(save);
  setTimeout(() => {
    pendingSaves.delete(save);
    if (pendingSaves.size === 0) process.off('exit', saveAfterSuccess);
    save();
  }, SAVE_AFTER_MS).unref();
}

function saveAfterSuccess(exitCode: number): void {
  if (exitCode !== 0) return;
  for (const save of pendingSaves) save();
}
