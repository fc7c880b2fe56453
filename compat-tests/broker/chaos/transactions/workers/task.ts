/** The arguments of a worker process. They are the same for all languages. */

export type GroupProtocol = 'classic' | 'consumer';

export interface WorkerTask {
  /**
   * `work` processes records. `read` prints the output as lines with `read partition offset value`.
   */
  readonly role: 'work' | 'read';
  /** `host:port` of each node, separated by commas. */
  readonly servers: string;
  /** The name of the worker, and its transactional id if it needs one. */
  readonly worker: string;
  readonly group: string;
  readonly input: string;
  readonly output: string;
  /** The number of partitions of each topic. */
  readonly partitions: number;
  readonly transactionTimeoutMs: number;
  /** The maximum number of inputs in a transaction. */
  readonly maxRecords: number;
  /** The percentage of transactions that are aborted on purpose. */
  readonly abortPercent: number;
  readonly seed: number;
  readonly groupProtocol: GroupProtocol;
}

export const workerArguments = (task: WorkerTask): string[] => [
  ...[task.role, task.servers, task.worker, task.group, task.input, task.output],
  ...[
    task.partitions,
    task.transactionTimeoutMs,
    task.maxRecords,
    task.abortPercent,
    task.seed,
  ].map(String),
  task.groupProtocol,
];

/** Parses `process.argv`. */
export function workerTask(argv: readonly string[]): WorkerTask {
  const [role, servers = '', worker = '', group = '', input = '', output = '', ...numbers] =
    argv.slice(2);
  const [partitions = 0, transactionTimeoutMs = 0, maxRecords = 0, abortPercent = 0, seed = 0] =
    numbers.map(Number);
  const strings = {
    role: role === 'read' ? role : 'work',
    servers,
    worker,
    group,
    input,
    output,
    groupProtocol: argv.at(-1) === 'consumer' ? 'consumer' : 'classic',
  } as const;
  return { ...strings, partitions, transactionTimeoutMs, maxRecords, abortPercent, seed };
}
