/** Each client gets an address that works, and a wrong `advertised.listeners` gets a hint. */
import { deepStrictEqual, doesNotMatch, match, rejects } from 'node:assert';
import { freePort } from '../../support/free-port';
import type { Docker, ImageCase } from './support/docker';
import { exchange } from './support/kafkajs';

const HINT = /never connects to the advertised address.*/;

async function works(docker: Docker, broker: string, network?: string): Promise<void> {
  const topic = `from-${network ?? 'host'}`;
  const what = { client: { brokers: [broker] }, topic, send: ['a'], ...(network && { network }) };
  deepStrictEqual(await exchange(docker, what), ['a']);
}

export const cases: readonly ImageCase[] = [
  {
    name: 'without any setting, clients on the host and in two networks use one port',
    async run(docker) {
      const [port, network] = [await freePort(), await docker.create('network')];
      // Only a private engine is sure to have port 9092 free.
      const other = [`--publish=${port}:9092`, `--env=OTTLA_PUBLISHED_PORT=${port}`];
      const broker = await docker.start(docker.hasOwnPorts ? ['--publish=9092:9092'] : other);
      await broker.untilHealth();
      await works(docker, `localhost:${docker.hasOwnPorts ? 9092 : port}`);
      const address = await broker.inspect('{{.NetworkSettings.Networks.bridge.IPAddress}}');
      await works(docker, `${address}:9092`, 'bridge');
      await docker.run('network', 'connect', '--alias=kafka', network, broker.id);
      await works(docker, 'kafka:9092', network);
      doesNotMatch(await broker.logs(), HINT);
    },
  },
  {
    name: 'OTTLA_PUBLISHED_PORT changes the address only for clients on the host',
    async run(docker) {
      const [port, network] = [await freePort(), await docker.create('network')];
      const broker = await docker.start([
        `--network=${network}`,
        '--network-alias=kafka',
        `--publish=127.0.0.1:${port}:9092`,
        `--env=OTTLA_PUBLISHED_PORT=${port}`,
      ]);
      await broker.untilHealth();
      await Promise.all([works(docker, `localhost:${port}`), works(docker, 'kafka:9092', network)]);
      await broker.sh('kafka-topics --bootstrap-server localhost:9092 --create --topic inside');
      doesNotMatch(await broker.logs(), HINT);
    },
  },
  {
    name: 'a client that cannot reach the advertised address makes the broker log the fix',
    async run(docker) {
      const [port, wrong] = [await freePort(), await freePort()];
      const options = [`--publish=${port}:9092`, `--env=OTTLA_PUBLISHED_PORT=${wrong}`];
      const broker = await docker.start(options);
      await broker.untilHealth();
      const retry = { retries: 5, initialRetryTime: 1, maxRetryTime: 5 };
      const client = { brokers: [`localhost:${port}`], retry };
      await rejects(exchange(docker, { client, topic: 'orders', send: ['a'], count: 0 }));
      await broker.untilLog(HINT);
      match(HINT.exec(await broker.logs())?.[0] ?? '', /OTTLA_PUBLISHED_PORT/);
    },
  },
];
