/** Handlers with the default settings of NestJS. See sinks/frameworks.ts. */
import pg from 'pg';
import { lastValueFrom, serveEvents } from './nestjs.mjs';

export async function run(service) {
  const { database, handler, insert } = service.options;
  const pool = new pg.Pool({ connectionString: database });
  const handlers = {
    async insert(deposit) {
      await pool.query(insert.replace('?', '$1'), [deposit.id]);
    },
    async emit(deposit, client) {
      // The result is an Observable, so `await` does not wait for the write.
      await client.emit('receipts', deposit);
    },
    async lastValueFrom(deposit, client) {
      await lastValueFrom(client.emit('receipts', deposit));
    },
  };
  await serveEvents(service, 'deposits', handlers[handler]);
  await pool.end();
}
