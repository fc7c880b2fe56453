/**
 * The public keys (JWKS) of an identity provider, from a file or from its web server. Connections
 * that do not need them never wait for the server.
 */
import { fileURLToPath } from 'node:url';
import type {
  FlattenedJWSInput,
  JSONWebKeySet,
  JWTHeaderParameters,
  JWTVerifyGetKey,
} from 'jose' with { 'resolution-mode': 'import' };
import { redactUrl } from '../../../base/addresses';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage, systemErrorCode } from '../../../base/system-error';
import { after, type MonotonicMs, monotonicMs } from '../../../base/times';
import type { SaslContext } from '../sasl-server';
import { loadJose } from './load-jose';
import { invalidToken, parseSecretJson } from './token-validator';

const LIMITS = { maxBytes: 1024 * 1024, timeoutMs: 10_000 };
const MAX_REFRESH_WAIT_MS = 1000;

export class JsonWebKeys {
  readonly #context: SaslContext;
  readonly #url: string;
  /** Undefined until the first download. */
  #keys: JWTVerifyGetKey | undefined;
  #loading: Promise<JWTVerifyGetKey> | undefined;
  /** When the keys should be loaded again, even if none is missing. */
  #refreshAtMs = monotonicMs(0);
  /** The keys are not reloaded before this time. */
  #retryAtMs = monotonicMs(0);
  #backoffMs = 0;
  /** Resolves when the latest refresh has ended, or has taken too long for logins to wait. */
  #refreshWait: Promise<unknown> | undefined;

  /** Throws an OperatorError if the file cannot be read. Starts to download from a web server. */
  constructor(context: SaslContext) {
    this.#context = context;
    this.#url = context.settings.get('sasl.oauthbearer.jwks.endpoint.url') ?? '';
    const invalid = (reason: string): OperatorError =>
      new OperatorError(
        `sasl.oauthbearer.jwks.endpoint.url is ${redactUrl(this.#url)}, ${reason}.`,
      );
    if (!/^(https?|file):/i.test(this.#url)) {
      throw invalid('but it must start with https:, http: or file:');
    }
    if (!this.#isFile) {
      if (context.isValidationOnly !== true) this.#refresh();
      return;
    }
    try {
      this.#readFile();
    } catch (error) {
      throw invalid(`which has no usable keys: ${errorMessage(error)}`);
    }
  }

  /** The key that verifies a token. Fails with an error of jose if there is none. */
  readonly find = async (header: JWTHeaderParameters, token: FlattenedJWSInput) => {
    // A file is cheap to read, so it is always up to date.
    if (this.#isFile) return (await this.#load())(header, token);
    if (this.#nowMs >= this.#refreshAtMs) this.#refresh();
    // Without this wait, the first login after the revocation of a key would succeed.
    await this.#refreshWait;
    const keys = this.#keys ?? (await this.#load());
    try {
      return await keys(header, token);
    } catch (error) {
      const isUnknown = systemErrorCode(error) === 'ERR_JWKS_NO_MATCHING_KEY';
      if (!isUnknown || this.#nowMs < this.#retryAtMs) throw error;
      // The identity provider may have a new key.
      return (await this.#load())(header, token);
    }
  };

  get #isFile(): boolean {
    return this.#url.toLowerCase().startsWith('file:');
  }

  get #nowMs(): MonotonicMs {
    return this.#context.clock.monotonicMs();
  }

  #readFile(): JSONWebKeySet {
    return parse(this.#context.disk.readFile(fileURLToPath(this.#url)));
  }

  /** Starts to load the keys. The old ones stay in use if that fails or takes too long. */
  #refresh(): void {
    if (this.#loading !== undefined || this.#nowMs < this.#retryAtMs) return;
    // The failure has been logged.
    const download = this.#load().catch(() => undefined);
    this.#refreshWait = Promise.race([download, this.#context.clock.sleep(MAX_REFRESH_WAIT_MS)]);
  }

  /** Concurrent calls share one download. */
  async #load(): Promise<JWTVerifyGetKey> {
    if (this.#loading === undefined && this.#nowMs < this.#retryAtMs) throw this.#unavailable;
    this.#loading ??= this.#loadOnce().finally(() => {
      this.#loading = undefined;
    });
    return this.#loading;
  }

  async #loadOnce(): Promise<JWTVerifyGetKey> {
    const { network, settings, logger } = this.#context;
    const maxBackoffMs = settings.get('sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms');
    try {
      const { createLocalJWKSet } = loadJose();
      if (this.#isFile) return createLocalJWKSet(this.#readFile());
      this.#keys = createLocalJWKSet(parse(await network.download(this.#url, LIMITS)));
      this.#backoffMs = 0;
      const refreshMs = settings.get('sasl.oauthbearer.jwks.endpoint.refresh.ms');
      // Rate-limit downloads, because any client can send a token with an unknown key.
      this.#retryAtMs = after(this.#nowMs, Math.min(maxBackoffMs, refreshMs));
      this.#refreshAtMs = after(this.#nowMs, refreshMs);
      return this.#keys;
    } catch (error) {
      const firstMs = settings.get('sasl.oauthbearer.jwks.endpoint.retry.backoff.ms');
      this.#backoffMs = Math.min(Math.max(firstMs, 2 * this.#backoffMs), maxBackoffMs);
      this.#retryAtMs = after(this.#nowMs, this.#backoffMs);
      const event = 'cannot load the keys that verify OAUTHBEARER tokens';
      const url = redactUrl(this.#url);
      logger.recurring('warn', event, { url, error: errorMessage(error) }, this.#url);
      throw this.#unavailable;
    }
  }

  get #unavailable(): Error {
    const fix = `check that the broker can read ${redactUrl(this.#url)}`;
    return invalidToken('the keys that verify tokens are not available', fix);
  }
}

function parse(file: Buffer): JSONWebKeySet {
  const parsed = parseSecretJson(file) as Partial<JSONWebKeySet> | null;
  if (!Array.isArray(parsed?.keys)) throw new Error('it is not a JSON Web Key Set');
  return parsed as JSONWebKeySet;
}
