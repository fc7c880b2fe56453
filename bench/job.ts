/** The jobs of the load process, and its reports. */

export type AnyJob = Job | KafkajsJob | ShareJob | TransactionJob;

export interface Job {
  readonly port: number;
  /** The connections use TLS and trust this certificate. */
  readonly ca?: string;
  readonly connections: number;
  /** The number of requests in flight on each connection. */
  readonly depth: number;
  /**
   * The job sends for this long, or until it has sent `requests`. Then it waits for the responses.
   */
  readonly seconds: number;
  readonly requests?: number;
  /**
   * Frames with their length prefix, in base64. Each connection sends them repeatedly. All
   * responses must have error code 0 at `errorAt`.
   */
  readonly frames: readonly string[];
  /** The frames are distributed round-robin, so that each connection can keep to one partition. */
  readonly partitionsFrames?: boolean;
  /** A shorter response is an error. */
  readonly minResponseBytes?: number;
  /** The position of the partition's error code in a response, including the length prefix. */
  readonly errorAt: number;
  /** Requests per second over all connections. By default, as many as possible. */
  readonly rate?: number;
}

/** A producer or a consumer, as described in bench/kafkajs-clients.ts. */
export interface KafkajsJob {
  readonly kafkajs: 'producer' | 'consumer';
  readonly port: number;
  readonly topic: string;
  readonly records: number;
  readonly recordBytes: number;
  readonly recordsPerSend: number;
  /** Records per second. By default, each `send` follows the response to the one before. */
  readonly rate?: number;
}

/** Sends transactions, as described in bench/transactions.ts. */
export interface TransactionJob {
  /** The port of the node that leads all partitions. */
  readonly port: number;
  readonly producers: number;
  readonly seconds: number;
  readonly topic: string;
  readonly partitions: number;
  /** The number of records in a transaction. */
  readonly records: number;
  readonly recordBytes: number;
  readonly batchBytes: number;
}

/** Reads partition 0 of a topic from offset 0 on, as described in bench/share-consumers.ts. */
export interface ShareJob {
  readonly port: number;
  readonly consumers: number;
  readonly groupId: string;
  readonly topic: string;
  /** The consumers stop fetching after this time, or when they have reached `untilOffset`. */
  readonly seconds: number;
  readonly untilOffset: number;
}

export interface JobReport {
  readonly requests: number;
  readonly seconds: number;
  /** The CPU time that the load process used in these seconds. */
  readonly cpuSeconds: number;
  readonly latency: Percentiles;
  /** The number of responses with each error code other than 0, or with another fault. */
  readonly errors: Readonly<Record<string, number>>;
}

/** Latencies in milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

/** Returns the percentiles of samples in milliseconds. */
export function percentiles(samples: Float64Array): Percentiles {
  const sorted = samples.sort();
  const at = (share: number): number =>
    sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
  return { p50: at(0.5), p99: at(0.99), p999: at(0.999), max: sorted.at(-1) ?? 0 };
}
