/** The public types that `embed` shares with the helpers. */

/** A topic to create. */
export interface TopicOptions {
  readonly topic: string;
  /** By default, the broker setting `num.partitions`. */
  readonly partitions?: number;
  /** By default, the broker setting `default.replication.factor`. */
  readonly replicationFactor?: number;
  /** Kafka's topic settings: `{ 'cleanup.policy': 'compact' }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** If the topic exists, it stays as it is. By default, that is an error. */
  readonly ifNotExists?: boolean;
}

/** What clients need to connect. */
export interface ClientSecurity {
  /** The passwords by user name. */
  readonly users: Readonly<Record<string, string>>;
  /** The certificate that clients must trust, in PEM format; undefined without TLS. */
  readonly ca: string | undefined;
  /** Options of KafkaJS for the first user: `new Kafka({ brokers, ...security.kafkajs })`. */
  readonly kafkajs: {
    readonly ssl?: { readonly ca: string };
    readonly sasl?: {
      readonly mechanism: 'plain';
      readonly username: string;
      readonly password: string;
    };
  };
}

/** One broker of a cluster, with methods that simulate failures. */
export interface ClusterNode {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  /** Has `/metrics`, `/livez` and `/readyz`. Undefined without `console` or `ottla.http.port`. */
  readonly httpUrl: string | undefined;
  /** The node's own schema registry. It also responds while the node is stopped. */
  readonly registryUrl: string | undefined;
  /** `paused` after `pause()`. `stopped` after `stop()`, `kill()` or a failure. */
  readonly state: 'running' | 'paused' | 'stopped';
  /** Kills the node immediately, like SIGKILL. */
  kill(): void;
  /** Stops the node cleanly, after other brokers have taken over its partitions. */
  stop(): Promise<void>;
  /**
   * Starts the node again with the same ports and data. If it is running, it first stops cleanly.
   * Resolves when it accepts clients. Calls that overlap share one start.
   *
   * If all other nodes are running and connected and no fault is active, it also waits until the
   * node is in the ISRs of its partitions. After `waitTimeout`, it rejects with a TimeoutError that
   * names the partitions, and the node keeps running.
   */
  restart(): Promise<void>;
  /** Pauses the node, like SIGSTOP. */
  pause(): void;
  /** Resumes a paused node. */
  resume(): void;
  /**
   * Disconnects the node from the nodes with these ids, or from all other nodes. Clients stay
   * connected. Data between the nodes is delayed until `heal`.
   */
  partition(...from: readonly number[]): void;
  /** Reconnects the node to all other nodes. */
  heal(): void;
}
