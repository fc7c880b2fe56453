/** A TCP proxy that makes a listener slow. */
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

/** Forwards connections from `port` to `targetPort`. Requests arrive at least `delayMs` later. */
export async function delayRequests(
  port: number,
  targetPort: number,
  delayMs: number,
): Promise<Server> {
  async function* delayed(chunks: AsyncIterable<Buffer>) {
    for await (const chunk of chunks) yield await sleep(delayMs, chunk);
  }
  const proxy = createServer({ noDelay: true }, (client) => {
    const node = connect({ host: 'localhost', port: targetPort, noDelay: true });
    // If either side breaks the connection, the other one sees that too.
    const close = (): void => {
      client.destroy();
      node.destroy();
    };
    pipeline(client, delayed, node, close);
    pipeline(node, client, close);
  });
  await once(proxy.listen(port, 'localhost'), 'listening');
  return proxy;
}
