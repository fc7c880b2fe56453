/** Runs an example on as many workers as a user's machine has, even if this one has two cores. */
import { appendFileSync, copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

export const WORKERS = 4;

/** It blocks the worker, so that the runner must give the next file to another one. */
const BARRIER = `
const { readdirSync, writeFileSync } = require('node:fs');
const brokers = __dirname + '/brokers/';
writeFileSync(brokers + encodeURIComponent(process.env.KAFKA_BROKERS), '');
const deadline = Date.now() + 120_000;
while (readdirSync(brokers).length < ${WORKERS}) {
  if (Date.now() > deadline) throw new Error('Expected ${WORKERS} workers with a broker each.');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
}
`;

/**
 * Copies a test file until there are `count` of them. Their tests start only when `WORKERS` workers
 * have each loaded one and have different brokers. With fewer, a file fails.
 */
export function spreadOverWorkers(file: string, count = WORKERS): void {
  const dir = dirname(file);
  mkdirSync(join(dir, 'brokers'));
  writeFileSync(join(dir, 'barrier.cjs'), BARRIER);
  appendFileSync(file, `${file.endsWith('.mjs') ? 'await import' : 'require'}('./barrier.cjs');\n`);
  for (let copy = 2; copy <= count; copy++) {
    copyFileSync(file, join(dir, `${copy}-${basename(file)}`));
  }
}
