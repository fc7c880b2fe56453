/** A short form of `npm run fire`: some seconds of faults for each available client. */
import { ok } from 'node:assert';
import { temporaryDir } from '../../support/ottla';
import type { OwnBrokersSuite } from '../../support/suite';
import { CLIENTS, type FireClient } from './clients';
import { fire } from './workload';

const SECONDS = 15;
const RATE = 60;
const SEED = 1;

/** There is a suite for each client, because each may be unavailable. */
export const suites: readonly OwnBrokersSuite[] = CLIENTS.map((client) => ({
  name: 'fire',
  broker: 'own',
  missing: client.missing,
  cases: client.transactionVersions.map((transactionVersion) => ({
    name:
      `${client.name} with transaction.version ${transactionVersion}: ` +
      'every input comes out once while workers and brokers are killed',
    isLong: client.name === 'java',
    run: () => underFire(client, transactionVersion),
  })),
}));

async function underFire(client: FireClient, transactionVersion: 1 | 2): Promise<void> {
  const dir = temporaryDir();
  const lines: string[] = [];
  try {
    const { violations, figures } = await fire({
      clients: [client],
      transactionVersion,
      groupProtocol: 'classic',
      nodes: 3,
      seconds: SECONDS,
      seed: SEED,
      rate: RATE,
      dir: dir.path,
      say: (line) => lines.push(line),
    });
    ok(violations.length === 0, [...lines, ...figures, ...violations].join('\n'));
  } finally {
    dir.end();
  }
}
