/** The server-side interface of SASL mechanisms. */
import type { WallMs } from '../../base/times';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock, Disk, Logger, Network, Random } from '../../platform/platform';
import type { ScopedSettings } from '../../settings/listener-settings';
import type { Principal } from '../principal';

/** The server side of one authentication. */
export interface SaslServer {
  /**
   * Returns the response to the client's next message. Fails with a `SaslError` if the client
   * cannot be authenticated. One call at a time, and none after `isComplete`.
   */
  respond(message: Uint8Array): Uint8Array | Promise<Uint8Array>;
  /** The client has authenticated; only then may `principal` and `expiresAtMs` be read. */
  readonly isComplete: boolean;
  readonly principal: Principal;
  /** When the client's credentials expire. It must then authenticate again. */
  readonly expiresAtMs?: WallMs | undefined;
  /** Set if `respond` told the client that it failed, but the client must send one more message. */
  readonly rejection?: SaslError | undefined;
}

/** A SASL mechanism on one listener. It exists as long as the listener. */
export interface SaslMechanism {
  createServer(): SaslServer;
}

/** The dependencies of a mechanism. */
export interface SaslContext {
  readonly listener: string;
  /** The settings of the mechanism on this listener. */
  readonly settings: ScopedSettings;
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Pick<Disk, 'readFile'>;
  readonly network: Pick<Network, 'download'>;
  readonly logger: Logger;
  /** The mechanism is created only to check proposed settings, so it must not use the network. */
  readonly isValidationOnly?: boolean;
  /** The current metadata image. */
  image(): MetadataImage;
}

/** The client cannot be authenticated. The log gets the message and the fields: no secrets. */
export class SaslError extends Error {
  override readonly name = 'SaslError';
  /** The user that the client claims to be. */
  readonly user: string | undefined;
  /** The broker has a user with this name. */
  readonly isUserKnown: boolean;
  /** What the administrator or the user can do about it. */
  readonly fix: string | undefined;
  /**
   * The message for the client. By default it says only that its credentials are invalid: it must
   * not learn whether the user exists.
   */
  readonly clientMessage: string | undefined;

  constructor(
    message: string,
    details: {
      readonly user?: string;
      readonly isUserKnown?: boolean;
      readonly fix?: string;
      readonly clientMessage?: string;
    } = {},
  ) {
    super(message);
    this.user = details.user;
    this.isUserKnown = details.isUserKnown ?? false;
    this.fix = details.fix;
    this.clientMessage = details.clientMessage;
  }
}
