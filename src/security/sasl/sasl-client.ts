/** The client side of SASL, for connections to other nodes: PLAIN and SCRAM. */
import { timingSafeEqual } from 'node:crypto';
import type { Random } from '../../platform/platform';
import {
  clientProof,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
  serverKey,
  serverSignature,
} from './scram-credentials';

/** One authentication, like Java's SaslClient. */
export interface SaslClient {
  readonly mechanism: string;
  /**
   * Returns the message to send next, or undefined if the authentication is complete. `challenge`
   * is the server's response to the last message; empty before the first. Throws an Error if the
   * server cannot be trusted.
   */
  respond(challenge: Uint8Array): Uint8Array | undefined | Promise<Uint8Array | undefined>;
}

export interface Login {
  readonly username: string;
  readonly password: string;
}

/** For PLAIN and SCRAM. Undefined for all other mechanisms. */
export function passwordClient(
  mechanism: string,
  { username, password }: Login,
  random: Pick<Random, 'bytes'>,
): SaslClient | undefined {
  if (mechanism === 'PLAIN') return new PlainClient(username, password);
  const scram = SCRAM_MECHANISMS.find(({ name }) => name === mechanism);
  if (scram === undefined) return undefined;
  return new ScramClient(scram, username, password, random.bytes(24).toString('base64'));
}

class PlainClient implements SaslClient {
  readonly mechanism = 'PLAIN';
  #isSent = false;

  constructor(
    private readonly username: string,
    private readonly password: string,
  ) {}

  respond(): Uint8Array | undefined {
    if (this.#isSent) return undefined;
    this.#isSent = true;
    return Buffer.from(`\0${this.username}\0${this.password}`);
  }
}

const SERVER_FIRST = /^r=(?<nonce>[^,]+),s=(?<salt>[^,]+),i=(?<iterations>\d{1,9})/;

class ScramClient implements SaslClient {
  readonly mechanism: string;
  /** Handles the server's next message. */
  #next: (message: string) => string | undefined = () => this.#first();
  readonly #bare: string;

  constructor(
    private readonly scram: ScramMechanism,
    username: string,
    private readonly password: string,
    private readonly nonce: string,
  ) {
    this.mechanism = scram.name;
    this.#bare = `n=${username.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`;
  }

  respond(challenge: Uint8Array): Uint8Array | undefined {
    const message = this.#next(Buffer.from(challenge).toString());
    return message === undefined ? undefined : Buffer.from(message);
  }

  #first(): string {
    this.#next = (message) => this.#prove(message);
    return `n,,${this.#bare}`;
  }

  /** Proves that this node knows the password. */
  #prove(serverFirst: string): string {
    const { nonce = '', salt = '', ...groups } = SERVER_FIRST.exec(serverFirst)?.groups ?? {};
    const iterations = Number(groups.iterations);
    if (!nonce.startsWith(this.nonce))
      throw new Error('the other node sent an invalid SCRAM nonce');
    // Fewer iterations would help an attacker to guess the password, and more block this process.
    if (!(iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS)) {
      throw new Error(`the other node requested ${iterations} iterations for SCRAM`);
    }
    const { hash } = this.scram;
    const saltBytes = Buffer.from(salt, 'base64');
    const salted = saltedPassword(this.scram, this.password, saltBytes, iterations);
    const withoutProof = `c=biws,r=${nonce}`;
    const authMessage = `${this.#bare},${serverFirst},${withoutProof}`;
    const signature = serverSignature(hash, serverKey(hash, salted), authMessage);
    this.#next = (message) => checkServer(message, signature);
    return `${withoutProof},p=${clientProof(hash, salted, authMessage).toString('base64')}`;
  }
}

/** The other node must prove that it knows the credential too. */
function checkServer(serverFinal: string, expected: Uint8Array): undefined {
  const signature = Buffer.from(/^v=([^,]+)/.exec(serverFinal)?.[1] ?? '', 'base64');
  if (signature.length === expected.length && timingSafeEqual(signature, expected)) return;
  throw new Error('the other node could not prove that it knows the SCRAM credential');
}
