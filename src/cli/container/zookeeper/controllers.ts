/** Runs the KRaft controllers inside a substitute for ZooKeeper, one for each of its clusters. */

import { mkdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { OperatorError } from '../../../base/operator-error';
import type { KafkaNode } from '../../../broker/node';
import { startNode } from '../../../broker/start-node';
import type { Platform } from '../../../platform/platform';
import { isWildcardAddress } from '../../../settings/listeners';
import { createObserver } from '../../../tools/observer/observer';
import type { EnsembleServer, ZooKeeperConfig } from './config';
import {
  type Cluster,
  CONTROLLER_ID_BASE,
  MAX_REQUEST_BYTES,
  type PendingPassword,
} from './messages';
import { buildControllerProperties, type Voter } from './node-properties';
import { storePasswords } from './pending-passwords';
import { deriveKey } from './secret';

/** An id can come from another server and names a directory, so it must not contain a path. */
const SAFE_CLUSTER_ID = /^[\w-]+$/;

/** What all clusters of one substitute have in common. */
export interface ClusterOptions {
  readonly config: ZooKeeperConfig;
  /** The directory for the records and for the controllers' data. */
  readonly dir: string;
  /** The secret that the servers and brokers share, or undefined if anyone may join. */
  readonly secret: string | undefined;
  readonly platform: Platform;
  /** Called if a controller has stopped permanently. */
  readonly onFailure: (error: unknown) => void;
}

/** The running controllers. Calls of `start`, `close` and `stopAll` must not overlap. */
export class Controllers {
  readonly #options: ClusterOptions;
  readonly #controllersByChroot = new Map<string, KafkaNode>();
  /** The passwords for chroot paths that have no controller yet. */
  #pendingPasswords: { readonly chroot: string; readonly password: PendingPassword }[] = [];

  constructor(options: ClusterOptions) {
    this.#options = options;
  }

  get(chroot: string): KafkaNode | undefined {
    return this.#controllersByChroot.get(chroot);
  }

  /** Starts the controller of a cluster that has none, unless the cluster predates the secret. */
  async start(cluster: Cluster): Promise<void> {
    const { platform, config, dir, secret, onFailure } = this.#options;
    if (!SAFE_CLUSTER_ID.test(cluster.id)) throw new OperatorError('The cluster id is not valid.');
    if (needsCertificate(cluster, secret)) return;

    mkdirSync(dir, { recursive: true });
    // The records contain passwords and keys.
    platform.disk.makePrivate?.(dir);

    const properties = buildControllerProperties(cluster, {
      password: deriveNodePassword(cluster, secret),
      self: toVoter(config.self, cluster),
      controllers: config.ensemble.map((server) => toVoter(server, cluster)),
      dataDir: `${dir}/${cluster.id}`,
    });
    const node = await startNode({ createObserver, platform, properties, localHost: hostname });
    node.failed.catch(onFailure);
    this.#controllersByChroot.set(cluster.chroot, node);
  }

  /** Closes the chroot's controller, if it has one, so that another can take its place. */
  async close(chroot: string): Promise<void> {
    await this.get(chroot)?.close();
    this.#controllersByChroot.delete(chroot);
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#controllersByChroot.values()].map((node) => node.stop()));
  }

  /** Keeps passwords until `flushPasswords`. Throws an OperatorError if too many are waiting. */
  queuePasswords(chroot: string, passwords: readonly PendingPassword[]): void {
    const entries = [
      ...this.#pendingPasswords,
      ...passwords.map((password) => ({ chroot, password })),
    ];
    // Without a secret anyone can add to the queue, so it holds no more than one request can.
    if (Buffer.byteLength(JSON.stringify(entries)) > MAX_REQUEST_BYTES) {
      throw new OperatorError('Too many passwords are pending: start a broker first.');
    }
    this.#pendingPasswords = entries;
  }

  /** Begins to store the chroot's queued passwords if its controller runs. Logs a failure. */
  flushPasswords(chroot: string): void {
    const controller = this.get(chroot);
    const passwords = this.#pendingPasswords
      .filter((entry) => entry.chroot === chroot)
      .map(({ password }) => password);
    if (controller === undefined || passwords.length === 0) return;
    this.#pendingPasswords = this.#pendingPasswords.filter((entry) => entry.chroot !== chroot);

    // Waiting would deadlock an ensemble, whose other controllers start only after this change.
    storePasswords(controller, this.#options.platform, passwords).catch((error: unknown) =>
      this.#options.platform.log.error('cannot store the passwords of kafka-configs', { error }),
    );
  }
}

/** With a secret, a cluster that is new or predates it needs a certificate before it can run. */
export function needsCertificate({ certificate }: Cluster, secret: string | undefined): boolean {
  return secret !== undefined && certificate === undefined;
}

/** Returns the password of a cluster's nodes. It is not stored, so a new secret revokes it. */
export function deriveNodePassword({ id }: Cluster, secret: string | undefined): string {
  // Without a secret, anyone may join, so the password only tells nodes from anonymous clients.
  return deriveKey(`nodes of ${id}`, secret ?? '').toString('base64url');
}

/** Returns the id and address of the controller that a server runs for a cluster. */
export function toVoter({ id, host, quorumPort }: EnsembleServer, { portOffset }: Cluster): Voter {
  return {
    id: CONTROLLER_ID_BASE + id,
    // In the list of an ensemble, a server can call itself 0.0.0.0.
    host: isWildcardAddress(host) ? hostname() : host,
    port: quorumPort + portOffset,
  };
}
