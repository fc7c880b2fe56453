/** Appends each value to a file, with @platformatic/kafka. See reset/recorder.ts. */
import { appendFileSync } from 'node:fs';
import { openPlatformaticStream } from './clients.mjs';

export async function run(service) {
  const { path } = service.options;
  const { consumer, stream } = await openPlatformaticStream(service.options);
  // The client commits when it fetches, so the records must not wait in the stream's buffer.
  stream.on('data', ({ value }) => appendFileSync(path, `${value}\n`));
  service.emit('started');
  await service.stopRequested;
  await consumer.close(true);
}
