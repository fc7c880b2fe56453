/**
 * The dependencies of the console's endpoints. A node and `ottla console -b` each supply their own,
 * so the same endpoints work inside a broker and as a client of any cluster.
 */
import type { Platform } from '../../platform/platform';
import type { ClusterClient } from '../admin/cluster-client';
import type { Send } from '../schemas/client';
import type { Body } from './arguments';
import type { LagHistory } from './groups/lag-history';

export interface ConsoleContext {
  /** The client that all endpoints share for short requests. */
  readonly client: ClusterClient;
  /** Creates a client for long polls, which would block the shared one. The caller closes it. */
  createClient(): ClusterClient;
  readonly platform: Platform;
  /** The broker's time in milliseconds since 1970, which a test can move forward. */
  now(): number;
  /** Whether a broker serves this console. `ottla console -b` is a client like any other. */
  readonly isInBroker: boolean;
  readonly isReadOnly: boolean;
  /** The recent lag of all groups. Whoever opens the console's port starts and stops sampling. */
  readonly lagHistory: LagHistory;
  /** The addresses for clients, comma-separated. */
  getBootstrapServers(): string;
  /** The schema registry of this node, or an external one. Undefined if there is none. */
  getRegistry(): Send | undefined;
  /**
   * Calls a method of docs/reference/control-api.md, except `info`, which has passwords. Rejects
   * with an HttpError. Undefined unless the test controls are on.
   */
  readonly controls: ((method: string, args: Body) => Promise<unknown>) | undefined;
}
