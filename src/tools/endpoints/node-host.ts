/** Every start imports this file, so it must load the rest of this module only on demand. */
import type { KafkaNode } from '../../broker/node';
import { type StartNodeOptions, startNode } from '../../broker/start-node';
import { REGISTRY_PORT } from '../../settings/http-port';
import { createObserver } from '../observer/observer';
import type { RegistryPort } from '../registry/port';
import type { HttpPort, HttpPortOptions } from './port';

export type PortOptions = Omit<HttpPortOptions, 'node'>;

/**
 * Runs a node together with its HTTP port and its schema registries. The ports can open before the
 * node starts, and stay open while it restarts. Opening a port rejects with an OperatorError.
 */
export class NodeHost {
  httpPort: HttpPort | undefined;
  /** Only a container with Redpanda's settings can have more than one. */
  registries: readonly RegistryPort[] = [];
  #lastCreated: KafkaNode | undefined;

  /** Does nothing if the port is already open. */
  async openHttpPort(options: PortOptions): Promise<void> {
    const { openHttpPort }: typeof import('./port') = require('./port');
    this.httpPort ??= await openHttpPort(this.#withNode(options));
  }

  /** Opens one for each entry whose settings enable it. Does nothing if any is already open. */
  async openRegistries(...all: readonly PortOptions[]): Promise<void> {
    const enabled = all.filter(({ properties }) => properties.has(REGISTRY_PORT));
    if (enabled.length === 0 || this.registries.length > 0) return;
    const { openRegistryPort }: typeof import('./registry') = require('./registry');
    const opened = await Promise.all(enabled.map((one) => openRegistryPort(this.#withNode(one))));
    this.registries = opened.filter((registry) => registry !== undefined);
  }

  startNode(options: Omit<StartNodeOptions, 'onCreated'>): Promise<KafkaNode> {
    return startNode({
      ...options,
      createObserver,
      onCreated: (node) => {
        this.#lastCreated = node;
        this.httpPort?.onNodeCreated();
      },
    });
  }

  async closePorts(): Promise<void> {
    await Promise.all([this.httpPort, ...this.registries].map((port) => port?.close()));
  }

  #withNode(options: PortOptions): HttpPortOptions {
    return { registry: () => this.registries[0]?.send, ...options, node: () => this.#lastCreated };
  }
}
