/** Checks a password that does not arrive by SASL against the users of PLAIN and SCRAM. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { type ScramCredential, scramKey } from '../../metadata/image/access';
import type { MetadataImage } from '../../metadata/image/image';
import { hashPassword } from '../../platform/crypto/password-hash';
import type { Settings } from '../../settings/settings';
import { type LoginAttempt, PasswordQueue } from './password-queue';
import { isPlainPassword } from './plain';
import {
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  scramCredential,
} from './scram-credentials';

/** A listener, and a mechanism that it offers. */
export interface PasswordLogin {
  readonly listener: string;
  readonly mechanism: string;
}

/** The password-based mechanisms that these SASL listeners offer. */
export function passwordLogins(settings: Settings, listeners: readonly string[]): PasswordLogin[] {
  return listeners.flatMap((listener) => {
    const own = settings.ofListener(listener);
    if (own.isOverridden('ssl.client.auth') && own.get('ssl.client.auth') === 'required') return [];
    return own
      .get('sasl.enabled.mechanisms')
      .filter((mechanism) => mechanism === 'PLAIN' || mechanism.startsWith('SCRAM-'))
      .map((mechanism) => ({ listener, mechanism }));
  });
}

export class Passwords {
  /** A digest of the password that has matched. A changed password is another credential. */
  readonly #matched = new WeakMap<ScramCredential, Buffer>();
  readonly #queue = new PasswordQueue();

  /** Resolves with undefined if too many checks wait, or if the client has disconnected. */
  async verify(
    { settings, image }: { readonly settings: Settings; image(): MetadataImage },
    logins: readonly PasswordLogin[],
    attempt: LoginAttempt,
    password: string,
  ): Promise<boolean | undefined> {
    const { user } = attempt;
    const isPlain = ({ listener, mechanism }: PasswordLogin) =>
      mechanism === 'PLAIN' &&
      isPlainPassword(listener, settings.ofListener(listener).ofMechanism('PLAIN'), user, password);
    if (logins.some(isPlain)) return true;
    const stored = SCRAM_MECHANISMS.flatMap((scram) => {
      const credential = image().scramByKey.get(scramKey(scram.type, user));
      const isOffered = logins.some(({ mechanism }) => mechanism === scram.name);
      const isUsable = isOffered && credential && credential.iterations >= MIN_ITERATIONS;
      return isUsable ? [{ scram, credential }] : [];
    });
    const hasMatched = () =>
      stored.some(({ credential }) =>
        this.#matched.get(credential)?.equals(digestOf(credential, password)),
      );
    for (const { scram, credential } of stored) {
      if (hasMatched()) return true;
      // Once the correct password is known, its digest is enough to reject wrong ones.
      if (this.#matched.has(credential)) continue;
      // Users with the same password and salt have the same digest.
      const id = `${digestOf(credential, password).toString('base64')} ${user}`;
      const match = () => this.#match(scram, credential, password);
      if (!(await this.#queue.add(id, attempt, match))) return undefined;
    }
    return hasMatched();
  }

  async #match(scram: ScramMechanism, credential: ScramCredential, password: string) {
    if (this.#matched.has(credential)) return;
    const { user, salt, iterations, storedKey } = credential;
    const salted = await hashPassword(password, credential, scram);
    const given = scramCredential(scram, user, salt, iterations, salted).storedKey;
    if (given.length !== storedKey.length || !timingSafeEqual(given, storedKey)) return;
    this.#matched.set(credential, digestOf(credential, password));
  }
}

/** The key is secret, so the time of a comparison says nothing about the password. */
const digestOf = ({ serverKey }: ScramCredential, password: string): Buffer =>
  createHmac('sha256', serverKey).update(password).digest();
