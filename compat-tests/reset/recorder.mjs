/** The consumer of random.ts with @platformatic/kafka. It appends each value to a file. */
import { appendFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const [servers, path, settings] = process.argv.slice(2);
const entry = createRequire(`${process.cwd()}/`).resolve('@platformatic/kafka');
const { Consumer } = await import(pathToFileURL(entry));

const { start, ...options } = JSON.parse(settings);
const bootstrapBrokers = servers.split(',');
const consumer = new Consumer({ clientId: 'service', groupId: 'g', bootstrapBrokers, ...options });
const stream = await consumer.consume({ topics: ['t'], ...start });
stream.on('data', ({ value }) => appendFileSync(path, `${value}\n`));
