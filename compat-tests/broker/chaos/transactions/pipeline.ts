/** The workers of one client, their input and output topics, their faults and their checks. */
import { join } from 'node:path';
import { seededRandom } from '../../../../test/support/seeded-random';
import { until } from '../../../support/until';
import { sleepUnlessAborted } from '../faults';
import { formatCounts } from '../report';
import type { RunContext } from '../run';
import { findAnomalies } from './check';
import type { TransactionalClient, WorkerCommand } from './clients';
import { InputProducer } from './input-producer';
import { committedOffsets, endOffsets } from './queries';
import { CommittedReader } from './reader';
import { Supervisor } from './supervisor';
import { Worker } from './worker';
import type { GroupProtocol, WorkerTask } from './workers/task';

const PARTITIONS = 4;
const WORKERS = 2;
/** Before each fault, the workers get time to commit this many transactions. */
const COMMITS_BEFORE_FAULT = 5;
const COMMITS_TIMEOUT_MS = 30_000;
const START_TIMEOUT_MS = 180_000;
/** A pipeline is stuck if it commits nothing for this long after the last fault. */
const STUCK_MS = 120_000;
const READ_TIMEOUT_MS = 60_000;

export interface PipelineOptions {
  readonly groupProtocol: GroupProtocol;
  /** Input records per second. */
  readonly rate: number;
  readonly seed: string;
}

export class Pipeline {
  readonly output: string;
  readonly transactionalIds: readonly string[];
  readonly #input: string;
  readonly #group: string;
  readonly #workerNames: readonly string[];
  /** How many lines of the workers began with each word. */
  readonly #outcomes = { committed: 0, aborted: 0, fenced: 0, failed: 0 };
  readonly #faults = { killed: 0, frozen: 0, replaced: 0 };
  readonly #random: (bound: number) => number;
  readonly #producer: InputProducer;
  /** Reads the output during the faults. */
  readonly #liveReader: CommittedReader;
  readonly #supervisors: Supervisor[] = [];
  #command: WorkerCommand | undefined;

  constructor(
    private readonly context: RunContext,
    private readonly client: TransactionalClient,
    private readonly options: PipelineOptions,
  ) {
    const { name } = client;
    this.#input = `${name}-input`;
    this.output = `${name}-output`;
    this.#group = `${name}-group`;
    this.#workerNames = Array.from({ length: WORKERS }, (_, at) => `${name}-worker-${at}`);
    // kafkajs has a transactional id for each partition, the other clients for each worker.
    const perPartition = Array.from({ length: PARTITIONS }, (_, at) => `${this.#group}-${at}`);
    this.transactionalIds = [...this.#workerNames, ...perPartition];
    this.#random = seededRandom(`${options.seed} ${name}`);
    this.#liveReader = new CommittedReader(context.cluster, this.output, PARTITIONS);
    this.#producer = new InputProducer({
      brokers: context.cluster.bootstrapServers.split(','),
      topic: this.#input,
      partitions: PARTITIONS,
      rate: options.rate,
      random: seededRandom(`${options.seed} ${name} input`),
      countProcessed: () => this.#liveReader.count,
    });
  }

  /** Resolves when the workers have committed their first transactions. */
  async start(): Promise<void> {
    const { cluster, report, dir } = this.context;
    this.#command = await this.client.prepare(dir);
    for (const topic of [this.#input, this.output]) await cluster.createTopic(topic, PARTITIONS);
    this.#producer.start();
    this.#liveReader.start();
    for (const name of this.#workerNames) {
      const supervisor = new Supervisor(() =>
        this.#spawn('work', name, (line) => this.#countOutcome(line)),
      );
      this.#supervisors.push(supervisor);
      supervisor.start();
    }
    const hasStarted = await report.expectWithin(START_TIMEOUT_MS, () =>
      this.#outcomes.committed >= COMMITS_BEFORE_FAULT ? undefined : this.describeProgress(),
    );
    if (!hasStarted) throw new Error(`the workers of ${this.client.name} did not start`);
  }

  /** Kills, freezes or replaces one worker after another until `signal` is aborted. */
  async runFaults(signal: AbortSignal): Promise<void> {
    const random = this.#random;
    for (;;) {
      await sleepUnlessAborted(2_000 + random(6_000), signal);
      if (signal.aborted) return;
      const supervisor = this.#supervisors[random(WORKERS)] as Supervisor;
      const type = random(3);
      if (type === 0) {
        this.#faults.killed++;
        await supervisor.kill(random(2_000));
      } else if (type === 1) {
        this.#faults.frozen++;
        await supervisor.freeze(1_000 + random(9_000));
      } else {
        this.#faults.replaced++;
        await supervisor.replace(random(2) * (1_000 + random(11_000)), 10_000);
      }
      await this.#waitForCommits(signal);
    }
  }

  describeProgress(): string {
    return (
      `${this.client.name}: ${this.#producer.acknowledged.size} inputs acknowledged, ` +
      `${this.#liveReader.count} outputs; transactions ${formatCounts(this.#outcomes)}; ` +
      `workers ${formatCounts(this.#faults)}`
    );
  }

  /** Ends the input, waits until all of it is processed, and kills the workers. */
  async drain(): Promise<void> {
    const { cluster, report } = this.context;
    await this.#producer.stop();
    const ends = await endOffsets(cluster, this.#input, 'uncommitted');
    let offsets: readonly number[] = ends.map(() => 0);
    let isMoving = true;
    while (isMoving && `${offsets}` !== `${ends}`) {
      const before = `${offsets}`;
      isMoving = await report.expectWithin(STUCK_MS, async () => {
        offsets = await committedOffsets(cluster, this.#group, this.#input, PARTITIONS);
        return `${offsets}` === before
          ? `${this.#group} is stuck at ${offsets} of ${ends}`
          : undefined;
      });
    }
    await this.#stopWorkers();
  }

  /** Checks the output, and what consumers read of it. */
  async check(): Promise<void> {
    const { cluster, report } = this.context;
    const finalReader = new CommittedReader(cluster, this.output, PARTITIONS);
    finalReader.start();
    for (const reader of [finalReader, this.#liveReader]) {
      await report.expectWithin(READ_TIMEOUT_MS, () => reader.describeLag());
      await reader.stop();
    }
    if (this.client.readsCommitted) await this.#checkClientConsumer(finalReader);
    const ends = await endOffsets(cluster, this.#input, 'uncommitted');
    const { acknowledged } = this.#producer;
    const anomalies = findAnomalies(ends, acknowledged, this.#liveReader, finalReader);
    for (const [type, found] of Object.entries(anomalies)) {
      if (found.length === 0) continue;
      const examples = found.slice(0, 10).join(', ');
      report.addViolation(`${this.client.name}: ${found.length} ${type}: ${examples}`);
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#stopWorkers(), this.#producer.stop(), this.#liveReader.stop()]);
  }

  /** The client's own consumer must return exactly the committed records. */
  async #checkClientConsumer({ values, count }: CommittedReader): Promise<void> {
    const { report } = this.context;
    const name = `${this.client.name}-reader`;
    let correct = 0;
    const consumer = this.#spawn('read', name, (line) => {
      const [word, partition = '', offset = '', value = ''] = line.split(' ');
      if (word !== 'read') return;
      if (values[Number(partition)]?.get(Number(offset)) === value) correct++;
      else report.addViolation(`${name} read uncommitted ${value} at ${partition}:${offset}`);
    });
    const describe = (): string => `${name} read ${correct} of ${count} records`;
    await report.expectWithin(READ_TIMEOUT_MS, () => (correct < count ? describe() : undefined));
    await consumer.kill();
    if (correct > count) report.addViolation(describe());
  }

  #spawn(role: WorkerTask['role'], worker: string, onLine: (line: string) => void): Worker {
    const command = (this.#command as WorkerCommand)({
      role,
      servers: this.context.cluster.bootstrapServers,
      worker,
      group: role === 'work' ? this.#group : worker,
      groupProtocol: this.options.groupProtocol,
      input: this.#input,
      output: this.output,
      partitions: PARTITIONS,
      transactionTimeoutMs: 8_000,
      maxRecords: 40,
      abortPercent: 8,
      seed: this.#random(1_000_000),
    });
    return new Worker(command, onLine, join(this.context.dir, `${worker}.log`));
  }

  #countOutcome(line: string): void {
    const [word] = line.split(' ');
    if (word === 'committed' || word === 'aborted' || word === 'fenced' || word === 'failed') {
      this.#outcomes[word]++;
    }
  }

  async #waitForCommits(signal: AbortSignal): Promise<void> {
    const enough = this.#outcomes.committed + COMMITS_BEFORE_FAULT;
    const deadlineMs = Date.now() + COMMITS_TIMEOUT_MS;
    await until(
      () => this.#outcomes.committed >= enough || Date.now() >= deadlineMs || signal.aborted,
    );
  }

  async #stopWorkers(): Promise<void> {
    await Promise.all(this.#supervisors.map((supervisor) => supervisor.close()));
  }
}
