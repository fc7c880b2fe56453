/** For each recipe of the guide: its server, its sink, and the ways in which a service writes. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Pool } from 'pg';
import type { Sink } from '../../../src';
import { startPostgres } from '../../support/postgres';
import { cacheFor } from '../embed/examples';
import { ROOT } from '../embed/project';
import { startMongodb, startRedis } from './servers';

export const DRIVERS = Object.entries({ ioredis: '6.2.0', mongodb: '7.10.1' });
const loadDriver = createRequire(join(cacheFor(DRIVERS), 'package.json'));
const loadRecipe = createRequire(join(ROOT, 'examples', 'lost-messages', 'wallet.test.js'));

const DOCUMENT_VALIDATION_FAILURE = 121;
/** The classes of SQLSTATE for data exceptions and for violated constraints. */
const BAD_DATA_SQLSTATE = /^2[23]/;

export interface Deposit {
  readonly id: number;
  readonly cents: number;
}

export type StoreError = Error & { readonly code?: unknown };

export interface Store {
  readonly sink: Sink;
  /** Saves the deduplication mark, and returns whether it is new. */
  mark(deposit: Deposit): Promise<boolean>;
  /** Has an effect each time. */
  book(deposit: Deposit): Promise<unknown>;
  /** Saves the mark and the effect atomically, unless the mark exists. */
  bookOnce(deposit: Deposit): Promise<unknown>;
  /** Whether the error means that a retry is useless. */
  isBadData(error: StoreError): boolean;
}

/** Registers a function that runs after the test, in reverse order. */
export type AtEnd = (cleanup: () => unknown) => void;
export type OpenStore = (atEnd: AtEnd) => Promise<Store>;

async function openPostgres(atEnd: AtEnd): Promise<Store> {
  const server = await startPostgres();
  atEnd(server.stop);
  const db = new Pool({ connectionString: server.url });
  // end() resolves before the connections have closed, so the server can still terminate one.
  db.on('error', (error) => {
    if (!db.ending) throw error;
  });
  atEnd(() => db.end());
  await db.query('CREATE TABLE ledger (deposit int, cents int); CREATE TABLE seen (id int UNIQUE)');
  const insertMark = 'INSERT INTO seen VALUES ($1) ON CONFLICT DO NOTHING RETURNING id';
  const insertBoth = `WITH mark AS (${insertMark}) INSERT INTO ledger SELECT id, $2 FROM mark`;
  return {
    sink: loadRecipe('./postgres-sink').postgresSink(db),
    mark: async ({ id }) => (await db.query(insertMark, [id])).rowCount === 1,
    book: ({ id, cents }) => db.query('INSERT INTO ledger VALUES ($1, $2)', [id, cents]),
    bookOnce: ({ id, cents }) => db.query(insertBoth, [id, cents]),
    isBadData: ({ code }) => BAD_DATA_SQLSTATE.test(String(code)),
  };
}

async function openRedis(atEnd: AtEnd): Promise<Store> {
  const { Redis } = loadDriver('ioredis');
  const server = await startRedis();
  atEnd(server.stop);
  const connect = () => {
    const client = new Redis(`redis://${server.address}`);
    atEnd(() => client.disconnect());
    return client;
  };
  const redis = connect();
  const script = `
    if redis.call('SETNX', KEYS[1], 1) == 1 then redis.call('INCRBY', KEYS[2], ARGV[1]) end`;
  return {
    sink: loadRecipe('./redis-sink').redisSink(connect()),
    mark: async ({ id }) => (await redis.setnx(`seen:${id}`, 1)) === 1,
    book: ({ id, cents }) => redis.incrby(`balance:${id}`, cents),
    bookOnce: ({ id, cents }) => redis.eval(script, 2, `seen:${id}`, `balance:${id}`, cents),
    isBadData: ({ message }) => /^(ERR|WRONGTYPE) /.test(message),
  };
}

async function openMongodb(atEnd: AtEnd): Promise<Store> {
  const { MongoClient } = loadDriver('mongodb');
  const server = await startMongodb();
  atEnd(server.stop);
  const connect = (options: object) => {
    const client = new MongoClient(`mongodb://${server.address}/wallet`, options);
    atEnd(() => client.close());
    return client;
  };
  const testDb = connect({ directConnection: true }).db();
  await testDb.admin().command({ replSetInitiate: {} });
  // Unlike a direct connection, this client waits until the server has become the primary.
  const client = connect({ serverSelectionTimeoutMS: 120_000 });
  const validator = { cents: { $type: 'number' } };
  const ledger = await client.db().createCollection('ledger', { validator });
  const seen = await client.db().createCollection('seen');

  async function mark({ id }: Deposit, session?: unknown): Promise<boolean> {
    const result = await seen.updateOne({ _id: id }, { $set: {} }, { upsert: true, session });
    return result.upsertedCount === 1;
  }

  function book({ id, cents }: Deposit, session?: unknown): Promise<unknown> {
    return ledger.insertOne({ deposit: id, cents }, { session });
  }

  async function bookOnce(deposit: Deposit): Promise<void> {
    const session = client.startSession();
    try {
      await session.withTransaction(async () => {
        if (await mark(deposit, session)) await book(deposit, session);
      });
    } finally {
      await session.endSession();
    }
  }

  return {
    sink: loadRecipe('./mongodb-sink').mongodbSink(testDb),
    mark,
    book,
    bookOnce,
    isBadData: ({ code }) => code === DOCUMENT_VALIDATION_FAILURE,
  };
}

async function openHttpApi(atEnd: AtEnd): Promise<Store> {
  const { sink, url, stop } = await loadRecipe('./http-sink').startHttpSink();
  atEnd(stop);
  const seen = new Set<number>();

  async function post(deposit: Deposit, headers: Record<string, string>): Promise<void> {
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(deposit) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${response.status} ${text}`);
  }

  return {
    sink,
    async mark({ id }) {
      const isNew = !seen.has(id);
      seen.add(id);
      return isNew;
    },
    book: (deposit) => post(deposit, {}),
    bookOnce: (deposit) => post(deposit, { 'Idempotency-Key': `${deposit.id}` }),
    isBadData: ({ message }) => /^4\d\d /.test(message),
  };
}

export const STORES: Readonly<Record<string, OpenStore>> = {
  PostgreSQL: openPostgres,
  Redis: openRedis,
  MongoDB: openMongodb,
  'an HTTP API': openHttpApi,
};
