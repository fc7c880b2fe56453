/** `ottla ready`: waits for a broker that was started in the background. It need not be ottla. */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { splitList } from '../../base/split-list';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ApiVersions } from '../../protocol/apis/api-versions';
import { encodeBytes } from '../../protocol/codec/codec';
import { writeRequestFrame } from '../../protocol/header';
import { string } from '../admin/command';
import { COMMON_OPTIONS } from '../admin/run';
import { parseAddress } from '../shared/connect';
import { ExitError, FAILED, printLine, USAGE } from '../shared/output';
import { retryUntilTimeout } from '../shared/retry';
import { parseInteger } from '../shared/values';

export interface ReadyOptions {
  readonly bootstrapServer?: string;
  readonly timeout?: string;
}

export const READY_OPTIONS = {
  'bootstrap-server': COMMON_OPTIONS['bootstrap-server'],
  timeout: string('seconds to wait (60)'),
};

const MIN_ATTEMPT_MS = 50;
/** Reconnects after this long without a response, because a proxy may have dropped the request. */
const ATTEMPT_MS = 5000;

const CORRELATION_ID = 7;
/** Brokers respond to it before authentication. */
const request = () =>
  encodeBytes((writer) =>
    writeRequestFrame(writer, ApiVersions, 0, CORRELATION_ID, 'ottla-cli', {}),
  );

/** Resolves when all addresses respond. Rejects with an ExitError after the timeout. */
export async function readyCommand({ bootstrapServer, timeout }: ReadyOptions): Promise<void> {
  const seconds = parseInteger('--timeout', String(timeout ?? '60'), 86_400, 1);
  const deadlineMs = performance.now() + 1000 * seconds;
  const servers = bootstrapServer ?? (process.env.KAFKA_BOOTSTRAP_SERVERS || 'localhost:9092');
  const addresses = splitList(String(servers)).map((name) => ({ name, ...parseAddress(name) }));
  if (addresses.length === 0) throw new ExitError(USAGE, 'ottla: the bootstrap server is empty.');
  for (const address of addresses) {
    const attempt = async (): Promise<void> => {
      const problem = await problemOf(address, deadlineMs);
      if (problem === undefined) return;
      throw new ExitError(
        FAILED,
        `ottla: ${address.name} is not ready after ${seconds} s (${problem}): check the ` +
          'output of the broker, or specify its address with --bootstrap-server.',
      );
    };
    const isNotReady = (error: unknown) => error instanceof ExitError;
    await retryUntilTimeout(deadlineMs - performance.now(), () => undefined, attempt, isNotReady);
  }
  printLine(`ready on ${addresses.map(({ name }) => name).join(',')}`);
}

type Address = ReturnType<typeof parseAddress>;

/** Resolves with undefined if the broker responds. */
async function problemOf({ host, port }: Address, deadlineMs: number): Promise<string | undefined> {
  const problem = await sendProbe(connect({ host, port }), deadlineMs);
  if (problem !== NO_RESPONSE) return problem;
  // The listener may need TLS. Its certificate does not matter, because no secret is sent.
  const socket = connectTls({ host, port, rejectUnauthorized: false });
  return (await sendProbe(socket, deadlineMs)) && problem;
}

const NO_RESPONSE = 'the port is open, but no broker responds';

/** An open port proves nothing: Docker and other proxies accept connections before the broker. */
function sendProbe(socket: Socket, deadlineMs: number): Promise<string | undefined> {
  const timeoutMs = Math.min(ATTEMPT_MS, Math.max(MIN_ATTEMPT_MS, deadlineMs - performance.now()));
  let problem = 'the connection timed out';
  let received = Buffer.alloc(0);
  let isReady = false;
  socket.setTimeout(timeoutMs, () => socket.destroy());
  socket.once('connect', () => {
    problem = NO_RESPONSE;
  });
  socket.on('data', (data: Buffer) => {
    received = Buffer.concat([received, data]);
    if (received.length < 8) return;
    isReady = received.readInt32BE(4) === CORRELATION_ID;
    socket.destroy();
  });
  socket.on('error', (error) => {
    const code = systemErrorCode(error) ?? errorMessage(error);
    // A listener that requires a client certificate is up, but would never respond.
    isReady ||= /CERTIFICATE_REQUIRED/.test(code);
    if (problem !== NO_RESPONSE) problem = code;
  });
  socket.write(request());
  return new Promise((resolve) =>
    socket.once('close', () => resolve(isReady ? undefined : problem)),
  );
}
