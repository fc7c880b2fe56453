import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { startBroker } from 'ottla';
import { eventually, send } from './support.mjs';

test('a broker in a child process takes messages, and stops', async () => {
  const broker = await startBroker({ topics: ['orders'], process: true });
  await send(broker, 'orders', 'one');
  assert.equal((await broker.messages('orders', { timeout: 60_000 })).length, 1);
  await broker.stop();
  assert.equal(await isOpen(broker.port), false);
});

test('the child process ends when its parent is killed', async (t) => {
  const script = `require('ottla').startBroker({ process: true }).then(({ port }) => process.send(port));
    setInterval(() => undefined, 1000);`;
  const stdio = ['ignore', 'ignore', 'ignore', 'ipc'];
  const parent = spawn(process.execPath, ['-e', script], { stdio });
  t.after(() => parent.kill('SIGKILL'));
  const [port] = await once(parent, 'message');
  assert.equal(await isOpen(port), true);
  parent.kill('SIGKILL');
  await eventually(async () => !(await isOpen(port)));
});

function isOpen(port) {
  const socket = connect(port, '127.0.0.1');
  return new Promise((resolve) => {
    socket.on('connect', () => resolve(true)).on('error', () => resolve(false));
  }).finally(() => socket.destroy());
}
