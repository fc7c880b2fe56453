/**
 * Configures a client's TLS and SASL from a properties file. It accepts the property names of both
 * Kafka's Java client and librdkafka, so users can pass the file that they already have.
 */
import { OperatorError } from '../../base/operator-error';
import type { ChannelOptions } from '../../client/channel';
import type * as WeakTls from '../../platform/crypto/weak-tls';
import type { Platform, TlsSettings } from '../../platform/platform';
import { parseJaasConfig } from '../../security/sasl/jaas';
import { readToken, requestToken, tokenClient } from '../../security/sasl/oauthbearer/token-login';
import { passwordClient, type SaslClient } from '../../security/sasl/sasl-client';
import { readKeyStore, readTrustStore } from '../../security/tls/stores';
import { SECURITY_PROTOCOLS, usesSasl, usesTls } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';

type ClientPlatform = Pick<Platform, 'files' | 'network' | 'random'>;

/** librdkafka's properties for PEM files, and the Java properties for their contents and type. */
const PEM_PROPERTY_NAMES = [
  { path: 'ssl.ca.location', contents: 'ssl.truststore.certificates', type: 'ssl.truststore.type' },
  {
    path: 'ssl.certificate.location',
    contents: 'ssl.keystore.certificate.chain',
    type: 'ssl.keystore.type',
  },
  { path: 'ssl.key.location', contents: 'ssl.keystore.key', type: 'ssl.keystore.type' },
];

/** `Settings` requires these. Their values have no effect on TLS. */
const PLACEHOLDER_BROKER_PROPERTIES: Properties = new Map([
  ['process.roles', 'broker'],
  ['node.id', '0'],
  ['controller.listener.names', 'NONE'],
]);

/** JAAS options with this prefix are SASL extensions (KIP-342). */
const EXTENSION_PREFIX = 'extension_';

/**
 * Creates the TLS and SASL options of a client's connections. `timeoutMs` limits each request for
 * an OAuth token. Throws an OperatorError that says which property or store is wrong, or the file
 * system's error if one of librdkafka's PEM files cannot be read.
 */
export function createSecurityOptions(
  properties: Properties,
  platform: ClientPlatform,
  timeoutMs: number,
): Pick<ChannelOptions, 'tls' | 'sasl'> {
  const protocolName = properties.get('security.protocol')?.trim().toUpperCase() ?? 'PLAINTEXT';
  const protocol = SECURITY_PROTOCOLS.find((name) => name === protocolName);
  if (protocol === undefined) {
    throw new OperatorError(`security.protocol must be one of ${SECURITY_PROTOCOLS.join(', ')}.`);
  }

  const tls = usesTls(protocol) ? readTlsSettings(properties, platform.files) : undefined;
  const createSaslClient = usesSasl(protocol)
    ? createSaslFactory(properties, platform, timeoutMs)
    : undefined;
  // Creating one client now reports configuration errors before the first connection.
  createSaslClient?.();
  return { tls: () => tls, sasl: createSaslClient };
}

function readTlsSettings(properties: Properties, files: Platform['files']): TlsSettings {
  // Clients and brokers have the same `ssl.*` settings, so the broker's code reads the stores.
  const sslProperties = toJavaSslProperties(properties, files);
  const settings = new Settings(new Map([...sslProperties, ...PLACEHOLDER_BROKER_PROPERTIES]));
  // A client has no listener, so the empty name selects the settings without a listener prefix.
  const context = { settings: settings.ofListener(''), files };
  const keyEntry = readKeyStore(context);
  const trustedCertificates = readTrustStore(context);

  // Java disables the check with an empty value, and librdkafka with `none`.
  const algorithm = properties.get('ssl.endpoint.identification.algorithm')?.trim();
  let tls: TlsSettings = { checksHostName: algorithm !== '' && algorithm !== 'none' };
  if (trustedCertificates) tls = { ...tls, ca: trustedCertificates.join('') };
  if (keyEntry === undefined) return tls;

  // Only a client with a certificate needs this module, so it loads on first use.
  const { usableSettings }: typeof WeakTls = require('../../platform/crypto/weak-tls');
  return usableSettings({
    ...tls,
    key: String(keyEntry.key.export({ type: 'pkcs8', format: 'pem' })),
    cert: keyEntry.certificates.join(''),
  });
}

/** Selects the `ssl.*` properties, and inlines librdkafka's PEM files, which override Java's. */
function toJavaSslProperties(properties: Properties, files: Platform['files']): Properties {
  const sslProperties = new Map([...properties].filter(([name]) => name.startsWith('ssl.')));
  for (const names of PEM_PROPERTY_NAMES) {
    const path = sslProperties.get(names.path);
    if (path === undefined) continue;
    sslProperties.set(names.contents, String(files.readFile(path)));
    sslProperties.set(names.type, 'PEM');
  }
  return sslProperties;
}

/** Returns a function that creates the SASL client for one connection. */
function createSaslFactory(
  properties: Properties,
  platform: ClientPlatform,
  timeoutMs: number,
): () => SaslClient {
  const mechanismText = properties.get('sasl.mechanism') ?? properties.get('sasl.mechanisms');
  const mechanism = mechanismText?.trim() ?? '';
  const jaasOptions = parseJaasOptions(properties);
  if (mechanism === 'OAUTHBEARER') {
    return () => createOAuthClient(properties, jaasOptions, platform, timeoutMs);
  }
  return () => createPasswordClient(mechanism, properties, jaasOptions, platform);
}

function parseJaasOptions(properties: Properties): Properties {
  const text = properties.get('sasl.jaas.config');
  return text ? parseJaasConfig('sasl.jaas.config', text).options : new Map();
}

function createPasswordClient(
  mechanism: string,
  properties: Properties,
  jaasOptions: Properties,
  { random }: ClientPlatform,
): SaslClient {
  const username = jaasOptions.get('username') ?? properties.get('sasl.username') ?? '';
  const password = jaasOptions.get('password') ?? properties.get('sasl.password') ?? '';
  const client = passwordClient(mechanism, { username, password }, random);
  if (client === undefined) {
    throw new OperatorError(
      'sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER.',
    );
  }
  if (username === '' || password === '') {
    throw new OperatorError(
      `${mechanism} needs a user: set sasl.username and sasl.password, or sasl.jaas.config.`,
    );
  }
  return client;
}

/** Creates a client that gets its token from a file, or from an identity provider (KIP-768). */
function createOAuthClient(
  properties: Properties,
  jaasOptions: Properties,
  { files, network }: ClientPlatform,
  timeoutMs: number,
): SaslClient {
  const url = properties.get('sasl.oauthbearer.token.endpoint.url');
  if (url === undefined) {
    throw new OperatorError('OAUTHBEARER needs a token: set sasl.oauthbearer.token.endpoint.url.');
  }

  const extensions = [...jaasOptions]
    .filter(([name]) => name.startsWith(EXTENSION_PREFIX))
    .map(([name, value]) => `${name.slice(EXTENSION_PREFIX.length)}=${value}`);
  if (url.startsWith('file:')) return tokenClient(() => readToken(files, url), extensions);

  // This tries the names of Kafka 4.1, of librdkafka, and of older Java clients, in that order.
  const findSetting = (suffix: string, jaasName: string): string | undefined =>
    properties.get(`sasl.oauthbearer.client.credentials.${suffix}`) ??
    properties.get(`sasl.oauthbearer.${suffix}`) ??
    jaasOptions.get(jaasName);
  const login = {
    id: findSetting('client.id', 'clientId'),
    secret: findSetting('client.secret', 'clientSecret'),
    scope: findSetting('scope', 'scope'),
  };
  return tokenClient(() => requestToken(network, url, login, timeoutMs), extensions);
}
