/**
 * The open listeners of a node. Dynamic settings can change their certificates, and can add and
 * remove listeners that are not advertised (KIP-226).
 */
import { OperatorError } from '../base/operator-error';
import { errorMessage } from '../base/system-error';
import type { MetadataImage } from '../metadata/image/image';
import type { Platform } from '../platform/platform';
import { nodeLogin } from '../security/sasl/node-login';
import type * as Sasl from '../security/sasl/sasl-listener';
import { NodeTls } from '../security/tls/node-tls';
import type { Server } from '../server/server';
import { listenerPrefix, settingOfListener } from '../settings/listener-settings';
import {
  interBrokerListenerName,
  type ListenerConfig,
  readListeners,
  usesSasl,
} from '../settings/listeners';
import { Settings } from '../settings/settings';
import { type BoundListener, bindListener } from './bind-listener';

const DYNAMIC_LISTENERS = ['listeners', 'listener.security.protocol.map'];
const DYNAMIC_SASL = [
  'sasl.enabled.mechanisms',
  'sasl.jaas.config',
  'sasl.mechanism.inter.broker.protocol',
];

export class NodeListeners {
  readonly open: BoundListener[] = [];
  /** Updates run one after another. */
  #updated: Promise<void> = Promise.resolve();

  constructor(
    private readonly platform: Platform,
    private readonly settings: Settings,
    private readonly server: Server,
    private readonly tls: NodeTls,
    private readonly image: () => MetadataImage,
    /** The ports in the settings. Listeners for clients open them only when the node is ready. */
    private readonly reservedPorts: readonly number[],
  ) {}

  /** Rejects with an OperatorError if a setting is wrong or a port is in use. */
  async bind(listeners: readonly ListenerConfig[]): Promise<void> {
    for (const listener of listeners) {
      const security = { tls: this.tls.add(listener), sasl: this.#sasl(listener, this.settings) };
      this.open.push(await bindListener(this.server, listener, security, this.reservedPorts));
    }
  }

  /** Why the listeners could not work with these dynamic settings; undefined if they can. */
  problemOf(next: Settings): string | undefined {
    const isChanged = (name: string) =>
      next.currentString(name) !== this.settings.currentString(name);
    try {
      this.tls.check(next);
      if (DYNAMIC_LISTENERS.some(isChanged)) {
        const { added } = this.#changes(next);
        for (const listener of added) checkIsComplete(listener, next);
        new NodeTls(this.platform, next, added);
        for (const listener of added) this.#sasl(listener, next, true);
      }
      if (DYNAMIC_SASL.some(isChanged)) {
        for (const listener of this.open) this.#sasl(listener, next, true);
        nodeLogin(next, interBrokerListenerName(next), this.platform);
      }
      return undefined;
    } catch (error) {
      if (error instanceof OperatorError) return error.message;
      throw error;
    }
  }

  /** Opens and closes listeners to match the current settings. Logs a failure and never rejects. */
  update(): Promise<void> {
    this.#updated = this.#updated
      .then(() => this.#update())
      .catch((error: unknown) => {
        this.platform.log.error('cannot change the listeners', { reason: errorMessage(error) });
      });
    return this.#updated;
  }

  async #update(): Promise<void> {
    const { added, removed } = this.#changes(this.settings);
    for (const listener of removed) {
      this.open.splice(this.open.indexOf(listener), 1);
      this.tls.remove(listener.name);
      await this.server.closeListener(listener.name);
    }
    for (const listener of added) checkIsComplete(listener, this.settings);
    await this.bind(added);
  }

  /** Throws an OperatorError if the change needs a restart. */
  #changes(settings: Settings) {
    const properties = new Map(settings.properties);
    for (const name of DYNAMIC_LISTENERS) {
      const text = settings.currentString(name);
      if (text !== undefined) properties.set(name, text);
    }
    const wanted = readListeners(new Settings(properties), () => 'localhost');
    for (const { name, protocol, isAdvertised } of this.open) {
      const next = wanted.find((listener) => listener.name === name);
      if (next === undefined && isAdvertised) {
        throw new OperatorError(`The listener ${name} is advertised: keep it in listeners.`);
      }
      if (next !== undefined && next.protocol !== protocol) {
        throw new OperatorError(`The listener ${name} needs a restart to change its protocol.`);
      }
    }
    return {
      // As in Kafka, a broker registers its addresses only when it starts.
      added: missingIn(this.open, wanted).map((listener) => ({ ...listener, isAdvertised: false })),
      removed: missingIn(wanted, this.open),
    };
  }

  #sasl(
    { name, protocol }: ListenerConfig,
    settings: Settings,
    isValidationOnly = false,
  ): Sasl.SaslListener | undefined {
    if (!usesSasl(protocol)) return undefined;
    const { platform, image } = this;
    const { SaslListener }: typeof Sasl = require('../security/sasl/sasl-listener');
    return new SaslListener({
      ...platform,
      listener: name,
      settings: settings.ofListener(name),
      // Uses the real file system, because the disk for the logs can be in memory.
      disk: platform.files,
      logger: platform.log,
      isValidationOnly,
      image,
    });
  }
}

/** Without one of its settings, a new listener could accept clients that it should reject. */
function checkIsComplete({ name }: ListenerConfig, settings: Settings): void {
  for (const [setting, problem] of settings.rejectedDynamic) {
    const isOfOther = settingOfListener(setting) && !setting.startsWith(listenerPrefix(name));
    if (!isOfOther) throw new OperatorError(`The listener ${name} cannot open: ${problem}`);
  }
}

const missingIn = (some: readonly ListenerConfig[], all: readonly ListenerConfig[]) =>
  all.filter(({ name }) => !some.some((listener) => listener.name === name));
