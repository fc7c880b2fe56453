/** `ottla ready`: waits for a broker that was started in the background. It need not be ottla. */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ApiVersions } from '../../protocol/apis/api-versions';
import { encodeBytes } from '../../protocol/codec/codec';
import { writeRequestFrame } from '../../protocol/header';
import type { Address } from '../../settings/listeners';
import { defineOption } from '../admin/command';
import { COMMON_OPTIONS } from '../admin/run';
import {
  chooseBootstrapServers,
  parseAddress,
  parseTimeoutSeconds,
  splitBootstrapServers,
} from '../shared/connect';
import { ExitError, FAILED, printLine } from '../shared/output';
import { RETRY_DELAY_MS } from '../shared/retry';

export interface ReadyOptions {
  readonly bootstrapServer?: string;
  /** In seconds. */
  readonly timeout?: string;
}

const DEFAULT_TIMEOUT_SECONDS = 60;

export const READY_OPTIONS = {
  'bootstrap-server': COMMON_OPTIONS['bootstrap-server'],
  timeout: defineOption(`seconds to wait (${DEFAULT_TIMEOUT_SECONDS})`),
};

interface ProbeResult {
  readonly isReady: boolean;
  readonly isPortOpen: boolean;
  /** What to tell the user if the broker is not ready. */
  readonly problem: string;
}

/** Even an attempt at the deadline gets this long. */
const MIN_ATTEMPT_MS = 50;
/** Reconnects after this long without a response, because a proxy may have dropped the request. */
const MAX_ATTEMPT_MS = 5000;

const REQUEST_VERSION = 0;
/** An arbitrary number, which a broker repeats in its response. */
const CORRELATION_ID = 7;
/** A response starts with two int32s: its size and the correlation id. */
const CORRELATION_ID_OFFSET = 4;
const MIN_RESPONSE_BYTES = 8;

/** Resolves when all addresses respond. Rejects with an ExitError after the timeout. */
export async function runReady(options: ReadyOptions): Promise<void> {
  // The values need `String`, because yargs passes an array for an option that is repeated.
  const timeoutSeconds = parseTimeoutSeconds(String(options.timeout ?? DEFAULT_TIMEOUT_SECONDS));
  const servers = splitBootstrapServers(String(chooseBootstrapServers(options)));
  const addresses = servers.map((name) => ({ name, ...parseAddress(name) }));

  const deadlineMs = performance.now() + 1000 * timeoutSeconds;
  for (const address of addresses) {
    const { isReady, problem } = await waitForBroker(address, deadlineMs);
    if (!isReady) {
      throw new ExitError(
        FAILED,
        `ottla: ${address.name} is not ready after ${timeoutSeconds} s (${problem}): check the ` +
          'output of the broker, or specify its address with --bootstrap-server.',
      );
    }
  }
  printLine(`ready on ${servers.join(',')}`);
}

/** Probes until the broker is ready or the deadline has passed, and returns the last result. */
async function waitForBroker(address: Address, deadlineMs: number): Promise<ProbeResult> {
  for (;;) {
    const result = await probeBroker(address, deadlineMs);
    if (result.isReady || performance.now() >= deadlineMs) return result;
    await sleep(RETRY_DELAY_MS);
  }
}

async function probeBroker({ host, port }: Address, deadlineMs: number): Promise<ProbeResult> {
  const plainResult = await sendProbe(connect({ host, port }), deadlineMs);
  if (plainResult.isReady || !plainResult.isPortOpen) return plainResult;

  // The listener may need TLS. Its certificate does not matter, because no secret is sent.
  const tlsSocket = connectTls({ host, port, rejectUnauthorized: false });
  const tlsResult = await sendProbe(tlsSocket, deadlineMs);
  return tlsResult.isReady ? tlsResult : plainResult;
}

/**
 * Sends ApiVersions, which brokers answer before authentication, and closes the socket. An open
 * port proves nothing: Docker and other proxies accept connections before the broker does.
 */
function sendProbe(socket: Socket, deadlineMs: number): Promise<ProbeResult> {
  const remainingMs = deadlineMs - performance.now();
  const timeoutMs = Math.min(MAX_ATTEMPT_MS, Math.max(MIN_ATTEMPT_MS, remainingMs));
  const result = { isReady: false, isPortOpen: false, problem: 'the connection timed out' };
  let response = Buffer.alloc(0);

  socket.setTimeout(timeoutMs, () => socket.destroy());
  socket.once('connect', () => {
    result.isPortOpen = true;
    result.problem = 'the port is open, but no broker responds';
  });
  socket.on('data', (data: Buffer) => {
    response = Buffer.concat([response, data]);
    if (response.length < MIN_RESPONSE_BYTES) return;
    result.isReady = response.readInt32BE(CORRELATION_ID_OFFSET) === CORRELATION_ID;
    socket.destroy();
  });
  socket.on('error', (error) => {
    const problem = systemErrorCode(error) ?? errorMessage(error);
    // A listener that requires a client certificate is up, but would never respond.
    if (problem.includes('CERTIFICATE_REQUIRED')) result.isReady = true;
    if (!result.isPortOpen) result.problem = problem;
  });

  const request = encodeBytes((writer) =>
    writeRequestFrame(writer, ApiVersions, REQUEST_VERSION, CORRELATION_ID, 'ottla-cli', {}),
  );
  socket.write(request);
  return new Promise((resolve) => socket.once('close', () => resolve(result)));
}
