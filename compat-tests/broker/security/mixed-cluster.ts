/** One node of Apache Kafka and one of ottla, with the same security settings and key stores. */
import { deepStrictEqual, rejects, strictEqual } from 'node:assert';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  Kafka,
  logLevel,
  Partitioners,
  ResourcePatternTypes,
} from 'kafkajs';
import { Channel, channelBuffers } from '../../../src/client/channel';
import { nodePlatform } from '../../../src/platform/node';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { errorName } from '../../../src/protocol/errors';
import { passwordClient, type SaslClient } from '../../../src/security/sasl/sasl-client';
import { kafkaTool, startKafka, waitForPort } from '../../support/apache-kafka';
import { createCa, createCertificate, openssl } from '../../support/certificates';
import { freePort } from '../../support/free-port';
import { formatOttla, startOttlaNode } from '../../support/ottla';
import { runOrThrow, type Server } from '../../support/process';
import { untilNoError } from '../../support/until';

export interface MixedSecurity {
  readonly controller: 'Kafka' | 'ottla';
  /** SSL uses certificates of clients, and SASL_SSL uses PLAIN. */
  readonly controllerProtocol: 'SSL' | 'SASL_SSL';
  readonly brokerMechanism: 'SCRAM-SHA-512' | 'OAUTHBEARER';
}

const CLUSTER_ID = 'mixed-and-secure-nodeA';
const PASSWORD = 'only-for-tests';
const MODULES = 'org.apache.kafka.common.security';
const LOGIN = `required username="node" password="${PASSWORD}"`;
const USERS = ['node', 'alice'].flatMap((name) => [
  '--add-scram',
  `SCRAM-SHA-512=[name=${name},password=${PASSWORD}]`,
]);
const TIMEOUT_MS = 120_000;

export async function useMixedCluster(dir: string, security: MixedSecurity): Promise<void> {
  const stores = await createStores(dir);
  const [controllerPort, ...ports] = [await freePort(), await freePort(), await freePort()];
  const servers: Server[] = [];
  try {
    for (const [id, port] of ports.entries()) {
      const file = join(dir, `${id}.properties`);
      const controller = id === 0 ? `,CONTROLLER://localhost:${controllerPort}` : '';
      const ofNode = [
        `node.id=${id}`,
        `process.roles=broker${id === 0 ? ',controller' : ''}`,
        `controller.quorum.voters=0@localhost:${controllerPort}`,
        `listeners=BROKER://localhost:${port}${controller}`,
        `log.dirs=${join(dir, `data-${id}`)}`,
      ];
      writeFileSync(file, [...ofNode, ...stores, ...settingsOf(security)].join('\n'));
      const isKafka = (id === 0) === (security.controller === 'Kafka');
      servers.unshift(await (isKafka ? runKafka(file, port) : runOttla(file)));
    }
    const ca = readFileSync(join(dir, 'ca.pem'), 'utf8');
    await replicate(ports, ca);
    await forward(ports[1], ca, security.controller === 'Kafka' ? 0 : 7);
  } catch (error) {
    throw new Error([error, ...servers.map(({ output }) => output)].join('\n'));
  } finally {
    for (const server of servers) await server.stop('SIGKILL');
  }
}

/** Returns the settings for a key store in PKCS12 and a trust store in JKS. */
async function createStores(dir: string): Promise<string[]> {
  const ca = await createCa(dir);
  const { key, certificate } = await createCertificate(dir, 'node');
  const [keys, trusted] = [join(dir, 'keys.p12'), join(dir, 'trusted.jks')];
  const output = ['-out', keys, '-passout', `pass:${PASSWORD}`];
  await openssl('pkcs12', '-export', '-inkey', key, '-in', certificate, ...output);
  const store = ['-storetype', 'JKS', '-keystore', trusted, '-storepass', PASSWORD];
  await runOrThrow('keytool', ['-importcert', '-noprompt', '-file', ca, ...store]);
  return [
    'ssl.keystore.type=PKCS12',
    `ssl.keystore.location=${keys}`,
    `ssl.keystore.password=${PASSWORD}`,
    `ssl.truststore.location=${trusted}`,
    `ssl.truststore.password=${PASSWORD}`,
  ];
}

const settingsOf = ({ controllerProtocol, brokerMechanism }: MixedSecurity): string[] => [
  'controller.listener.names=CONTROLLER',
  'inter.broker.listener.name=BROKER',
  `listener.security.protocol.map=BROKER:SASL_SSL,CONTROLLER:${controllerProtocol}`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:node',
  'ssl.client.auth=required',
  'ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/',
  'sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER',
  `sasl.mechanism.inter.broker.protocol=${brokerMechanism}`,
  'sasl.mechanism.controller.protocol=PLAIN',
  'listener.name.controller.sasl.enabled.mechanisms=PLAIN',
  `listener.name.controller.plain.sasl.jaas.config=${MODULES}.plain.PlainLoginModule ${LOGIN} user_node="${PASSWORD}";`,
  `listener.name.broker.scram-sha-512.sasl.jaas.config=${MODULES}.scram.ScramLoginModule ${LOGIN};`,
  `listener.name.broker.oauthbearer.sasl.jaas.config=${MODULES}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="node";`,
  // The first TLS handshake of Java is slow on a busy machine.
  'controller.quorum.request.timeout.ms=30000',
  'broker.session.timeout.ms=60000',
];

async function runKafka(file: string, port: number): Promise<Server> {
  const args = ['format', '-t', CLUSTER_ID, '-c', file, ...USERS];
  await kafkaTool('kafka.tools.StorageTool', args, {
    toleratesWarnings: true,
    timeoutMs: TIMEOUT_MS,
  });
  const server = startKafka(file);
  await waitForPort(port, server);
  return server;
}

async function runOttla(file: string): Promise<Server> {
  await formatOttla(file, CLUSTER_ID, ...USERS);
  return startOttlaNode(file);
}

/** Each broker leads a partition, enforces the ACL, and waits until the other has the record. */
async function replicate(ports: readonly number[], ca: string): Promise<void> {
  const clientOf = (username: string) =>
    new Kafka({
      brokers: ports.map((port) => `localhost:${port}`),
      logLevel: logLevel.NOTHING,
      connectionTimeout: TIMEOUT_MS,
      ssl: { ca },
      sasl: { mechanism: 'scram-sha-512', username, password: PASSWORD },
    });
  const admin = clientOf('node').admin();
  const alice = clientOf('alice').producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await Promise.all([admin.connect(), alice.connect()]);
  const replicaAssignment = [0, 1].map((id) => ({ partition: id, replicas: [id, 1 - id] }));
  const configEntries = [{ name: 'min.insync.replicas', value: '2' }];
  await admin.createTopics({
    topics: [{ topic: 't', replicaAssignment, configEntries }],
    waitForLeaders: false,
    timeout: TIMEOUT_MS,
  });
  const send = () =>
    alice.send({ topic: 't', messages: [0, 1].map((partition) => ({ partition, value: 'a' })) });
  await rejects(send(), /Not authorized/);
  const acl = {
    resourceType: AclResourceTypes.TOPIC,
    resourceName: 't',
    resourcePatternType: ResourcePatternTypes.PREFIXED,
    principal: 'User:alice',
    host: '*',
    operation: AclOperationTypes.ALL,
    permissionType: AclPermissionTypes.ALLOW,
  };
  await admin.createAcls({ acl: [acl] });
  // Kafka applies the ACL a little later.
  strictEqual((await untilNoError(send)).length, 2);
  await Promise.all([admin.disconnect(), alice.disconnect()]);
}

/** The controller must check the ACLs of the client, not those of the broker in between. */
async function forward(port: number, ca: string, version: number): Promise<void> {
  const platform = { ...nodePlatform(), buffers: channelBuffers() };
  const login = { username: 'alice', password: PASSWORD };
  const channel = await Channel.connect(platform, {
    host: 'localhost',
    port,
    tls: () => ({ ca }),
    sasl: () => passwordClient('SCRAM-SHA-512', login, platform.random) as SaslClient,
    clientId: 'alice',
    connectTimeoutMs: TIMEOUT_MS,
    requestTimeoutMs: TIMEOUT_MS,
  });
  const shape = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const topics = ['t2', 'other'].map((name) => ({ name, ...shape }));
  const response = await channel.request(CreateTopics, version, { topics, timeoutMs: TIMEOUT_MS });
  channel.close();
  deepStrictEqual(
    response.topics.map(({ name, errorCode }) => `${name} ${errorName(errorCode)}`),
    ['t2 NONE', 'other TOPIC_AUTHORIZATION_FAILED'],
  );
}
