/** The network of the simulator: machine names, ports, delays and faults. */
import type {
  ConnectOptions,
  Link,
  LinkOwner,
  ListeningSocket,
  ListenOptions,
  Network,
} from '../../../src/platform/platform';
import type { RandomStream } from './random-stream';
import { networkError, SimulatedLink } from './simulated-link';
import type { SimulatedProcess } from './simulated-process';
import type { Simulation } from './simulation';

export interface NetworkTraits {
  /** The usual minimum and maximum delay of a packet. */
  readonly minDelayUs: number;
  readonly maxDelayUs: number;
  /** Called with errors that an owner's callback threw. */
  readonly ownerFailed: (proc: SimulatedProcess, error: unknown) => void;
}

interface Listener {
  readonly proc: SimulatedProcess;
  readonly host: string;
  readonly accept: (link: Link) => LinkOwner;
}

interface Held {
  readonly from: string;
  readonly to: string;
  readonly deliver: () => void;
}

/** How long the system tries to connect. */
const CONNECT_TIMEOUT_US = 20_000_000;
const FIRST_FREE_PORT = 49_152;
/** Addresses that always mean the machine itself. */
const OWN_NAMES = new Set(['localhost', '0.0.0.0', '::', '127.0.0.1', '::1']);

/** The networks of all machines. `of` returns the network of one process. */
export class SimulatedNetworks {
  readonly rng: RandomStream;
  readonly #simulation: Simulation;
  readonly #traits: NetworkTraits;
  readonly #listeners = new Map<string, Listener[]>();
  readonly #links = new Set<SimulatedLink>();
  /** Pairs of disconnected machines, as `a b` and `b a`. */
  readonly #cuts = new Set<string>();
  readonly #isolatedHosts = new Set<string>();
  readonly #hosts = new Set<string>();
  readonly #downHosts = new Set<string>();
  #held: Held[] = [];
  #halfOpen = new WeakSet<SimulatedLink>();
  #slowness = 1;
  #nextPort = FIRST_FREE_PORT;

  constructor(simulation: Simulation, traits: NetworkTraits) {
    this.#simulation = simulation;
    this.#traits = traits;
    this.rng = simulation.stream('network');
  }

  /** Returns the network of a process. */
  of(proc: SimulatedProcess): Network {
    this.#downHosts.delete(proc.host);
    this.#hosts.add(proc.host);
    proc.onEnd(() => this.#processEnded(proc));
    return {
      listen: (options, accept) => this.#listen(proc, options, accept),
      connect: (options, owner) => this.#connect(proc, options, owner),
      download: () => Promise.reject(new Error('there is no web server')),
    };
  }

  /** The names of all machines so far. */
  get hosts(): readonly string[] {
    return [...this.#hosts];
  }

  /** The number of established connections. */
  get openLinks(): number {
    return this.#links.size;
  }

  /** Disconnects two machines. Sent data waits. */
  cut(a: string, b: string): void {
    this.cutFrom(a, b);
    this.cutFrom(b, a);
  }

  /** Blocks one direction. New connections fail in both directions. */
  cutFrom(from: string, to: string): void {
    this.#cuts.add(`${from} ${to}`);
  }

  /** Disconnects a machine from all others, also from those that start later. */
  isolate(host: string): void {
    this.#isolatedHosts.add(host);
  }

  /** Reconnects all machines. Waiting data arrives soon. */
  heal(): void {
    this.#cuts.clear();
    this.#isolatedHosts.clear();
    this.#slowness = 1;
    const held = this.#held;
    this.#held = [];
    for (const { deliver } of held) deliver();
  }

  /** Multiplies all delays. */
  slow(factor: number): void {
    this.#slowness = factor;
  }

  /** Breaks a random part of a machine's connections on both sides, and returns how many. */
  reset(host: string, rng: RandomStream, share: number): number {
    return this.#some(host, rng, share, (link) => link.breakBoth());
  }

  /** From now on, a random part of a machine's connections loses all data silently. */
  makeHalfOpen(host: string, rng: RandomStream, share: number): number {
    return this.#some(host, rng, share, (link) => void this.#halfOpen.add(link));
  }

  /** The machine is down, so its connections are not closed. */
  powerLost(host: string): void {
    this.#downHosts.add(host);
  }

  schedule(delayUs: number, proc: SimulatedProcess | undefined, action: () => void): void {
    this.#simulation.schedule(delayUs, 'network', proc, action);
  }

  traceBytes(bytes: Uint8Array): void {
    this.#simulation.traceBytes(bytes);
  }

  forget(link: SimulatedLink): void {
    this.#links.delete(link);
  }

  ownerFailed(link: SimulatedLink, error: unknown): void {
    if (!link.proc.isOver) this.#traits.ownerFailed(link.proc, error);
  }

  /** Returns when a packet that is sent now arrives, or `undefined` if the receiver is down. */
  arrivalUs(from: string, to: string): number | undefined {
    if (this.#downHosts.has(to)) return undefined;
    return this.#simulation.nowUs + this.#delayUs(from, to);
  }

  /** Schedules the arrival of a packet, or keeps it while the machines are disconnected. */
  deliver(arrivalUs: number, from: SimulatedLink, to: SimulatedLink, arrive: () => void): void {
    if (this.#halfOpen.has(from) || this.#halfOpen.has(to)) return;
    const fromHost = from.place.host;
    const toHost = to.place.host;
    const deliver = (): void => {
      if (this.#isCut(fromHost, toHost)) {
        this.#held.push({
          from: fromHost,
          to: toHost,
          deliver: () => this.schedule(0, undefined, deliver),
        });
      } else if (!this.#downHosts.has(toHost)) {
        arrive();
      }
    };
    this.schedule(arrivalUs - this.#simulation.nowUs, undefined, deliver);
  }

  #isCut(from: string, to: string): boolean {
    const isIsolated = this.#isolatedHosts.has(from) || this.#isolatedHosts.has(to);
    return (isIsolated && from !== to) || this.#cuts.has(`${from} ${to}`);
  }

  async #listen(
    proc: SimulatedProcess,
    options: ListenOptions,
    accept: (link: Link) => LinkOwner,
  ): Promise<ListeningSocket> {
    await this.#passes(proc, 100);
    const port = options.port === 0 ? this.#freePort() : options.port;
    const key = `${proc.host}:${port}`;
    const listeners = this.#listeners.get(key) ?? [];
    if (listeners.some((listener) => listener.host === options.host)) {
      throw networkError('EADDRINUSE', 'listen');
    }
    const listener = { proc, host: options.host, accept };
    this.#listeners.set(key, [...listeners, listener]);
    const close = async (): Promise<void> => {
      this.#removeListeners((other) => other === listener);
      await this.#passes(proc, 10);
    };
    return { host: options.host, port, close };
  }

  #connect(proc: SimulatedProcess, options: ConnectOptions, owner: LinkOwner): Link {
    const host = OWN_NAMES.has(options.host) ? proc.host : options.host;
    const here = { proc, host: proc.host, port: this.#freePort() };
    const link = new SimulatedLink(this, here, { host, port: options.port });
    link.own(owner);
    this.#links.add(link);
    const startUs = this.#simulation.nowUs;
    const attempt = (): void => {
      if (link.isGone) return;
      const isCut = this.#isCut(proc.host, host) || this.#isCut(host, proc.host);
      const isReached = !this.#downHosts.has(host) && !isCut;
      if (isReached) this.#pairWith(link, `${host}:${options.port}`);
      else if (this.#simulation.nowUs - startUs > CONNECT_TIMEOUT_US) {
        link.fail(networkError('ETIMEDOUT', 'connect'));
      } else this.schedule(1_000_000, proc, attempt);
    };
    this.schedule(2 * this.#delayUs(proc.host, host), proc, attempt);
    return link;
  }

  /** The first packet arrives at the machine. The connection is accepted or refused. */
  #pairWith(link: SimulatedLink, key: string): void {
    const listener = this.#listeners.get(key)?.[0];
    if (listener === undefined) {
      link.fail(networkError('ECONNREFUSED', 'connect'));
      return;
    }
    const there = { proc: listener.proc, host: listener.proc.host, port: link.remotePort };
    const accepted = new SimulatedLink(this, there, link.place);
    this.#links.add(accepted);
    accepted.pairWith(link);
    link.pairWith(accepted);
    // The system accepts connections even if the process is stopped. The process learns of them
    // later.
    this.schedule(this.rng.between(1, 100), listener.proc, () => {
      if (this.#listeners.get(key)?.includes(listener) !== true) {
        accepted.destroy();
        return;
      }
      try {
        accepted.own(listener.accept(accepted));
      } catch (error) {
        this.ownerFailed(accepted, error);
        accepted.destroy();
        return;
      }
      accepted.open(false);
    });
    link.open(true);
  }

  #processEnded(proc: SimulatedProcess): void {
    this.#removeListeners((listener) => listener.proc === proc);
    const isMachineAlive = !this.#downHosts.has(proc.host);
    for (const link of [...this.#links]) {
      if (link.proc !== proc) continue;
      link.abandon(isMachineAlive);
      this.#links.delete(link);
    }
  }

  #removeListeners(isRemoved: (listener: Listener) => boolean): void {
    for (const [key, listeners] of this.#listeners) {
      this.#listeners.set(
        key,
        listeners.filter((listener) => !isRemoved(listener)),
      );
    }
  }

  #some(
    host: string,
    rng: RandomStream,
    share: number,
    action: (link: SimulatedLink) => void,
  ): number {
    const links = [...this.#links].filter((link) => link.place.host === host);
    const chosen = links.filter(() => rng.chance(share));
    for (const link of chosen) action(link);
    return chosen.length;
  }

  #delayUs(from: string, to: string): number {
    const { minDelayUs, maxDelayUs } = this.#traits;
    const delayUs = this.rng.between(minDelayUs, maxDelayUs) * this.#slowness;
    return from === to ? delayUs / 10 : delayUs;
  }

  #freePort(): number {
    this.#nextPort += 1;
    return this.#nextPort;
  }

  #passes(proc: SimulatedProcess, delayUs: number): Promise<void> {
    return new Promise((resolve) => this.schedule(delayUs, proc, resolve));
  }
}
