/** The tables of one service, and the functions that turn one of them into a sink. */
import { Client } from 'pg';
import type { Postgres } from '../../support/postgres';
import { unique } from '../../support/suite';

const IDEMPOTENT_INSERT = `
  INSERT INTO ledger (deposit, idempotency_key)
  SELECT id, id FROM (VALUES (?::int)) AS deposit (id)
  ON CONFLICT DO NOTHING`;

/** The statements with which the services credit a deposit. The parameter is its id. */
export const INSERTS = {
  plain: 'INSERT INTO ledger (deposit) VALUES (?)',
  idempotent: IDEMPOTENT_INSERT,
  withOutbox: `
    WITH credited AS (${IDEMPOTENT_INSERT} RETURNING deposit)
    INSERT INTO outbox (deposit) SELECT deposit FROM credited`,
};

export type Table = 'ledger' | 'outbox';
export type Undo = () => Promise<void>;

export class Database {
  private constructor(
    private readonly client: Client,
    private readonly user: string,
    private readonly table: Table,
    /** For the service. It has a form that pg, psycopg and JDBC all accept. */
    readonly url: string,
  ) {}

  /** Each service gets a user and a schema, which cost much less than `CREATE DATABASE`. */
  static async create(postgres: Postgres, table: Table): Promise<Database> {
    const user = unique('wallet').replace('-', '_');
    const client = new Client(postgres.url);
    await client.connect();
    await client.query(`
      CREATE USER ${user};
      CREATE SCHEMA AUTHORIZATION ${user}
        CREATE TABLE ledger (deposit int, idempotency_key int UNIQUE)
        CREATE TABLE outbox (deposit int, sent boolean DEFAULT false);
      SET search_path = ${user}`);
    const url = `postgresql://${new URL(postgres.url).host}/postgres?user=${user}`;
    return new Database(client, user, table, url);
  }

  readonly count = async (deposit: number): Promise<number> => {
    const query = `SELECT FROM ${this.table} WHERE deposit = $1`;
    return (await this.client.query(query, [deposit])).rows.length;
  };

  readonly block = async (): Promise<Undo> => {
    await this.client.query(`BEGIN; LOCK TABLE ${this.table}`);
    return async () => {
      await this.client.query('COMMIT');
    };
  };

  readonly fail = async (): Promise<Undo> => {
    await this.client.query(`ALTER TABLE ${this.table} RENAME TO renamed`);
    return async () => {
      await this.client.query(`ALTER TABLE renamed RENAME TO ${this.table}`);
    };
  };

  async hasBlockedWrite(): Promise<boolean> {
    const connections = await this.#connections();
    return connections.some((each) => each.wait_event_type === 'Lock' && /INSERT/.test(each.query));
  }

  /**
   * PostgreSQL does not notice that a client has died while its statement waits for a lock, and
   * would still execute it. This call discards such a statement, as if it had never arrived.
   */
  async terminateConnections(): Promise<void> {
    for (const { pid } of await this.#connections()) {
      await this.client.query('SELECT pg_terminate_backend($1, timeout => 60000)', [pid]);
    }
  }

  close(): Promise<void> {
    return this.client.end();
  }

  async #connections(): Promise<{ pid: number; query: string; wait_event_type: string | null }[]> {
    // Otherwise the view would not change during the transaction of `block`.
    await this.client.query('SELECT pg_stat_clear_snapshot()');
    const query = 'SELECT pid, query, wait_event_type FROM pg_stat_activity WHERE usename = $1';
    return (await this.client.query(query, [this.user])).rows;
  }
}
