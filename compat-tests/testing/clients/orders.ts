/**
 * The input of the service `snippet`. Each order lists the steps of its handler, so that the tests
 * are written once for all languages.
 */
import { randomInt, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { RunningBroker } from '../../../src';

/** All orders have the same key, so one partition stays empty. */
export const TOPICS = [{ topic: 'orders', partitions: 2 }, 'invoices', 'audit', 'dead-letters'];

/** The handler waits, sends the order to a topic, or creates a file in place of a database row. */
type Step = { sleepMs: number } | { topic: string } | { file: string };

export interface Order {
  /** A free order has no effect, and an invalid one goes to `dead-letters`. */
  readonly kind?: 'free' | 'invalid';
  /** How long the handler works before its first effect. */
  readonly queryMs?: number;
  /** The handler writes a second invoice after this time. */
  readonly duplicateAfterMs?: number;
  /** How long it works between the invoice and the audit record. */
  readonly auditMs?: number;
}

const query = (sleepMs = randomInt(5, 50)): Step => ({ sleepMs });

function listSteps(order: Order, file: string): Step[] {
  const steps = [query(order.queryMs)];
  if (order.kind === 'free') return steps;
  if (order.kind === 'invalid') return [...steps, { topic: 'dead-letters' }];
  steps.push({ file }, { topic: 'invoices' });
  if (order.duplicateAfterMs !== undefined) {
    steps.push(query(order.duplicateAfterMs), { topic: 'invoices' });
  }
  return [...steps, query(order.auditMs), { topic: 'audit' }];
}

export class Orders {
  constructor(
    private readonly broker: RunningBroker,
    private readonly rowsDir: string,
  ) {}

  /** Returns the id of the order. By default it gets a row, an invoice and an audit record. */
  async place(order: Order = {}): Promise<string> {
    const id = randomUUID();
    const steps = listSteps(order, join(this.rowsDir, id));
    await this.broker.produce('orders', [{ key: 'alice', value: { id, steps } }]);
    return id;
  }

  hasRow(id: string): boolean {
    return existsSync(join(this.rowsDir, id));
  }
}
