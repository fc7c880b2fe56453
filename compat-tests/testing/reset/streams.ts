/** A Kafka Streams application counts words while a test resets and restores the broker. */
import { deepStrictEqual } from 'node:assert/strict';
import { join } from 'node:path';
import { startBroker } from '../../../src';
import { compileCounter, missingStreams } from '../../clients/streams/counter';
import { temporaryDir } from '../../support/ottla';
import { Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';

const LONG_TIMEOUT = { timeout: 120_000 };

async function check(protocol: string): Promise<void> {
  const dir = temporaryDir();
  const java = await compileCounter(dir.path);
  const broker = await startBroker({ topics: ['words', 'counts'] });
  const args = [broker.bootstrapServers, join(dir.path, 'state'), protocol];
  const application = new Server('java', java('Counter', args));
  /** Writes the word once more. The output topic must then contain exactly `counts`. */
  const count = async (...counts: string[]) => {
    await broker.produce('words', [{ key: 'a', value: 'a' }]);
    const options = { ...LONG_TIMEOUT, as: 'string', during: 0 } as const;
    const found = await broker.expectMessages('counts', counts.length, options);
    deepStrictEqual(
      found.map(({ value }) => value),
      counts,
    );
  };
  try {
    await count('a=1');
    await count('a=1', 'a=2');
    for (const deleteTopics of [false, true]) {
      await broker.reset({ deleteTopics });
      await count('a=1');
    }
    const snapshot = await broker.snapshot();
    await count('a=1', 'a=2');
    await broker.restore(snapshot);
    await count('a=1', 'a=2');
  } catch (error) {
    throw new Error(`${error}\nThe application printed:\n${application.output}`, { cause: error });
  } finally {
    await application.stop('SIGKILL');
    await broker.stop();
    dir.end();
  }
}

export const suite: OwnBrokersSuite = {
  name: 'reset-streams',
  broker: 'own',
  missing: missingStreams,
  cases: ['classic', 'streams'].map((protocol) => ({
    name: `a reset empties a store, and a restore reverts it (${protocol} protocol)`,
    isLong: true,
    matrix: 'group protocols',
    run: () => check(protocol),
  })),
};
