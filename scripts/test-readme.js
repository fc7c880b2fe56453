/**
 * Does what a newcomer does with the README: runs `npm start`, writes a record, and runs `npm test`
 * while that broker is still running. The broker must have exactly that record afterwards.
 * Tests that pass must print nothing.
 * Newcomers are not root, so root runs this as another user.
 */
const assert = require('node:assert/strict');
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { existsSync, mkdtempSync, rmSync } = require('node:fs');
const { createServer } = require('node:net');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { createInterface } = require('node:readline');
const { stripVTControlCharacters } = require('node:util');
const { runWithoutRoot } = require('./without-root');

const root = join(__dirname, '..');
const DEFAULT_DATA = join(root, 'ottla-data');
/** Those of `npm start`, for clients and for the controller. */
const DEFAULT_PORTS = [9092, 9093];
/** What Jest and npm write to standard error in a green run. */
const RESULT_LINE = /^ ?(PASS |(Test Suites|Tests|Snapshots|Time): |Ran all test suites|npm |$)/;

function isFree(port) {
  return new Promise((resolve) => {
    const server = createServer().listen(port, 'localhost', () =>
      server.close(() => resolve(true)),
    );
    server.on('error', () => resolve(false));
  });
}

async function addressOf(broker) {
  for await (const line of createInterface({ input: broker.stdout })) {
    const address = /^ottla ready on (\S+)/.exec(line)?.[1];
    if (address !== undefined) return address;
  }
  throw new Error('`npm start` ended before the broker was ready.');
}

async function runTests() {
  const npm = spawn('npm', ['test'], { cwd: root, stdio: ['inherit', 'inherit', 'pipe'] });
  const otherLines = [];
  createInterface({ input: npm.stderr }).on('line', (line) => {
    process.stderr.write(`${line}\n`);
    if (!RESULT_LINE.test(stripVTControlCharacters(line))) otherLines.push(line);
  });
  const [exitCode] = await once(npm, 'close');
  if (exitCode === 0 && otherLines.length > 0) {
    throw new Error(`\`npm test\` has printed more than its results:\n${otherLines.join('\n')}`);
  }
  return exitCode ?? 1;
}

async function testBeside(address) {
  const ottla = (args, input) => {
    const command = [join(root, 'dist/ottla.js'), ...args, '--bootstrap-server', address];
    return execFileSync(process.execPath, command, { input, encoding: 'utf8' });
  };
  ottla(['produce', 'orders'], 'tea\n');
  const exitCode = await runTests();
  assert.equal(ottla(['consume', 'orders']), 'tea\n');
  return exitCode;
}

async function main() {
  if (process.getuid?.() === 0) {
    process.exitCode = await runWithoutRoot(root, 'test:readme');
    return;
  }
  // A developer's own data and broker stay untouched. The tests must pass beside those too.
  const data = existsSync(DEFAULT_DATA) ? mkdtempSync(join(tmpdir(), 'ottla-data-')) : DEFAULT_DATA;
  const hasPorts = (await Promise.all(DEFAULT_PORTS.map(isFree))).every(Boolean);
  const options = [
    ...(data === DEFAULT_DATA ? [] : ['--data', data]),
    ...(hasPorts ? [] : ['--port', '0']),
  ];
  const broker = spawn('npm', ['start', '--', ...options], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  // npm ends before the broker does, but the pipe closes only when both have ended.
  const closed = once(broker, 'close');
  try {
    process.exitCode = await testBeside(await addressOf(broker));
  } finally {
    broker.stdout.resume();
    broker.kill('SIGTERM');
    await closed;
    rmSync(data, { recursive: true, force: true });
  }
}

void main();
