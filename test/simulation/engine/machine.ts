/** A simulated machine. Its disk survives the end of a process. */

import { createLogger } from '../../../src/platform/logging/logger';
import type { Logger, Offload, Platform } from '../../../src/platform/platform';
import { inlineOffload } from '../../../src/platform/workers/inline-offload';
import type { RandomStream } from './random-stream';
import { simulatedClock } from './simulated-clock';
import { type CrashKind, MachineDisk, SimulatedDisk } from './simulated-disk';
import type { SimulatedNetworks } from './simulated-network';
import { SimulatedProcess } from './simulated-process';
import type { Simulation } from './simulation';

export interface MachineTraits {
  readonly timerLatenessUs: number;
  readonly syncUs: number;
  readonly writeUs?: number | undefined;
  readonly offloadUs: number;
  readonly hasPageCache?: boolean | undefined;
  /** The difference between the wall clock and the simulated time at the start. */
  readonly wallSkewMs: number;
}

/** The default behaviour of a machine. */
export const DEFAULT_TRAITS: MachineTraits = {
  timerLatenessUs: 2_000,
  syncUs: 2_000,
  offloadUs: 20_000,
  wallSkewMs: 0,
};

export class Machine {
  readonly name: string;
  readonly #simulation: Simulation;
  readonly #networks: SimulatedNetworks;
  readonly #traits: MachineTraits;
  readonly #rng: RandomStream;
  readonly #machineDisk = new MachineDisk();
  readonly #number: number;
  #wallSkewMs: number;
  #boots = 0;
  #proc: SimulatedProcess | undefined;
  #disk: SimulatedDisk | undefined;

  constructor(
    simulation: Simulation,
    networks: SimulatedNetworks,
    name: string,
    number: number,
    traits: MachineTraits = DEFAULT_TRAITS,
  ) {
    this.#simulation = simulation;
    this.#networks = networks;
    this.name = name;
    this.#number = number;
    this.#traits = traits;
    this.#wallSkewMs = traits.wallSkewMs;
    this.#rng = simulation.stream(`machine ${name}`);
  }

  /** The current process, or `undefined` while the machine is down. */
  get proc(): SimulatedProcess | undefined {
    return this.#proc;
  }

  /** The disk of the current process. */
  get disk(): SimulatedDisk | undefined {
    return this.#disk;
  }

  /** From now on, no fsync takes unusually long. */
  limitSyncTime(): void {
    this.#machineDisk.hasLimitedSyncTime = true;
  }

  /** Changes the wall clock to this difference from the simulated time. */
  setWallSkew(skewMs: number): void {
    this.#wallSkewMs = skewMs;
  }

  /** Starts a new process. `log` gets its log lines. */
  boot(log: Logger): { readonly proc: SimulatedProcess; readonly platform: Platform } {
    this.#boots += 1;
    const proc = new SimulatedProcess(
      this.#simulation,
      this.name,
      this.#number * 1000 + this.#boots,
    );
    const rng = this.#simulation.stream(`${this.name} life ${this.#boots}`);
    const { timerLatenessUs: latenessUs, syncUs, writeUs, hasPageCache } = this.#traits;
    const clock = simulatedClock(this.#simulation, proc, {
      rng,
      latenessUs,
      wallSkewMs: () => this.#wallSkewMs,
    });
    const traits = { rng: this.#rng, syncUs, writeUs, hasPageCache };
    const disk = new SimulatedDisk(this.#simulation, proc, this.#machineDisk, traits);
    this.#disk = disk;
    this.#proc = proc;
    const platform = {
      clock,
      random: this.#simulation.stream(`${this.name} random ${this.#boots}`),
      disk: this.#disk,
      files: { readFile: (path: string) => disk.readFile(path), realPath: (path: string) => path },
      variables: {},
      network: this.#networks.of(proc),
      offload: this.#offload(proc, rng),
      log: createLogger(log.log, clock),
    };
    return { proc, platform };
  }

  /**
   * Ends the process. `doPart` completes a part of the current disk operation. `rng` decides
   * what survives a power loss.
   */
  crash(kind: CrashKind, doPart: () => void = () => undefined, rng = this.#rng): void {
    const proc = this.#proc;
    if (proc === undefined || proc.isOver) return;
    doPart();
    this.#simulation.note(kind.length);
    const { image } = this.#machineDisk;
    if (kind === 'power-loss') this.#networks.powerLost(this.name);
    this.#machineDisk.image =
      kind === 'power-loss' ? image.afterPowerLoss(rng) : image.afterProcessCrash();
    this.#machineDisk.locked.clear();
    proc.end();
    this.#proc = undefined;
    this.#disk = undefined;
  }

  #offload(proc: SimulatedProcess, rng: RandomStream): Offload {
    return inlineOffload({
      nextTurn: (callback) => {
        const delayUs = rng.between(100, this.#traits.offloadUs);
        this.#simulation.schedule(delayUs, 'offload', proc, callback);
      },
    });
  }
}
