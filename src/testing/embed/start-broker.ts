/** `startBroker`: a broker in the process of a test, by default in memory and on a free port. */
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { advertisedAddresses } from '../../settings/listeners';
import { checkCombination, checkOptions } from '../options/check';
import type { StartBrokerOptions } from '../options/types';
import type { WithHelpers } from '../with-helpers';
import type { EmbeddedCluster } from './embedded-cluster';
import { type BasicMembers, type Running, startInThisProcess } from './start-nodes';

/** The result of `startBroker()`: the broker's addresses, its controls and the test helpers. */
export interface RunningBroker extends Running {
  /** The host to which clients connect. */
  readonly host: string;
  /** The port to which clients connect. */
  readonly port: number;
  /**
   * The base URL of `/metrics`, `/livez` and `/readyz`. Undefined without the option `console` or
   * `httpPort`.
   */
  readonly httpUrl: string | undefined;
  /** The addresses that clients receive; see `advertised.listeners`. */
  readonly advertised: string[];
  /** Kills the broker immediately, like SIGKILL. Its data stays, also in memory. */
  kill(): Promise<void>;
  /**
   * Starts the broker again with the same port and data. If it is running, it first stops cleanly.
   * Resolves when it accepts clients. Rejects after `stop`.
   *
   * @example
   * await broker.kill();
   * await broker.restart();
   */
  restart(): Promise<void>;
  /** Pauses the broker, like SIGSTOP: connections stay open, but get no responses. */
  pause(): Promise<void>;
  /** Resumes a paused broker. */
  resume(): Promise<void>;
}

/**
 * Starts a broker, by default in this process. Resolves when it accepts clients. The broker
 * installs no signal handlers, never exits the process, and does not keep it alive. If it cannot
 * start, for example because the port is in use, rejects with an Error that says why.
 *
 * @example
 * const broker = await startBroker({ topics: ['orders:6'] });
 * const kafka = new Kafka({ brokers: broker.brokers });
 * // Run the test, and disconnect its clients.
 * await broker.stop();
 */
export function startBroker(options: StartBrokerOptions = {}): Promise<RunningBroker> {
  return keepProcessAlive(() => start(options));
}

async function start(options: StartBrokerOptions): Promise<RunningBroker> {
  checkOptions('startBroker', options);
  checkCombination('startBroker', options);
  if (options.process !== true) return startInThisProcess(options, toRunningBroker);

  // Loading this only when it is needed keeps the usual startup fast.
  const { startBrokerInChild }: typeof import('./broker-in-child') = require('./broker-in-child');
  return await startBrokerInChild(options);
}

/** Builds the public object for a started cluster of one node. `withHelpers` completes it. */
export function toRunningBroker(
  cluster: EmbeddedCluster,
  members: BasicMembers,
): Omit<RunningBroker, keyof WithHelpers> {
  const node = cluster.runningNode;
  return {
    ...members,
    host: node.host,
    port: node.port,
    httpUrl: node.httpUrl,
    advertised: advertisedAddresses(node.listeners),
    kill: async () => node.kill(),
    restart: () => node.restart(),
    pause: async () => node.pause(),
    resume: async () => node.resume(),
  };
}
