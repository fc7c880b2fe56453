/** Reads a line from a socket or pipe. Unlike `node:readline`, it limits the length of the line. */
import type { Readable } from 'node:stream';

/** Our longest lines contain the environment of a process, which Linux limits to 6 MiB. */
const MAX_LINE_BYTES = 16 * 1024 * 1024;

/**
 * Resolves with the next line without its line break, or with undefined if the stream closes first.
 * The stream is then paused, and keeps the bytes after the line. Rejects with an error of the
 * stream, or with a RangeError if the line is too long. In both cases the stream is destroyed.
 */
export function readLine(input: Readable, maxBytes = MAX_LINE_BYTES): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    const parts: Buffer[] = [];
    let lineBytes = 0;
    const onClose = () => resolve(undefined);

    function onData(chunk: Buffer): void {
      const end = chunk.indexOf('\n');
      const part = end === -1 ? chunk : chunk.subarray(0, end);
      parts.push(part);
      lineBytes += part.length;
      if (lineBytes > maxBytes) {
        input.destroy(new RangeError(`Another process has sent a line of over ${maxBytes} bytes.`));
      } else if (end !== -1) {
        input.pause().off('data', onData).off('error', reject).off('close', onClose);
        input.unshift(chunk.subarray(end + 1));
        resolve(Buffer.concat(parts).toString());
      }
    }

    if (input.destroyed) onClose();
    else input.on('data', onData).on('error', reject).on('close', onClose).resume();
  });
}
