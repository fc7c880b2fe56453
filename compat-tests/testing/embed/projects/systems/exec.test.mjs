import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually, isWindows, newDir, ottla } from './support.mjs';

/** A project whose `npm test` runs `script`. */
function projectWith(script) {
  const cwd = newDir();
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ scripts: { test: 'node run.js' } }));
  writeFileSync(join(cwd, 'run.js'), script);
  return { cwd };
}

test('`exec -- npm test` passes on the address, the arguments and the exit code', async (t) => {
  const project = projectWith(`
    console.log(JSON.stringify([process.env.KAFKA_BROKERS, ...process.argv.slice(2)]));
    process.exitCode = 3;`);
  const args = ['two words', 'a&b', 'x|y', '{"a":1}'];
  const command = ['exec', '--', 'npm', 'test', '--silent', '--', ...args];
  const { exitCode, stdout, stderr } = await ottla(t, command, project).ended;
  assert.equal(exitCode, 3, stderr);
  // Wine also prints the first line of npm.cmd.
  const [address, ...received] = JSON.parse(/^\[.*\]/m.exec(stdout)[0]);
  assert.match(address, /^localhost:\d+$/);
  assert.deepEqual(received, args);
});

test('a program gets any argument unchanged', async (t) => {
  const project = projectWith('console.log(JSON.stringify(process.argv.slice(2)))');
  const args = ['"&echo', '%PATH%', 'one\ntwo', 'C:\\a b\\', ''];
  const { stdout } = await ottla(t, ['exec', '--', 'node', 'run.js', ...args], project).ended;
  assert.deepEqual(JSON.parse(stdout), args);
});

test('a command that does not exist has the exit code 127', async (t) => {
  const { exitCode, stderr } = await ottla(t, ['exec', '--', 'no-such-command']).ended;
  assert.equal(exitCode, 127, stderr);
});

if (isWindows) {
  test('an argument for a batch file cannot start another command', async (t) => {
    const project = projectWith('');
    const command = ['exec', '--', 'npm', 'test', '--', '"&echo>injected&"'];
    assert.equal((await ottla(t, command, project).ended).exitCode, 2);
    assert.ok(!existsSync(join(project.cwd, 'injected')));
  });

  test('a command that ignores Ctrl-C ends at the second one', async (t) => {
    const project = projectWith('console.log(1); setInterval(() => {}, 1000);');
    const running = ottla(t, ['exec', '--', 'node', 'run.js'], project);
    await running.ready();
    await eventually(() => {
      running.child.send('SIGINT', () => undefined);
      return running.hasEnded();
    });
    assert.equal(running.child.signalCode, null);
    assert.notEqual((await running.ended).exitCode, 0);
  });
}
