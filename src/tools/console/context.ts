/** The dependencies of the console's endpoints. */
import type { Platform } from '../../platform/platform';
import type { ClusterClient } from '../admin/cluster-client';
import type { Send } from '../schemas/client';
import type { LagHistory } from './groups/lag-history';

export interface ConsoleContext {
  /** For short requests. All endpoints share it. */
  readonly client: ClusterClient;
  /** Opens a client for long polls, which would block the shared one. The caller closes it. */
  newClient(): ClusterClient;
  readonly platform: Platform;
  /** The broker's time in milliseconds since 1970, which `advanceTime` moves. */
  now(): number;
  /** False for `ottla console -b`, which is a client like any other. */
  readonly isInBroker: boolean;
  readonly isReadOnly: boolean;
  /** Whoever opens the console's port starts and stops it. */
  readonly lagHistory: LagHistory;
  /** The addresses for clients, comma-separated. */
  bootstrapServers(): string;
  /** The schema registry of this node, or an external one. Undefined if there is none. */
  registry(): Send | undefined;
  /**
   * Calls a method of docs/reference/control-api.md, except `info`, which has passwords. Rejects
   * with an HttpError. Undefined unless the test controls are on.
   */
  readonly controls: ((method: string, args: object) => Promise<unknown>) | undefined;
}
