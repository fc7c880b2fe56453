import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually, isWindows, newDir, ottla, receive, send } from './support.mjs';

const stoppedCleanly = ({ nodes }) =>
  nodes.every(({ dataDir }) => existsSync(join(dataDir, '.kafka_cleanshutdown')));

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

test('the nodes of a cluster stop cleanly when it is interrupted or killed', async (t) => {
  const few = ['--set', 'offsets.topic.num.partitions=1'];
  const args = ['cluster', '--data', newDir(), '--port', '0', '--json', ...few];
  const interrupted = ottla(t, args);
  const before = await interrupted.ready();
  await send(before, 'orders', 'one');
  interrupted.interrupt();
  assert.equal((await interrupted.ended).exitCode, 0);
  assert.ok(stoppedCleanly(before));

  const killed = ottla(t, args);
  const after = await killed.ready();
  assert.equal(await receive(after, 'orders'), 'one');
  killed.child.kill('SIGKILL');
  await eventually(() => stoppedCleanly(after));
  // Windows cannot remove the directory before they have ended.
  if (isWindows) await eventually(() => !after.nodes.some(({ pid }) => isRunning(pid)));
});
