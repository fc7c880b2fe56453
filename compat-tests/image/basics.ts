/** What the image promises, whatever it replaces. */
import { deepStrictEqual, strictEqual } from 'node:assert';
import type { ImageCase } from './support/docker';
import { exchange } from './support/kafkajs';

export const cases: readonly ImageCase[] = [
  {
    name: 'records in a volume survive SIGTERM, a new container, SIGKILL and a restart',
    async run(docker) {
      const [network, volume] = [await docker.create('network'), await docker.create('volume')];
      const options = [`--network=${network}`, '--network-alias=kafka'];
      const start = () => docker.start([...options, `--volume=${volume}:/var/lib/kafka/data`]);
      const topic = { client: { brokers: ['kafka:9092'] }, topic: 'orders', network };
      const first = await start();
      await first.untilHealth();
      await exchange(docker, { ...topic, send: ['a'], count: 0 });
      await docker.run('stop', '--time=100', first.id);
      strictEqual(await first.exitCode(), 0);
      const second = await start();
      await second.untilHealth();
      await exchange(docker, { ...topic, send: ['b'], count: 0 });
      await docker.run('kill', second.id);
      await docker.run('start', second.id);
      await second.untilHealth();
      deepStrictEqual(await exchange(docker, { ...topic, count: 2 }), ['a', 'b']);
    },
  },
];
