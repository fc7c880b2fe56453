import { spawnSync } from 'node:child_process';
import { AUTHORITY, SERVER } from '../support/certificates';

/** Runs code that can use `nodePlatform` in a new process, and returns its output. */
function runs(code: string): { readonly status: number | null; readonly text: string } {
  const platform = JSON.stringify(require.resolve('../../src/platform/node'));
  const hook = require.resolve('ts-node/register/transpile-only');
  const source = `const { nodePlatform } = require(${platform}); ${code}`;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['-r', hook, '-e', source], {
    encoding: 'utf8',
    timeout: 120_000,
  });
  return { status, text: stdout + stderr };
}

const LISTEN = `platform.network.listen({ host: '127.0.0.1', port: 0 }, () => ({
  buffer: () => Buffer.alloc(100), received: () => {}, ended: () => {}, closed: () => {},
}))`;
const CONNECT = `(listening) => platform.network.connect({ host: '127.0.0.1', port: listening.port }, {
  buffer: () => Buffer.alloc(100), received: () => {}, ended: () => {}, closed: () => {},
  opened,
})`;

test('an embedded platform does not keep the process running', () => {
  const { status, text } = runs(`
    const platform = nodePlatform({ keepsProcessAlive: false });
    platform.clock.setTimer(600_000, () => undefined);
    const waiting = setInterval(() => undefined, 1000);
    const opened = () => { console.log('connected'); clearInterval(waiting); };
    ${LISTEN}.then(${CONNECT});
  `);
  expect({ status, text }).toEqual({ status: 0, text: 'connected\n' });
});

const SERVER_TLS = { key: SERVER.key, cert: SERVER.cert };
const CLIENT_TLS = { ca: AUTHORITY };

test.each([
  ['without TLS', undefined, undefined, 'opened'],
  ['with TLS', SERVER_TLS, CLIENT_TLS, 'opened'],
  ['in a TLS handshake that gets no answer', undefined, CLIENT_TLS, 'received'],
])(
  'an embedded connection to the last address of a host does not keep the process running: %s',
  (_, serverTls, clientTls, lastEvent) => {
    const { status, text } = runs(`
      const [serverTls, clientTls] = ${JSON.stringify([serverTls ?? false, clientTls ?? false])};
      const { network } = nodePlatform({ keepsProcessAlive: false });
      const waiting = setInterval(() => undefined, 1000);
      const ignore = () => {};
      const owner = { buffer: () => Buffer.alloc(9999), received: ignore, ended: ignore, closed: ignore };
      const finish = (event) => () => { console.log(event); clearInterval(waiting); };

      const tls = serverTls ? () => serverTls : undefined;
      const accept = () => ({ ...owner, received: finish('received') });
      network.listen({ host: '127.0.0.1', port: 0, tls }, accept).then(({ port }) => {
        // Nothing listens on the first two addresses.
        const addresses = [3, 2, 1].map((last) => ({ address: '127.0.0.' + last, family: 4 }));
        require('node:dns').lookup = (host, options, callback) => setImmediate(callback, null, addresses);
        const options = { host: 'localhost', port, tls: clientTls || undefined };
        network.connect(options, { ...owner, opened: finish('opened') });
      });
    `);
    expect({ status, text }).toEqual({ status: 0, text: `${lastEvent}\n` });
  },
);

test('a listener of a standalone platform keeps the process running', () => {
  const { text } = runs(`
    const platform = nodePlatform();
    ${LISTEN}.then(() => setTimeout(() => { console.log('still here'); process.exit(); }, 200).unref());
  `);
  expect(text).toBe('still here\n');
});

test('mocked timers of a test runner do not stop the clock', () => {
  const { text } = runs(`
    const platform = nodePlatform();
    require('node:test').mock.timers.enable();
    ${LISTEN}.then(async () => {
      const before = platform.clock.wallMs();
      await platform.clock.sleep(30);
      console.log('slept', platform.clock.wallMs() > before, Date.now());
      process.exit();
    });
  `);
  expect(text).toContain('slept true 0\n');
});
