/**
 * Jest's timeout is a timer, so it cannot end a test that blocks its thread. Such a test
 * would keep a whole run waiting forever. This watches from another thread.
 */
const { writeSync } = require('node:fs');
const { isMainThread, parentPort, Worker, workerData } = require('node:worker_threads');

/** Kills this process when its thread is blocked for `limitMs`. Jest then fails the current file. */
function killWhenBlocked(limitMs) {
  const watcher = new Worker(__filename, { workerData: limitMs });
  watcher.unref();
  setInterval(() => watcher.postMessage('alive'), limitMs / 10).unref();
}

if (!isMainThread) {
  const deadline = setTimeout(() => {
    writeSync(2, `A test has blocked its thread for ${workerData} ms. Look for an endless loop.\n`);
    process.kill(process.pid, 'SIGKILL');
  }, workerData);
  parentPort.on('message', () => deadline.refresh());
}

module.exports = { killWhenBlocked };
