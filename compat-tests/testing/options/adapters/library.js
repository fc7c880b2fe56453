/** The argument is `startBroker` or `startCluster`. */
const { appendFileSync } = require('node:fs');
const ottla = require('ottla');
const { report } = require('./report');

async function main() {
  const options = JSON.parse(process.env.SUITE_OPTIONS);
  const callbackFile = options.onLog;
  if (callbackFile) options.onLog = (line) => appendFileSync(callbackFile, line);
  const broker = await ottla[process.argv[2]](options);
  await report('probe', broker.env, broker.waitTimeout);
  await broker.stop();
}

void main();
