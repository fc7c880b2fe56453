/** Uses a cluster with kafkajs. It runs on the host, and as a bundle in a container. */
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { type ISocketFactory, Kafka, logLevel, Partitioners, type SASLOptions } from 'kafkajs';
import { untilNoError } from '../../support/until';

export interface Login {
  readonly mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512' | 'oauthbearer';
  readonly username: string;
  readonly password: string;
}

export interface Attempt {
  /** The address that the file advertises. */
  readonly host: string;
  readonly port: number;
  readonly usesTls: boolean;
  readonly identity: { readonly key: string; readonly cert: string } | undefined;
  /** For a listener with SASL: the users that the file may have. One of them must work. */
  readonly logins: readonly Login[] | undefined;
  readonly hasAcls: boolean;
}

export interface Task extends Attempt {
  /** The advertised name stands for this machine, as with a line in /etc/hosts. */
  readonly isLocal: boolean;
  readonly brokers: number;
}

export interface Outcome {
  readonly topics: readonly string[];
  /** Why the client could not produce and consume, although that is not the broker's fault. */
  readonly limit?: string;
}

const TIMEOUT_MS = 60_000;
/** The certificates of examples are often weak, expired or for another name. */
const ACCEPT_ALL = { rejectUnauthorized: false, ciphers: 'DEFAULT:@SECLEVEL=0' };

/** Checks the size of the cluster, and sends a record through each broker to a group. */
async function useCluster(task: Task): Promise<Outcome> {
  if (task.logins?.length === 0) return { topics: [], limit: 'no password is known' };
  const failures: string[] = [];
  for (const login of task.logins ?? [undefined]) {
    try {
      return await useAs(task, login);
    } catch (error) {
      const reason = [error, ...((error as AggregateError).errors ?? [])].join(': ');
      failures.push(reason);
      if (!/SASL|authoriz/i.test(reason)) break;
    }
  }
  const all = [...new Set(failures)].join('; ');
  if (task.hasAcls && /authoriz/i.test(all)) return { topics: [], limit: 'the ACLs deny access' };
  if (/certificate required/.test(all)) return { topics: [], limit: 'it needs a certificate' };
  throw new Error(all);
}

/** For OAUTHBEARER, the token has no signature, as in Kafka's default. */
function saslOf(login: Login): SASLOptions {
  if (login.mechanism !== 'oauthbearer') return login as SASLOptions;
  const now = Math.floor(Date.now() / 1000);
  const parts = [{ alg: 'none' }, { sub: login.username, iat: now, exp: now + 3600 }];
  const value = parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`);
  return { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: value.join('') }) };
}

async function useAs(task: Task, login: Login | undefined): Promise<Outcome> {
  const socketFactory: ISocketFactory = ({ host, port, onConnect }) => {
    const address = { host: task.isLocal ? '127.0.0.1' : host, port };
    return task.usesTls
      ? connectTls({ ...address, ...task.identity, ...ACCEPT_ALL }, onConnect)
      : connect(address, onConnect);
  };
  const kafka = new Kafka({
    brokers: [`${task.host}:${task.port}`],
    socketFactory,
    logLevel: logLevel.NOTHING,
    connectionTimeout: 20_000,
    // With its default, kafkajs authenticates endlessly if sessions last only ten seconds.
    reauthenticationThreshold: 1000,
    ...(login && { sasl: saslOf(login) }),
  });
  const topic = `check-${randomUUID()}`;
  const admin = kafka.admin();
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 200 });
  try {
    await admin.connect();
    await untilNoError(async () => {
      const { brokers } = await admin.describeCluster();
      if (brokers.length === task.brokers) return;
      throw new Error(`the cluster has ${brokers.length} of ${task.brokers} brokers`);
    });
    const sizes = { numPartitions: task.brokers, replicationFactor: task.brokers };
    await admin.createTopics({ topics: [{ topic, ...sizes }], timeout: TIMEOUT_MS });
    const missing = new Set(Array(task.brokers).keys());
    await producer.connect();
    await producer.send({
      topic,
      messages: [...missing].map((partition) => ({ partition, value: 'x' })),
    });
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ partition }) => void missing.delete(partition) });
    await untilNoError(async () => {
      if (missing.size > 0) throw new Error('the group did not get the records');
    });
    return { topics: await admin.listTopics() };
  } finally {
    await Promise.all([admin, producer, consumer].map((client) => client.disconnect()));
  }
}

/** Rejects with the address of the first task that fails. */
export function useClusters(tasks: readonly Task[]): Promise<Outcome[]> {
  return Promise.all(
    tasks.map((task) =>
      useCluster(task).catch(({ message }: Error) => {
        throw new Error(`${task.host}:${task.port}: ${message}`);
      }),
    ),
  );
}
