/** The workload `records`: no acknowledged record or commit may be lost, repeated or reordered. */
import { join } from 'node:path';
import { OFFSETS_TOPIC } from '../../../../src/base/ids';
import { RECOVERY_TIMEOUT_MS } from '../cluster';
import { formatSeconds } from '../report';
import type { RunContext, Workload } from '../run';
import { Clients, PARTITIONS, TOPICS } from './clients';
import { Ledger } from './ledger';
import {
  checkCommits,
  checkRecords,
  checkReplicasMatch,
  listPartitions,
  readBatches,
  type StoredBatch,
} from './logs';

/** The number of members in each group. */
type Groups = Readonly<Record<string, number>>;

export class RecordsWorkload implements Workload {
  readonly coordinators: Workload['coordinators'];
  readonly maxPauseMs = 3_000;
  readonly ledger: Ledger;
  readonly clients: Clients;

  constructor(
    private readonly context: RunContext,
    private readonly groups: Groups = { billing: 3, audit: 1 },
  ) {
    const { cluster, report, dir } = context;
    this.coordinators = { keyType: 0, keys: Object.keys(groups) };
    this.ledger = new Ledger(report.addViolation);
    this.clients = new Clients({
      brokers: cluster.bootstrapServers.split(','),
      ledger: this.ledger,
      logFile: join(dir, 'clients.log'),
      addViolation: report.addViolation,
    });
  }

  async start(): Promise<void> {
    for (const topic of TOPICS) await this.context.cluster.createTopic(topic, PARTITIONS);
    for (const [name, members] of Object.entries(this.groups)) {
      await this.clients.startGroup(name, members);
    }
    await this.clients.startProducers();
  }

  describeProgress(): string {
    const { acknowledged, sent, unknown, groups, longestPauseMs } = this.ledger;
    return [
      `${acknowledged} of ${sent} records acknowledged, ${unknown} with unknown outcome`,
      ...groups.map(({ name, consumed, joins }) => `${name} consumed ${consumed}, ${joins} joins`),
      `longest pause of all writes ${formatSeconds(longestPauseMs)}`,
      `slowest write ${formatSeconds(this.clients.slowestSendMs)}`,
    ].join('; ');
  }

  async finish(): Promise<void> {
    const { report } = this.context;
    await this.#expectToSettle(this.clients.stopProducers(), 'a send has not completed');
    for (const group of this.ledger.groups) {
      await report.expectWithin(RECOVERY_TIMEOUT_MS, () => {
        const [missing] = group.missing(this.ledger);
        return missing && `${group.name} has not consumed ${missing.partition}@${missing.offset}`;
      });
    }
    await this.#expectToSettle(this.clients.stopConsumers(), 'a member has not left its group');
    report.figures.push(this.describeProgress());
  }

  checkLogDirs(): void {
    const { nodes } = this.context.cluster;
    const { addViolation } = this.context.report;
    const replicas = new Map<string, string[]>();
    // A partition that no node has must be reported too.
    for (const { partition } of this.ledger.records()) replicas.set(partition, []);
    for (const { logDir } of nodes) {
      for (const name of listPartitions(logDir)) {
        replicas.set(name, [...(replicas.get(name) ?? []), logDir]);
      }
    }
    const offsetsLogs: StoredBatch[][] = [];
    for (const [partition, logDirs] of replicas) {
      if (logDirs.length < Math.min(3, nodes.length)) {
        addViolation(`${partition} has only ${logDirs.length} replicas on disk`);
      }
      const logs = logDirs.map((logDir) => readBatches(logDir, partition, addViolation));
      checkReplicasMatch(partition, logs, addViolation);
      const [log = []] = logs;
      if (partition.startsWith(OFFSETS_TOPIC)) offsetsLogs.push(log);
      else if (!partition.startsWith('__')) checkRecords(partition, log, this.ledger, addViolation);
    }
    checkCommits(offsetsLogs, this.ledger.groups, addViolation);
    for (const { id, outcome } of this.ledger.records()) {
      if (outcome === 'pending') addViolation(`record ${id} was neither acknowledged nor failed`);
    }
  }

  /** Does not wait, because clients without a cluster retry forever. */
  async close(): Promise<void> {
    void Promise.allSettled([this.clients.stopProducers(), this.clients.stopConsumers()]);
  }

  async #expectToSettle(promise: Promise<void>, problem: string): Promise<void> {
    const { report } = this.context;
    let isDone = false;
    const onDone = (): void => {
      isDone = true;
    };
    promise.then(onDone, (error) => report.addViolation(`${problem}: ${error}`));
    await report.expectWithin(RECOVERY_TIMEOUT_MS, () => (isDone ? undefined : problem));
  }
}
