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
import { setTimeout } from 'node:timers/promises';
import { systemErrorCode } from '../../base/system-error';

/** The limit of macOS. That of Linux is slightly higher. */
const MAX_PATH_BYTES = 103;
const RETRY_MS = 50;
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
    try {
      const server = createServer().listen(path);
      await once(server, 'listening');
      // This deletes the file.
      process.on('exit', () => server.close());
      return server;
    } catch (error) {
      if (systemErrorCode(error) !== 'EADDRINUSE') throw error;
    }
    try {
      const socket = connect(path);
      await once(socket, 'connect');
      return socket;
    } catch (error) {
      const code = systemErrorCode(error);
      // With the other two codes, the server has just closed.
      if (code === 'ECONNREFUSED') refusals += 1;
      else if (code !== 'ENOENT' && code !== 'ECONNRESET') throw error;
    }
    // A server that was killed leaves its file behind.
    if (refusals >= MAX_REFUSALS) rmSync(path, { force: true });
    else await setTimeout(RETRY_MS);
  }
}

/** Returns false if another process has the lock. */
export async function lockUntilExit(name: string): Promise<boolean> {
  const endpoint = await listenOrConnect(name);
  if (endpoint instanceof Server) endpoint.unref().on('connection', (socket) => socket.destroy());
  else endpoint.destroy();
  return endpoint instanceof Server;
}

function choosePath(name: string): string {
  const file = `ottla-${createHash('sha256').update(name).digest('hex').slice(0, 24)}`;
  if (process.platform === 'win32') return `\\\\.\\pipe\\${file}`;
  const path = join(tmpdir(), file);
  return Buffer.byteLength(path) <= MAX_PATH_BYTES ? path : join('/tmp', file);
}
