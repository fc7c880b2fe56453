/** The parent of `ottla start --test`. The arguments are that command. */
const { spawn } = require('node:child_process');
const { createInterface } = require('node:readline');
const { report } = require('./report');

const [program, ...args] = process.argv.slice(2);
const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
child.on('exit', (code) => process.exit(code ?? 1));
createInterface({ input: child.stdout }).once('line', async (line) => {
  const { env, waitTimeout } = JSON.parse(line);
  await report('probe', env, waitTimeout);
  child.stdin.end();
});
