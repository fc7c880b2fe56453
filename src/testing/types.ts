/** Types that a broker in this process shares with one from `connectBroker()`. */

/** A topic to create. */
export interface TopicOptions {
  readonly topic: string;
  /** By default, the broker setting `num.partitions`. */
  readonly partitions?: number;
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
