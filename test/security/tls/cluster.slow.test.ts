import { Kafka, logLevel } from 'kafkajs';
import { type RunningCluster, startCluster } from '../../../src';
import { AUTHORITY, SERVER } from '../../support/certificates';

let cluster: RunningCluster | undefined;
afterEach(async () => cluster?.stop());

const ALL_SSL = {
  'listener.security.protocol.map': 'PLAINTEXT:SSL,CONTROLLER:SSL',
  'ssl.client.auth': 'required',
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.key': SERVER.key,
  'ssl.keystore.certificate.chain': SERVER.cert,
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.certificates': AUTHORITY,
};

test('three nodes replicate and elect leaders over mutual TLS', async () => {
  cluster = await startCluster({ nodes: 3, settings: ALL_SSL, topics: ['orders'] });
  const { brokers } = cluster;
  const ssl = { ca: AUTHORITY, key: SERVER.key, cert: SERVER.cert };
  const kafka = new Kafka({ brokers, ssl, logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  await producer.connect();
  const send = (value: string) =>
    producer.send({ topic: 'orders', acks: -1, messages: [{ value }] });
  await send('before');
  await cluster.nodes[0]?.kill();
  await send('after');
  await producer.disconnect();
});
