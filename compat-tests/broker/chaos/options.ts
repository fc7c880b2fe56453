/** The command line of `npm run chaos`. */
import { parseArgs } from 'node:util';
import { readProperties } from '../../../src/cli/shared/properties-file';
import { numberOf, oneOf } from '../../support/command-line';
import { FAULT_TYPES, type FaultSchedule } from './faults';
import { CLIENTS } from './transactions/clients';
import type { TransactionOptions } from './transactions/workload';

export const USAGE = `npm run chaos -- [records|transactions] [options]

  --minutes M      for how long faults are injected; 10 by default
  --seed S         selects the faults and their order; random by default
  --nodes N        1, or at least 3; 3 by default
  --down N         how many nodes may have a fault at the same time; 1 by default
  --fault TYPE …   ${FAULT_TYPES.join(', ')}; all by default
  --profile FILE   a properties file with settings for all nodes
  --dir DIR        keeps data, logs and the report there; by default they are kept only on failure

Only for transactions:
  --client NAME …            kafkajs (default), librdkafka or java; several run side by side
  --transaction-version 1|2  the level of the feature transaction.version; 2 by default
  --group-protocol NAME      classic (default) or consumer
  --rate N                   input records per second for each client; 100 by default`;

export interface ChaosCommand {
  readonly nodes: number;
  readonly settings: Readonly<Record<string, string>>;
  readonly faults: FaultSchedule;
  readonly dir: string | undefined;
  /** Undefined for the workload `records`. */
  readonly transactions: TransactionOptions | undefined;
}

const COMMON_OPTIONS = {
  minutes: { type: 'string', default: '10' },
  seed: { type: 'string', default: String(Date.now() % 1_000_000) },
  nodes: { type: 'string', default: '3' },
  down: { type: 'string', default: '1' },
  fault: { type: 'string', multiple: true },
  profile: { type: 'string' },
  dir: { type: 'string' },
  help: { type: 'boolean' },
} as const;

const TRANSACTION_OPTIONS = {
  client: { type: 'string', multiple: true },
  'transaction-version': { type: 'string' },
  'group-protocol': { type: 'string' },
  rate: { type: 'string' },
} as const;

/** Returns undefined for --help, and throws if an option is invalid. */
export function parseOptions(args: readonly string[]): ChaosCommand | undefined {
  const options = { ...COMMON_OPTIONS, ...TRANSACTION_OPTIONS };
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  if (values.help) return undefined;
  const workload = positionals.join(' ') || 'records';
  if (workload !== 'records' && workload !== 'transactions') {
    throw new Error(`the workload must be records or transactions, not '${workload}'`);
  }
  const misplaced = Object.keys(TRANSACTION_OPTIONS).find((name) => name in values);
  if (workload === 'records' && misplaced) throw new Error(`--${misplaced} is for transactions`);

  const nodes = numberOf('nodes', values.nodes);
  if (!Number.isInteger(nodes) || nodes === 2) throw new Error('--nodes must be 1, or at least 3');
  const down = numberOf('down', values.down);
  if (!Number.isInteger(down) || down > Math.max(1, nodes - 1)) {
    throw new Error('--down must be an integer below --nodes');
  }
  const possible = FAULT_TYPES.filter((type) => nodes > 1 || !type.startsWith('cut'));
  const types = values.fault?.map((type) => oneOf('fault', possible, type)) ?? possible;
  const { seed, dir, profile } = values;
  const durationMs = numberOf('minutes', values.minutes) * 60_000;

  const names = CLIENTS.map(({ name }) => name);
  const clients = (values.client ?? ['kafkajs']).map((name) => oneOf('client', names, name));
  const protocol = values['group-protocol'] ?? 'classic';
  if (protocol === 'consumer' && clients.includes('kafkajs')) {
    throw new Error('kafkajs has only the classic group protocol: use --client java or librdkafka');
  }
  const version = oneOf('transaction-version', ['1', '2'], values['transaction-version'] ?? '2');
  const transactions: TransactionOptions = {
    clients: CLIENTS.filter(({ name }) => clients.includes(name)),
    transactionVersion: version === '1' ? 1 : 2,
    groupProtocol: oneOf('group-protocol', ['classic', 'consumer'], protocol),
    rate: numberOf('rate', values.rate ?? '100'),
    seed,
  };
  return {
    nodes,
    dir,
    settings: profile === undefined ? {} : Object.fromEntries(readProperties(profile)),
    faults: { seed, types, durationMs, down, maxFaultMs: 15_000 },
    transactions: workload === 'transactions' ? transactions : undefined,
  };
}
