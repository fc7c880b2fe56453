/** A listener whose own certificate is weak must accept no more than Java does. */
import type { ConnectionOptions } from 'node:tls';
import { createClusterClient } from '../../../src/cli/shared/connect';
import { OLD, OLD_AUTHORITY } from '../../support/certificates';
import { eventually } from '../../support/eventually';
import { TlsNode } from './tls-node';

jest.setTimeout(120_000);

let node: TlsNode;
afterEach(() => node.stop());

async function start(settings: Record<string, string> = {}): Promise<void> {
  node = new TlsNode();
  node.files.set('/server.pem', `${OLD.sha1.key}\n${OLD.sha1.cert}\n`);
  node.files.set('/ca.pem', OLD_AUTHORITY);
  await node.start({ 'ssl.client.auth': 'required', ...settings });
}

const connect = (options: ConnectionOptions) =>
  node.connect({ ca: OLD_AUTHORITY, ciphers: 'DEFAULT:@SECLEVEL=0', ...options });

test.each<Record<string, string>>([{}, { 'ssl.cipher.suites': 'TLS_AES_256_GCM_SHA384' }])(
  "ottla's own client works with SHA-1 and 1024 bits on both sides: %j",
  async (settings) => {
    await start(settings);
    const properties = Object.entries({
      'bootstrap.servers': `localhost:${node.port()}`,
      'security.protocol': 'SSL',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.key': OLD.sha1.key,
      'ssl.keystore.certificate.chain': OLD.sha1.cert,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.certificates': OLD_AUTHORITY,
    });
    const client = createClusterClient({}, new Map(properties), 100_000);
    const { brokers } = await client.fetchMetadata([]).finally(() => client.close());
    expect(brokers).toHaveLength(1);
  },
);

test.each(['md5', 'rsa512'] as const)('a client certificate with %s is rejected', async (name) => {
  await start();
  // The client can see the end of the handshake, or only that the connection closes.
  const socket = await connect({ ...OLD[name], maxVersion: 'TLSv1.2' }).catch(() => undefined);
  const line = await eventually(() => node.closedConnections[0]).finally(() => socket?.destroy());
  expect(JSON.stringify(line)).toContain('has an MD5 signature or a key of less than 1024 bits');
});

test('TLS 1.1 stays off, also if the settings list it', async () => {
  await start({ 'ssl.enabled.protocols': 'TLSv1.2,TLSv1.1,TLSv1' });
  const old = connect({ ...OLD.sha1, minVersion: 'TLSv1', maxVersion: 'TLSv1.1' });
  await expect(old).rejects.toThrow(/protocol version/);
});
