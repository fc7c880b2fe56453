/** Installs PostgreSQL from conda-forge, and starts servers whose data is temporary. */
import { chownSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir, installFromCondaForge } from './cache';
import { freePort } from './free-port';
import { temporaryDir } from './ottla';
import { runOrThrow, Server } from './process';

const VERSION = '18.6';
const NAME = `postgresql-${VERSION}`;
const IS_ROOT = process.getuid?.() === 0;
/** PostgreSQL refuses to run as root. It then runs as nobody, who cannot read root's cache. */
const HOME = IS_ROOT ? `/var/cache/ottla-${NAME}` : cacheDir(NAME);
const NOBODY = 65_534;
const SETTINGS = [
  'listen_addresses=127.0.0.1',
  'unix_socket_directories=',
  'max_connections=500',
  // The tests kill clients, but never the server.
  'fsync=off',
];

export interface Postgres {
  /** `postgresql://postgres@127.0.0.1:PORT/postgres`. It needs no password. */
  readonly url: string;
  /** Also deletes the data. */
  stop(): Promise<void>;
}

/** Returns why PostgreSQL is not available here, or undefined when it is installed. */
export const missingPostgres = (): Promise<string | undefined> =>
  installFromCondaForge('PostgreSQL', HOME, [`postgresql=${VERSION}`]);

function commandOf(name: string, args: string[]): [program: string, args: string[]] {
  const program = join(HOME, 'bin', name);
  const user = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];
  return IS_ROOT ? ['setpriv', [...user, program, ...args]] : [program, args];
}

/** Call `missingPostgres()` first. */
export async function startPostgres(): Promise<Postgres> {
  const dir = temporaryDir();
  let server: Server | undefined;
  const stop = async () => {
    // After SIGTERM, the server would wait for its clients to disconnect.
    await server?.stop('SIGINT');
    dir.end();
  };
  try {
    if (IS_ROOT) chownSync(dir.path, NOBODY, NOBODY);
    const env = { PGDATA: join(dir.path, 'data'), LC_ALL: 'C' };
    const options = ['--username=postgres', '--auth=trust', '--encoding=UTF8', '--no-sync'];
    await runOrThrow(...commandOf('initdb', options), { env, cwd: dir.path });
    const port = await freePort();
    const settings = [...SETTINGS, `port=${port}`].map((setting) => `--${setting}`);
    server = new Server(...commandOf('postgres', settings), env, dir.path);
    await server.until(/ready to accept connections/);
    return { url: `postgresql://postgres@127.0.0.1:${port}/postgres`, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
