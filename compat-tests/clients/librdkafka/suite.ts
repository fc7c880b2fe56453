/** Runs librdkafka's own tests. */
import { join } from 'node:path';
import { createCertificate, openssl } from '../../support/certificates';
import { writeResults } from '../../support/docs';
import { freePort } from '../../support/free-port';
import { startOttla, temporaryDir } from '../../support/ottla';
import { startSecureCluster } from '../../support/secure-cluster';
import type { ClientTestsSuite } from '../../support/suite';
import {
  countsOf,
  missingTests,
  printResults,
  runTests,
  SETTINGS_FILE,
  selectNumbers,
  type TestResult,
} from './build';

const ON_ONE_NODE = ['0090', '0094', '0129'];
const ON_THREE_NODES = [
  ...['0001', '0005', '0008', '0011', '0012', '0013', '0015', '0017', '0030', '0031', '0033'],
  ...['0034', '0041', '0054', '0059', '0061', '0073', '0077', '0090', '0094', '0098', '0099'],
  ...['0103', '0109', '0112', '0115', '0119', '0129', '0130', '0140'],
];
/** It fails if one of its two consumers gets an assignment before the other one has joined. */
const WITH_INITIAL_DELAY = ['0102'];
const KAFKAS_INITIAL_DELAY = ['--set', 'group.initial.rebalance.delay.ms=3000'];
/** It gives a new client one second to write a record, so it runs when the others have ended. */
const WITHOUT_LOAD = '0001';
/** These use old message formats only if the broker is older than Kafka 4. */
const AS_KAFKA_3 = ['0052', '0092'];
const WITH_A_USER = ['0081', '0135', '0142'];
const WITH_A_CERTIFICATE = ['0097'];
const TESTS = [
  ON_ONE_NODE,
  ON_THREE_NODES,
  WITH_INITIAL_DELAY,
  AS_KAFKA_3,
  WITH_A_USER,
  WITH_A_CERTIFICATE,
].flat();
/** The number of results of a complete run, which the documentation shows. */
export const TEST_COUNT = TESTS.length;
/** Each of these sleeps for minutes. */
const LONG = ['0077', '0081', '0098', '0142'];
const USER = {
  'security.protocol': 'SASL_PLAINTEXT',
  'sasl.mechanism': 'PLAIN',
  'sasl.username': 'admin',
  'sasl.password': 'admin-secret',
  // After each change of ACLs, 0081 sleeps two seconds times this number, rounded down. With 1, it
  // would sleep just as long, but its time limit of 180 seconds is too short on a busy machine.
  'test.timeout.multiplier': '1.49',
};
const VERSION = '2.15.1';

export const suite: ClientTestsSuite = {
  name: 'librdkafka',
  missing: missingTests,
  runTests: async (options) => {
    const { includesLong, writesDocs } = options;
    if (!includesLong)
      process.stdout.write(`librdkafka: ${LONG.join(', ')} do not run with --short\n`);
    const short = [...new Set(TESTS)].filter((test) => !LONG.includes(test));
    // The long tests have their own sample, so that no seed selects all of them.
    const wanted = [short, includesLong ? LONG : []].flatMap((tests) =>
      selectNumbers(tests, options),
    );
    const isWanted = (test: string): boolean => wanted.includes(test);
    // The tests mostly wait, so several clusters run at the same time.
    const groups = await Promise.all([
      runOnOneNode(ON_ONE_NODE.filter(isWanted)),
      runOnOneNode(WITH_INITIAL_DELAY.filter(isWanted), KAFKAS_INITIAL_DELAY),
      runOnThreeNodes((test) => isWanted(test) && ON_THREE_NODES.includes(test)),
      runOnThreeNodes((test) => isWanted(test) && !ON_THREE_NODES.includes(test)),
    ]);
    const results = groups.flat();
    printResults('librdkafka', results);
    const counts = countsOf(results);
    if (writesDocs) writeResults('librdkafka', VERSION, { ...counts, knownFailures: 0 });
    return counts;
  },
};

async function runOnOneNode(
  tests: readonly string[],
  args?: readonly string[],
): Promise<TestResult[]> {
  if (tests.length === 0) return [];
  const dir = temporaryDir();
  const ottla = await startOttla(join(dir.path, 'data'), args);
  try {
    return await runTests(tests, { 'bootstrap.servers': ottla.bootstrapServers }, dir.path);
  } finally {
    await ottla.stop();
    dir.end();
  }
}

async function runOnThreeNodes(isWanted: (test: string) => boolean): Promise<TestResult[]> {
  const dir = temporaryDir();
  const anyPorts = { PLAINTEXT: 0, SSL: 0, SASL_PLAINTEXT: 0 };
  const bootstrap = {
    PLAINTEXT: await freePort(),
    SSL: await freePort(),
    SASL_PLAINTEXT: await freePort(),
  };
  const cluster = await startSecureCluster(dir.path, {
    settingsFile: SETTINGS_FILE,
    ports: (id) => (id === 0 ? bootstrap : anyPorts),
    scramUsers: [],
  });
  const run = (
    tests: readonly string[],
    listener: keyof typeof bootstrap,
    properties: Readonly<Record<string, string>> = {},
    env: Readonly<Record<string, string>> = {},
  ) => {
    const server = { 'bootstrap.servers': `localhost:${bootstrap[listener]}` };
    return runTests(tests.filter(isWanted), { ...server, ...properties }, dir.path, env);
  };
  try {
    const client = await clientCertificate(dir.path);
    return [
      ...(await run(
        ON_THREE_NODES.filter((test) => test !== WITHOUT_LOAD),
        'PLAINTEXT',
      )),
      ...(await run([WITHOUT_LOAD], 'PLAINTEXT')),
      ...(await run(AS_KAFKA_3, 'PLAINTEXT', {}, { TEST_KAFKA_VERSION: '3.9.0' })),
      ...(await run(WITH_A_USER, 'SASL_PLAINTEXT', USER)),
      ...(await run(WITH_A_CERTIFICATE, 'SSL', client.properties, client.env)),
    ];
  } finally {
    await cluster.stop();
    dir.end();
  }
}

/** The certificate in the formats that the tests read, and the variables that contain the paths. */
async function clientCertificate(dir: string) {
  const password = 'client-secret';
  const { key, certificate } = await createCertificate(dir, 'client', password);
  const ca = join(dir, 'ca.pem');
  const file = (name: string): string => join(dir, name);
  await openssl('x509', '-in', certificate, '-outform', 'DER', '-out', file('client.der'));
  await openssl('x509', '-in', ca, '-outform', 'DER', '-out', file('ca.der'));
  const input = ['-inkey', key, '-in', certificate, '-certfile', ca, '-passin', `pass:${password}`];
  const output = ['-out', file('client.p12'), '-passout', `pass:${password}`];
  await openssl('pkcs12', '-export', ...input, ...output);
  return {
    properties: {
      'security.protocol': 'ssl',
      'ssl.ca.location': ca,
      'ssl.certificate.location': certificate,
      'ssl.key.location': key,
      'ssl.key.password': password,
    },
    env: {
      SSL_password: password,
      SSL_priv_pem: key,
      SSL_pub_pem: certificate,
      SSL_pub_der: file('client.der'),
      SSL_all_cas_pem: ca,
      SSL_ca_der: file('ca.der'),
      SSL_pkcs: file('client.p12'),
    },
  };
}
