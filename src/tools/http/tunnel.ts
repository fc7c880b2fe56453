/** Forwards connections to another server, without parsing them. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { urlToHttpOptions } from 'node:url';
import type { Logger } from '../../platform/platform';

const MAX_CONNECTIONS = 1000;

/** `signal` ends the connection. */
type Target = { readonly url: string; readonly signal: AbortSignal } | undefined;

/**
 * It listens only on loopback, because the other server cannot see who the client is. A connection
 * without a target is closed. The tunnel does not keep the process alive. Resolves with its port,
 * or rejects with Node's error.
 */
export async function openTunnel(
  port: number,
  log: Logger,
  targetOf: (closed: AbortSignal) => Promise<Target>,
): Promise<number> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, async (client) => {
    const closed = new AbortController();
    // Either side learns of a failure when its connection closes.
    const close = () => void client.destroy();
    client.on('error', close).on('close', () => closed.abort());
    const target = await targetOf(closed.signal);
    if (target === undefined) return close();
    const { hostname: host, port } = urlToHttpOptions(new URL(target.url));
    const address = { host: String(host), port: Number(port) };
    pipeline(client, connect({ ...address, signal: target.signal, noDelay: true }), client, close);
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen({ host: '127.0.0.1', port, exclusive: true }).unref(), 'listening');
  server.on('error', (error) =>
    log.recurring('warn', 'cannot accept HTTP connection', { error }, error.message),
  );
  return (server.address() as AddressInfo).port;
}
