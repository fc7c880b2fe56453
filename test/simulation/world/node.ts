/** A node of a simulation: a machine whose process is started, killed and restarted. */
import { createLogger } from '../../../src/platform/logging/logger';
import type { LogFields, LogLevel, Platform } from '../../../src/platform/platform';
import { StorageError } from '../../../src/storage/errors';
import type { Machine } from '../engine/machine';
import type { CrashKind } from '../engine/simulated-disk';
import type { Simulation } from '../engine/simulation';
import type { MetadataLog } from './metadata-replay';
import type { Scenario } from './scenario';
import type { NodeInternals } from './state-checker';

/** The port for clients. */
export const CLIENT_PORT = 9092;
export const nodeName = (id: number): string => `node-${id}`;

/** The process under test. */
export interface RunningNode {
  /** Stops it cleanly. */
  stop(): Promise<void>;
  /** Rejects if the node stops because of a bug or its disk. */
  readonly failed?: Promise<never>;
  /** Access to its internal state, if it allows that. */
  readonly internals?: NodeInternals;
}

export type StartNode = (
  platform: Platform,
  nodeId: number,
  scenario: Scenario,
  /** Called with the metadata log when it is open. */
  opened?: (metadataLog: MetadataLog) => void,
) => Promise<RunningNode>;

type Start = (
  platform: Platform,
  opened: (metadataLog: MetadataLog) => void,
) => Promise<RunningNode>;

export interface NodeEvents {
  /** Called with each log line of the node. */
  logged(node: SimulatedNode, level: LogLevel, event: string, fields: LogFields): void;
  /** Called after an error that was not caused by a failing disk. */
  broke(node: SimulatedNode, error: unknown): void;
}

/** How long a stopped node waits before it is restarted, as by a supervisor. */
const SUPERVISOR_MS = 1000;

/** An idle node has no disk operation in which it could crash. */
const CRASH_TIMEOUT_MS = 2000;

export class SimulatedNode {
  readonly id: number;
  readonly machine: Machine;
  readonly #simulation: Simulation;
  readonly #start: Start;
  readonly #events: NodeEvents;
  #running: RunningNode | undefined;
  #metadataLog: MetadataLog | undefined;
  /** Whether the disk of this process has failed. Then it may fail to start or stop. */
  #hasFailingDisk = false;
  #isHealed = false;
  #staysDown = false;
  #crashes = 0;

  constructor(
    simulation: Simulation,
    machine: Machine,
    id: number,
    start: Start,
    events: NodeEvents,
  ) {
    this.#simulation = simulation;
    this.machine = machine;
    this.id = id;
    this.#start = start;
    this.#events = events;
  }

  /** Whether the node has started and runs. */
  get isUp(): boolean {
    return this.#running !== undefined && this.machine.proc !== undefined;
  }

  /** The internal state, while the node runs. */
  get internals(): NodeInternals | undefined {
    return this.isUp ? this.#running?.internals : undefined;
  }

  /** The metadata log, from when it is open until the process ends. */
  get metadataLog(): MetadataLog | undefined {
    return this.machine.proc === undefined ? undefined : this.#metadataLog;
  }

  get crashes(): number {
    return this.#crashes;
  }

  /** Starts the process, unless it runs or must stay down. */
  boot(): void {
    if (this.machine.proc !== undefined || this.#staysDown) return;
    this.#hasFailingDisk = false;
    const log = createLogger((level, event, fields) => {
      if (!proc.isOver) this.#events.logged(this, level, event, fields);
    });
    this.#metadataLog = undefined;
    const { proc, platform } = this.machine.boot(log);
    const opened = (metadataLog: MetadataLog): void => {
      if (!proc.isOver) this.#metadataLog = metadataLog;
    };
    this.#start(platform, opened).then(
      (running) => {
        if (proc.isOver) return;
        this.#running = running;
        // A node stops if its only disk fails. Any other error is a bug, even with a failing disk.
        running.failed?.catch((error: unknown) =>
          this.#onFailure(proc, error, this.#hasFailingDisk && error instanceof StorageError),
        );
      },
      (error: unknown) => this.#onFailure(proc, error, this.#hasFailingDisk),
    );
  }

  /** Kills the process now, or during a future disk operation. */
  crash(kind: CrashKind, downMs: number, afterOperations?: number): void {
    const { disk, proc } = this.machine;
    if (afterOperations === undefined) {
      this.#die(kind, downMs);
      return;
    }
    const die = (doPart?: () => void): void => {
      if (proc?.isOver === false && !this.#isHealed) this.#die(kind, downMs, doPart);
    };
    disk?.crashAt(afterOperations, die);
    this.#simulation.schedule(CRASH_TIMEOUT_MS * 1000, 'world', undefined, die);
  }

  /** Kills the process, and starts no other one before `heal`. */
  crashAndStayDown(kind: CrashKind): void {
    this.#staysDown = true;
    this.#die(kind, 0);
  }

  /** Stops the node cleanly and restarts it. */
  restart(downMs: number): void {
    const { proc } = this.machine;
    const running = this.#running;
    if (running === undefined || proc === undefined) {
      this.crash('process-crash', downMs);
      return;
    }
    this.#running = undefined;
    const ended = (): void => {
      if (proc.isOver) return;
      this.machine.crash('process-crash');
      this.bootAfter(downMs);
    };
    running.stop().then(ended, (error: unknown) => {
      if (!proc.isOver && !this.#hasFailingDisk) this.#events.broke(this, error);
      ended();
    });
  }

  /** From now on, this process may fail to start or stop. */
  tolerateFailures(): void {
    this.#hasFailingDisk = true;
  }

  /** There are no more faults: the node must start and keep running. */
  heal(): void {
    this.#isHealed = true;
    this.#staysDown = false;
    this.machine.limitSyncTime();
    this.machine.disk?.clearFaults();
    this.machine.proc?.resume();
    if (this.#hasFailingDisk) this.restart(0);
    else this.boot();
  }

  /** Stops the node cleanly and permanently. */
  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.stop();
    this.machine.crash('process-crash');
  }

  bootAfter(ms: number): void {
    this.#simulation.schedule(ms * 1000, 'world', undefined, () => this.boot());
  }

  #die(kind: CrashKind, downMs: number, doPart?: () => void): void {
    if (this.machine.proc === undefined) return;
    this.#crashes += 1;
    this.#running = undefined;
    this.machine.crash(kind, doPart);
    this.bootAfter(downMs);
  }

  #onFailure(proc: { readonly isOver: boolean }, error: unknown, isTolerated: boolean): void {
    if (proc.isOver) return;
    if (!isTolerated) this.#events.broke(this, error);
    this.#running = undefined;
    this.machine.crash('process-crash');
    this.bootAfter(SUPERVISOR_MS);
  }
}
