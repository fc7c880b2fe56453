/** The command line options of `npm run torture`. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { numberOf } from '../support/command-line';

export interface StormOptions {
  readonly nodes: number;
  /** How long faults happen, in milliseconds. Recovery and checks take additional time. */
  readonly stormMs: number;
  /** The maximum number of nodes that are down, frozen or disconnected at the same time. */
  readonly down: number;
  /** The seed for the random faults. */
  readonly seed: string;
  /** The maximum duration of a fault, in milliseconds. */
  readonly longestMs: number;
  /** How long the cluster may take to recover after the last fault, in milliseconds. */
  readonly wholeWithinMs: number;
  /** Additional lines of settings for all nodes. */
  readonly profile: string;
  /** The directory for the nodes' data, their logs and the report. */
  readonly dir: string;
}

export const USAGE = `npm run torture -- [--minutes 10] [--down 1] [--seed N] [--nodes 3] [--profile FILE] [--dir DIR]

  --minutes   how long nodes are killed, stopped, frozen and cut off
  --down      how many of them at most at a time
  --seed      which faults come in which order; one is chosen and printed otherwise
  --nodes     how many nodes
  --profile   file of settings that all nodes get
  --dir    keeps data, log lines and report there; otherwise they are kept only if something is wrong`;

/** Parses the command line. Returns undefined for --help, and throws if an option is invalid. */
export function parseOptions(
  args: readonly string[],
): (Omit<StormOptions, 'dir'> & { readonly dir: string | undefined }) | undefined {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: 'string', default: '10' },
      down: { type: 'string', default: '1' },
      seed: { type: 'string', default: String(Date.now() % 1_000_000) },
      nodes: { type: 'string', default: '3' },
      profile: { type: 'string' },
      dir: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  const nodes = numberOf('nodes', values.nodes);
  const down = numberOf('down', values.down);
  if (!Number.isInteger(nodes) || nodes < 3) throw new Error('--nodes is a whole number from 3 on');
  if (!Number.isInteger(down) || down >= nodes) throw new Error('--down is less than --nodes');
  return {
    nodes,
    down,
    seed: values.seed,
    stormMs: numberOf('minutes', values.minutes) * 60_000,
    longestMs: 15_000,
    wholeWithinMs: 60_000,
    profile: values.profile === undefined ? '' : readFileSync(values.profile, 'utf8'),
    dir: values.dir === undefined ? undefined : resolve(values.dir),
  };
}
