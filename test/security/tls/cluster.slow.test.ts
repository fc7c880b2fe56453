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

test.each([
  ['the default suites', ''],
  ['a suite of TLS 1.2', 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'],
])('three nodes replicate and elect leaders over mutual TLS with %s', async (_what, suites) => {
  const settings = { ...ALL_SSL, 'ssl.cipher.suites': suites };
  cluster = await startCluster({ nodes: 3, settings, topics: ['orders'] });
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
