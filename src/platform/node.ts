/** Combines the real clock, disk, network, worker thread and logger. */
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { nodeClock } from './clock/node-clock';
import { nodeRandom } from './crypto/node-random';
import { nodeDisk } from './disk/node-disk';
import { nodeLogger, type Write } from './logging/logger';
import { nodeNetwork } from './network/node-network';
import type { Files, LogLevel, Platform } from './platform';
import { FileDescriptors } from './process/file-descriptors';
import { inlineOffload } from './workers/inline-offload';
import { nodeOffload } from './workers/node-offload';

export interface NodePlatformOptions {
  /** The lowest level that is logged; `silent` by default. */
  readonly level?: LogLevel | 'silent';
  /** Receives each log line as JSON, instead of standard error. */
  readonly onLog?: ((line: string) => void) | undefined;
  /** Receives the parts of each log line instead. */
  readonly write?: Write;
  /** Whether open sockets keep the process running; true by default. */
  readonly keepsProcessAlive?: boolean;
  /** The file that the worker thread runs; without it, offloaded work blocks the event loop. */
  readonly workerFile?: string | undefined;
}

/** To keep all files in memory, replace `disk` with a `memoryDisk()`. */
export function nodePlatform(options: NodePlatformOptions = {}): Platform {
  const { level = 'silent', keepsProcessAlive = true, workerFile, onLog, write } = options;
  const clock = nodeClock();
  const target = onLog && { destination: { write: onLog }, isPretty: false };
  const log = nodeLogger({ level, timers: clock, write, ...target });
  const descriptors = new FileDescriptors();
  const disk = nodeDisk(descriptors);
  return {
    clock,
    random: nodeRandom,
    disk,
    files: nodeFiles,
    variables: process.env,
    network: nodeNetwork({ log, keepsProcessAlive, descriptors }),
    offload:
      workerFile === undefined ? inlineOffload(clock) : nodeOffload(clock, { entry: workerFile }),
    log,
  };
}

export const nodeFiles: Files = { readFile: readSmallFile, realPath: (path) => realpathSync(path) };

const MAX_FILE_MIB = 16;

/** A device or pipe would block the process forever. */
function readSmallFile(path: string): Buffer {
  const stats = statSync(path);
  if (stats.isFile() && stats.size <= MAX_FILE_MIB * 1024 * 1024) return readFileSync(path);
  throw new Error(`it is not a regular file of at most ${MAX_FILE_MIB} MiB`);
}
