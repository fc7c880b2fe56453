/** The SASL mechanisms that clients of one listener can use. */
import { OperatorError } from '../../base/operator-error';
import { oauthBearer } from './oauthbearer/oauthbearer';
import { plain } from './plain';
import type { SaslContext, SaslMechanism, SaslServer } from './sasl-server';
import { scram } from './scram';
import { SCRAM_MECHANISMS } from './scram-credentials';

/** By name, as in `sasl.enabled.mechanisms`. Throws an OperatorError if a setting is wrong. */
const MECHANISMS = new Map<string, (context: SaslContext) => SaslMechanism>([
  ['PLAIN', plain],
  ['OAUTHBEARER', oauthBearer],
  ...SCRAM_MECHANISMS.map((mechanism) => [mechanism.name, scram(mechanism)] as const),
]);

export class SaslListener {
  readonly #created = new Map<string, SaslMechanism>();

  /** `settings` are those of the listener. Throws an OperatorError if one is wrong. */
  constructor(private readonly context: SaslContext) {
    for (const name of this.mechanisms) this.#mechanism(name);
  }

  /** `sasl.enabled.mechanisms` */
  get mechanisms(): readonly string[] {
    return this.context.settings.get('sasl.enabled.mechanisms');
  }

  /** Starts an authentication. Undefined if the mechanism is not enabled. */
  createServer(mechanism: string): SaslServer | undefined {
    if (!this.mechanisms.includes(mechanism)) return undefined;
    return this.#mechanism(mechanism).createServer();
  }

  /** How long a client may use its connection before it must authenticate again; 0 = forever. */
  maxReauthMs(mechanism: string): number {
    return this.context.settings.ofMechanism(mechanism).get('connections.max.reauth.ms');
  }

  /** The largest request that a client may send before it has authenticated, if limited. */
  get maxReceiveBytes(): number | undefined {
    const bytes = this.context.settings.get('sasl.server.max.receive.size');
    return bytes === -1 ? undefined : bytes;
  }

  /** How long the response to a failed authentication is delayed. */
  get failureDelayMs(): number {
    return this.context.settings.get('connection.failed.authentication.delay.ms');
  }

  #mechanism(name: string): SaslMechanism {
    const known = this.#created.get(name);
    if (known !== undefined) return known;
    const create = MECHANISMS.get(name);
    if (create === undefined) {
      throw new OperatorError(
        `The listener ${this.context.listener} uses the SASL mechanism ${name}, which ottla does ` +
          `not support: set sasl.enabled.mechanisms to ${[...MECHANISMS.keys()].join(' or ')}.`,
      );
    }
    const settings = this.context.settings.ofMechanism(name);
    const mechanism = create({ ...this.context, settings });
    this.#created.set(name, mechanism);
    return mechanism;
  }
}
