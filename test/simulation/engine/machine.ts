/** A simulated machine. Its disk survives the end of a process. */
import { inlineOffload } from '../../../src/platform/inline-offload';
import { createLogger } from '../../../src/platform/logger';
import type { Logger, Offload, Platform } from '../../../src/platform/platform';
import type { Stream } from './random-stream';
import { simulatedClock } from './simulated-clock';
import { type CrashKind, MachineDisk, SimulatedDisk } from './simulated-disk';
import type { SimulatedNetworks } from './simulated-network';
import { Life } from './simulated-process';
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
export const USUAL_TRAITS: MachineTraits = {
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
  readonly #chance: Stream;
  readonly #machineDisk = new MachineDisk();
  readonly #number: number;
  #wallSkewMs: number;
  #lives = 0;
  #life: Life | undefined;
  #disk: SimulatedDisk | undefined;

  constructor(
    simulation: Simulation,
    networks: SimulatedNetworks,
    name: string,
    number: number,
    traits: MachineTraits = USUAL_TRAITS,
  ) {
    this.#simulation = simulation;
    this.#networks = networks;
    this.name = name;
    this.#number = number;
    this.#traits = traits;
    this.#wallSkewMs = traits.wallSkewMs;
    this.#chance = simulation.stream(`machine ${name}`);
  }

  /** The current process, or `undefined` while the machine is down. */
  get life(): Life | undefined {
    return this.#life;
  }

  /** The disk of the current process. */
  get disk(): SimulatedDisk | undefined {
    return this.#disk;
  }

  /** From now on, no fsync takes unusually long. */
  makePeace(): void {
    this.#machineDisk.isAtPeace = true;
  }

  /** Changes the wall clock to this difference from the simulated time. */
  setWallSkew(skewMs: number): void {
    this.#wallSkewMs = skewMs;
  }

  /** Starts a new process. `log` gets its log lines. */
  boot(log: Logger): { readonly life: Life; readonly platform: Platform } {
    this.#lives += 1;
    const life = new Life(this.#simulation, this.name, this.#number * 1000 + this.#lives);
    const chance = this.#simulation.stream(`${this.name} life ${this.#lives}`);
    const { timerLatenessUs: latenessUs, syncUs, writeUs, hasPageCache } = this.#traits;
    const clock = simulatedClock(this.#simulation, life, {
      chance,
      latenessUs,
      wallSkewMs: () => this.#wallSkewMs,
    });
    const traits = { chance: this.#chance, syncUs, writeUs, hasPageCache };
    const disk = new SimulatedDisk(this.#simulation, life, this.#machineDisk, traits);
    this.#disk = disk;
    this.#life = life;
    const platform = {
      clock,
      random: this.#simulation.stream(`${this.name} random ${this.#lives}`),
      disk: this.#disk,
      files: { readFile: (path: string) => disk.readFile(path), realPath: (path: string) => path },
      variables: {},
      network: this.#networks.of(life),
      offload: this.#offload(life, chance),
      log: createLogger(log.log, clock),
    };
    return { life, platform };
  }

  /**
   * Ends the process. `doPart` completes a part of the current disk operation. `chance` decides
   * what survives a power loss.
   */
  crash(kind: CrashKind, doPart: () => void = () => undefined, chance = this.#chance): void {
    const life = this.#life;
    if (life === undefined || life.isOver) return;
    doPart();
    this.#simulation.note(kind.length);
    const { image } = this.#machineDisk;
    if (kind === 'power-loss') this.#networks.powerLost(this.name);
    this.#machineDisk.image =
      kind === 'power-loss' ? image.afterPowerLoss(chance) : image.afterProcessCrash();
    this.#machineDisk.locked.clear();
    life.end();
    this.#life = undefined;
    this.#disk = undefined;
  }

  #offload(life: Life, chance: Stream): Offload {
    return inlineOffload({
      nextTurn: (callback) => {
        const delayUs = chance.between(100, this.#traits.offloadUs);
        this.#simulation.schedule(delayUs, 'offload', life, callback);
      },
    });
  }
}
