import { ClientFactory } from '../../../src/broker/connections/client-factory';
import { MetadataImage } from '../../../src/metadata/image/image';
import { createLogger } from '../../../src/platform/logging/logger';
import { nodePlatform } from '../../../src/platform/node';
import type { LogFields, TlsSettings } from '../../../src/platform/platform';
import { ApiVersions } from '../../../src/protocol/apis';
import type { ListenerTls } from '../../../src/security/tls/listener-tls';
import { Settings } from '../../../src/settings/settings';
import { AUTHORITY, UNTRUSTED } from '../../support/certificates';
import { TlsNode } from './tls-node';

let node: TlsNode;
beforeEach(() => {
  node = new TlsNode();
});
afterEach(() => node.stop());

/** Connects twice as another node would, and returns the log lines of that node. */
async function connect(client: TlsSettings): Promise<readonly LogFields[]> {
  const real = nodePlatform({ keepsProcessAlive: false });
  const lines: LogFields[] = [];
  const log = createLogger((_level, _event, fields) => void lines.push(fields), real.clock);
  const properties = {
    'process.roles': 'broker',
    'node.id': '2',
    'controller.listener.names': 'C',
  };
  const factory = new ClientFactory(
    { ...real, log },
    new Settings(new Map(Object.entries(properties))),
    { ofListener: () => ({ client }) as ListenerTls },
    () => MetadataImage.empty,
  );
  const controllers = factory.toControllers({
    clientId: 'test',
    requestTimeoutMs: 10_000,
    reconnectBackoffMs: 1,
    reconnectBackoffMaxMs: 1,
  });
  const target = { id: 1, host: 'localhost', port: node.port() };
  const software = { clientSoftwareName: 'a', clientSoftwareVersion: '1' };
  for (let attempt = 0; attempt < 2; attempt++) {
    await controllers.request(target, ApiVersions, software).catch(() => undefined);
  }
  controllers.close();
  return lines;
}

test('nodes with valid certificates connect', async () => {
  await node.start();
  expect(await connect({ ca: AUTHORITY })).toEqual([]);
});

test('an untrusted certificate of another node causes one line', async () => {
  await node.start();
  expect(await connect({ ca: UNTRUSTED.cert })).toEqual([
    expect.objectContaining({
      host: 'localhost',
      reason: expect.stringMatching(/add its CA there/),
    }),
  ]);
});

test('the certificate of another node must contain its host name, unless the check is off', async () => {
  node.files.set('/server.pem', `${UNTRUSTED.key}\n${UNTRUSTED.cert}`);
  await node.start();
  expect(await connect({ ca: UNTRUSTED.cert })).toEqual([
    expect.objectContaining({ reason: expect.stringMatching(/does not contain this host name/) }),
  ]);
  expect(await connect({ ca: UNTRUSTED.cert, checksHostName: false })).toEqual([]);
});

test('a missing client certificate causes one line', async () => {
  await node.start({ 'listener.name.ssl.ssl.client.auth': 'required' });
  expect(await connect({ ca: AUTHORITY })).toEqual([
    expect.objectContaining({
      reason: expect.stringMatching(/rejected the handshake: see its log/),
    }),
  ]);
});
