/**
 * The entry point through which the command and the test helpers give a node its HTTP ports. Every
 * start imports this file, so it loads the code of the ports only on demand.
 */
import type { KafkaNode } from '../../broker/node';
import { type StartNodeOptions, startNode } from '../../broker/start-node';
import { REGISTRY_PORT } from '../../settings/http-port';
import { createObserver } from '../observer/observer';
import type { RegistryPort } from '../registry/port';
import type { HttpPortOptions } from './options';
import type { HttpPort } from './port';

/** The options of a port, without the node, which the host supplies. */
export type PortOptions = Omit<HttpPortOptions, 'getNode'>;

/**
 * Runs a node together with its HTTP port and its schema registries. The ports can open before the
 * node starts, and stay open while it restarts. The methods that open them reject with an
 * OperatorError if a setting is invalid or a port cannot open. Calls to the same one must not
 * overlap.
 */
export class NodeHost {
  #httpPort: HttpPort | undefined;
  #registries: readonly RegistryPort[] = [];
  #latestNode: KafkaNode | undefined;

  /** The node that `startNode` has created last. */
  get node(): KafkaNode | undefined {
    return this.#latestNode;
  }

  /** Undefined until `openHttpPort` has succeeded. */
  get httpPort(): HttpPort | undefined {
    return this.#httpPort;
  }

  /** Only a container with Redpanda's settings can have more than one registry. */
  get registries(): readonly RegistryPort[] {
    return this.#registries;
  }

  /** Opens the port for health checks, metrics and the console, unless it is already open. */
  async openHttpPort(options: PortOptions): Promise<void> {
    const { openHttpPort }: typeof import('./port') = require('./port');
    this.#httpPort ??= await openHttpPort(this.#completeOptions(options));
  }

  /**
   * Opens a schema registry for each candidate that sets a port, unless any is already open. If one
   * fails to open, none stays open.
   */
  async openRegistries(...candidates: readonly PortOptions[]): Promise<void> {
    const enabledPorts = candidates.filter(({ properties }) => properties.has(REGISTRY_PORT));
    if (enabledPorts.length === 0 || this.#registries.length > 0) return;

    const { openRegistryPort }: typeof import('./registry') = require('./registry');
    const results = await Promise.allSettled(
      enabledPorts.map((options) => openRegistryPort(this.#completeOptions(options))),
    );
    const registries = results
      .filter((result) => result.status === 'fulfilled')
      .map(({ value }) => value)
      // A node that is only a controller opens no registry.
      .filter((registry) => registry !== undefined);
    const failure = results.find((result) => result.status === 'rejected');
    if (failure !== undefined) {
      await Promise.all(registries.map((registry) => registry.close()));
      throw failure.reason;
    }
    this.#registries = registries;
  }

  /** Starts a node. The ports switch to it as soon as it is created, before it is ready. */
  startNode(options: Omit<StartNodeOptions, 'onCreated'>): Promise<KafkaNode> {
    return startNode({
      ...options,
      createObserver,
      onCreated: (node) => {
        this.#latestNode = node;
        this.#httpPort?.onNodeCreated();
      },
    });
  }

  /** Closes the HTTP port and the registries for good. The caller stops the node. */
  async closePorts(): Promise<void> {
    await Promise.all([this.#httpPort, ...this.#registries].map((port) => port?.close()));
  }

  #completeOptions(options: PortOptions): HttpPortOptions {
    // The console uses this node's first registry, unless `options` name another one.
    return {
      getRegistry: () => this.#registries[0]?.send,
      ...options,
      getNode: () => this.#latestNode,
    };
  }
}
