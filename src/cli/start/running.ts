/** What `run` returns. */
import type { KafkaNode } from '../../broker/node';
import type { HttpPort } from '../../http-port/port';
import type { Properties } from '../../settings/settings';
import type { WithHelpers } from '../../testing/with-helpers';
import type { StoredAccess } from '../client-files';
import type { NodeSetup } from './setup';

export interface RunningNode extends Pick<KafkaNode, 'nodeId' | 'clusterId' | 'listeners'> {
  readonly setup: NodeSetup;
  /** For applications. Only the brokers of embedded clusters have it. */
  readonly address?: string | undefined;
  httpPort(): HttpPort | undefined;
}

export interface Running extends Pick<KafkaNode, 'failed' | 'stop'> {
  readonly clusters: readonly (readonly RunningNode[])[];
  /** Those of the first cluster. */
  readonly helpers?: (WithHelpers & { readonly bootstrapServers: string }) | undefined;
  /** Undefined if clients need neither a password nor TLS. */
  readonly access: StoredAccess | undefined;
  /** Opens the port of each node that has none, if `isWanted`. Rejects with an OperatorError. */
  openHttpPorts(isWanted: (properties: Properties) => boolean): Promise<void>;
}
