/** Applies the faults of a simulation at their times, and ends all of them at the end. */
import { RandomStream } from '../engine/random-stream';
import type { SimulatedNetworks } from '../engine/simulated-network';
import type { Simulation } from '../engine/simulation';
import type { FailureBudget } from './failure-budget';
import type { Fault, FaultKind } from './faults';
import type { LossKind } from './lost-node';
import { nodeName, type SimulatedNode } from './node';

/** Faults that end the process, now or later. */
const FATAL_FAULTS: ReadonlySet<FaultKind> = new Set([
  'crash',
  'restart',
  'disk-failure',
  'disk-full',
]);

type NodeFault = Exclude<Fault, { kind: 'slow' }>;

export class FaultInjector {
  readonly #simulation: Simulation;
  readonly #networks: SimulatedNetworks;
  readonly #nodes: readonly SimulatedNode[];
  readonly #failureBudget: FailureBudget | undefined;
  readonly #log: (line: string) => void;
  #isHealed = false;

  constructor(
    simulation: Simulation,
    networks: SimulatedNetworks,
    nodes: readonly SimulatedNode[],
    failureBudget: FailureBudget | undefined,
    log: (line: string) => void,
  ) {
    this.#simulation = simulation;
    this.#networks = networks;
    this.#nodes = nodes;
    this.#failureBudget = failureBudget;
    this.#log = log;
  }

  /** Schedules the faults. Their times count from now. */
  schedule(faults: readonly Fault[]): void {
    for (const fault of faults) {
      this.#after(fault.atMs, () => {
        const at = this.#simulation.nowMs.toFixed(3).padStart(12);
        this.#log(`${at} fault ${JSON.stringify(fault)}`);
        this.#inject(fault);
      });
    }
  }

  /** Takes a node away until the next `heal`. */
  lose(node: SimulatedNode, kind: LossKind): void {
    if (kind === 'pause') node.machine.proc?.pause();
    else if (kind === 'cut') this.#networks.isolate(nodeName(node.id));
    else node.crashAndStayDown(kind);
  }

  /** Ends all faults. */
  heal(): void {
    this.#isHealed = true;
    this.#networks.slow(1);
    this.#networks.heal();
    for (const node of this.#nodes) node.heal();
  }

  /** Runs an action later, unless all faults have ended before. */
  #after(ms: number, action: () => void): void {
    this.#simulation.schedule(ms * 1000, 'world', undefined, () => {
      if (!this.#isHealed) action();
    });
  }

  #inject(fault: Fault): void {
    if (fault.kind === 'slow') {
      this.#networks.slow(fault.factor);
      this.#after(fault.forMs, () => this.#networks.slow(1));
      return;
    }
    const node = this.#nodes[fault.node - 1] as SimulatedNode;
    if (!FATAL_FAULTS.has(fault.kind) || this.#allowsCrash(node)) this.#injectIntoNode(fault, node);
  }

  /** Returns whether the node may go down. */
  #allowsCrash(node: SimulatedNode): boolean {
    if (this.#failureBudget?.allowsCrash(node) !== false) return true;
    this.#log(`node ${node.id} stays up, because the failure budget is used up`);
    return false;
  }

  /** Restarts the node after a fault of its disk. */
  #restart(node: SimulatedNode): void {
    if (this.#allowsCrash(node)) node.restart(0);
  }

  #injectIntoNode(fault: NodeFault, node: SimulatedNode): void {
    const name = nodeName(fault.node);
    switch (fault.kind) {
      case 'crash':
        node.crash(fault.crash, fault.downMs, fault.afterOperations);
        break;
      case 'pause':
        this.#pause(node, fault.forMs);
        break;
      case 'restart':
        node.restart(fault.downMs);
        break;
      case 'disk-failure':
        node.tolerateFailures();
        node.machine.disk?.failAt(fault.afterOperations, fault.operation, fault.code);
        this.#after(fault.restartAfterMs, () => this.#restart(node));
        break;
      case 'disk-full':
        this.#fill(node, fault.forMs);
        break;
      case 'reset':
        this.#networks.reset(name, new RandomStream(fault.seed, 'reset'), fault.share);
        break;
      case 'half-open':
        this.#networks.makeHalfOpen(name, new RandomStream(fault.seed, 'half-open'), fault.share);
        break;
      case 'cut':
        this.#cut(fault);
        break;
      case 'slow-disk':
        this.#slowDisk(node, fault.factor, fault.forMs);
        break;
      case 'clock-jump':
        node.machine.setWallSkew(fault.skewMs);
        break;
    }
  }

  #pause(node: SimulatedNode, forMs: number): void {
    const { proc } = node.machine;
    proc?.pause();
    this.#after(forMs, () => proc?.resume());
  }

  #fill(node: SimulatedNode, forMs: number): void {
    const { disk } = node.machine;
    node.tolerateFailures();
    disk?.setFull(true);
    this.#after(forMs, () => {
      disk?.setFull(false);
      this.#restart(node);
    });
  }

  #slowDisk(node: SimulatedNode, factor: number, forMs: number): void {
    const { disk } = node.machine;
    disk?.slow(factor);
    this.#after(forMs, () => disk?.slow(1));
  }

  #cut(fault: Extract<Fault, { kind: 'cut' }>): void {
    const rng = new RandomStream(fault.seed, 'cut');
    const name = nodeName(fault.node);
    for (const other of this.#networks.hosts) {
      if (other === name || !rng.chance(fault.share)) continue;
      if (fault.sparesClients && !this.#nodes.some(({ id }) => nodeName(id) === other)) continue;
      if (fault.isOneWay !== 'to') this.#networks.cutFrom(name, other);
      if (fault.isOneWay !== 'from') this.#networks.cutFrom(other, name);
    }
    this.#after(fault.forMs, () => this.#networks.heal());
  }
}
