/** TLS and SASL of a client, from the properties of Kafka's Java client or of librdkafka. */
import { OperatorError } from '../base/operator-error';
import type { ChannelOptions } from '../client/channel';
import type { Platform, TlsSettings } from '../platform/platform';
import { parseJaasConfig } from '../security/sasl/jaas';
import { passwordClient, type SaslClient } from '../security/sasl/sasl-client';
import { readKeyStore, readTrustStore } from '../security/tls/stores';
import { SECURITY_PROTOCOLS, usesSasl, usesTls } from '../settings/listeners';
import { type Properties, Settings } from '../settings/settings';

/** Returns a token for OAUTHBEARER. `jaas` contains the options in `sasl.jaas.config`. */
type FetchToken = (jaas: Properties) => Promise<string>;

/** Throws an OperatorError that says which property or file is wrong. */
export function securityOf(
  properties: Properties,
  { files, random }: Pick<Platform, 'files' | 'random'>,
  fetchToken: FetchToken,
): Pick<ChannelOptions, 'tls' | 'sasl'> {
  const text = properties.get('security.protocol')?.trim().toUpperCase() ?? 'PLAINTEXT';
  const protocol = SECURITY_PROTOCOLS.find((known) => known === text);
  if (protocol === undefined) {
    throw new OperatorError(`security.protocol must be one of ${SECURITY_PROTOCOLS.join(', ')}.`);
  }
  const tls = usesTls(protocol) ? tlsOf(properties, files) : undefined;
  const sasl = usesSasl(protocol) ? saslOf(properties, random, fetchToken) : undefined;
  // Finds mistakes before the first connection.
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
  return {
    ...(entry && {
      key: String(entry.key.export({ type: 'pkcs8', format: 'pem' })),
      cert: entry.certificates.join(''),
    }),
    ...(trusted && { ca: trusted.join('') }),
    checksHostName: algorithm !== '' && algorithm !== 'none',
  };
}

function saslOf(
  properties: Properties,
  random: Platform['random'],
  fetchToken: FetchToken,
): () => SaslClient {
  const mechanism = (properties.get('sasl.mechanism') ?? properties.get('sasl.mechanisms'))?.trim();
  const text = properties.get('sasl.jaas.config');
  const jaas: Properties = text ? parseJaasConfig('sasl.jaas.config', text).options : new Map();
  if (mechanism === 'OAUTHBEARER') return () => tokenClient(jaas, fetchToken);
  const username = jaas.get('username') ?? properties.get('sasl.username') ?? '';
  const password = jaas.get('password') ?? properties.get('sasl.password') ?? '';
  return () => {
    const client = passwordClient(mechanism ?? '', { username, password }, random);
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

/** RFC 7628, with the extensions of KIP-342. */
function tokenClient(jaas: Properties, fetchToken: FetchToken): SaslClient {
  const extensions = [...jaas]
    .filter(([name]) => name.startsWith('extension_'))
    .map(([name, value]) => `${name.replace('extension_', '')}=${value}\x01`);
  let isSent = false;
  return {
    mechanism: 'OAUTHBEARER',
    async respond(challenge) {
      if (challenge.length > 0) throw new Error(`the token is invalid: ${Buffer.from(challenge)}`);
      if (isSent) return undefined;
      isSent = true;
      const token = await fetchToken(jaas);
      return Buffer.from(`n,,\x01auth=Bearer ${token}\x01${extensions.join('')}\x01`);
    },
  };
}
