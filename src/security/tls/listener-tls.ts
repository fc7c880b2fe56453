/**
 * TLS of one listener: for the connections that it accepts, and for those of this node to the same
 * listener of other nodes. `reload` lets new connections use changed certificates.
 */

import { createHash, type X509Certificate } from 'node:crypto';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import type * as WeakTls from '../../platform/crypto/weak-tls';
import type { Logger, Platform, TlsSettings } from '../../platform/platform';
import { BROKER_SETTINGS, type BrokerSettingName } from '../../settings/broker-settings';
import type { ScopedSettings } from '../../settings/listener-settings';
import type { SecurityProtocol } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { ANONYMOUS, type Principal } from '../principal';
import { selectCipherSuites } from './cipher-suites';
import { type PrincipalMapper, principalMapper } from './principal-mapping';
import { readKeyStore, readTrustStore } from './stores';

export interface TlsListener {
  readonly name: string;
  readonly protocol: SecurityProtocol;
  /** Whether only other nodes have this listener, so that this node is never the server. */
  readonly isRemote?: boolean;
}

export type TlsPlatform = Pick<Platform, 'files' | 'log' | 'clock'>;

/** The result of reading the settings and the files that they name. */
interface Material {
  /** A hash of all settings and files that were read. */
  readonly hash: string;
  /** Undefined if this node only connects to the listener, and without a certificate. */
  readonly certificate: X509Certificate | undefined;
  readonly server: TlsSettings;
  readonly client: TlsSettings;
}

/** The settings that affect `Material`. */
const TLS_SETTINGS = BROKER_SETTINGS.definitions
  .filter(({ name, isIgnored }) => name.startsWith('ssl.') && isIgnored !== true)
  .map(({ name }) => name as BrokerSettingName);

export class ListenerTls {
  readonly #mapper: PrincipalMapper;
  #material: Material;

  /** Throws an OperatorError that says which setting or file is wrong. */
  constructor(
    private readonly platform: TlsPlatform,
    private readonly settings: Settings,
    private readonly listener: TlsListener,
  ) {
    const rules = settings.ofListener(listener.name).get('ssl.principal.mapping.rules');
    this.#mapper = principalMapper(rules);
    this.#material = this.#read(settings);
    this.#warnIfExpired();
  }

  /** For connections that the listener accepts. */
  get server(): TlsSettings {
    return this.#material.server;
  }

  /** For connections to the same listener of another node. */
  get client(): TlsSettings {
    return this.#material.client;
  }

  /** The user of a connection. Undefined if no mapping rule matches the name. */
  principalOf(peerName: string | undefined): Principal | undefined {
    if (peerName === undefined) return ANONYMOUS;
    const name = this.#mapper(peerName);
    return name === undefined ? undefined : { type: ANONYMOUS.type, name };
  }

  /** Reads the settings and files again. Keeps the old certificates if the new ones are invalid. */
  reload(): void {
    const { log } = this.platform;
    const { name: listener } = this.listener;
    try {
      const next = this.check(this.settings);
      if (next === this.#material) return;
      this.#material = next;
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      log.error('cannot reload the certificates', { listener, reason: error.message });
      return;
    }
    log.info('reloaded the certificates', { listener });
    this.#warnIfExpired();
  }

  /** Throws an OperatorError if `reload` could not change to these settings. */
  check(settings: Settings): Material {
    const ofListener = settings.ofListener(this.listener.name);
    // Reading a PKCS12 store takes 100 ms.
    if (this.#hash(ofListener) === this.#material.hash) return this.#material;
    const next = this.#read(settings);
    const problem = changeProblem(this.#material.certificate, next.certificate, ofListener);
    if (problem === undefined) return next;
    throw new OperatorError(`The listener ${this.listener.name} cannot change: ${problem}.`);
  }

  #read(allSettings: Settings): Material {
    const { name, protocol, isRemote } = this.listener;
    const settings = allSettings.ofListener(name);
    const context = {
      listener: name,
      settings,
      files: { readFile: (path: string) => this.#readStore(path) },
      mayRevealCause: (path: string) => allSettings.limits.isOwnStore(path),
    };
    // Hash first, so that the next `reload` notices a file that changes during this read.
    const hash = this.#hash(settings);
    const entry = readKeyStore(context);
    const trusted = readTrustStore(context);
    const keyType = isRemote ? undefined : entry?.key.asymmetricKeyType;
    const { options, skipped } = selectCipherSuites(name, settings, keyType);
    if (skipped.length > 0) {
      const fields = { listener: name, skipped: skipped.join(',') };
      this.platform.log.warn('ssl.cipher.suites contains unsupported suites', fields);
    }
    const given: TlsSettings = {
      ...options,
      ...(entry === undefined
        ? {}
        : {
            key: String(entry.key.export({ type: 'pkcs8', format: 'pem' })),
            cert: entry.certificates.join(''),
          }),
      ...(trusted === undefined ? {} : { ca: trusted.join('') }),
    };
    const common = usable(name, given, this.platform.log);
    // As in Kafka, SASL users need a certificate only if the setting is that of the listener.
    const hasAuth = protocol === 'SSL' || settings.isOverridden('ssl.client.auth');
    const clientAuth = hasAuth ? settings.get('ssl.client.auth') : 'none';
    return {
      hash,
      certificate: entry?.certificates[0],
      server: {
        ...common,
        requestCert: clientAuth !== 'none',
        rejectUnauthorized: clientAuth === 'required',
      },
      client: {
        ...common,
        checksHostName: settings.get('ssl.endpoint.identification.algorithm') !== '',
      },
    };
  }

  #readStore(path: string): Buffer {
    return this.settings.limits.readStore(path, this.platform.files);
  }

  #hash(settings: ScopedSettings): string {
    const hash = createHash('sha256');
    for (const name of TLS_SETTINGS) hash.update(`${JSON.stringify(settings.get(name))}\n`);
    // With SASL, the same value has an effect only if it is the listener's own.
    hash.update(`${settings.isOverridden('ssl.client.auth')}\n`);
    for (const name of ['ssl.keystore.location', 'ssl.truststore.location'] as const) {
      const location = settings.get(name);
      try {
        if (location !== null) hash.update(this.#readStore(location));
      } catch {
        // `#read` throws an error with a better message.
        return '';
      }
    }
    return hash.digest('hex');
  }

  #warnIfExpired(): void {
    const { certificate } = this.#material;
    const { log, clock } = this.platform;
    if (certificate === undefined || Date.parse(certificate.validTo) > clock.wallMs()) return;
    const { validTo } = certificate;
    const event = 'certificate has expired, so clients will reject it: replace it';
    log.warn(event, { listener: this.listener.name, validTo });
  }
}

function usable(listener: string, settings: TlsSettings, log: Logger): TlsSettings {
  const weak: typeof WeakTls = require('../../platform/crypto/weak-tls');
  try {
    const result = weak.usableSettings(settings);
    if (result !== settings) {
      log.warn('certificate is weak, so the listener accepts SHA-1 and 1024 bits, as Java does', {
        listener,
        fix: 'use a certificate with SHA-256 and a key of at least 2048 bits',
      });
    }
    return result;
  } catch (error) {
    throw new OperatorError(
      `The TLS settings of the listener ${listener} are invalid: ${errorMessage(error)}.`,
    );
  }
}

/** As in Kafka, a new certificate must be for the same owner and at least the same hosts. */
function changeProblem(
  before: X509Certificate | undefined,
  after: X509Certificate | undefined,
  settings: ScopedSettings,
): string | undefined {
  if (before === undefined || after === undefined) {
    return before === after
      ? undefined
      : 'a key store cannot be added or removed without a restart';
  }
  const isSameName = oneLine(before.subject).toLowerCase() === oneLine(after.subject).toLowerCase();
  if (!isSameName && !settings.get('ssl.allow.dn.changes')) {
    return (
      `the new certificate has the name ${oneLine(after.subject)} instead of ` +
      `${oneLine(before.subject)}: set ssl.allow.dn.changes=true to allow this`
    );
  }
  const missing = hostsOf(before).filter((host) => !hostsOf(after).includes(host));
  if (missing.length === 0 || settings.get('ssl.allow.san.changes')) return undefined;
  return (
    `the new certificate lacks the alternative names ${missing.join(', ')}: ` +
    'set ssl.allow.san.changes=true to allow this'
  );
}

/** A certificate with only alternative names has no subject. */
const oneLine = (subject = ''): string => subject.split('\n').join(', ');
const hostsOf = ({ subjectAltName }: X509Certificate): readonly string[] =>
  subjectAltName?.split(', ') ?? [];
