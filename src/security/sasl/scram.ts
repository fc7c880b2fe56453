/**
 * The SASL mechanisms SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677). The client proves that
 * it knows the password without sending it. The credentials are in the metadata of the cluster.
 * With the extension `tokenauth`, the client uses a delegation token (KIP-48): the name is its id,
 * and the password its secret.
 */
import { timingSafeEqual } from 'node:crypto';
import { invariant } from '../../base/invariant';
import { type WallMs, wallMs } from '../../base/times';
import { isExpired, tokenHmac } from '../../metadata/delegation-tokens';
import { type DelegationToken, type ScramCredential, scramKey } from '../../metadata/image/access';
import { type Principal, parsePrincipal } from '../principal';
import { type SaslContext, SaslError, type SaslMechanism, type SaslServer } from './sasl-server';
import {
  MIN_ITERATIONS,
  type ScramMechanism,
  saltedPassword,
  scramCredential,
  serverSignature,
  storedKeyFromProof,
} from './scram-credentials';

const NAME = String.raw`(?:[\x01-\x2b\x2d-\x3c\x3e-\x7f]|=2C|=3D)+`;
const NONCE = String.raw`[\x21-\x2b\x2d-\x7e]+`;
const EXTENSIONS = String.raw`(?:,[A-Za-z]+=[\x01-\x2b\x2d-\x7f]+)*`;
const BASE64 = '[A-Za-z0-9+/]*={0,2}';
/** Like Kafka, without channel binding. */
const CLIENT_FIRST = new RegExp(
  `^n,(?:a=(?<authorizationId>${NAME}))?,` +
    `(?<bare>n=(?<name>${NAME}),r=(?<nonce>${NONCE})(?<extensions>${EXTENSIONS}))$`,
);
const CLIENT_FINAL = new RegExp(
  `^(?<withoutProof>c=${BASE64},r=(?<nonce>${NONCE})${EXTENSIONS}),p=(?<proof>${BASE64})$`,
);

/** Limited because the server keeps the first message of an unauthenticated client in memory. */
const MAX_MESSAGE_LENGTH = 4096;
const CHECK_CLIENT = 'check how the client is configured for SCRAM';

export const scram =
  (mechanism: ScramMechanism) =>
  (context: SaslContext): SaslMechanism => {
    const tokenCredentials = new WeakMap<DelegationToken, ScramCredential>();
    return { createServer: () => new ScramServer(mechanism, context, tokenCredentials) };
  };

/** Who the client claims to be, and how it must prove that. */
interface Claim {
  readonly principal: Principal;
  readonly credential: ScramCredential;
  readonly expiresAtMs?: WallMs;
}

/** What the server keeps between the two messages of the client. */
interface FirstExchange extends Claim {
  /** The client must send one of these back. */
  readonly nonces: readonly string[];
  /** Both first messages, as they become part of the proofs. */
  readonly messages: string;
}

class ScramServer implements SaslServer {
  #first: FirstExchange | undefined;
  #proven: Claim | undefined;

  constructor(
    private readonly mechanism: ScramMechanism,
    private readonly context: SaslContext,
    /** Each takes milliseconds to compute, and anyone who knows a token id can trigger that. */
    private readonly tokenCredentials: WeakMap<DelegationToken, ScramCredential>,
  ) {}

  get isComplete(): boolean {
    return this.#proven !== undefined;
  }

  get principal(): Principal {
    invariant(this.#proven !== undefined, 'a principal exists only after the proof is verified');
    return this.#proven.principal;
  }

  get expiresAtMs(): WallMs | undefined {
    return this.#proven?.expiresAtMs;
  }

  respond(message: Uint8Array): Uint8Array {
    invariant(!this.isComplete, 'a login that is complete has no more steps');
    const text = Buffer.from(message).toString();
    return Buffer.from(
      this.#first === undefined ? this.#start(text) : this.#finish(text, this.#first),
    );
  }

  #start(message: string): string {
    const { authorizationId, bare, name = '', nonce, extensions } = groupsOf(CLIENT_FIRST, message);
    const user = name.replaceAll('=2C', ',').replaceAll('=3D', '=');
    const isToken = extensions?.split(',').includes('tokenauth=true') === true;
    // Like Kafka, the server responds to unknown users here, and not after their proof.
    const claim = isToken ? this.#claimOfToken(user) : this.#claimOfUser(user);
    if (authorizationId !== undefined && authorizationId !== user) {
      throw new SaslError('the authorization id differs from the user name', {
        user,
        fix: 'remove the authorization id in the client',
        clientMessage:
          'Authentication failed: omit the authorization id, or set it to the user name',
      });
    }
    const { salt, iterations } = claim.credential;
    const bothNonces = `${nonce}${this.context.random.bytes(24).toString('base64')}`;
    const response = `r=${bothNonces},s=${Buffer.from(salt).toString('base64')},i=${iterations}`;
    // librdkafka before 2.6.1 repeats its own nonce. That is safe: ours is still in the proof.
    const nonces = [bothNonces];
    if (this.context.settings.isLenient('repeated-nonce')) nonces.push(`${nonce}${bothNonces}`);
    this.#first = { ...claim, nonces, messages: `${bare},${response}` };
    return response;
  }

  #finish(message: string, { nonces, messages, ...claim }: FirstExchange): string {
    const final = groupsOf(CLIENT_FINAL, message);
    const user = claim.principal.name;
    if (!nonces.includes(final.nonce ?? '')) {
      throw new SaslError('the client sent the wrong nonce', { user, fix: CHECK_CLIENT });
    }
    const { hash, keyBytes, name } = this.mechanism;
    const authMessage = `${messages},${final.withoutProof}`;
    const proof = Buffer.from(final.proof ?? '', 'base64');
    const { storedKey, serverKey } = claim.credential;
    const isRight =
      proof.length === keyBytes &&
      timingSafeEqual(storedKeyFromProof(hash, storedKey, authMessage, proof), storedKey);
    if (!isRight) {
      const fix =
        claim.principal.isTokenAuthenticated === true
          ? 'use the secret (hmac) of the delegation token as the password, in base64'
          : `correct the password in the client, or set a new one for ${name}`;
      throw new SaslError('wrong password', { user, isUserKnown: true, fix });
    }
    this.#proven = claim;
    return `v=${serverSignature(hash, serverKey, authMessage).toString('base64')}`;
  }

  #claimOfToken(tokenId: string): Claim {
    const { image, settings, clock, random } = this.context;
    const secretKey = settings.get('delegation.token.secret.key') ?? '';
    const token = secretKey === '' ? undefined : image().tokensById.get(tokenId);
    if (token === undefined || isExpired(token, clock.wallMs())) {
      const reason = `${token === undefined ? 'unknown' : 'expired'} delegation token`;
      const fix = 'create a new one with kafka-delegation-tokens.sh';
      throw new SaslError(reason, { user: tokenId, fix });
    }
    let credential = this.tokenCredentials.get(token);
    if (credential === undefined) {
      const password = tokenHmac(secretKey, tokenId).toString('base64');
      const salt = random.bytes(24);
      const salted = saltedPassword(this.mechanism, password, salt, MIN_ITERATIONS);
      credential = scramCredential(this.mechanism, tokenId, salt, MIN_ITERATIONS, salted);
      this.tokenCredentials.set(token, credential);
    }
    return {
      principal: { ...parsePrincipal(token.owner), isTokenAuthenticated: true },
      credential,
      expiresAtMs: wallMs(Number(token.expirationTimestampMs)),
    };
  }

  #claimOfUser(user: string): Claim {
    const { name, type } = this.mechanism;
    const credential = this.context.image().scramByKey.get(scramKey(type, user));
    const create = `ottla users set NAME --mechanism ${name}`;
    if (credential === undefined) {
      const fix = `correct the user name in the client, or create the credential: ${create}`;
      throw new SaslError(`unknown user, or user without a credential for ${name}`, { user, fix });
    }
    if (credential.iterations < MIN_ITERATIONS) {
      const reason = `the credential has fewer than ${MIN_ITERATIONS} iterations`;
      throw new SaslError(reason, {
        user,
        isUserKnown: true,
        fix: `replace the credential: ${create}`,
      });
    }
    return { principal: { type: 'User', name: user }, credential };
  }
}

function groupsOf(pattern: RegExp, message: string): Readonly<Record<string, string | undefined>> {
  const groups = message.length > MAX_MESSAGE_LENGTH ? undefined : pattern.exec(message)?.groups;
  if (groups === undefined) throw new SaslError('the message is malformed', { fix: CHECK_CLIENT });
  return groups;
}
