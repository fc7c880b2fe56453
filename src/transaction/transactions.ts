/**
 * The transactional ids of one partition of `__transaction_state`. Finds the id that a request, a
 * timer or a response is about. The other files in this directory implement the transitions.
 *
 *     Empty ──AddPartitions──▶ Ongoing ──EndTxn──▶ Prepare{Commit,Abort} ──markers──▶ Complete…
 *
 * InitProducerId leads back to `Empty`. If a transaction is open, it first aborts it.
 */
import { unreachable } from '../base/invariant';
import { type ErrorCode, Errors } from '../protocol/errors';
import type { Settings } from '../settings/settings';
import {
  type Decider,
  emptyDecision,
  type Leadership,
  respond,
  type SendId,
  type SendResult,
  type StateMachine,
  type Ticket,
  type TimerName,
} from '../state-machine/machine';
import { addPartitions, type PartitionsRequest, verifyPartitions } from './add-partitions';
import { describe, describeError, isListed, type ListFilter, list } from './describe';
import { type EndRequest, endTransaction } from './end-transaction';
import { abortTimedOut, removeExpiredIds, scheduleExpiration } from './expiration';
import { checkInit, type InitRequest, initProducer } from './init-producer-id';
import { onMarkerResponse, resendMarkers, sendAllMarkers } from './markers';
import { LiveTransactions, type TransactionChange, TransactionState } from './state';
import { parseMarkerId, parseTimer } from './timers';
import {
  isEnding,
  isUnfinished,
  type ProducerResponse,
  type Transaction,
  withoutProducer,
} from './transaction';
import type { TransactionRecord } from './transaction-record';
import {
  type TransactionContext,
  type TransactionDecision,
  type TransactionEnv,
  TransactionUpdate,
} from './update';

export class Transactions implements Decider<TransactionRecord, TransactionChange, TransactionEnv> {
  readonly #context: TransactionContext;

  constructor(context: TransactionContext) {
    this.#context = context;
  }

  /** For `reset` and `advanceTime`. */
  get context(): TransactionContext {
    return this.#context;
  }

  /** InitProducerId. Responds with a `ProducerResponse`. */
  init(request: InitRequest, ticket: Ticket, env: TransactionEnv): TransactionDecision {
    const error = checkInit(request, this.#context.settings);
    if (error !== Errors.NONE) return respond(ticket, withoutProducer(error));
    const update = this.#update(env);
    const known = this.#find(request.transactionalId);
    const response: ProducerResponse = initProducer(update, known, request);
    return this.#respond(update, ticket, response, request.transactionalId);
  }

  /** AddPartitionsToTxn and AddOffsetsToTxn. Responds with one error code for all partitions. */
  add(
    request: PartitionsRequest,
    clientVersion: number,
    ticket: Ticket,
    env: TransactionEnv,
  ): TransactionDecision {
    const { transactionalId } = request;
    if (transactionalId === '') return respond(ticket, Errors.INVALID_REQUEST);
    const transaction = this.#find(transactionalId);
    const update = this.#update(env);
    const errorCode: ErrorCode =
      transaction === undefined
        ? Errors.INVALID_PRODUCER_ID_MAPPING
        : addPartitions(update, transaction, request, clientVersion);
    return this.#respond(update, ticket, errorCode, transactionalId);
  }

  /** AddPartitionsToTxn with `verifyOnly`. Responds with one error code per partition, in order. */
  verify(request: PartitionsRequest, ticket: Ticket): TransactionDecision {
    const { transactionalId, partitions } = request;
    const transaction = this.#find(transactionalId);
    const all = (code: ErrorCode): readonly ErrorCode[] => partitions.map(() => code);
    if (transactionalId === '') return respond(ticket, all(Errors.INVALID_REQUEST));
    const codes =
      transaction === undefined
        ? all(Errors.INVALID_PRODUCER_ID_MAPPING)
        : verifyPartitions(transaction, request);
    return respond(ticket, codes, this.#context.state.lastOffsetOf(transactionalId));
  }

  /** EndTxn. Responds with a `ProducerResponse`. */
  end(request: EndRequest, ticket: Ticket, env: TransactionEnv): TransactionDecision {
    const { transactionalId } = request;
    if (transactionalId === '') return respond(ticket, withoutProducer(Errors.INVALID_REQUEST));
    const transaction = this.#find(transactionalId);
    const update = this.#update(env);
    const response: ProducerResponse =
      transaction === undefined
        ? withoutProducer(Errors.INVALID_PRODUCER_ID_MAPPING)
        : endTransaction(update, transaction, request);
    return this.#respond(update, ticket, response, transactionalId);
  }

  /** One id of a DescribeTransactions request. Responds with a `DescribedTransaction`. */
  describe(transactionalId: string, ticket: Ticket): TransactionDecision {
    if (transactionalId === '') {
      return respond(ticket, describeError(transactionalId, Errors.INVALID_REQUEST));
    }
    const { state, live } = this.#context;
    const transaction = this.#find(transactionalId);
    const response =
      transaction === undefined
        ? describeError(transactionalId, Errors.TRANSACTIONAL_ID_NOT_FOUND)
        : describe(transaction, live);
    return respond(ticket, response, state.lastOffsetOf(transactionalId));
  }

  /** ListTransactions, for this partition. Responds with a list of `ListedTransaction`. */
  list(filter: ListFilter, ticket: Ticket, env: TransactionEnv): TransactionDecision {
    const { state } = this.#context;
    const wantsOnlyUnfinished =
      filter.statuses.size > 0 && [...filter.statuses].every(isUnfinished);
    const candidates = wantsOnlyUnfinished ? state.unfinished() : state.all();
    const listed = [...candidates].filter((one) => isListed(one, filter, env.wallMs));
    return respond(ticket, listed.map(list), state.lastOffset);
  }

  /**
   * Starts the timeouts of open transactions, and sends all markers of ending ones. If the log
   * rejected this before, requests may have been handled in between, and their markers sent.
   */
  onLoaded(env: TransactionEnv): TransactionDecision {
    const update = this.#update(env);
    scheduleExpiration(update);
    for (const transaction of this.#context.state.all()) {
      if (transaction.status === 'Ongoing') update.startTimeout(transaction);
      if (!isEnding(transaction)) continue;
      const areSent =
        this.#context.live.pendingMarkersOf(transaction.transactionalId) !== undefined;
      if (!areSent) sendAllMarkers(update, transaction);
    }
    return update.decision(this.#context.state.lastOffset);
  }

  onTimer(name: TimerName, env: TransactionEnv): TransactionDecision {
    const timer = parseTimer(name);
    const update = this.#update(env);
    switch (timer.kind) {
      case 'timeouts':
        abortTimedOut(update);
        return { ...update.decision(-1), isPart: true };
      case 'expiration':
        removeExpiredIds(update);
        return { ...update.decision(-1), isPart: true };
      case 'markers': {
        const transaction = this.#find(timer.transactionalId);
        if (transaction !== undefined) resendMarkers(update, transaction);
        return update.decision(this.#context.state.lastOffsetOf(timer.transactionalId));
      }
      default:
        return unreachable(timer, 'unknown transaction timer');
    }
  }

  onResponse(id: SendId, result: SendResult, env: TransactionEnv): TransactionDecision {
    const { transactionalId, ...partition } = parseMarkerId(id);
    const transaction = this.#find(transactionalId);
    if (transaction === undefined) return emptyDecision;
    const update = this.#update(env);
    onMarkerResponse(update, transaction, partition, result);
    return update.decision(this.#context.state.lastOffsetOf(transactionalId));
  }

  #find(transactionalId: string): Transaction | undefined {
    return this.#context.state.get(transactionalId);
  }

  #update(env: TransactionEnv): TransactionUpdate {
    return new TransactionUpdate(this.#context, env);
  }

  /** Errors also reveal the state of the id, so they wait until that state is committed. */
  #respond(
    update: TransactionUpdate,
    ticket: Ticket,
    response: unknown,
    transactionalId: string,
  ): TransactionDecision {
    update.respond(ticket, response);
    return update.decision(this.#context.state.lastOffsetOf(transactionalId));
  }
}

/** Coordinates the transactional ids of one partition of `__transaction_state`. */
export interface TransactionMachine
  extends StateMachine<TransactionRecord, TransactionChange, TransactionEnv> {
  readonly state: TransactionState;
  readonly soft: LiveTransactions;
  readonly decider: Transactions;
}

export function transactionMachine(settings: Settings, leadership: Leadership): TransactionMachine {
  const state = new TransactionState();
  const soft = new LiveTransactions();
  const decider = new Transactions({ state, live: soft, settings, leadership });
  return { state, soft, decider };
}
