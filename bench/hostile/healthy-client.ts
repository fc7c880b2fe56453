/**
 * The healthy client, a process of its own. It writes one batch after another and reports how long
 * it had to wait. `target-broker.ts` starts it and communicates with it over the IPC channel.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { batchOf, produceErrorAt, produceFrame } from '../frames';
import { median } from '../median';
import { mainThreadSeconds } from '../resource-usage';
import { RawConnection } from './raw-connection';

/**
 * The process replies to a broker's address after its first write, and to `stop` with its `Waits`.
 */
export type ClientCommand =
  | { readonly port: number; readonly pid: number; readonly topic: string }
  | 'stop';

export interface Waits {
  readonly medianMs: number;
  readonly longestMs: number;
  /**
   * The most CPU time that the broker's main thread used during one write. Unlike `longestMs`, it
   * does not grow when other programs use the machine.
   */
  readonly longestCpuMs: number;
  /** Why the client could not continue to write. */
  readonly failure: string | undefined;
}

const PAUSE_MS = 5;
/** How long the last write may still take after `stop`. */
const LAST_WRITE_TIMEOUT_MS = 2000;
/** Every tenth batch is too large for one read, so it needs a share of the broker's memory. */
const BATCHES = [batchOf(1000, 512 * 1024), ...Array<Buffer>(9).fill(batchOf(100, 1))];

let stop = (): void => undefined;

process.on('message', (order: ClientCommand) => {
  if (order === 'stop') stop();
  else void write(order).then((waits) => process.send?.(waits));
});
process.on('disconnect', () => process.exit(0));

async function write({ port, pid, topic }: Exclude<ClientCommand, 'stop'>): Promise<Waits> {
  const frames = BATCHES.map((batch) => Buffer.from(produceFrame(topic, 0, -1, batch), 'base64'));
  const connection = new RawConnection(port);
  const waits: number[] = [];
  let [longestMs, longestCpuMs] = [0, 0];
  let failure: string | undefined;
  let lastWriteTimer: NodeJS.Timeout | undefined;
  const stopped = new Promise<void>((resolve) => {
    stop = () => {
      lastWriteTimer = setTimeout(() => {
        failure = 'was still waiting at the end';
        connection.close();
      }, LAST_WRITE_TIMEOUT_MS);
      resolve();
    };
  });
  while (lastWriteTimer === undefined && failure === undefined) {
    const [startMs, startCpu] = [performance.now(), mainThreadSeconds(pid)];
    const response = await connection.request(frames[waits.length % frames.length] as Buffer);
    const waitMs = performance.now() - startMs;
    longestMs = Math.max(longestMs, waitMs);
    longestCpuMs = Math.max(longestCpuMs, 1000 * (mainThreadSeconds(pid) - startCpu));
    if (waits.push(waitMs) === 1) process.send?.('started');
    const errorCode = response?.readInt16BE(produceErrorAt(topic));
    if (errorCode === undefined) failure ??= 'lost its connection';
    else if (errorCode !== 0) failure = `got error ${errorCode}`;
    await sleep(PAUSE_MS);
  }
  await stopped;
  clearTimeout(lastWriteTimer);
  connection.close();
  return { medianMs: median(waits), longestMs, longestCpuMs, failure };
}
