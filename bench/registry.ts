/** Measures what the schema registry adds to a start, and how fast it is with many schemas. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import http from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type * as Ottla from '../src/index';
import { median } from './median';
import type { RegistryCommand } from './options';

const LIBRARY = join(process.cwd(), 'dist/index.js');
const SCHEMAS = 10_000;
const VERSIONS_PER_SUBJECT = 5;
const LOOKUPS = 2000;
const agent = new http.Agent({ keepAlive: true });

const print = (name: string, text: string) => process.stdout.write(`${name.padEnd(46)}${text}\n`);
const shown = (ms: number): string => `${ms.toFixed(ms < 10 ? 2 : 0)} ms`;

export async function measureRegistry({ repetitions }: RegistryCommand): Promise<void> {
  const rounds = Array.from({ length: repetitions }, () => [false, true].map(startInNewProcess));
  for (const [at, name] of ['without the registry', 'with the registry'].entries()) {
    print(`startBroker() ${name}`, shown(median(rounds.map((round) => round[at] ?? 0))));
  }
  const data = mkdtempSync(join(tmpdir(), 'ottla-bench-'));
  try {
    await measureManySchemas(data);
  } finally {
    rmSync(data, { recursive: true });
    agent.destroy();
  }
}

/** Milliseconds, with the time to load the library. */
function startInNewProcess(registry: boolean): number {
  const script = `const startedAt = performance.now();
    require(process.argv[1]).startBroker({ registry: ${registry} }).then((broker) => {
      process.stdout.write(String(performance.now() - startedAt));
      return broker.stop();
    });`;
  return Number(execFileSync(process.execPath, ['-e', script, LIBRARY]));
}

async function measureManySchemas(dataDir: string): Promise<void> {
  const { startBroker }: typeof Ottla = require(LIBRARY);
  let broker = await startBroker({ registry: true, dataDir });
  const send = (path: string, body?: object) => request(broker.registryUrl + path, body);
  await measure(`register one of ${SCHEMAS} schemas`, SCHEMAS, (at) =>
    send(`/subjects/s${Math.floor(at / VERSIONS_PER_SUBJECT)}/versions`, schemaOf(at)),
  );
  await broker.stop();
  await measure('start the broker again', 1, async () => {
    broker = await startBroker({ registry: true, dataDir });
  });
  await measure('then the first response, with the replay', 1, () =>
    send(`/schemas/ids/${SCHEMAS}`),
  );
  await measure('look up an id', LOOKUPS, (at) => send(`/schemas/ids/${1 + ((at * 7) % SCHEMAS)}`));
  await measure('list all subjects', 10, () => send('/subjects'));
  await measure('list all schemas', 10, () => send('/schemas'));
  await broker.stop();
}

/** About 1 KB. */
function schemaOf(at: number) {
  const names = Array.from({ length: 20 }, (_, field) => `field_${at}_${field}`);
  const fields = names.map((name) => ({ name, type: 'string', default: '' }));
  return { schema: JSON.stringify({ type: 'record', name: 'ClientCommand', fields }) };
}

async function measure(name: string, count: number, work: (at: number) => Promise<void>) {
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  const times: number[] = [];
  for (let at = 0; at < count; at++) {
    const startedAt = performance.now();
    await work(at);
    times.push(performance.now() - startedAt);
  }
  delays.disable();
  print(name, `${shown(median(times))}, longest stall ${shown(delays.max / 1e6)}`);
}

function request(url: string, body?: object): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  return new Promise((resolve, reject) => {
    http
      .request(url, { method: body ? 'POST' : 'GET', headers, agent }, (response) => {
        if (response.statusCode !== 200) reject(new Error(`${url}: ${response.statusCode}`));
        response.resume().on('end', resolve);
      })
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}
