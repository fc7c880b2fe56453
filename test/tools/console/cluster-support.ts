/** What the tests of the Cluster and Controls views share. */
import '../../support/patch-kafkajs';
import { Kafka, logLevel } from 'kafkajs';

export const WITH_ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};

/** Sends a GET, or with a body a POST, to the console with this link. */
export function send(link: string | undefined, path: string, body?: object): Promise<Response> {
  const { origin, hash } = new URL(`${link}`);
  const token = hash.replace('#token=', '');
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const post = body && { method: 'POST', body: JSON.stringify(body) };
  return fetch(`${origin}/api${path}`, { headers, ...post });
}

/** The response of an endpoint. Rejects with the status and the body if that is not 200. */
export async function call<T>(link: string | undefined, path: string, body?: object): Promise<T> {
  const response = await send(link, path, body);
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
  return (await response.json()) as T;
}

/** Leaves a transaction open that has written to `orders-0`. */
export async function openTransaction(brokers: string[], transactionalId: string): Promise<void> {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId, transactionTimeout: 600_000 });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'orders', messages: [{ value: 'open', partition: 0 }] });
  await producer.disconnect();
}
