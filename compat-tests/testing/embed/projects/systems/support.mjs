/** For the tests of this project, which must pass on Linux, macOS and Windows. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Kafka, logLevel } from 'kafkajs';

export const isWindows = process.platform === 'win32';

/** A new directory with an awkward name. It is removed when the process ends. */
export function newDir() {
  const dir = mkdtempSync(join(tmpdir(), 'ottla (tëst) '));
  process.on('exit', () => rmSync(dir, { recursive: true, force: true, maxRetries: 10 }));
  return dir;
}

/** Waits until `check` returns something truthy, and resolves with it. */
export async function eventually(check) {
  for (const endMs = Date.now() + 90_000; Date.now() < endMs; await setTimeout(50)) {
    const result = await check();
    if (result) return result;
  }
  throw new Error(`this never became true: ${check}`);
}

/** Starts `ottla …`. It is killed at the end of the test `t`. */
export function ottla(t, args, options = {}) {
  const launcher = fileURLToPath(new URL('with-signals.cjs', import.meta.url));
  const child = fork(launcher, args, { silent: true, execArgv: [], ...options });
  t.after(() => child.kill('SIGKILL'));
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) {
    child[name].setEncoding('utf8').on('data', (text) => {
      output[name] += text;
    });
  }
  const ended = once(child, 'close').then(([exitCode]) => ({ exitCode, ...output }));
  // The exit code stays null if a signal has ended the process.
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  return {
    child,
    output,
    ended,
    hasEnded,
    /** The first line of the output, as JSON. */
    async ready() {
      await eventually(() => output.stdout.includes('\n') || hasEnded());
      if (hasEnded()) {
        const { stderr } = await ended;
        throw new Error(`ottla ended with ${child.signalCode ?? child.exitCode}:\n${stderr}`);
      }
      return JSON.parse(output.stdout);
    },
    interrupt: () => (isWindows ? child.send('SIGBREAK') : child.kill('SIGINT')),
  };
}

export const kafkaOf = ({ bootstrapServers }) =>
  new Kafka({
    brokers: bootstrapServers.split(','),
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { retries: 15, maxRetryTime: 2000 },
  });

/** Connects a client of kafkajs for the time of `use`. */
export async function connected(client, use) {
  await client.connect();
  try {
    return await use(client);
  } finally {
    await client.disconnect();
  }
}

export const send = (broker, topic, ...values) =>
  connected(kafkaOf(broker).producer(), (producer) =>
    producer.send({ topic, messages: values.map((value) => ({ value })) }),
  );

/** The first value in a topic, as a new consumer group receives it. */
export function receive(broker, topic) {
  const consumer = kafkaOf(broker).consumer({ groupId: crypto.randomUUID(), maxWaitTimeInMs: 100 });
  return connected(consumer, async () => {
    await consumer.subscribe({ topic, fromBeginning: true });
    return new Promise((resolve, reject) => {
      consumer
        .run({ eachMessage: async ({ message }) => resolve(`${message.value}`) })
        .catch(reject);
    });
  });
}
