/** Runs a snippet of docs/guides/clients.md. clients/orders.ts describes the orders. */
import { writeFile } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

async function handle(value, send) {
  for (const step of JSON.parse(value).steps) {
    if (step.topic) await send(step.topic, value);
    else if (step.file) await writeFile(step.file, '');
    else await setTimeout(step.sleepMs);
  }
}

export async function run(service) {
  const { file, servers } = service.options;
  const { start } = await import(pathToFileURL(file));
  const stop = await start(servers.split(','), handle);
  await service.stopRequested;
  await stop();
}
