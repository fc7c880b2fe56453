/**
 * Lets the brokers of a test runner's workers find each other. Only one process can listen on a
 * Unix socket or named pipe, so it is also a lock, and one that needs no native module.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createServer, Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemErrorCode } from '../../base/system-error';

/** The longest path of a Unix socket on macOS. The limit of Linux is slightly higher. */
const MAX_PATH_BYTES = 103;
const HASH_DIGITS = 24;
const RETRY_DELAY_MS = 50;
/** A socket also refuses connections between `bind` and `listen`, but never this often. */
const MAX_REFUSALS = 40;

/**
 * The first process that calls this with a name gets a server, until it closes that or exits. The
 * others get a connection to it.
 */
export async function listenOrConnect(name: string): Promise<Server | Socket> {
  const path = choosePath(name);
  let refusals = 0;
  for (;;) {
    const server = await tryListen(path);
    if (server !== undefined) return server;

    try {
      const socket = connect(path);
      await once(socket, 'connect');
      return socket;
    } catch (error) {
      const code = systemErrorCode(error);
      const hasServerJustClosed = code === 'ENOENT' || code === 'ECONNRESET';
      if (code === 'ECONNREFUSED') refusals += 1;
      else if (!hasServerJustClosed) throw error;
    }

    if (refusals < MAX_REFUSALS) {
      await sleep(RETRY_DELAY_MS);
    } else {
      // A server that was killed leaves its file behind. The takeover is not atomic: if two
      // processes do this at the same moment, each can end up with a server.
      rmSync(path, { force: true });
      refusals = 0;
    }
  }
}

/** Takes the lock with this name until the process exits. Returns false if it is already taken. */
export async function lockUntilExit(name: string): Promise<boolean> {
  const endpoint = await listenOrConnect(name);
  if (endpoint instanceof Server) {
    endpoint.unref().on('connection', (socket) => socket.destroy());
    return true;
  }
  endpoint.destroy();
  return false;
}

/** Returns undefined if the path is in use. */
async function tryListen(path: string): Promise<Server | undefined> {
  try {
    const server = createServer().listen(path);
    await once(server, 'listening');
    // Closing the server deletes its file.
    process.on('exit', () => server.close());
    return server;
  } catch (error) {
    if (systemErrorCode(error) === 'EADDRINUSE') return undefined;
    throw error;
  }
}

function choosePath(name: string): string {
  const hash = createHash('sha256').update(name).digest('hex');
  const file = `ottla-${hash.slice(0, HASH_DIGITS)}`;
  if (process.platform === 'win32') return `\\\\.\\pipe\\${file}`;
  const path = join(tmpdir(), file);
  return Buffer.byteLength(path) <= MAX_PATH_BYTES ? path : join('/tmp', file);
}
