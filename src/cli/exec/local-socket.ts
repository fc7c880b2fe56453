/**
 * Lets the brokers of a test runner's workers find each other. Only one process can listen on a
 * Unix socket or named pipe, so it is also a lock, and one that needs no native module.
 *
 * The server sends the broker's token and the variables for the tests, so each side must be able to
 * trust the other. Only the directory of the socket ensures that. SECURITY.md covers named pipes.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createServer, Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemErrorCode } from '../../base/system-error';
import { ensureUserDir, getUserDirPath } from '../shared/user-dir';

/** The longest path of a Unix socket on macOS. The limit of Linux is slightly higher. */
const MAX_PATH_BYTES = 103;
const HASH_DIGITS = 24;
const RETRY_DELAY_MS = 50;
/** A socket also refuses connections between `bind` and `listen`, but never this often. */
const MAX_REFUSALS = 40;

/**
 * The first process of this user that calls this with a name gets a server, until it closes that or
 * exits. The others get a connection to it. Rejects with an OperatorError if the directory of the
 * socket is not private.
 */
export async function listenOrConnect(name: string): Promise<Server | Socket> {
  const path = preparePath(name);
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

function preparePath(name: string): string {
  const file = createHash('sha256').update(name).digest('hex').slice(0, HASH_DIGITS);
  if (process.platform === 'win32') return `\\\\.\\pipe\\ottla-${file}`;
  const isTooLong = Buffer.byteLength(join(getUserDirPath(), file)) > MAX_PATH_BYTES;
  return join(isTooLong ? ensureUserDir('/tmp') : ensureUserDir(), file);
}
