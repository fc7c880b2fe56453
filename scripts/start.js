/** `npm start [-- options]` builds ottla and runs a broker that stops together with npm. */
require('../src/platform/process/node-version').exitIfNodeIsTooOld();

const { execFileSync } = require('node:child_process');
const { join } = require('node:path');

execFileSync(process.execPath, [join(__dirname, 'build.js')], { stdio: 'inherit' });
process.argv.splice(2, 0, 'start');
require('../dist/ottla.js');

// A signal to npm reaches only the shell between npm and this process. When the shell is gone,
// this process gets a new parent.
const { ppid } = process;
const watch = setInterval(() => {
  if (process.ppid === ppid) return;
  clearInterval(watch);
  process.kill(process.pid, 'SIGTERM');
}, 250);
watch.unref();
