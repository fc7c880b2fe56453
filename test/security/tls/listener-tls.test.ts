/** From the `ssl.*` settings to the options of TLS, without a handshake. */
import { resolve } from 'node:path';
import { wallMs } from '../../../src/base/times';
import { createLogger } from '../../../src/platform/logging/logger';
import { ANONYMOUS } from '../../../src/security/principal';
import {
  connectFailure,
  handshakeFailure,
  tlsMisuse,
} from '../../../src/security/tls/handshake-failure';
import { ListenerTls, type TlsPlatform } from '../../../src/security/tls/listener-tls';
import { NodeTls } from '../../../src/security/tls/node-tls';
import type { SecurityProtocol } from '../../../src/settings/listeners';
import { AUTHORITY, RENEWED_SERVER, SERVER, UNTRUSTED } from '../../support/certificates';
import { testSettings } from '../../support/settings';

type Properties = Readonly<Record<string, string>>;

const KEYS = resolve('/stores/keys.pem');
const TRUST = resolve('/stores/trust.pem');
const STORES = {
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': KEYS,
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': TRUST,
};
const pem = ({ key, cert }: typeof SERVER): string => `${key}\n${cert}\n`;

function createPlatform(nowMs = Date.UTC(2030, 0)) {
  const texts = new Map([
    [KEYS, pem(SERVER) + AUTHORITY],
    [TRUST, AUTHORITY],
  ]);
  const events: string[] = [];
  const platform = {
    files: { readFile: (path: string) => Buffer.from(texts.get(path) ?? ''), realPath: resolve },
    log: createLogger((_level, event) => void events.push(event)),
    clock: { wallMs: () => wallMs(nowMs) },
  } as unknown as TlsPlatform;
  return { platform, texts, events };
}

function createTls(properties: Properties = {}, protocol: SecurityProtocol = 'SSL') {
  const { platform, ...rest } = createPlatform();
  const settings = testSettings({ ...STORES, ...properties });
  return { tls: new ListenerTls(platform, settings, { name: 'X', protocol }), settings, ...rest };
}

test('both directions use the key, the chain, the authorities, the versions and the suites', () => {
  const { tls, events } = createTls({
    'listener.name.x.ssl.enabled.protocols': 'TLSv1.3,TLSv1.2',
    'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_256_GCM_SHA384',
  });
  const common = {
    key: `${SERVER.key}\n`,
    cert: `${SERVER.cert}\n${AUTHORITY}\n`,
    ca: `${AUTHORITY}\n`,
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    ciphers: 'TLS_AES_128_GCM_SHA256:AES256-GCM-SHA384',
  };
  expect(tls.server).toEqual({ ...common, requestCert: false, rejectUnauthorized: false });
  expect(tls.client).toEqual({ ...common, checksHostName: true });
  expect(events).toEqual([]);
  const unchecked = createTls({ 'ssl.endpoint.identification.algorithm': '' });
  expect(unchecked.tls.client.checksHostName).toBe(false);
});

test.each([
  ['SSL', 'ssl.client.auth', 'required', true, true],
  ['SSL', 'ssl.client.auth', 'requested', true, false],
  ['SSL', 'ssl.client.auth', 'none', false, false],
  ['SASL_SSL', 'ssl.client.auth', 'required', false, false],
  ['SASL_SSL', 'listener.name.x.ssl.client.auth', 'requested', true, false],
  ['SASL_SSL', 'listener.name.x.ssl.client.auth', 'required', true, true],
] as const)(
  '%s with %s=%s requests a certificate: %s, and needs one: %s',
  (protocol, name, value, requestCert, rejectUnauthorized) => {
    const { server } = createTls({ [name]: value }, protocol).tls;
    expect(server).toMatchObject({ requestCert, rejectUnauthorized });
  },
);

test.each([
  ['ssl.enabled.protocols', 'TLSv1.2,SSLv3', "contains 'SSLv3'"],
  ['ssl.enabled.protocols', 'TLSv1.1,TLSv1', 'use TLSv1.2, TLSv1.3'],
  ['ssl.enabled.protocols', 'tlsv1.2', 'use TLSv1.2, TLSv1.3'],
  ['ssl.cipher.suites', 'NONSENSE', 'contains no suite'],
  ['ssl.cipher.suites', 'TLS_EMPTY_RENEGOTIATION_INFO_SCSV', 'no suite that Node.js supports'],
  ['ssl.cipher.suites', 'ALL', 'no suite that Node.js supports'],
  ['ssl.cipher.suites', 'TLS_ECDHE_ECDSA_WITH_NULL_SHA', 'no suite that Node.js supports'],
  ['ssl.cipher.suites', 'TLS_ECDH_anon_WITH_AES_128_CBC_SHA', 'no suite that Node.js supports'],
  ['ssl.cipher.suites', 'TLS_PSK_WITH_AES_128_GCM_SHA256', 'no suite that Node.js supports'],
  ['ssl.cipher.suites', 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'no suite for the EC key'],
  ['ssl.cipher.suites', 'TLS_AES_128_GCM_SHA256,!SHA1', 'only the names'],
  ['ssl.cipher.suites', 'ECDHE-ECDSA-AES128-SHA:@SECLEVEL=0', 'only the names'],
])('%s=%s is rejected', (name, value, message) => {
  expect(() => createTls({ [name]: value })).toThrow(message);
});

test.each([
  ['TLSv1.2', 'TLS_AES_128_GCM_SHA256'],
  ['TLSv1.3', 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'],
])('only %s with only %s is rejected', (version, suite) => {
  const properties = { 'ssl.enabled.protocols': version, 'ssl.cipher.suites': suite };
  expect(() => createTls(properties)).toThrow('no suite for a version in ssl.enabled.protocols');
});

test.each(['bun', 'deno'])('a list of suites is rejected in %s, which ignores it', (runtime) => {
  process.versions[runtime] = '1';
  try {
    expect(() => createTls({ 'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256' })).toThrow('enforce');
  } finally {
    delete process.versions[runtime];
  }
});

test('a version without a listed suite is off in both directions', () => {
  const { tls } = createTls({ 'ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384' });
  expect([tls.server.maxVersion, tls.client.maxVersion]).toEqual(['TLSv1.2', 'TLSv1.2']);
});

test.each([
  ['HTTPS', true],
  [' ', false],
])("a listener's ssl.endpoint.identification.algorithm=%j checks hosts: %s", (value, isChecked) => {
  const { tls } = createTls({
    'ssl.endpoint.identification.algorithm': isChecked ? '' : 'https',
    'listener.name.x.ssl.endpoint.identification.algorithm': value,
  });
  expect(tls.client.checksHostName).toBe(isChecked);
});

test('the rules of the listener map a name to a user, and a name without a rule has none', () => {
  const { tls } = createTls({
    'listener.name.x.ssl.principal.mapping.rules': 'RULE:^CN=(.*)$/$1/',
  });
  expect(['CN=alice', 'O=other', undefined].map((name) => tls.principalOf(name))).toEqual([
    { type: 'User', name: 'alice' },
    undefined,
    ANONYMOUS,
  ]);
});

test('an expired certificate causes a warning', () => {
  const { platform, events } = createPlatform(Date.UTC(2200, 0));
  new ListenerTls(platform, testSettings(STORES), { name: 'X', protocol: 'SSL' });
  expect(events).toEqual([expect.stringMatching(/^certificate has expired/)]);
});

describe('reloading', () => {
  test('uses a changed key store or trust store, but a check does not', () => {
    const { tls, settings, texts, events } = createTls();
    tls.reload();
    texts.set(KEYS, pem(RENEWED_SERVER));
    tls.check(settings);
    expect([tls.server.key, events]).toEqual([`${SERVER.key}\n`, []]);
    tls.reload();
    expect([tls.server.key, tls.client.key]).toEqual(Array(2).fill(`${RENEWED_SERVER.key}\n`));
    texts.set(TRUST, UNTRUSTED.cert);
    tls.reload();
    expect(tls.server.ca).toBe(`${UNTRUSTED.cert}\n`);
    expect(events).toEqual(Array(2).fill('reloaded the certificates'));
  });

  test.each([
    ['a corrupt file', 'nothing', 'contains no private key'],
    ['another name', pem(UNTRUSTED), 'ssl.allow.dn.changes=true'],
    ['fewer hosts', pem(SERVER), 'lacks the alternative names DNS:new'],
  ])('keeps the old certificate instead of one with %s', (_what, text, reason) => {
    const { tls, settings, texts, events } = createTls();
    texts.set(KEYS, pem(RENEWED_SERVER));
    tls.reload();
    texts.set(KEYS, text);
    expect(() => tls.check(settings)).toThrow(reason);
    tls.reload();
    expect(tls.server.key).toBe(`${RENEWED_SERVER.key}\n`);
    expect(events.at(-1)).toBe('cannot reload the certificates');
  });

  test('accepts another name and other hosts if the settings allow it', () => {
    const { tls, texts } = createTls({
      'ssl.allow.dn.changes': 'true',
      'ssl.allow.san.changes': 'true',
    });
    texts.set(KEYS, pem(UNTRUSTED));
    tls.reload();
    expect(tls.server.key).toBe(`${UNTRUSTED.key}\n`);
  });

  test.each([
    ['ssl.allow.dn.changes', 'ssl.allow.san.changes=true'],
    ['ssl.allow.san.changes', 'ssl.allow.dn.changes=true'],
  ])('with only %s, another name and other hosts still need %s', (allowed, missing) => {
    const { tls, settings, texts } = createTls({ [allowed]: 'true' });
    texts.set(KEYS, pem(UNTRUSTED));
    expect(() => tls.check(settings)).toThrow(missing);
  });

  test.each([
    ['SSL', 'none'],
    ['SASL_SSL', 'required'],
  ] as const)('applies ssl.client.auth of a %s listener if the node has %s', (protocol, ofNode) => {
    const { tls, settings } = createTls({ 'ssl.client.auth': ofNode }, protocol);
    settings.applyDynamic(new Map([['listener.name.x.ssl.client.auth', 'required']]), new Map());
    tls.reload();
    expect(tls.server.rejectUnauthorized).toBe(true);
  });

  test('cannot remove or add the key store', () => {
    expect(() => createTls().tls.check(testSettings())).toThrow('cannot be added or removed');
    const { platform } = createPlatform();
    const stores = { 'ottla.dynamic.allowed.paths': resolve('/stores') };
    const without = new ListenerTls(platform, testSettings(stores), { name: 'X', protocol: 'SSL' });
    expect(() => without.check(testSettings(STORES))).toThrow('cannot be added or removed');
  });

  test.each([
    ['a valid store in another directory', '/elsewhere/keys.pem', pem(SERVER)],
    ['an invalid store beside the old one', '/stores/other.pem', 'nothing'],
  ])('does not tell a client why it cannot use %s', (_what, path, text) => {
    const { tls, settings, texts } = createTls();
    texts.set(resolve(path), text);
    const changes = new Map([['listener.name.x.ssl.keystore.location', resolve(path)]]);
    expect(() => tls.check(settings.withDynamic(changes, new Map()))).toThrow(
      'it is missing, invalid or has another password',
    );
  });
});

describe('a node', () => {
  const PROTOCOLS = {
    'listener.security.protocol.map': 'CONTROLLER:SSL,BROKERS:SASL_SSL',
    'inter.broker.listener.name': 'BROKERS',
  };

  test('checks and reloads its own listeners, and those to which it connects', () => {
    const { platform, texts } = createPlatform();
    const settings = testSettings({ ...STORES, ...PROTOCOLS });
    const tls = new NodeTls(platform, settings, []);
    expect(tls.add({ name: 'OPEN', protocol: 'SASL_PLAINTEXT' })).toBeUndefined();
    expect(tls.add({ name: 'OPEN', protocol: 'PLAINTEXT' })).toBeUndefined();
    // An open listener must keep the object that `reload` changes.
    const added = tls.add({ name: 'ADDED', protocol: 'SSL' });
    expect(tls.add({ name: 'ADDED', protocol: 'SSL' })).toBe(added);
    tls.add({ name: 'REMOVED', protocol: 'SSL' });
    tls.remove('REMOVED');
    texts.set(KEYS, 'nothing');
    expect(() => tls.check(settings)).toThrow('contains no private key');
    texts.set(KEYS, pem(RENEWED_SERVER));
    tls.reload();
    const names = ['CONTROLLER', 'BROKERS', 'ADDED', 'REMOVED'];
    const key = `${RENEWED_SERVER.key}\n`;
    expect(names.map((name) => tls.ofListener(name)?.client.key)).toEqual([
      key,
      key,
      key,
      undefined,
    ]);
  });

  test('without the broker role does not connect to brokers', () => {
    const settings = testSettings({ ...PROTOCOLS, 'process.roles': 'controller' });
    const tls = new NodeTls(createPlatform().platform, settings, []);
    expect(tls.ofListener('CONTROLLER')).toBeDefined();
    expect(tls.ofListener('BROKERS')).toBeUndefined();
  });

  test('needs no suite for its own key to connect to a listener', () => {
    const suites = { 'ssl.cipher.suites': 'TLS_RSA_WITH_AES_128_CBC_SHA' };
    const settings = testSettings({ ...STORES, ...PROTOCOLS, ...suites });
    const tls = new NodeTls(createPlatform().platform, settings, []);
    expect(tls.ofListener('CONTROLLER')?.client.ciphers).toBe('AES128-SHA');
  });

  test('needs a certificate to open a listener, but not to connect to one', () => {
    const tls = new NodeTls(createPlatform().platform, testSettings(PROTOCOLS), []);
    expect(() => tls.add({ name: 'BROKERS', protocol: 'SASL_SSL' })).toThrow('has no certificate');
  });
});

test.each([
  [handshakeFailure, 'ERR_SSL_TLSV1_ALERT_UNKNOWN_CA', /^the client does not accept the cert/],
  [
    handshakeFailure,
    'SELF_SIGNED_CERT_IN_CHAIN',
    /^the client has a certificate that .* not trust/,
  ],
  [handshakeFailure, 'ERR_SSL_WRONG_VERSION_NUMBER', /^the client does not use TLS/],
  [handshakeFailure, 'OTHER', /^the TLS handshake failed: OTHER$/],
  [connectFailure, 'ERR_SSL_WRONG_VERSION_NUMBER', /^the other node does not use TLS/],
  [connectFailure, 'ERR_SSL_OTHER', /^ERR_SSL_OTHER$/],
  [connectFailure, 'ECONNREFUSED', /^no reason$/],
  [tlsMisuse, 'ERR_TLS_RENEGOTIATION_DISABLED', /^the client tried to renegotiate/],
  [tlsMisuse, 'ECONNRESET', /^no reason$/],
])('%p explains the error %s', (explain, code, reason) => {
  expect(explain(Object.assign(new Error('failed'), { code })) ?? 'no reason').toMatch(reason);
});
