/** Shows with SIGKILL, and without `checkGuarantee`, which wallets lose or repeat messages. */
import { deepStrictEqual } from 'node:assert/strict';
import type { Postgres } from '../../support/postgres';
import { until } from '../../support/until';
import { Host, type Service } from '../services/host';
import type { Undo } from './database';
import { Fixture, GROUP, LONG_TIMEOUT } from './fixture';
import { CRASH_POINTS, type CrashPoint, type Design, type Platform, wallet } from './wallets';

/** The ids of the deposits before, during and after the crash. */
const [BEFORE, DURING, AFTER] = [1, 2, 3];

/** One instance of a service, which is killed at one point. */
interface Instance {
  readonly design: Design;
  readonly point: CrashPoint;
  readonly fixture: Fixture;
}

/** Each function produces a deposit, and keeps the service at that point until it is undone. */
const STOP_AT: Record<CrashPoint, (fixture: Fixture, service: Service) => Promise<Undo>> = {
  async 'during a write'({ database, deposit }) {
    const undo = await database.block();
    await deposit(DURING);
    await until(() => database.hasBlockedWrite());
    return undo;
  },
  async 'after a failed write'({ database, deposit }, service) {
    const undo = await database.fail();
    await deposit(DURING);
    await service.waitFor(/^write-failed/);
    return undo;
  },
  async 'before a commit'({ broker, deposit }) {
    const hold = await broker.hold({ api: 'OffsetCommit', group: GROUP });
    await deposit(DURING);
    await hold.waitForRequests(1, LONG_TIMEOUT);
    return () => hold.release();
  },
};

const groupOf = async ({ broker }: Fixture) => (await broker.groups(LONG_TIMEOUT))[0];
const untilCommitted = (fixture: Fixture) => until(async () => (await groupOf(fixture))?.lag === 0);

async function credit(fixture: Fixture, id: number): Promise<void> {
  await fixture.deposit(id);
  await until(async () => (await fixture.database.count(id)) > 0);
  await untilCommitted(fixture);
}

async function runToCrashPoint({ design, point, fixture }: Instance, host: Host): Promise<Undo> {
  const service = await fixture.startService(host);
  await credit(fixture, BEFORE);
  const undo = await STOP_AT[point](fixture, service);
  // The correct services in the same host get this time to commit too.
  if (design.rowsAfterCrash[point] === 0) await untilCommitted(fixture);
  return undo;
}

/** Returns the number of rows for the deposit that the crash has interrupted. */
async function restart({ fixture, design }: Instance, undo: Undo, host: Host): Promise<number> {
  await fixture.database.terminateConnections();
  // Once the member has expired, the broker rejects the commit that it has held.
  await until(async () => (await groupOf(fixture))?.members.length === 0);
  await undo();
  const service = await fixture.startService(host);
  await credit(fixture, AFTER);
  if (design.table === 'outbox') {
    const options = { as: 'json', where: { value: DURING }, ...LONG_TIMEOUT } as const;
    await fixture.broker.waitForMessages('receipts', 1, options);
  }
  await service.stop();
  return fixture.database.count(DURING);
}

/** Calls `use` with a new host, and then kills that with SIGKILL. */
async function withHost<T>(platform: Platform, use: (host: Host) => Promise<T>): Promise<T> {
  const host = await Host.start(platform.library);
  try {
    return await use(host);
  } catch (error) {
    throw host.wrapError(error);
  } finally {
    await host.kill();
  }
}

export type CrashResult = Instance & { readonly rows: number };

/** Runs each design once for each crash point. They share a process, so one kill hits them all. */
export async function crashAndRestart(
  platform: Platform,
  designs: readonly Design[],
  postgres: Postgres,
): Promise<CrashResult[]> {
  const settings = { ...platform.shortIntervals, ...platform.shortSession };
  const instances: Instance[] = [];
  try {
    for (const design of designs) {
      for (const point of CRASH_POINTS) {
        const fixture = await Fixture.create(postgres, wallet(platform, design, settings));
        instances.push({ design, point, fixture });
      }
    }
    const killed = await withHost(platform, (host) =>
      Promise.all(
        instances.map(async (each) => ({ ...each, undo: await runToCrashPoint(each, host) })),
      ),
    );
    return await withHost(platform, (host) =>
      Promise.all(
        killed.map(async (each) => ({ ...each, rows: await restart(each, each.undo, host) })),
      ),
    );
  } finally {
    await Promise.all(instances.map(({ fixture }) => fixture.close()));
  }
}

export function expectRows(design: Design, results: readonly CrashResult[]): void {
  const own = results.filter((result) => result.design === design);
  deepStrictEqual(
    own.map(({ point, rows }) => ({ point, rows })),
    CRASH_POINTS.map((point) => ({ point, rows: design.rowsAfterCrash[point] ?? 1 })),
  );
}
