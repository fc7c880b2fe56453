/** Another user of the machine can neither use nor replace ottla's temporary files. */
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { run, Server } from '../../compat-tests/support/process';
import { buildClientProperties } from '../../src/cli/kafka-scripts/rpk-connection';
import { getUserDirPath } from '../../src/cli/shared/user-dir';
import { skipIf, skipOnWindows } from '../support/skip';
import { COMMAND, ENV } from './command';

const NOBODY = 65_534;
const SHARED_BROKER = ['start', '--test', '--runner=jest', '--shared=run-1'];
const REDPANDA_ON_FREE_PORTS = [
  ...['rpk', 'redpanda', 'start', '--kafka-addr', '127.0.0.1:0'],
  ...['--schema-registry-addr', '127.0.0.1:0'],
  ...['--set', 'redpanda.admin=[{"address":"127.0.0.1","port":0}]'],
];

/** Like /tmp, it lets everybody create files, and delete only their own. */
let temporaryDir: string;
let umask: number;
const servers: Server[] = [];

skipOnWindows('Windows has named pipes, and no file modes').describe('with umask 000', () => {
  beforeEach(() => {
    // The path must be short, and other users must be able to reach it.
    temporaryDir = fs.mkdtempSync('/tmp/ottla-users-');
    fs.chmodSync(temporaryDir, 0o1777);
    umask = process.umask(0);
  });

  afterEach(async () => {
    process.umask(umask);
    await Promise.all(servers.splice(0).map((server) => server.stop()));
    fs.rmSync(temporaryDir, { recursive: true });
  });

  test('a test broker creates only private files in the temporary directory', async () => {
    await startOttla([...SHARED_BROKER, '--user=ada', '--tls', '--duplicate=orders']);
    const names = fs.readdirSync(temporaryDir);
    const isPrivate = (name: string) => (fs.statSync(join(temporaryDir, name)).mode & 0o077) === 0;
    expect(names).toContain(basename(getUserDirPath()));
    expect(names.filter((name) => !isPrivate(name))).toEqual([]);
  });

  test.each([
    ['it is a symbolic link', (dir: string) => fs.symlinkSync(fs.mkdtempSync(`${dir}-`), dir)],
    ['it is a symbolic link', (dir: string) => fs.symlinkSync(`${dir}-missing`, dir)],
    ['it is not a directory', (dir: string) => fs.writeFileSync(dir, '', { mode: 0o600 })],
    ['other users have access to it', (dir: string) => fs.mkdirSync(dir, { mode: 0o770 })],
    ['other users have access to it', (dir: string) => fs.mkdirSync(dir, { mode: 0o701 })],
  ])('the directory for sockets is refused by name if %s (case %#)', async (problem, create) => {
    const dir = getUserDirPath(temporaryDir);
    create(dir);
    const { status } = await startOttla(SHARED_BROKER);
    expect(status.error).toContain(`does not trust ${dir}, because ${problem}.`);
  });

  test('workers share a broker even if the path of TMPDIR is too long for a socket', async () => {
    const env = { TMPDIR: fs.mkdtempSync(join(temporaryDir, 'long'.repeat(25))) };
    const args = ['start', '--test', '--runner=jest', `--shared=${temporaryDir}`];
    const first = await startOttla(args, env);
    const second = await startOttla(args, env);
    expect(second.status).toMatchObject({ ready: true, pid: first.server.pid });
  });

  test('a missing temporary directory is reported with the variable that names it', async () => {
    const { status } = await startOttla(SHARED_BROKER, { TMPDIR: join(temporaryDir, 'missing') });
    expect(status.error).toMatch(/missing.*Set TMPDIR/);
  });

  test.each([
    ['outside the image', {}, '127.0.0.1'],
    ['in the image', { OTTLA_READY_FILE: 'ready' }, '127.0.0.1:0'],
  ])('rpk %s takes no address from the temporary directory', async (_where, variables, address) => {
    const env = { ...ENV, ...variables, KAFKA_LOG_DIRS: fs.mkdtempSync('data-') };
    const command = [COMMAND, ...REDPANDA_ON_FREE_PORTS];
    const server = new Server(process.execPath, command, { ...env, TMPDIR: temporaryDir });
    servers.push(server);
    await server.until(/Successfully started Redpanda!/);
    expect(fs.readdirSync(temporaryDir)).toEqual([]);
    expect(buildClientProperties({}, env, 'kafka').get('bootstrap.servers')).toBe(address);
  });

  skipIf(process.getuid?.() !== 0, 'only root can change the user').describe('another user', () => {
    test('cannot read the token of a shared broker', async () => {
      await startOttla(SHARED_BROKER);
      const script = `
        const socket = require('node:net').connect(${JSON.stringify(findSocket())});
        socket.on('data', (data) => { console.log(String(data)); socket.destroy(); });
        socket.on('error', (error) => console.log(error.code));`;
      const { stdout } = await run(process.execPath, asNobody(script));
      expect(stdout).toBe('EACCES\n');
    });

    test('cannot pose as a shared broker by listening on its socket first', async () => {
      // The attacker learns the path from an earlier run, and waits until its files are gone.
      const earlierRun = await startOttla(SHARED_BROKER);
      const path = findSocket();
      await earlierRun.server.stop();
      for (const name of fs.readdirSync(temporaryDir)) {
        fs.rmSync(join(temporaryDir, name), { recursive: true });
      }

      const script = `
        const path = ${JSON.stringify(path)};
        const line = '{"ready":true,"env":{"NODE_OPTIONS":"--require=/evil.js"}}\\n';
        require('node:fs').mkdirSync(require('node:path').dirname(path), {
          recursive: true,
          mode: 0o700,
        });
        require('node:net')
          .createServer((socket) => socket.write(line))
          .listen(path, () => console.log('listening'));`;
      const attacker = new Server(process.execPath, asNobody(script));
      servers.push(attacker);
      await attacker.until(/listening/);

      const { status } = await startOttla(SHARED_BROKER);
      const refusal = `${getUserDirPath(temporaryDir)}, because it belongs to another user`;
      expect(status).toEqual({ ready: false, error: expect.stringContaining(refusal) });
    });
  });
});

/** Resolves when the command has printed whether its broker is ready. */
async function startOttla(args: readonly string[], env = { TMPDIR: temporaryDir }) {
  const server = new Server(process.execPath, [COMMAND, ...args], { ...ENV, ...env });
  servers.push(server);
  const [line] = await server.until(/^\{"ready".*\n/m);
  return { server, status: JSON.parse(line) };
}

function findSocket(): string | undefined {
  return fs
    .readdirSync(temporaryDir, { recursive: true, encoding: 'utf8' })
    .map((name) => join(temporaryDir, name))
    .find((path) => fs.statSync(path).isSocket());
}

/** The script changes the user itself, because only root may be able to start this Node.js. */
function asNobody(script: string): string[] {
  return ['-e', `process.setgid(${NOBODY}); process.setuid(${NOBODY}); ${script}`];
}
