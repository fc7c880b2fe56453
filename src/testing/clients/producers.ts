/** Keeps transactional producers working across a reset. */
import type { RequestOf } from '../../protocol/api';
import type { EndTxn } from '../../protocol/apis/end-txn';
import type { ClientConnection } from '../traffic/client-connection';
import { type ClientRequest, runHandler } from '../traffic/traffic';

/** Beyond this number, the transactional id that was used first is forgotten. */
const MAX_PRODUCERS = 10_000;

export class Producers {
  /** The latest connection of each transactional id. */
  readonly #connections = new Map<string, ClientConnection>();
  /** The transactional ids whose producers do not know that a reset ended their transaction. */
  readonly #ended = new Set<string>();

  isConnected(transactionalId: string): boolean {
    return this.#connections.get(transactionalId)?.isClosed === false;
  }

  onTransactionEnded(transactionalId: string): void {
    this.#ended.add(transactionalId);
  }

  initProducerId(call: ClientRequest): unknown {
    const { transactionalId } = call.request.body as { readonly transactionalId: string | null };
    if (transactionalId !== null) {
      this.#note(transactionalId, call.connection);
      this.#ended.delete(transactionalId);
    }
    return runHandler(call);
  }

  /**
   * If a reset has ended the transaction, this begins an empty one, so that the request succeeds.
   * After an error, some clients could not begin their next transaction.
   */
  endTxn(call: ClientRequest): unknown {
    const body = call.request.body as RequestOf<typeof EndTxn>;
    const { transactionalId } = body;
    this.#note(transactionalId, call.connection);
    if (!this.#ended.has(transactionalId)) return runHandler(call);
    const empty = { ...body, partitions: [] };
    return call.services.transactions.coordinator
      .request(transactionalId, (all, ticket, now) => all.add(empty, 0, ticket, now))
      .then(() => {
        this.#ended.delete(transactionalId);
        return runHandler(call);
      });
  }

  #note(transactionalId: string, connection: ClientConnection): void {
    const [oldest = ''] = this.#connections.set(transactionalId, connection).keys();
    if (this.#connections.size > MAX_PRODUCERS) this.#connections.delete(oldest);
  }
}
