/** Real KafkaJS consumers that get nothing, for the tests of the explanation. */
import {
  type ConsumerConfig,
  type ConsumerRunConfig,
  Kafka,
  type KafkaConfig,
  logLevel,
  Partitioners,
} from 'kafkajs';
import { type RunningBroker, type RunningCluster, startBroker, startCluster } from '../../../src';
import '../../support/patch-kafkajs';

export const LONG_TIMEOUT = { timeout: 60_000 };
const USERS = { admin: 'admin-secret', bob: 'bob-secret' };
const SETTINGS = {
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
};
const OPTIONS = { console: true, control: true, users: USERS, settings: SETTINGS } as const;

interface ConsumerOptions extends Partial<ConsumerConfig> {
  readonly clientId?: string;
  readonly user?: keyof typeof USERS;
  readonly password?: string;
  readonly fromBeginning?: boolean;
  readonly eachMessage?: ConsumerRunConfig['eachMessage'];
  readonly autoCommit?: boolean;
}

export const oneBroker = async () => new Fixture(await startBroker(OPTIONS));
export const threeBrokers = async () => new Fixture(await startCluster(OPTIONS));

type Target = RunningBroker | RunningCluster;

/** A broker with ACLs on which `admin` may do everything and `bob` nothing, and its clients. */
export class Fixture<Broker extends Target = Target> implements AsyncDisposable {
  readonly #clients: { disconnect(): Promise<void> }[] = [];
  /** KafkaJS connects again if it is disconnected while it joins. */
  readonly #starting: Promise<void>[] = [];
  #release = (): void => undefined;
  /** For a handler that is stuck until the end of the test. */
  readonly never = new Promise<void>((resolve) => {
    this.#release = resolve;
  });

  constructor(readonly broker: Broker) {}

  kafka({ clientId = 'shop', user = 'admin', password = USERS[user] }: ConsumerOptions = {}) {
    const retry: KafkaConfig['retry'] = { initialRetryTime: 10, maxRetryTime: 100, retries: 5 };
    return new Kafka({
      // The sentence about a failed login names the address from which the client bootstraps.
      brokers: this.broker.brokers.map((address) => address.replace('localhost', '127.0.0.1')),
      sasl: { mechanism: 'plain', username: user, password },
      clientId,
      logLevel: logLevel.NOTHING,
      connectionTimeout: 30_000,
      retry,
    });
  }

  async #connected<Client extends { connect(): Promise<void>; disconnect(): Promise<void> }>(
    client: Client,
  ) {
    this.#clients.push(client);
    await client.connect();
    return client;
  }

  admin() {
    return this.#connected(this.kafka({ clientId: 'operator' }).admin());
  }

  /** Resolves when the consumer has joined or crashed. Rejects if it cannot subscribe. */
  async consume(topic: string | RegExp, options: ConsumerOptions = {}) {
    const {
      fromBeginning = true,
      autoCommit = true,
      eachMessage = async () => undefined,
    } = options;
    const consumer = await this.#connected(
      this.kafka(options).consumer({
        groupId: 'billing',
        heartbeatInterval: 50,
        maxWaitTimeInMs: 50,
        retry: { retries: 5, restartOnFailure: async () => false },
        ...options,
      }),
    );
    await consumer.subscribe({ topics: [topic], fromBeginning });
    const running = consumer.run({ eachMessage, autoCommit });
    this.#starting.push(running);
    await running;
    return consumer;
  }

  produce(topic: string, count = 2) {
    const messages = Array.from({ length: count }, (_, at) => ({ value: `${at}` }));
    return this.broker.produce(topic, messages, LONG_TIMEOUT);
  }

  /** Like `produce`, but with a real producer. */
  async send(topic: string, options: ConsumerOptions) {
    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = await this.#connected(this.kafka(options).producer({ createPartitioner }));
    await producer.send({ topic, messages: [{ value: 'a' }] });
  }

  async openTransaction(topic: string, transactionalId = 'checkout') {
    const producer = await this.#connected(
      this.kafka({ clientId: 'till' }).producer({
        transactionalId,
        transactionTimeout: 900_000,
        createPartitioner: Partitioners.DefaultPartitioner,
      }),
    );
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value: 'a' }] });
    return transaction;
  }

  /** Adds an ACL for bob. */
  async acl(
    operation: 'read' | 'describe',
    type: 'topic' | 'group',
    name: string,
    isDenied = false,
  ) {
    const acl = {
      resourceType: type === 'topic' ? 2 : 3,
      resourceName: name,
      resourcePatternType: 3,
      principal: 'User:bob',
      host: '*',
      operation: operation === 'read' ? 3 : 8,
      permissionType: isDenied ? 2 : 3,
    };
    await (await this.admin()).createAcls({ acl: [acl] });
  }

  async stopClients() {
    this.#release();
    await this.broker.removeFaults();
    await Promise.all(this.#starting);
    await Promise.all(this.#clients.splice(0).map((client) => client.disconnect()));
  }

  async [Symbol.asyncDispose]() {
    await this.stopClients();
    await this.broker.stop();
  }
}
