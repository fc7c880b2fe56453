/** What the helpers need from the nodes that they work on. `embed` implements it. */
import type { KafkaNode } from '../broker/node';
import type { Platform } from '../platform/platform';
import type { StateHelpers } from './state/types';
import type { Traffic } from './traffic/traffic';

/** A single broker is a cluster of one. */
export interface TestCluster {
  /** The real platform, which no kill, pause or `advanceTime` affects. */
  readonly platform: Platform;
  readonly traffic: Traffic;
  readonly stateHelpers: StateHelpers;
  readonly nodes: readonly TestNode[];
  readonly isStopped: boolean;
  /** Throws if the cluster has no such node. */
  node(nodeId: number): TestNode;
  stop(): Promise<void>;
}

export interface TestNode {
  readonly nodeId: number;
  readonly state: 'running' | 'frozen' | 'stopped';
  /** Undefined while the node is stopped. Each start creates a new one. */
  readonly broker: KafkaNode | undefined;
  kill(): void;
  stop(): Promise<void>;
  restart(): Promise<void>;
  pause(): void;
  resume(): void;
}
