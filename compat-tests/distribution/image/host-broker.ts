/** Follows docs/guides/connect.md, in which containers use a broker that runs on the host. */
import { deepStrictEqual } from 'node:assert';
import { findCodeBlocks } from '../../support/code-blocks';
import { freePort } from '../../support/free-port';
import { COMMAND, watchForCrash } from '../../support/ottla';
import { type ImageCase, missingCompose } from './support/docker';
import { exchange, KAFKAJS_VOLUME } from './support/kafkajs';

/** This program stands in for the reader's service. It produces its argument. */
const SERVICE = `
const { Kafka } = require('kafkajs');
const brokers = [process.env.KAFKA_BOOTSTRAP_SERVERS];
const producer = new Kafka({ brokers, connectionTimeout: 10_000 }).producer();
producer
  .connect()
  .then(() => producer.send({ topic: 'orders', messages: [{ value: process.argv[1] }] }))
  .then(() => producer.disconnect());
`;

/** Returns the words after the program and its subcommand. The command must have no quotes. */
function parseArguments(command: string): string[] {
  const words = command.replaceAll('\\\n', '').trim().split(/ +/);
  return words.slice(2);
}

export const cases: readonly ImageCase[] = [
  {
    name: 'docker run, Compose and the host share a broker on the host, as the guide shows',
    missing: missingCompose,
    async run(docker) {
      const [portForHost, portForContainers] = [await freePort(), await freePort()];
      const readBlock = (text: string): string =>
        findCodeBlocks('docs/guides/connect.md', text)[0]
          .replaceAll(':29092', `:${portForContainers}`)
          .replaceAll(':9092', `:${portForHost}`)
          .replace('my-service', docker.image);

      const startArgs = [COMMAND, 'start', '--memory', ...parseArguments(readBlock('DOCKER://'))];
      const broker = watchForCrash(docker.startOnHost(process.execPath, startArgs));
      try {
        await broker.until(/ottla ready on/);
        const service = ['node', '-e', SERVICE];
        const runArgs = [`--label=${docker.label}`, ...parseArguments(readBlock('docker run'))];
        await docker.run('run', KAFKAJS_VOLUME, ...runArgs, ...service, 'docker');

        const project = docker.compose(readBlock('extra_hosts'));
        await project.run('run', KAFKAJS_VOLUME, 'billing', ...service, 'compose');

        const client = { brokers: [`localhost:${portForHost}`] };
        deepStrictEqual(
          await exchange(docker, { client, topic: 'orders', send: ['host'], count: 3 }),
          ['compose', 'docker', 'host'],
        );
      } finally {
        await broker.stop();
      }
    },
  },
];
