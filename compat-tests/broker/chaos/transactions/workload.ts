/** The workload `transactions`: clients consume, transform and produce records exactly once. */
import { UpdateFeatures } from '../../../../src/protocol/apis/update-features';
import { RECOVERY_TIMEOUT_MS } from '../cluster';
import type { RunContext, Workload } from '../run';
import type { TransactionalClient } from './clients';
import { Pipeline, type PipelineOptions } from './pipeline';
import { openTransactions } from './queries';

const SAFE_DOWNGRADE = 2;

export const TRANSACTION_SETTINGS = {
  // Fewer coordinator partitions than usual, so that nodes start faster.
  'offsets.topic.num.partitions': '12',
  'transaction.state.log.num.partitions': '12',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
  // The values that the workers choose themselves with the classic protocol.
  'group.consumer.session.timeout.ms': '6000',
  'group.consumer.heartbeat.interval.ms': '1000',
};

export interface TransactionOptions extends PipelineOptions {
  /** Each client gets its own pipeline. They run side by side. */
  readonly clients: readonly TransactionalClient[];
  readonly transactionVersion: 1 | 2;
}

export class TransactionsWorkload implements Workload {
  readonly coordinators: Workload['coordinators'];
  readonly maxPauseMs = 10_000;
  readonly #pipelines: readonly Pipeline[];

  constructor(
    private readonly context: RunContext,
    private readonly options: TransactionOptions,
  ) {
    this.#pipelines = options.clients.map((client) => new Pipeline(context, client, options));
    const keys = this.#pipelines.flatMap(({ transactionalIds }) => transactionalIds);
    this.coordinators = { keyType: 1, keys };
  }

  async start(): Promise<void> {
    const feature = 'transaction.version';
    const maxVersionLevel = this.options.transactionVersion;
    const { errorCode, errorMessage } = await this.context.cluster.request(UpdateFeatures, 2, {
      featureUpdates: [{ feature, maxVersionLevel, upgradeType: SAFE_DOWNGRADE }],
    });
    if (errorCode !== 0) throw new Error(`${feature} ${maxVersionLevel}: ${errorMessage}`);
    await this.#forAll((pipeline) => pipeline.start());
  }

  runFaults(signal: AbortSignal): Promise<void> {
    return this.#forAll((pipeline) => pipeline.runFaults(signal));
  }

  describeProgress(): string {
    return this.#pipelines.map((pipeline) => pipeline.describeProgress()).join('\n');
  }

  async finish(): Promise<void> {
    const { cluster, report } = this.context;
    await this.#forAll((pipeline) => pipeline.drain());
    const outputs = this.#pipelines.map(({ output }) => output);
    await report.expectWithin(RECOVERY_TIMEOUT_MS, async () => {
      const open = await openTransactions(cluster, outputs);
      return open.length === 0 ? undefined : open.join('; ');
    });
    for (const pipeline of this.#pipelines) await pipeline.check();
    report.figures.push(this.describeProgress());
  }

  close(): Promise<void> {
    return this.#forAll((pipeline) => pipeline.close());
  }

  async #forAll(action: (pipeline: Pipeline) => Promise<void>): Promise<void> {
    await Promise.all(this.#pipelines.map(action));
  }
}
