/** How handlers reach the coordinators that run on this node. */
import type { GroupChange, GroupEnv } from '../group/group';
import type { Groups } from '../group/groups';
import type { GroupRecord } from '../group/records';
import type { ErrorCode } from '../protocol/errors';
import type { FieldsOf, Operation, ResultOf } from '../share/coordinator/coordinator';
import type { SharePartitionKey } from '../share/persister';
import type { Decision, Marker, Now, Ticket } from '../state-machine/machine';
import type { TransactionChange } from '../transaction/state';
import type { TransactionRecord } from '../transaction/transaction-record';
import type { Transactions } from '../transaction/transactions';
import type { TransactionEnv } from '../transaction/update';

export type GroupCoordinator = Coordinators<Groups, GroupRecord, GroupChange, GroupEnv>;
export type TransactionCoordinator = Coordinators<
  Transactions,
  TransactionRecord,
  TransactionChange,
  TransactionEnv
>;

export interface ShareCoordinators extends Pick<GroupCoordinator, 'topic' | 'partitionFor'> {
  /** Asks the coordinator of the key. The result has NOT_COORDINATOR if it runs on another node. */
  call<Name extends Operation>(
    operation: Name,
    key: SharePartitionKey,
    fields: FieldsOf<Name>,
  ): ResultOf<Name> | Promise<ResultOf<Name>>;
}

/** One coordinator for each partition of an internal topic that this node leads. */
export interface Coordinators<D, R, S, N extends Now> {
  readonly topic: CoordinatorTopic;
  /** The partition of a group or a transactional id. Undefined if the topic does not exist. */
  partitionFor(key: string): number | undefined;
  /**
   * Resolves with the response of the coordinator. Rejects with an `ApiError`: NOT_COORDINATOR if
   * it runs on another node, COORDINATOR_LOAD_IN_PROGRESS or COORDINATOR_NOT_AVAILABLE if it is not
   * ready.
   */
  request<Response>(key: string, decide: CoordinatorRequest<D, R, S, N>): Promise<Response>;
  /**
   * Like `request`, for frequent requests. Returns a promise only if the response has to wait.
   * `onError` creates the response for the errors with which `request` rejects.
   */
  handle<Response>(
    key: string,
    decide: CoordinatorRequest<D, R, S, N>,
    onError: (errorCode: ErrorCode) => Response,
  ): Response | Promise<Response>;
  /** The responses of all coordinators on this node. Omits those that have just moved away. */
  requestAll<Response>(decide: CoordinatorRequest<D, R, S, N>): Promise<readonly Response[]>;
  /** Writes a transaction marker to a partition of the topic. Rejects like `request`. */
  completeTransaction(partition: number, marker: Marker): Promise<void>;
}

/** Calls the function of the coordinator that handles the request. */
export type CoordinatorRequest<D, R, S, N extends Now> = (
  coordinator: D,
  ticket: Ticket,
  now: N,
) => Decision<R, S>;

/** An internal topic, and the settings with which it is created. */
export interface CoordinatorTopic {
  readonly name: string;
  readonly numPartitions: number;
  readonly replicationFactor: number;
  readonly configs: readonly { readonly name: string; readonly value: string }[];
}
