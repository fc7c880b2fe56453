/** Installs Redis and MongoDB from conda-forge, and starts servers whose data is temporary. */
import { join } from 'node:path';
import { cacheDir, installFromCondaForge } from '../../support/cache';
import { freePort } from '../../support/free-port';
import { temporaryDir } from '../../support/ottla';
import { Server } from '../../support/process';

const REDIS_VERSION = '8.8.0';
const REDIS_HOME = cacheDir(`redis-${REDIS_VERSION}`);
const MONGODB_VERSION = '8.3.7';
const MONGODB_HOME = cacheDir(`mongodb-${MONGODB_VERSION}`);

interface RunningServer {
  /** `127.0.0.1:PORT`. The server needs no password. */
  readonly address: string;
  /** Also deletes the data. */
  stop(): Promise<void>;
}

export const missingRedis = () =>
  installFromCondaForge('Redis', REDIS_HOME, [`redis-server=${REDIS_VERSION}`]);

export const missingMongodb = () =>
  installFromCondaForge('MongoDB', MONGODB_HOME, [`mongodb=${MONGODB_VERSION}`]);

async function startServer(program: string, args: string[], ready: RegExp): Promise<RunningServer> {
  const port = await freePort();
  const dir = temporaryDir();
  const server = new Server(program, [...args, '--port', `${port}`], { LC_ALL: 'C' }, dir.path);
  const stop = async () => {
    await server.stop('SIGKILL');
    dir.end();
  };
  try {
    await server.until(ready);
  } catch (error) {
    await stop();
    throw error;
  }
  return { address: `127.0.0.1:${port}`, stop };
}

export function startRedis(): Promise<RunningServer> {
  const args = ['--bind', '127.0.0.1', '--save', ''];
  return startServer(join(REDIS_HOME, 'bin', 'redis-server'), args, /Ready to accept connections/);
}

/** Transactions need a replica set. The caller has to initiate it. */
export function startMongodb(): Promise<RunningServer> {
  const args = [
    '--bind_ip=127.0.0.1',
    '--nounixsocket',
    '--dbpath=.',
    '--replSet=test',
    '--setParameter=enableTestCommands=1',
  ];
  return startServer(join(MONGODB_HOME, 'bin', 'mongod'), args, /Waiting for connections/);
}
