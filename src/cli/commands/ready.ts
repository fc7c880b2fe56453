/** `ottla ready`: waits for a broker that was started in the background. It need not be ottla. */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { text } from '../admin/command';
import { COMMON_OPTIONS, parseAddress } from '../admin/run';
import { ExitError, FAILED, printLine, USAGE } from '../output';
import { itemsOf } from '../start/lists';
import { wholeNumber } from './start-options';

export interface ReadyOptions {
  readonly bootstrapServer?: string;
  readonly timeout?: string;
}

export const READY_OPTIONS = {
  'bootstrap-server': COMMON_OPTIONS['bootstrap-server'],
  timeout: text('seconds to wait (60)'),
};

const PAUSE_MS = 50;
/** A connection that gets no answer in this time is replaced. A proxy may have swallowed it. */
const ATTEMPT_MS = 5000;

/** ApiVersions 0 with correlation id 7 and no client id. Brokers answer it before any login. */
const REQUEST = Buffer.from('0000000a0012000000000007ffff', 'hex');
const CORRELATION_ID = 7;

/** Resolves when all addresses answer. Rejects with an ExitError after the timeout. */
export async function readyCommand({ bootstrapServer, timeout }: ReadyOptions): Promise<void> {
  const seconds = wholeNumber('--timeout', String(timeout ?? '60'), 86_400, 1);
  const deadlineMs = performance.now() + 1000 * seconds;
  const servers = bootstrapServer ?? (process.env.KAFKA_BOOTSTRAP_SERVERS || 'localhost:9092');
  const addresses = itemsOf(String(servers)).map((name) => ({ name, ...parseAddress(name) }));
  if (addresses.length === 0) throw new ExitError(USAGE, 'ottla: the bootstrap server is empty.');
  for (const address of addresses) {
    const problem = await waitFor(address, deadlineMs);
    if (problem === undefined) continue;
    throw new ExitError(
      FAILED,
      `ottla: ${address.name} is not ready after ${seconds} s (${problem}): check the output of ` +
        'the broker, or give its address with --bootstrap-server.',
    );
  }
  printLine(`ready on ${addresses.map(({ name }) => name).join(',')}`);
}

type Address = ReturnType<typeof parseAddress>;

/** Resolves with undefined as soon as the broker answers, or with the last problem. */
async function waitFor({ host, port }: Address, deadlineMs: number): Promise<string | undefined> {
  for (;;) {
    const problem = await ask(connect({ host, port }), deadlineMs);
    if (problem === undefined) return undefined;
    // The listener may need TLS. Its certificate does not matter, because no secret is sent.
    if (problem === NO_ANSWER) {
      const socket = connectTls({ host, port, rejectUnauthorized: false });
      if ((await ask(socket, deadlineMs)) === undefined) return undefined;
    }
    if (performance.now() + PAUSE_MS >= deadlineMs) return problem;
    await sleep(PAUSE_MS);
  }
}

const NO_ANSWER = 'the port is open, but no broker answers';

/** An open port proves nothing: Docker and other proxies accept connections before the broker. */
function ask(socket: Socket, deadlineMs: number): Promise<string | undefined> {
  const timeoutMs = Math.min(ATTEMPT_MS, Math.max(PAUSE_MS, deadlineMs - performance.now()));
  let problem = 'the connection timed out';
  let received = Buffer.alloc(0);
  let isReady = false;
  socket.setTimeout(timeoutMs, () => socket.destroy());
  socket.once('connect', () => {
    problem = NO_ANSWER;
  });
  socket.on('data', (data: Buffer) => {
    received = Buffer.concat([received, data]);
    if (received.length < 8) return;
    isReady = received.readInt32BE(4) === CORRELATION_ID;
    socket.destroy();
  });
  socket.on('error', (error) => {
    const code = systemErrorCode(error) ?? errorMessage(error);
    // A listener that demands a client certificate is running. It would never answer the request.
    isReady ||= /CERTIFICATE_REQUIRED/.test(code);
    if (problem !== NO_ANSWER) problem = code;
  });
  socket.write(REQUEST);
  return new Promise((resolve) =>
    socket.once('close', () => resolve(isReady ? undefined : problem)),
  );
}
