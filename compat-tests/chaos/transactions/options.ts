/** The command line options of `npm run fire`. */
import { parseArgs } from 'node:util';
import { numberOf, oneOf } from '../../support/command-line';
import { CLIENTS, type FireClient } from './clients';
import type { GroupProtocol } from './workers/task';

export interface FireCommand {
  readonly clients: readonly FireClient[];
  readonly transactionVersion: 1 | 2;
  readonly groupProtocol: GroupProtocol;
  readonly nodes: 1 | 3;
  readonly seconds: number;
  readonly seed: number;
  /** The number of records per second in the input of each client. */
  readonly rate: number;
  /** Keeps the files of nodes and workers. By default they are kept only after an error. */
  readonly dir: string | undefined;
}

export const USAGE = `npm run fire -- [--client kafkajs|librdkafka|java …] [--transaction-version 1|2] [--nodes 1|3]
               [--minutes M | --seconds S] [--seed S] [--rate RECORDS] [--dir KEPT]
               [--group-protocol classic|consumer]

  --client               whose transactions; several work side by side, kafkajs by default
  --transaction-version  the version that is finalized; 2 by default
  --group-protocol       of the consumers; classic by default, and kafkajs has no other
  --nodes                how many nodes; 3 by default
  --minutes, --seconds   how long workers and brokers are killed; 60 seconds by default
  --seed                 which faults come in which order; 1 by default
  --rate                 records a second that each client's input gets; 100 by default
  --dir               keeps what nodes and workers leave; otherwise it is kept only if something is wrong`;

/** Parses the command line. Returns undefined for --help, and throws if an option is invalid. */
export function parseOptions(args: readonly string[]): FireCommand | undefined {
  const { values } = parseArgs({
    args: [...args],
    options: {
      client: { type: 'string', multiple: true, default: ['kafkajs'] },
      'transaction-version': { type: 'string', default: '2' },
      'group-protocol': { type: 'string', default: 'classic' },
      nodes: { type: 'string', default: '3' },
      minutes: { type: 'string' },
      seconds: { type: 'string', default: '60' },
      seed: { type: 'string', default: '1' },
      rate: { type: 'string', default: '100' },
      dir: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  const groupProtocol = oneOf('group-protocol', ['classic', 'consumer'], values['group-protocol']);
  if (groupProtocol === 'consumer' && values.client.includes('kafkajs')) {
    throw new Error('kafkajs has only the classic group protocol: use --client java or librdkafka');
  }
  return {
    groupProtocol,
    clients: values.client.map(clientOf),
    transactionVersion:
      oneOf('transaction-version', ['1', '2'], values['transaction-version']) === '1' ? 1 : 2,
    nodes: oneOf('nodes', ['1', '3'], values.nodes) === '1' ? 1 : 3,
    seconds:
      values.minutes === undefined
        ? numberOf('seconds', values.seconds)
        : numberOf('minutes', values.minutes) * 60,
    seed: numberOf('seed', values.seed),
    rate: numberOf('rate', values.rate),
    dir: values.dir,
  };
}

function clientOf(name: string): FireClient {
  const names = CLIENTS.map((client) => client.name);
  return CLIENTS[names.indexOf(oneOf('client', names, name))] as FireClient;
}
