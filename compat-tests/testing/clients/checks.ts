/** Runs one snippet in a process of its own, with a broker of its own. */
import { ok, rejects } from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type RunningBroker, startBroker } from '../../../src';
import { temporaryDir } from '../../support/ottla';
import type { SuiteOptions } from '../../support/suite';
import { Host, type Service } from '../services/host';
import { SNIPPETS_DIR } from '../services/install';
import { Orders, TOPICS } from './orders';
import { type Result, runOrdinaryTests } from './ordinary-tests';
import type { Mistake, Snippet } from './snippets';

const GROUP = 'billing';
const LONG_TIMEOUT = { timeout: 90_000 };
/** On a very busy machine, any service can stall for longer than the defaults allow. */
const LONG_WAITS = { waitTimeout: 90_000, resetQuietPeriod: 90_000 };

interface Fixture {
  readonly broker: RunningBroker;
  readonly orders: Orders;
  readonly dir: string;
  /** Resolves when the snippet in this file has joined its group. */
  startService(file: string): Promise<Service>;
}

/** Rejects if a verdict is wrong or the snippet misbehaves. Returns the ordinary tests' results. */
export function checkSnippet(snippet: Snippet, options: SuiteOptions): Promise<Result[]> {
  return withFixture(snippet, options, async (fixture) => {
    const { broker, orders, startService } = fixture;
    const file = join(SNIPPETS_DIR, snippet.file);
    const service = await startService(file);
    const results = await runOrdinaryTests(broker, orders, options.runs ?? 1, options.seed);
    expectCorrectVerdicts(results);
    await checkRebalanceInHandler(fixture);
    await service.stop();
    await checkRestart(fixture, file);
    await checkRejectedWrite(fixture);
    return results;
  });
}

/** Rejects unless the mistake makes the ordinary tests fail. Returns the first line of the error. */
export function checkMistake(
  snippet: Snippet,
  mistake: Mistake,
  options: SuiteOptions,
): Promise<string> {
  return withFixture(snippet, options, async ({ broker, orders, dir, startService }) => {
    const file = join(dir, basename(snippet.file));
    writeFileSync(file, mistake.edit(readFileSync(join(SNIPPETS_DIR, snippet.file), 'utf8')));
    try {
      await startService(file);
      expectCorrectVerdicts(await runOrdinaryTests(broker, orders, 1, options.seed));
    } catch (error) {
      const { message } = error as Error;
      if (!message.includes(mistake.error)) throw error;
      return message.replace(/\n.*/s, '');
    }
    throw new Error('All verdicts were correct in spite of the mistake');
  });
}

function expectCorrectVerdicts(results: readonly Result[]): void {
  const problems = results.flatMap(({ test, problem }) => (problem ? `${test}: ${problem}` : []));
  const title = `${problems.length} of ${results.length} verdicts are wrong`;
  ok(problems.length === 0, [title, ...problems].join('\n'));
}

/** The rebalance makes the commit fail. The service must go on, and assertions must wait for it. */
async function checkRebalanceInHandler({ broker, orders }: Fixture): Promise<void> {
  const write = await broker.hold({ api: 'Produce', topic: 'invoices', nth: 1 });
  const rejoin = await broker.hold({ api: 'JoinGroup', nth: 1 });
  await orders.place();
  await write.waitForRequests();
  await broker.rebalance(GROUP, { wait: false });
  await write.release();
  // kafka-go closes its connections when a JoinGroup with its old id fails, and rejoins 5 s later.
  await rejoin.waitForRequests(1, LONG_TIMEOUT);
  await rejoin.release();
  await orders.place({ kind: 'invalid' });
  await rejects(broker.expectMessages('dead-letters', 0, LONG_TIMEOUT), /but found 1:/);
  await broker.waitForIdle(LONG_TIMEOUT);
}

/** A service that starts inside a test must get the orders from before its start. */
async function checkRestart(
  { broker, orders, startService }: Fixture,
  file: string,
): Promise<void> {
  await broker.reset();
  await orders.place();
  await startService(file);
  await broker.expectMessages('invoices', 1);
}

/** This fails if a snippet does not wait for its write, or ignores the error. */
async function checkRejectedWrite({ broker, orders }: Fixture): Promise<void> {
  await broker.inject({ api: 'Produce', topic: 'audit', error: 'TOPIC_AUTHORIZATION_FAILED' });
  const id = await orders.place({ auditMs: 0 });
  await broker.waitForMessages('invoices', 1, { where: { value: { id } } });
  await rejects(broker.waitForIdle({ timeout: 2000 }), /has not committed orders-/);
}

async function withFixture<T>(
  { library }: Snippet,
  options: SuiteOptions,
  use: (fixture: Fixture) => Promise<T>,
): Promise<T> {
  const host = await Host.start(library);
  const dir = temporaryDir();
  // `--runs` measures on a quiet machine, so it keeps the timeouts that a user has.
  const broker = await startBroker({ topics: TOPICS, ...(options.runs ? {} : LONG_WAITS) });

  async function startService(file: string): Promise<Service> {
    const service = host.run('snippet', { servers: broker.bootstrapServers, file });
    // If the service fails at its start, this reports its error at once.
    await Promise.race([broker.waitForGroup(GROUP, LONG_TIMEOUT), service.waitFor(/^exited/)]);
    return service;
  }

  try {
    return await use({ broker, orders: new Orders(broker, dir.path), dir: dir.path, startService });
  } catch (error) {
    throw host.wrapError(error);
  } finally {
    await host.kill();
    await broker.stop();
    dir.end();
  }
}
