/** `parallel.js COUNT COMMAND…` gives workers to an entry point that has no test runner. */
const { spawn } = require('node:child_process');

const [count, program, ...args] = process.argv.slice(2);
for (let worker = 0; worker < Number(count); worker++) {
  spawn(program, args, { stdio: 'inherit' }).on('exit', (code) => {
    if (code === 0) return;
    console.log(`Worker ${worker} FAILED.`);
    process.exitCode = 1;
  });
}
