/** Turns `ssl.enabled.protocols` and `ssl.cipher.suites` into the options of `node:tls`. */
import { OperatorError } from '../../base/operator-error';
import {
  canLimitSuites,
  findCipherSuite,
  fitsKey,
  versionOf,
} from '../../platform/crypto/suite-names';
import type { TlsSettings, TlsVersion } from '../../platform/platform';
import type { ScopedSettings } from '../../settings/listener-settings';

const VERSIONS: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3'];
/** Old settings often list these. They stay off, as in Java. */
const OLD_VERSIONS = ['TLSv1', 'TLSv1.1'];

/**
 * Returns the options, and the listed suites that Node.js lacks. Throws an OperatorError if no
 * handshake could succeed. Only a server passes `keyType`, because a client's key limits no suite.
 */
export function selectCipherSuites(
  listener: string,
  settings: ScopedSettings,
  keyType?: string,
): { options: TlsSettings; skipped: readonly string[] } {
  const versions = readVersions(listener, settings);
  // OpenSSL's lists separate the names by colons.
  const names = settings.get('ssl.cipher.suites').flatMap((item) => item.split(':'));
  if (names.length === 0) return { options: toRange(versions), skipped: [] };

  const invalid = (what: string): OperatorError =>
    new OperatorError(`ssl.cipher.suites of the listener ${listener} contains ${what}.`);
  if (!canLimitSuites()) throw invalid('a list that Bun and Deno cannot enforce: use Node.js');
  // If we skipped one of OpenSSL's rules, such as `!SHA1`, we could allow what it forbids.
  const rule = names.find((name) => /^-|[!+@]/.test(name));
  if (rule !== undefined) throw invalid(`'${rule}': list only the names of suites`);
  const supported = names.flatMap((name) => findCipherSuite(name) ?? []);
  if (supported.length === 0) throw invalid('no suite that Node.js supports');
  const suites = supported.filter((suite) => versions.includes(versionOf(suite)));
  if (suites.length === 0) throw invalid('no suite for a version in ssl.enabled.protocols');
  if (keyType !== undefined && !suites.some((suite) => fitsKey(suite, keyType))) {
    throw invalid(`no suite for the ${keyType.toUpperCase()} key of its certificate`);
  }
  return {
    // A version without a listed suite must be off, or OpenSSL would use its default suites.
    options: { ...toRange(suites.map(versionOf)), ciphers: suites.join(':') },
    skipped: names.filter((name) => findCipherSuite(name) === undefined),
  };
}

function readVersions(listener: string, settings: ScopedSettings): readonly TlsVersion[] {
  const names = settings.get('ssl.enabled.protocols');
  const unknown = names.find((name) => ![...VERSIONS, ...OLD_VERSIONS].includes(name));
  const versions = VERSIONS.filter((version) => names.length === 0 || names.includes(version));
  if (unknown === undefined && versions.length > 0) return versions;
  throw new OperatorError(
    `ssl.enabled.protocols of the listener ${listener} contains '${unknown ?? names}': ` +
      `use ${VERSIONS.join(', ')}.`,
  );
}

const toRange = (versions: readonly TlsVersion[]): TlsSettings => ({
  minVersion: versions.includes('TLSv1.2') ? 'TLSv1.2' : 'TLSv1.3',
  maxVersion: versions.includes('TLSv1.3') ? 'TLSv1.3' : 'TLSv1.2',
});
