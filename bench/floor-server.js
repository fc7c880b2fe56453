/**
 * The minimal Node server that `bench/against-floor.ts` compares ottla with. It appends each
 * request to FILE, if there is one, and responds. Usage: `node floor-server.js [FILE]`
 */
const { openSync, writeSync } = require('node:fs');
const { createServer } = require('node:net');

/** About the size of a Produce response. */
const RESPONSE_BYTES = 60;
const path = process.argv[2];
const file = path === undefined ? undefined : openSync(path, 'w');
/** The length, then zeros, so that all error codes are 0. */
const response = Buffer.alloc(4 + RESPONSE_BYTES);
response.writeInt32BE(RESPONSE_BYTES, 0);

const server = createServer({ noDelay: true }, (socket) => {
  let rest = Buffer.alloc(0);
  // The load process may close its connections in the middle of a request.
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk) => {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    while (bytes.length - at >= 4) {
      const size = 4 + bytes.readInt32BE(at);
      if (bytes.length - at < size) break;
      if (file !== undefined) writeSync(file, bytes, at, size);
      socket.write(response);
      at += size;
    }
    rest = bytes.subarray(at);
  });
});
server.listen(0, '127.0.0.1', () => process.stdout.write(`port ${server.address().port}\n`));
