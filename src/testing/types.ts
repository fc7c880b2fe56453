/** The public types for topics, credentials and nodes, which all kinds of test brokers share. */

/** A topic to create. */
export interface TopicOptions {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of partitions. By default, the broker setting `num.partitions`. */
  readonly partitions?: number;
  /** The number of replicas. By default, the broker setting `default.replication.factor`. */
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
    /** The TLS options, if the broker uses TLS. */
    readonly ssl?: {
      /** The certificate to trust, in PEM format. */
      readonly ca: string;
    };
    /** The credentials, if the broker has users. */
    readonly sasl?: {
      /** The SASL mechanism. */
      readonly mechanism: 'plain';
      /** The name of the first user. */
      readonly username: string;
      /** The password of that user. */
      readonly password: string;
    };
  };
}

/** One broker of a cluster, with methods that simulate failures. */
export interface ClusterNode {
  /** The node's `node.id`. */
  readonly nodeId: number;
  /** The host to which clients connect. */
  readonly host: string;
  /** The port to which clients connect. */
  readonly port: number;
  /**
   * The base URL of `/metrics`, `/livez` and `/readyz`. Undefined without the option `console` or
   * the setting `ottla.http.port`.
   */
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

/** The methods of a broker or cluster in another process that manage its topics and nodes. */
export interface BrokerControls {
  /**
   * Creates topics. A string like `orders:6` includes the number of partitions.
   *
   * @example
   * await broker.createTopics(['refunds:6', { topic: 'audit', settings: { 'retention.ms': -1 } }]);
   */
  createTopics(topics: readonly (string | TopicOptions)[]): Promise<void>;
  /**
   * Kills a node, like SIGKILL. Its data stays.
   *
   * @param node The id of the node. A single broker does not need it.
   */
  kill(node?: number): Promise<void>;
  /**
   * Starts a node again with the same port and data. In a healthy cluster, it waits for its ISRs.
   *
   * @param node The id of the node. A single broker does not need it.
   */
  restart(node?: number): Promise<void>;
  /**
   * Pauses a node, like SIGSTOP. Its connections stay open, but get no responses.
   *
   * @param node The id of the node. A single broker does not need it.
   */
  pause(node?: number): Promise<void>;
  /**
   * Resumes a paused node.
   *
   * @param node The id of the node. A single broker does not need it.
   */
  resume(node?: number): Promise<void>;
}
