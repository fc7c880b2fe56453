/**
 * The load process. It sends prepared frames and checks only the length and one error code of each
 * response. So it needs little CPU time, and the broker is the bottleneck. `bench/load.ts` starts
 * it and communicates with it over the IPC channel.
 */

import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { type AnyJob, type Job, type JobReport, percentiles } from './job';
import { runConsumer, runProducer } from './kafkajs-clients';
import { cpuSeconds } from './resource-usage';
import { runShareConsumers } from './share-consumers';
import { runTransactions } from './transactions';

const MAX_SAMPLES = 2_000_000;
const RESPONSE_MS = 30_000;
const ACCEPT_MS = 1000;
/** A connection handles what it has read before the next one reads. */
const READ_BUFFER = Buffer.allocUnsafe(1 << 18);

let current: Load | undefined;

process.on('message', (message: AnyJob | 'finish') => {
  if (message === 'finish') current?.enough();
  else void start(message).then((report) => process.send?.(report));
});
process.on('disconnect', () => process.exit(0));

function start(job: AnyJob): Promise<JobReport> {
  if ('kafkajs' in job) {
    if (job.kafkajs === 'producer') return runProducer(job);
    return runConsumer(job, () => process.send?.('ready'));
  }
  if ('consumers' in job) return runShareConsumers(job);
  return 'producers' in job ? runTransactions(job) : run(job);
}

class Load {
  readonly frames: readonly Buffer[];
  readonly samples = new Float64Array(MAX_SAMPLES);
  readonly errors: Record<string, number> = {};
  requests = 0;
  sent = 0;
  isSending = true;
  isOver = false;

  constructor(readonly job: Job) {
    this.frames = job.frames.map((frame) => Buffer.from(frame, 'base64'));
  }

  record(latencyMs: number): void {
    if (this.requests < MAX_SAMPLES) this.samples[this.requests] = latencyMs;
    this.requests++;
    if (this.requests === this.job.requests) this.enough();
  }

  fail(error: number | string): void {
    if (!this.isOver) this.errors[error] = (this.errors[error] ?? 0) + 1;
  }

  /** Ends the job before its time is up. */
  enough = (): void => undefined;
}

async function run(job: Job): Promise<JobReport> {
  const load = new Load(job);
  current = load;
  const lines: Connection[] = [];
  // One at a time, because Kafka's backlog holds only 50 connections.
  while (lines.length < job.connections) {
    const line = new Connection(load, lines.length);
    lines.push(line);
    await line.opened;
  }
  // The system completes a connection before the broker accepts it. Let the broker catch up.
  await sleep(Math.min(job.connections - 1, ACCEPT_MS));
  const [startCpu, startedAt] = [cpuSeconds([process.pid]), performance.now()];
  await new Promise<void>((resolve) => {
    load.enough = resolve;
    if (job.rate === undefined) for (const line of lines) line.send(job.depth);
    else sendPaced(load, lines, job.rate);
    setTimeout(resolve, job.seconds * 1000);
  });
  load.isSending = false;
  // The requests that still wait are the slowest ones, so the latencies must include them. And the
  // broker must not work on them during the next job.
  const deadline = performance.now() + RESPONSE_MS;
  while (load.requests < load.sent && performance.now() < deadline) await sleep(1);
  if (load.requests < load.sent) load.fail('no response');
  load.isOver = true;
  const seconds = (performance.now() - startedAt) / 1000;
  const cpu = cpuSeconds([process.pid]) - startCpu;
  const requests = load.requests;
  for (const line of lines) line.close();
  const latency = percentiles(load.samples.slice(0, Math.min(requests, MAX_SAMPLES)));
  return { requests, seconds, cpuSeconds: cpu, latency, errors: load.errors };
}

/**
 * Sends `rate` requests per second, on each connection in turn, without waiting for responses. It
 * sleeps in between, because a loop that spins would take a core from a broker with many threads.
 */
function sendPaced(load: Load, lines: readonly Connection[], rate: number): void {
  let dueMs = performance.now();
  let sent = 0;
  const sendDue = (): void => {
    if (!load.isSending) return;
    for (const now = performance.now(); dueMs <= now; dueMs += 1000 / rate) {
      lines[sent++ % lines.length]?.send(1);
    }
    setTimeout(sendDue, 1);
  };
  sendDue();
}

/** One connection to the broker. */
class Connection {
  readonly opened: Promise<void>;
  readonly #socket: Socket;
  readonly #sentAt: number[] = [];
  readonly #head = Buffer.alloc(256);
  #headLength = 0;
  #left = 0;
  #next: number;
  readonly #step: number;

  constructor(
    readonly load: Load,
    at: number,
  ) {
    // Connections start far apart, so that they do not profit from each other's cached work.
    const distance = Math.max(1, Math.floor(load.frames.length / load.job.connections) - 1);
    const { partitionsFrames, connections } = load.job;
    this.#next = (partitionsFrames ? at : at * distance) % load.frames.length;
    this.#step = partitionsFrames ? connections : 1;
    const buffer = READ_BUFFER;
    const options = {
      port: load.job.port,
      host: '127.0.0.1',
      noDelay: true,
      onread: {
        buffer,
        callback: (length: number) => {
          this.#take(buffer, length);
          return true;
        },
      },
    };
    const { ca } = load.job;
    this.#socket =
      ca === undefined ? connect(options) : connectTls({ ...options, ca }).setNoDelay();
    this.opened = new Promise((resolve, reject) => {
      this.#socket.once(ca === undefined ? 'connect' : 'secureConnect', resolve);
      this.#socket.once('error', reject);
    });
    this.#socket.on('error', ({ message }) => load.fail(message));
    this.#socket.on('end', () => load.fail('connection closed'));
  }

  close(): void {
    this.#socket.destroy();
  }

  send(count: number): void {
    const sentAt = performance.now();
    const { load } = this;
    const { frames } = load;
    for (let at = 0; at < count && load.isSending; at++) {
      if (++load.sent === load.job.requests) load.isSending = false;
      this.#sentAt.push(sentAt);
      const frame = frames[this.#next] as Buffer;
      this.#next = (this.#next + this.#step) % frames.length;
      this.#socket.write(frame);
    }
  }

  #take(buffer: Buffer, length: number): void {
    const { load } = this;
    if (load.isOver) return;
    const wanted = load.job.errorAt + 2;
    let at = 0;
    let answered = 0;
    while (at < length) {
      if (this.#headLength < wanted) {
        const some = Math.min(wanted - this.#headLength, length - at);
        buffer.copy(this.#head, this.#headLength, at, at + some);
        this.#headLength += some;
        at += some;
        if (this.#headLength < wanted) break;
        this.#left = 4 + this.#head.readInt32BE(0) - wanted;
        this.#check();
      }
      const some = Math.min(this.#left, length - at);
      at += some;
      this.#left -= some;
      if (this.#left > 0) break;
      this.#headLength = 0;
      answered++;
    }
    if (answered > 0) this.#onResponse(answered);
  }

  #check(): void {
    const { errorAt, minResponseBytes = 0 } = this.load.job;
    const code = this.#head.readInt16BE(errorAt);
    if (code !== 0) this.load.fail(code);
    else if (this.#head.readInt32BE(0) < minResponseBytes) this.load.fail('too few records');
  }

  #onResponse(count: number): void {
    const now = performance.now();
    for (const sentAt of this.#sentAt.splice(0, count)) this.load.record(now - sentAt);
    if (this.load.job.rate === undefined) this.send(count);
  }
}
