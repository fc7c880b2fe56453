/**
 * A simulated environment for tests: a clock that the test advances, a network, files in memory,
 * reproducible random numbers, and the log lines. It consists of parts of the simulator, without
 * their random faults.
 */

import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { createLogger } from '../../src/platform/logging/logger';
import type { Disk, LogFields, LogLevel, Platform } from '../../src/platform/platform';
import { DEFAULT_TRAITS, Machine } from '../simulation/engine/machine';
import { SimulatedNetworks } from '../simulation/engine/simulated-network';
import { Simulation } from '../simulation/engine/simulation';

export interface LogLine {
  readonly level: LogLevel;
  readonly event: string;
  readonly fields: LogFields;
}

export interface TestMachine extends Platform {
  /** The log lines so far. */
  readonly lines: readonly LogLine[];
}

export class TestWorld {
  readonly simulation: Simulation;
  readonly networks: SimulatedNetworks;
  #machines = 0;

  constructor(seed = 1) {
    this.simulation = new Simulation(seed);
    this.networks = new SimulatedNetworks(this.simulation, {
      minDelayUs: 10,
      maxDelayUs: 10,
      ownerFailed: (proc, error) => {
        throw new Error(`a link's owner on ${proc.host} failed`, { cause: error });
      },
    });
  }

  /** Creates a machine. Its name is its host name. */
  machine(name: string, disk: Disk = memoryDisk()): TestMachine {
    this.#machines += 1;
    const traits = { ...DEFAULT_TRAITS, timerLatenessUs: 0 };
    const machine = new Machine(this.simulation, this.networks, name, this.#machines, traits);
    const lines: LogLine[] = [];
    const log = createLogger((level, event, fields) => lines.push({ level, event, fields }));
    return { ...machine.boot(log).platform, disk, lines };
  }

  /** Advances the time by `ms`. Promises settle after each event. */
  advance(ms: number): Promise<void> {
    return this.simulation.run(this.simulation.nowMs + ms);
  }

  /** Lets promises settle and pending events run without advancing the time. */
  settle(): Promise<void> {
    return this.advance(0);
  }

  /** Advances the time until the promise settles, at most by `limitMs`. */
  async outcome<Value>(promise: Promise<Value>, limitMs = 60_000): Promise<Value> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await this.simulation.run(this.simulation.nowMs + limitMs, () => isSettled);
    if (!isSettled) throw new Error(`the promise did not settle within ${limitMs} ms`);
    return promise;
  }
}
