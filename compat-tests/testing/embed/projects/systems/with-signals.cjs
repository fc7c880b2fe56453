/** Runs the command `ottla`. On Windows only the console sends signals, so IPC replaces them. */
const { dirname, join } = require('node:path');

process.on('message', (signal) => process.emit(signal, signal));
process.channel?.unref();
const manifest = require.resolve('ottla/package.json');
require(join(dirname(manifest), require(manifest).bin.ottla));
