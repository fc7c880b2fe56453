/**
 * The load process. It sends prepared frames and checks only the length and one error code of each
 * response. So it needs little CPU time, and the broker is the bottleneck. `bench/load.ts` starts
 * it and communicates with it over the IPC channel.
 */

import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { type Job, type JobReport, percentiles, type ShareJob, type TransactionJob } from './job';
import { runShareConsumers } from './share-consumers';
import { runTransactions } from './transactions';
import { cpuSeconds } from './usage';

const MAX_SAMPLES = 2_000_000;
const FIRST_RESPONSE_MS = 30_000;
const ACCEPT_MS = 1000;
/** A connection handles what it has read before the next one reads. */
const READ_BUFFER = Buffer.allocUnsafe(1 << 18);

process.on('message', (job: Job | ShareJob | TransactionJob) => {
  void start(job).then((report) => process.send?.(report));
});
process.on('disconnect', () => process.exit(0));

function start(job: Job | ShareJob | TransactionJob): Promise<JobReport> {
  if ('consumers' in job) return runShareConsumers(job);
  return 'producers' in job ? runTransactions(job) : run(job);
}

class Load {
  readonly frames: readonly Buffer[];
  readonly samples = new Float64Array(MAX_SAMPLES);
  readonly errors: Record<string, number> = {};
  requests = 0;
  receivedBytes = 0;
  isOver = false;

  constructor(readonly job: Job) {
    this.frames = job.frames.map((frame) => Buffer.from(frame, 'base64'));
  }

  note(latencyMs: number): void {
    if (this.requests < MAX_SAMPLES) this.samples[this.requests] = latencyMs;
    this.requests++;
    if (this.requests === this.job.requests) this.enough();
  }

  /** Called when the requested number of requests has been answered. */
  enough = (): void => undefined;
}

async function run(job: Job): Promise<JobReport> {
  const load = new Load(job);
  const lines: Line[] = [];
  // One at a time, because Kafka's backlog holds only 50 connections.
  while (lines.length < job.connections) {
    const line = new Line(load, lines.length);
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
  // A Java virtual machine that has just started can need longer for its first response.
  while (load.requests === 0 && performance.now() - startedAt < FIRST_RESPONSE_MS) await sleep(10);
  load.isOver = true;
  const seconds = (performance.now() - startedAt) / 1000;
  const cpu = cpuSeconds([process.pid]) - startCpu;
  const requests = load.requests;
  const receivedBytes = load.receivedBytes;
  for (const line of lines) line.close();
  const latency = percentiles(load.samples.slice(0, Math.min(requests, MAX_SAMPLES)));
  return { requests, receivedBytes, seconds, cpuSeconds: cpu, latency, errors: load.errors };
}

/**
 * Sends `rate` requests per second, on each connection in turn, without waiting for responses. It
 * sleeps in between, because a loop that spins would take a core from a broker with many threads.
 */
function sendPaced(load: Load, lines: readonly Line[], rate: number): void {
  let dueMs = performance.now();
  let sent = 0;
  const sendDue = (): void => {
    if (load.isOver) return;
    for (const now = performance.now(); dueMs <= now; dueMs += 1000 / rate) {
      lines[sent++ % lines.length]?.send(1);
    }
    setTimeout(sendDue, 1);
  };
  sendDue();
}

/** One connection to the broker. */
class Line {
  readonly opened: Promise<void>;
  readonly #socket: Socket;
  readonly #sentAt: number[] = [];
  readonly #head = Buffer.alloc(256);
  #headLength = 0;
  #left = 0;
  #next: number;

  constructor(
    readonly load: Load,
    at: number,
  ) {
    // Connections start far apart, so that they do not profit from each other's cached work.
    const distance = Math.max(1, Math.floor(load.frames.length / load.job.connections) - 1);
    this.#next = (at * distance) % load.frames.length;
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
    this.#socket.on('error', () => undefined);
  }

  close(): void {
    this.#socket.destroy();
  }

  send(count: number): void {
    const sentAt = performance.now();
    const { frames } = this.load;
    for (let at = 0; at < count; at++) {
      this.#sentAt.push(sentAt);
      const frame = frames[this.#next] as Buffer;
      this.#next = (this.#next + 1) % frames.length;
      this.#socket.write(frame);
    }
  }

  #take(buffer: Buffer, length: number): void {
    const { load } = this;
    if (load.isOver) return;
    load.receivedBytes += length;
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
    if (answered > 0) this.#answered(answered);
  }

  #check(): void {
    const code = this.#head.readInt16BE(this.load.job.errorAt);
    if (code !== 0) this.load.errors[code] = (this.load.errors[code] ?? 0) + 1;
  }

  #answered(count: number): void {
    const now = performance.now();
    for (const sentAt of this.#sentAt.splice(0, count)) this.load.note(now - sentAt);
    if (this.load.job.rate === undefined) this.send(count);
  }
}
