/** The rows of the benchmark. Each row is one kind of load. */
import { ConfigResourceTypes } from 'kafkajs';
import {
  batchOf,
  fetchErrorAt,
  fetchFrame,
  keyedBatchOf,
  METADATA_ERROR_AT,
  metadataFrame,
  produceErrorAt,
  produceFrame,
} from './frames';
import type { Job, JobReport, TransactionJob } from './job';
import type { LoadProcess } from './load';
import { median } from './median';
import { cpuSeconds, writeBackBytes } from './resource-usage';
import type { Target } from './targets';
import { Backlog, PARTITIONS, upTo, withTopic } from './topics';

/** One measured value. */
export interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly value: number;
  /** Missing if the figure is not a result, and only helps to interpret the others. */
  readonly isBetterWhen?: 'more' | 'less';
}

export interface Row {
  readonly name: string;
  /** Runs once for each broker, before the warm-up. */
  prepare?(target: Target, load: LoadProcess): Promise<void>;
  /** The warm-up repeats this until the first figure is steady. */
  run(target: Target, load: LoadProcess): Promise<readonly Figure[]>;
  /** Set if the row has no warm-up of its own. The report prints this text instead. */
  readonly noWarmUp?: string;
  /** The ratio of ottla to Kafka that each of these figures should reach. */
  readonly goals?: Readonly<Record<string, number>>;
  /** If set, the row reports the peak resident memory. That of ottla should not exceed this. */
  readonly memoryGoalMebibytes?: number;
  /** Returns why the row cannot be measured here, or undefined. */
  missing?(): string | undefined | Promise<string | undefined>;
}

/** The first requests for a new topic open files, and wait for followers. They are not measured. */
const LEAD_IN_SECONDS = 0.25;
/** A follower of Kafka pauses for a second if it fetches before the leader knows the topic. */
const CLUSTER_LEAD_IN_SECONDS = 1.5;
const SECONDS = 1.5;
const KIB = 1024;
const MIB = 1024 * KIB;
/**
 * The amount of data that fetch rows read repeatedly. It does not fit into the processor's cache.
 */
const FETCHED_BYTES = 256 * MIB;

/**
 * A produce row ends early when it has written this share of the dirty pages that Linux allows
 * before writeback. Otherwise it would measure the disk. Its lead-in writes a tenth of that.
 */
export const WRITE_BACK_SHARE = 0.8;
const PRODUCE_GOAL = 1.1;

const partitions = upTo(PARTITIONS);

/** The requests of producers that each write the batch to one partition, again and again. */
const producing = (topic: string, batch: Buffer) => ({
  frames: partitions.map((index) => produceFrame(topic, index, -1, batch)),
  partitionsFrames: true,
  errorAt: produceErrorAt(topic),
});

/** A job without its target and duration. */
type Load = Omit<Job, 'port' | 'seconds'> | Omit<TransactionJob, 'port' | 'seconds'>;

interface Measured {
  readonly report: JobReport;
  readonly cpuSeconds: number;
  readonly leadInRequests: number;
}

export async function measure(target: Target, load: LoadProcess, job: Load): Promise<Measured> {
  const seconds = target.pids.length === 1 ? LEAD_IN_SECONDS : CLUSTER_LEAD_IN_SECONDS;
  const fewer = 'requests' in job ? { requests: Math.ceil((job.requests ?? 0) / 10) } : {};
  const leadIn = await load.run({ ...job, ...fewer, port: target.port, ...target.tls, seconds });
  const before = cpuSeconds(target.pids);
  const report = await load.run({ ...job, port: target.port, ...target.tls, seconds: SECONDS });
  return { report, cpuSeconds: cpuSeconds(target.pids) - before, leadInRequests: leadIn.requests };
}

/** Near 100 %, the figures show the limit of the load process and not that of the broker. */
export const loadFigure = ({ cpuSeconds: cpu, seconds }: JobReport): Figure => ({
  name: 'load process',
  unit: '% of a core',
  value: (100 * cpu) / seconds,
});

export function throughput(bytes: number, { report, cpuSeconds: cpu }: Measured): Figure[] {
  const megabytes = bytes / 1e6;
  return [
    { name: 'throughput', unit: 'MB/s', value: megabytes / report.seconds, isBetterWhen: 'more' },
    { name: 'CPU', unit: 'ms/MB', value: (cpu * 1000) / megabytes, isBetterWhen: 'less' },
    loadFigure(report),
  ];
}

const size = (bytes: number): string =>
  bytes >= MIB ? `${bytes / MIB} MiB` : bytes >= KIB ? `${bytes / KIB} KiB` : `${bytes} B`;

function produceRow(recordBytes: number, batchBytes: number): Row {
  return {
    name: `produce ${size(recordBytes)} records in ${size(batchBytes)} batches, acks=all`,
    run: (target, load) =>
      withTopic(target, async (topic) => {
        const batch = batchOf(recordBytes, batchBytes);
        const bytes = (WRITE_BACK_SHARE * writeBackBytes()) / target.pids.length;
        const measured = await measure(target, load, {
          // The Java producer also has up to five requests in flight.
          ...{ connections: PARTITIONS, depth: 5, requests: Math.ceil(bytes / batch.length) },
          ...producing(topic, batch),
        });
        return throughput(measured.report.requests * batch.length, measured);
      }),
  };
}

function fetchRow(recordBytes: number, batchBytes: number, fetchBytes: number): Row {
  const backlog = new Backlog({
    batch: batchOf(recordBytes, batchBytes),
    partitions: PARTITIONS,
    bytes: FETCHED_BYTES,
    fetchBytes,
  });
  return {
    name: `fetch ${size(recordBytes)} records in ${size(batchBytes)} batches, ${size(fetchBytes)} each`,
    prepare: (target, load) => backlog.fill(target, load),
    run: async (target, load) => {
      const measured = await measure(target, load, backlog.consumers());
      return throughput(measured.report.requests * backlog.responseBytes, measured);
    },
  };
}

function smallRow(name: string, connections: number, depth: number): Row {
  return {
    name: `${name}: one 100 B record per request, acks=all`,
    run: (target, load) =>
      withTopic(target, async (topic) => {
        const batch = batchOf(100, 1);
        const { report, cpuSeconds: cpu } = await measure(target, load, {
          connections,
          depth,
          ...producing(topic, batch),
        });
        const perSecond = report.requests / report.seconds;
        const micros = (cpu * 1e6) / report.requests;
        return [
          { name: 'requests', unit: '1/s', value: perSecond, isBetterWhen: 'more' },
          { name: 'CPU', unit: 'us/request', value: micros, isBetterWhen: 'less' },
          loadFigure(report),
        ];
      }),
  };
}

function latencyRow(
  name: string,
  job: Pick<Job, 'connections' | 'depth' | 'rate'>,
  batchBytes: number,
): Row {
  return {
    name: `acknowledgement latency, ${name}`,
    run: (target, load) =>
      withTopic(target, async (topic) => {
        const batch = batchOf(Math.min(1000, batchBytes), batchBytes);
        const { report } = await measure(target, load, {
          ...job,
          ...producing(topic, batch),
        });
        return latencyFigures(report);
      }),
  };
}

export const latencyFigures = ({ latency }: JobReport): Figure[] =>
  (['p50', 'p99', 'p999'] as const).map((name) => ({
    name,
    unit: 'ms',
    value: latency[name],
    isBetterWhen: 'less',
  }));

/** Measures the latency of small requests while another connection sends large batches. */
function loopLagRow(second: LoadProcess): Row {
  return {
    name: 'loop lag: a metadata request beside 16 KiB batches as fast as they go',
    run: (target, load) =>
      withTopic(target, async (topic) => {
        const batch = batchOf(1000, 16 * KIB);
        const streaming = load.run({
          port: target.port,
          connections: 4,
          depth: 5,
          seconds: SECONDS + LEAD_IN_SECONDS,
          ...producing(topic, batch),
        });
        const report = await second.run({
          port: target.port,
          connections: 1,
          depth: 1,
          seconds: SECONDS,
          frames: [metadataFrame(topic)],
          errorAt: METADATA_ERROR_AT,
        });
        await streaming;
        return latencyFigures(report);
      }),
  };
}

/**
 * Measures how long the first record of a new partition takes. It should not wait for the next
 * fetch of a follower.
 */
const firstWriteRow: Row = {
  name: 'first record of a new topic, acks=all',
  run: (target, load) =>
    withTopic(target, async (topic) => {
      const report = await load.run({
        port: target.port,
        connections: 1,
        depth: 1,
        seconds: 10,
        requests: 1,
        frames: [produceFrame(topic, 0, -1, batchOf(100, 1))],
        errorAt: produceErrorAt(topic),
      });
      return [{ name: 'latency', unit: 'ms', value: report.latency.max, isBetterWhen: 'less' }];
    }),
};

/** 65 MB of records with 70,000 different keys. */
const COMPACTED = { batches: 4000, differentBatches: 500 };
const MONTH_MS = 30 * 86_400_000;

/** Compares the latencies of one topic before and while the broker compacts another one. */
const compactionRow: Row = {
  name: 'compaction beside 20 MB/s of 16 KiB batches',
  run: (target, load) =>
    withTopic(target, (topic) =>
      withTopic(target, async (table) => {
        const { admin, port } = target;
        const set = (type: ConfigResourceTypes, resource: string, name: string, value: string) =>
          admin.alterConfigs({
            validateOnly: false,
            resources: [{ type, name: resource, configEntries: [{ name, value }] }],
          });
        await set(ConfigResourceTypes.BROKER, '1', 'log.cleaner.backoff.ms', '100');
        await set(ConfigResourceTypes.TOPIC, table, 'cleanup.policy', 'compact');
        const write = (requests: number, batches: readonly Buffer[]) =>
          load.run({
            ...{ port, connections: 1, depth: 1, seconds: 600, requests },
            frames: batches.map((batch) => produceFrame(table, 0, -1, batch)),
            errorAt: produceErrorAt(table),
          });
        const length = COMPACTED.differentBatches;
        const old = Array.from({ length }, (_, at) => keyedBatchOf(at, Date.now() - MONTH_MS));
        await write(COMPACTED.batches, old);
        let rounds = 0;
        const before = await latenciesUntil(target, load, topic, async () => ++rounds === 5);
        // The new timestamp rolls the segment, so the cleaner begins.
        await write(1, [keyedBatchOf(0, Date.now())]);
        const startedMs = performance.now();
        const during = await latenciesUntil(target, load, topic, async () => {
          const oldest = await admin.fetchTopicOffsetsByTimestamp(table, 1);
          return oldest.some(({ offset }) => Number(offset) > 0);
        });
        const bytes = COMPACTED.batches * median(old.map((batch) => batch.length));
        const value = bytes / 1000 / (performance.now() - startedMs);
        return [
          ...before.map((figure) => ({ ...figure, name: `${figure.name} before` })),
          ...during.map((figure) => ({ ...figure, name: `${figure.name} during` })),
          { name: 'cleaning', unit: 'MB/s', value, isBetterWhen: 'more' },
        ];
      }),
    ),
};

/** Produces and fetches alternately. Returns the medians of all turns. */
async function latenciesUntil(
  { port }: Target,
  load: LoadProcess,
  topic: string,
  isDone: () => Promise<boolean>,
): Promise<Figure[]> {
  const batch = batchOf(1000, 16 * KIB);
  const job = { port, connections: 4, depth: 1, rate: 1250, seconds: 0.25 };
  const produce = { frames: [produceFrame(topic, 0, -1, batch)], errorAt: produceErrorAt(topic) };
  const fetch = { frames: [fetchFrame(topic, 0, 0, batch.length)], errorAt: fetchErrorAt(topic) };
  const reports = { produce: [] as JobReport[], fetch: [] as JobReport[] };
  do {
    reports.produce.push(await load.run({ ...job, ...produce }));
    reports.fetch.push(await load.run({ ...job, ...fetch }));
  } while (!(await isDone()));
  return Object.entries(reports).flatMap(([request, all]) =>
    (['p50', 'p99'] as const).map((share) => ({
      name: `${request} ${share}`,
      unit: 'ms',
      value: median(all.map(({ latency }) => latency[share])),
      isBetterWhen: 'less',
    })),
  );
}

const RECORDS_PER_TRANSACTION = 100;

function transactionRow(producers: number): Row {
  return {
    name:
      `transactions of ${RECORDS_PER_TRANSACTION} records of 1 KiB, ` +
      `${producers === 1 ? 'one producer' : `${producers} producers`}`,
    run: (target, load) =>
      withTopic(target, async (topic) => {
        const job = { topic, producers, partitions: PARTITIONS, records: RECORDS_PER_TRANSACTION };
        const sizes = { recordBytes: KIB, batchBytes: 16 * KIB };
        const { report, cpuSeconds: cpu } = await measure(target, load, { ...job, ...sizes });
        const perSecond = report.requests / report.seconds;
        const micros = (cpu * 1e6) / report.requests;
        const [more, less] = ['more', 'less'] as const;
        return [
          { name: 'transactions', unit: '1/s', value: perSecond, isBetterWhen: more },
          {
            name: 'records',
            unit: '1/s',
            value: perSecond * RECORDS_PER_TRANSACTION,
            isBetterWhen: more,
          },
          { name: 'CPU', unit: 'us/transaction', value: micros, isBetterWhen: less },
          ...latencyFigures(report),
          loadFigure(report),
        ];
      }),
  };
}

const withGoal = (ratio: number, row: Row): Row => ({ ...row, goals: { throughput: ratio } });

export function tlsRows(): readonly Row[] {
  const rows = [
    produceRow(KIB, 16 * KIB),
    withGoal(PRODUCE_GOAL, produceRow(KIB, 64 * KIB)),
    withGoal(PRODUCE_GOAL, produceRow(10 * KIB, MIB)),
    fetchRow(KIB, 16 * KIB, 64 * KIB),
    fetchRow(KIB, MIB, MIB),
  ];
  return rows.map((row) => ({
    ...row,
    name: `TLS: ${row.name}`,
    run: (target, load) => row.run({ ...target, tls: target.tlsListener }, load),
  }));
}

/** The rows for clusters of three nodes, where each node has a replica of each partition. */
export function replicatedRows(): readonly Row[] {
  const rows = [
    produceRow(KIB, 16 * KIB),
    withGoal(PRODUCE_GOAL, produceRow(KIB, 64 * KIB)),
    withGoal(PRODUCE_GOAL, produceRow(10 * KIB, MIB)),
    smallRow('32 connections, one at a time', 32, 1),
    latencyRow('one connection, one 1 kB record at a time', { connections: 1, depth: 1 }, 1000),
    firstWriteRow,
    transactionRow(1),
    transactionRow(8),
  ];
  return rows.map((row) => ({ ...row, name: `three nodes: ${row.name}` }));
}

export function rows(second: LoadProcess): readonly Row[] {
  const rows = [
    // First, because a JVM compiles a method after a number of calls, and these rows make the most.
    { ...smallRow('32 connections, one at a time', 32, 1), goals: { requests: PRODUCE_GOAL } },
    smallRow('8 connections, ten at a time', 8, 10),
    withGoal(PRODUCE_GOAL, produceRow(100, 16 * KIB)),
    produceRow(KIB, 16 * KIB),
    withGoal(PRODUCE_GOAL, produceRow(KIB, 64 * KIB)),
    produceRow(100, MIB),
    produceRow(KIB, MIB),
    withGoal(PRODUCE_GOAL, produceRow(10 * KIB, MIB)),
    withGoal(1.25, fetchRow(KIB, 16 * KIB, 64 * KIB)),
    fetchRow(100, 16 * KIB, MIB),
    withGoal(1.25, fetchRow(KIB, 64 * KIB, MIB)),
    fetchRow(KIB, MIB, MIB),
    latencyRow('one connection, one 1 kB record at a time', { connections: 1, depth: 1 }, 1000),
    latencyRow('20 MB/s of 16 KiB batches', { connections: 4, depth: 1, rate: 1250 }, 16 * KIB),
    loopLagRow(second),
    compactionRow,
    transactionRow(1),
    transactionRow(8),
  ];
  return rows.map((row) => ({ ...row, name: `one node: ${row.name}` }));
}
