/**
 * Proxies between the nodes. While a direction is blocked, its data waits here, as in TCP. Clients
 * connect to the nodes directly.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';

/** The client ids of nodes contain their node id. */
const NODE_CLIENT_ID = /^(?:broker|raft-client)-(\d+)(?:-|$)/;
/**
 * The client id follows the size, API key, version, correlation id and its own length.
 */
const CLIENT_ID_OFFSET = 14;

/** The address at which other nodes reach a listener. */
export interface ListenerProxy {
  /** Starts to accept connections. */
  open(): Promise<void>;
  /** Refuses connections, as the system does for a process that has exited. */
  close(): void;
}

export class Network {
  /** For each direction, the number of faults that block it. */
  readonly #blocks = new Map<string, number>();
  readonly #pipes = new Set<Pipe>();

  /** Creates the address at which other nodes reach the listener of `node` on `listenerPort`. */
  createProxy(node: number, port: number, listenerPort: number): ListenerProxy {
    let server: Server | undefined;
    return {
      open: () =>
        new Promise((resolve, reject) => {
          const opened = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
            this.#accept(node, socket, listenerPort);
          });
          server = opened;
          opened.once('error', reject);
          opened.listen(port, 'localhost', resolve);
        }),
      close: () => server?.close(),
    };
  }

  /** Blocks all data from one node to another. */
  block(from: number, to: number): void {
    this.#blocks.set(`${from} ${to}`, this.#countBlocks(from, to) + 1);
  }

  /** Removes a block. After the last one, the waiting data is sent. */
  unblock(from: number, to: number): void {
    this.#blocks.set(`${from} ${to}`, this.#countBlocks(from, to) - 1);
    for (const pipe of this.#pipes) pipe.flush();
  }

  /** Connects to the node when the first request has identified the sender. */
  #accept(node: number, inbound: Socket, listenerPort: number): void {
    let first = Buffer.alloc(0);
    inbound.on('error', () => inbound.destroy());
    inbound.on('end', () => inbound.end());
    inbound.on('data', (chunk) => {
      first = Buffer.concat([first, chunk]);
      const sender = parseSenderId(first);
      if (sender === undefined) return;
      inbound.pause();
      inbound.removeAllListeners();
      const outbound = connect({
        port: listenerPort,
        host: 'localhost',
        allowHalfOpen: true,
        noDelay: true,
      });
      const requests = this.#pipe(inbound, outbound, sender, node);
      const responses = this.#pipe(outbound, inbound, node, sender);
      const end = (): void => {
        for (const pipe of [requests, responses]) this.#pipes.delete(pipe);
      };
      outbound.once('close', end);
      inbound.once('close', end);
      requests.push(first);
    });
  }

  #pipe(from: Socket, to: Socket, fromNode: number, toNode: number): Pipe {
    const pipe = new Pipe(from, to, () => this.#countBlocks(fromNode, toNode) > 0);
    this.#pipes.add(pipe);
    return pipe;
  }

  #countBlocks(from: number, to: number): number {
    return this.#blocks.get(`${from} ${to}`) ?? 0;
  }
}

/** Returns undefined if there are too few bytes. Throws if the sender is not a node. */
function parseSenderId(request: Buffer): number | undefined {
  if (request.length < CLIENT_ID_OFFSET) return undefined;
  const end = CLIENT_ID_OFFSET + request.readInt16BE(CLIENT_ID_OFFSET - 2);
  if (request.length < end) return undefined;
  const clientId = request.toString('utf8', CLIENT_ID_OFFSET, end);
  const [, nodeId] = NODE_CLIENT_ID.exec(clientId) ?? [];
  if (nodeId === undefined) throw new Error(`the client id '${clientId}' is not that of a node`);
  return Number(nodeId);
}

/** One direction of a connection. */
class Pipe {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #isBlocked: () => boolean;
  readonly #waiting: Buffer[] = [];
  /** How the sender ended the connection, if the receiver does not know it yet. */
  #ending: 'ended' | 'broken' | undefined;

  constructor(from: Socket, to: Socket, isBlocked: () => boolean) {
    this.#from = from;
    this.#to = to;
    this.#isBlocked = isBlocked;
    from.on('data', (chunk) => this.push(chunk));
    from.on('end', () => this.#end('ended'));
    // A `close` event follows.
    from.on('error', () => undefined);
    from.on('close', (isBroken) => isBroken && this.#end('broken'));
    to.on('drain', () => this.flush());
  }

  push(chunk: Buffer): void {
    this.#waiting.push(chunk);
    this.flush();
    if (this.#waiting.length > 0) this.#from.pause();
  }

  /** Forwards waiting data, unless the direction is blocked or the receiver is busy. */
  flush(): void {
    if (this.#isBlocked() || this.#to.writableNeedDrain) return;
    for (const chunk of this.#waiting.splice(0)) this.#to.write(chunk);
    const ending = this.#ending;
    this.#ending = undefined;
    if (ending === 'ended') this.#to.end();
    else if (ending === 'broken') this.#to.resetAndDestroy();
    else if (this.#from.isPaused()) this.#from.resume();
  }

  #end(how: 'ended' | 'broken'): void {
    this.#ending = how;
    this.flush();
  }
}
