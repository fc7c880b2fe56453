/** TLS and SASL of a client, from the properties of Kafka's Java client or of librdkafka. */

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

/**
 * `timeoutMs` limits each request for an OAuth token. Throws an OperatorError that says which
 * property or file is wrong.
 */
export function securityOf(
  properties: Properties,
  platform: ClientPlatform,
  timeoutMs: number,
): Pick<ChannelOptions, 'tls' | 'sasl'> {
  const text = properties.get('security.protocol')?.trim().toUpperCase() ?? 'PLAINTEXT';
  const protocol = SECURITY_PROTOCOLS.find((known) => known === text);
  if (protocol === undefined) {
    throw new OperatorError(`security.protocol must be one of ${SECURITY_PROTOCOLS.join(', ')}.`);
  }
  const tls = usesTls(protocol) ? tlsOf(properties, platform.files) : undefined;
  const sasl = usesSasl(protocol) ? saslOf(properties, platform, timeoutMs) : undefined;
  // Finds configuration errors before the first connection.
  sasl?.();
  return { tls: () => tls, sasl };
}

/** librdkafka's properties for PEM files, and the Java properties for their contents and type. */
const PEM_FILES = [
  ['ssl.ca.location', 'ssl.truststore.certificates', 'ssl.truststore.type'],
  ['ssl.certificate.location', 'ssl.keystore.certificate.chain', 'ssl.keystore.type'],
  ['ssl.key.location', 'ssl.keystore.key', 'ssl.keystore.type'],
] as const;

function tlsOf(properties: Properties, files: Platform['files']): TlsSettings {
  const ssl = new Map([...properties].filter(([name]) => name.startsWith('ssl.')));
  for (const [file, contents, type] of PEM_FILES) {
    const path = ssl.get(file);
    if (path !== undefined) ssl.set(contents, `${files.readFile(path)}`).set(type, 'PEM');
  }
  // Clients and brokers have the same `ssl.*` settings, so read them like those of a broker.
  ssl.set('process.roles', 'broker').set('node.id', '0').set('controller.listener.names', 'NONE');
  const context = { settings: new Settings(ssl).ofListener(''), files };
  const entry = readKeyStore(context);
  const trusted = readTrustStore(context);
  const algorithm = ssl.get('ssl.endpoint.identification.algorithm')?.trim();
  const settings = {
    ...(entry && {
      key: String(entry.key.export({ type: 'pkcs8', format: 'pem' })),
      cert: entry.certificates.join(''),
    }),
    ...(trusted && { ca: trusted.join('') }),
    checksHostName: algorithm !== '' && algorithm !== 'none',
  };
  if (entry === undefined) return settings;
  const { usableSettings }: typeof WeakTls = require('../../platform/crypto/weak-tls');
  return usableSettings(settings);
}

function saslOf(
  properties: Properties,
  platform: ClientPlatform,
  timeoutMs: number,
): () => SaslClient {
  const mechanism = (properties.get('sasl.mechanism') ?? properties.get('sasl.mechanisms'))?.trim();
  const text = properties.get('sasl.jaas.config');
  const jaas: Properties = text ? parseJaasConfig('sasl.jaas.config', text).options : new Map();
  if (mechanism === 'OAUTHBEARER') return () => oauthClient(properties, jaas, platform, timeoutMs);
  const username = jaas.get('username') ?? properties.get('sasl.username') ?? '';
  const password = jaas.get('password') ?? properties.get('sasl.password') ?? '';
  return () => {
    const client = passwordClient(mechanism ?? '', { username, password }, platform.random);
    if (client === undefined) {
      throw new OperatorError(
        'sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER.',
      );
    }
    if (username !== '' && password !== '') return client;
    throw new OperatorError(
      `${mechanism} needs a user: set sasl.username and sasl.password, or sasl.jaas.config.`,
    );
  };
}

/** The token comes from a file, or from an identity provider (KIP-768). */
function oauthClient(
  properties: Properties,
  jaas: Properties,
  { files, network }: ClientPlatform,
  timeoutMs: number,
): SaslClient {
  const url = properties.get('sasl.oauthbearer.token.endpoint.url');
  if (url === undefined) {
    throw new OperatorError('OAUTHBEARER needs a token: set sasl.oauthbearer.token.endpoint.url.');
  }
  // The names of Kafka 4.1, of librdkafka, and of older Java clients.
  const setting = (name: string, option: string): string | undefined =>
    properties.get(`sasl.oauthbearer.client.credentials.${name}`) ??
    properties.get(`sasl.oauthbearer.${name}`) ??
    jaas.get(option);
  const login = {
    id: setting('client.id', 'clientId'),
    secret: setting('client.secret', 'clientSecret'),
    scope: setting('scope', 'scope'),
  };
  const extensions = [...jaas]
    .filter(([name]) => name.startsWith('extension_'))
    .map(([name, value]) => `${name.replace('extension_', '')}=${value}`);
  const source = url.startsWith('file:')
    ? () => readToken(files, url)
    : () => requestToken(network, url, login, timeoutMs);
  return tokenClient(source, extensions);
}
