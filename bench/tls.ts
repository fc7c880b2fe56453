/**
 * Brokers with a second listener, which uses TLS 1.3. Both kinds get the same properties and choose
 * their cipher.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  formatKafka,
  kafkaProperties,
  startKafka,
  waitForPort,
} from '../compat-tests/support/apache-kafka';
import { freePort } from '../compat-tests/support/free-port';
import { formatOttla, startOttlaNode, temporaryDir } from '../compat-tests/support/ottla';
import type { Server } from '../compat-tests/support/process';
import { wallMs } from '../src/base/times';
import { generateCertificate } from '../src/platform/crypto/generate-certificate';
import { COMMON_SETTINGS, KAFKA, KAFKA_JVM_OPTIONS, type TargetKind, target } from './targets';

export const withTls = (kind: TargetKind): TargetKind => ({
  ...kind,
  prepare: async () => {
    const dir = temporaryDir();
    const [port, tlsPort, controllerPort] = [await freePort(), await freePort(), await freePort()];
    const { key, certificate, authority } = generateCertificate(['127.0.0.1'], wallMs(Date.now()));
    const [file, keyStore] = [join(dir.path, 'server.properties'), join(dir.path, 'key.pem')];
    const node = { dir: join(dir.path, 'logs'), port, controllerPort, hasStaticVoters: true };
    const properties = kafkaProperties(node)
      .replace(/listeners=/g, `$&SSL://localhost:${tlsPort},`)
      .replace('protocol.map=', '$&SSL:SSL,');
    writeFileSync(keyStore, key + certificate);
    const more = ['ssl.keystore.type=PEM', `ssl.keystore.location=${keyStore}`, ...COMMON_SETTINGS];
    writeFileSync(file, properties + more.join('\n'));
    await (kind === KAFKA ? formatKafka(file) : formatOttla(file, 'benchmark-with-tls-00A'));
    return async () => {
      const server: Server =
        kind === KAFKA ? startKafka(file, KAFKA_JVM_OPTIONS) : await startOttlaNode(file);
      await waitForPort(port, server);
      const plain = await target(kind.name, port, [server.pid], [node.dir], () =>
        server.stop().then(dir.end),
      );
      return { ...plain, tlsListener: { port: tlsPort, ca: authority } };
    };
  },
});
