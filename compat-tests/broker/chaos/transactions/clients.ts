/** The clients of the workload: what they need, and how to start their workers. */
import { resolve } from 'node:path';
import { compileWithKafka, missingKafka } from '../../../support/apache-kafka';
import { confluentPython, missingConfluentKafka } from '../../../support/confluent-kafka';
import { type WorkerTask, workerArguments } from './workers/task';

/** Returns a program and its arguments. */
export type WorkerCommand = (task: WorkerTask) => readonly [program: string, args: string[]];

export interface TransactionalClient {
  readonly name: string;
  /** The levels of transaction.version at which the client behaves differently. */
  readonly transactionVersions: readonly (1 | 2)[];
  /** Whether its consumer returns only committed records. */
  readonly readsCommitted: boolean;
  /** Returns why the client cannot run here, or undefined. */
  missing(): Promise<string | undefined>;
  /** Prepares the client. It can keep files in `dir`. */
  prepare(dir: string): Promise<WorkerCommand>;
}

const source = (name: string): string => resolve(__dirname, 'workers', name);

export const CLIENTS: readonly TransactionalClient[] = [
  {
    name: 'kafkajs',
    transactionVersions: [2],
    // It returns some aborted records (see reader.ts).
    readsCommitted: false,
    missing: async () => undefined,
    prepare: async () => (task) => {
      const args = ['-r', 'ts-node/register', source('kafkajs.ts'), ...workerArguments(task)];
      return [process.execPath, args];
    },
  },
  {
    name: 'librdkafka',
    transactionVersions: [2],
    readsCommitted: true,
    missing: missingConfluentKafka,
    prepare: async () => (task) => {
      return [confluentPython, [source('librdkafka.py'), ...workerArguments(task)]];
    },
  },
  {
    name: 'java',
    transactionVersions: [1, 2],
    readsCommitted: true,
    missing: missingKafka,
    prepare: async (dir) => {
      const java = await compileWithKafka(source('TransactionWorker.java'), dir);
      return (task) => ['java', java('TransactionWorker', workerArguments(task))];
    },
  },
];
