/**
 * The transaction coordinator of this node, and what belongs to it: writing markers to partitions,
 * and adding partitions to transactions for producers.
 */
import { type ProducerId, TRANSACTIONS_TOPIC } from '../../base/ids';
import { TRANSACTION_VERSION } from '../../metadata/features';
import type { Purgatory } from '../../replication/purgatory';
import type { CoordinatorTopic, GroupCoordinator } from '../../server/coordinators';
import type { TransactionServices } from '../../server/services';
import type { Settings } from '../../settings/settings';
import { TRANSACTION_RECORDS } from '../../transaction/records';
import type { TransactionChange } from '../../transaction/state';
import { type Transactions, transactionMachine } from '../../transaction/transactions';
import type { TransactionEnv } from '../../transaction/update';
import type { ClientFactory } from '../connections/client-factory';
import { AddPartitionsToTxnManager } from './add-partitions-to-txn-manager';
import { MarkerSender } from './marker-sender';
import { MarkerWriter } from './marker-writer';
import { type CoordinatorContext, CoordinatorRuntime } from './runtime';

export interface TransactionCoordinatorOptions extends CoordinatorContext {
  readonly clients: ClientFactory;
  readonly settings: Settings;
  readonly purgatory: Purgatory;
  readonly groups: GroupCoordinator;
  /** Returns a new producer id, or undefined if none is available yet. */
  readonly takeProducerId: () => ProducerId | undefined;
}

export class TransactionCoordinatorService implements TransactionServices {
  readonly coordinator: CoordinatorRuntime<
    Transactions,
    typeof TRANSACTION_RECORDS,
    TransactionChange,
    TransactionEnv
  >;
  readonly markers: MarkerWriter;
  readonly verifier: AddPartitionsToTxnManager;
  readonly #close: () => void;

  constructor(options: TransactionCoordinatorOptions) {
    const { settings, purgatory, groups, takeProducerId, clients, ...context } = options;
    const { clock, logger, replicas, image } = context;
    const { nodeId } = settings;
    const timeoutMs = settings.get('request.timeout.ms');
    this.markers = new MarkerWriter({ clock, replicas, purgatory, groups, timeoutMs });
    // Responses arrive in request order. With two connections, producers never wait for markers.
    const clientFor = (purpose: string) =>
      clients.toBrokers({
        clientId: `broker-${nodeId}-transaction-${purpose}`,
        requestTimeoutMs: timeoutMs,
        reconnectBackoffMs: 50,
        reconnectBackoffMaxMs: 1_000,
      });
    const markerClient = clientFor('markers');
    const verifierClient = clientFor('checks');
    const coordinator = new CoordinatorRuntime({
      context,
      topic: transactionsTopic(settings),
      table: TRANSACTION_RECORDS,
      machine: (leadership) => transactionMachine(settings, leadership),
      now: ({ nowMs, wallMs }) => ({
        nowMs,
        wallMs,
        transactionVersion: image().featureLevel(TRANSACTION_VERSION),
        takeProducerId,
      }),
      // Kafka uses the timeout of the transaction here. If that is short, the record that aborts
      // the transaction may fail as well.
      commitTimeoutMs: timeoutMs,
      sender: new MarkerSender({
        nodeId,
        clock,
        image,
        writer: this.markers,
        client: markerClient,
      }),
    });
    this.coordinator = coordinator;
    this.verifier = new AddPartitionsToTxnManager({
      nodeId,
      logger,
      image,
      coordinator,
      client: verifierClient,
    });
    this.#close = () => {
      coordinator.close();
      markerClient.close();
      verifierClient.close();
    };
  }

  close(): void {
    this.#close();
  }
}

function transactionsTopic(settings: Settings): CoordinatorTopic {
  return {
    name: TRANSACTIONS_TOPIC,
    numPartitions: settings.get('transaction.state.log.num.partitions'),
    replicationFactor: settings.get('transaction.state.log.replication.factor'),
    configs: [
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'compression.type', value: 'uncompressed' },
      {
        name: 'min.insync.replicas',
        value: String(settings.get('transaction.state.log.min.isr')),
      },
      {
        name: 'segment.bytes',
        value: String(settings.get('transaction.state.log.segment.bytes')),
      },
      { name: 'unclean.leader.election.enable', value: 'false' },
    ],
  };
}
