/**
 * Forwards TCP connections to another server without parsing them. `ottla cluster` uses this to
 * offer the schema registries of all its nodes under one URL.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { urlToHttpOptions } from 'node:url';
import { errorMessage } from '../../base/system-error';
import type { Logger } from '../../platform/platform';

/** A tunnel listens only on loopback, because its target cannot see who the client is. */
export const TUNNEL_HOST = '127.0.0.1';
const MAX_CONNECTIONS = 1000;

interface Target {
  /** It must have a port other than the default of its scheme, which `URL` drops. */
  readonly url: string;
  /** Aborting it ends the connection. */
  readonly signal: AbortSignal;
}

/** Chooses the server for a new connection, or resolves with undefined to close the connection. */
type ChooseTarget = (disconnectSignal: AbortSignal) => Promise<Target | undefined>;

/**
 * Opens a tunnel and resolves with its port, or rejects with Node's error. The tunnel does not
 * keep the process alive.
 */
export async function openTunnel(
  port: number,
  log: Logger,
  chooseTarget: ChooseTarget,
): Promise<number> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) =>
    forwardConnection(client, chooseTarget).catch((error: unknown) => {
      log.recurring('error', 'cannot handle HTTP request', { error }, errorMessage(error));
      client.destroy();
    }),
  );
  server.maxConnections = MAX_CONNECTIONS;
  server.listen({ host: TUNNEL_HOST, port, exclusive: true });
  server.unref();
  await once(server, 'listening');

  server.on('error', (error) =>
    log.recurring('warn', 'cannot accept HTTP connection', { error }, error.message),
  );
  return (server.address() as AddressInfo).port;
}

async function forwardConnection(client: Socket, chooseTarget: ChooseTarget): Promise<void> {
  const disconnect = new AbortController();
  // Errors need no report, because either side learns of a failure when its connection closes.
  const close = () => void client.destroy();
  client.on('error', close);
  client.on('close', () => disconnect.abort());

  const target = await chooseTarget(disconnect.signal);
  if (target === undefined) {
    close();
    return;
  }

  const { hostname, port } = urlToHttpOptions(new URL(target.url));
  const upstream = connect({
    host: String(hostname),
    port: Number(port),
    signal: target.signal,
    noDelay: true,
  });
  pipeline(client, upstream, client, close);
}
