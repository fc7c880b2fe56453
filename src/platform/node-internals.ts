/**
 * All uses of undocumented Node.js internals. Each function says what it gains, and what happens in
 * a runtime without them. Do not add more. `node-internals.slow.test.ts` checks that each one has
 * its effect, and `npm run compat -- node` runs it on several versions.
 */
import { type Server, Socket, type SocketConstructorOpts } from 'node:net';
import type * as Tls from 'node:tls';
import type { Context } from 'node:vm';

const isNode = (): boolean =>
  process.versions.bun === undefined && process.versions.deno === undefined;

interface Handle {
  readonly fd?: number;
  readStop?(): void;
  useUserBuffer?(into: Buffer): void;
}

interface PrivateSocket extends Socket {
  _handle?: Handle | null;
  readonly _parent?: Socket | null;
  readonly _readableState?: { highWaterMark: number };
}

interface PrivateServer extends Server {
  readonly _sharedCreds?: Tls.SecureContext;
}

/** Node's `onread` option of a socket. */
export interface OnRead {
  buffer(): Uint8Array;
  callback(length: number): boolean;
}

/**
 * A write to the descriptor costs much less than one to the stream, and `sendfile` needs it. It
 * also tells how many descriptors are left. If this returns -1, all writes go through the stream,
 * and no descriptors are reserved for files.
 */
export const descriptorOf = (socket: PrivateSocket): number => socket._handle?.fd ?? -1;

/**
 * Moves an accepted connection to a new socket with `onread`, which servers do not offer. That is 2
 * to 4 times as fast as 'data' events. If this returns undefined, `accepted` still works.
 */
export function reopenWithOnRead(accepted: PrivateSocket, onread: OnRead): Socket | undefined {
  const handle = accepted._handle;
  if (handle === undefined || handle === null) return undefined;
  const options = { handle, onread, readable: true, writable: true, allowHalfOpen: true };
  const socket: PrivateSocket = new Socket(options as SocketConstructorOpts);
  if (socket._handle !== handle) return undefined;
  accepted._handle = null;
  accepted.destroy();
  return socket;
}

/**
 * Does for a TLS socket what `onread` does: it saves the new buffer that a 'data' event needs for
 * each record. `onRecord` returns whether to keep reading. Otherwise the socket keeps its 'data'
 * events.
 */
export function decryptInto(
  socket: PrivateSocket,
  memory: Buffer,
  onRecord: (length: number) => boolean,
): void {
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  );
  const handle = socket._handle;
  if (buffer === undefined || callback === undefined || !handle?.useUserBuffer) return;
  // Bytes that wait in the stream would arrive after later ones.
  if (socket.readableLength > 0) return;
  Object.assign(socket, { [buffer]: memory, [callback]: onRecord });
  handle.useUserBuffer(memory);
}

/**
 * `pause` stops only when Node's buffer is full, and TLS messages without data never fill it.
 * Without this, a socket about to be destroyed keeps reading for one turn of the event loop.
 */
export function stopReading(socket: PrivateSocket | undefined): void {
  socket?._handle?.readStop?.();
}

/**
 * Without this, a paused socket with 'data' events keeps reading until it holds 16 or 64 KiB, and a
 * client can send these as records of one byte. Node's TLS servers do not pass on their option.
 */
export function stopReadingAhead(socket: PrivateSocket): void {
  if (socket._readableState !== undefined) socket._readableState.highWaterMark = 1;
}

/**
 * Trusts each certificate in the trust store, also without its root CA, as Java does. Node has an
 * option for this, but its servers do not pass it on. Otherwise the store must contain the root CA.
 */
export function allowPartialTrustChain(server: PrivateServer): void {
  server._sharedCreds?.context?.setAllowPartialTrustChain?.();
}

/** The socket underneath a TLS socket. It identifies the handshake that has finished. */
export const underlyingSocket = (socket: PrivateSocket): Socket | undefined =>
  socket._parent ?? undefined;

/** If `underlyingSocket` does not work, each handshake needs a TLS server of its own. */
export function hasUnderlyingSocket(tls: typeof Tls): boolean {
  // The other runtimes know it only during a real handshake.
  if (!isNode()) return true;
  const below = new Socket();
  // Without `ca`, Node would parse all of its root certificates.
  const socket = new tls.TLSSocket(below, { secureContext: tls.createSecureContext({ ca: [] }) });
  const isKnown = underlyingSocket(socket) === below;
  socket.destroy();
  return isKnown;
}

/**
 * The object from which the running context was created, which `vm` needs to run cached code there.
 * It is only visible to a getter of a global. Without it, Jest compiles the library for each file.
 */
export function ownSandbox(): Context | undefined {
  const name = 'ottla sandbox';
  let owner: object = globalThis;
  function get(this: object): void {
    owner = this;
  }
  Reflect.defineProperty(globalThis, name, { get, configurable: true });
  Reflect.get(globalThis, name);
  Reflect.deleteProperty(globalThis, name);
  return process.getBuiltinModule('node:vm').isContext(owner) ? owner : undefined;
}
