import { join } from 'node:path';
import { run } from '../../../compat-tests/support/process';

describe('a process with an embedded broker', () => {
  const LIBRARY = join(__dirname, '../../../dist/index.js');
  const script = (body: string): Promise<{ exitCode: number | null; printed: string }> => {
    const text = `const { startBroker, startCluster } = require(${JSON.stringify(LIBRARY)});${body}`;
    return run(process.execPath, ['-e', text], { env: { NODE_EXTRA_CA_CERTS: '' } }).then(
      ({ exitCode, stdout, stderr }) => ({ exitCode, printed: stdout + stderr }),
    );
  };

  test('can exit although the broker was never stopped, and prints nothing', async () => {
    expect(await script(`startBroker({ topics: ['t'] }).then(() => {})`)).toEqual({
      exitCode: 0,
      printed: '',
    });
  });

  test('does not exit while it awaits startBroker(), createTopics() or stop()', async () => {
    const body = `(async () => {
      const broker = await startBroker();
      await broker.createTopics(['t']);
      await broker.stop();
      console.log('stopped');
    })()`;
    expect(await script(body)).toEqual({ exitCode: 0, printed: 'stopped\n' });
  });

  test('does not exit while it awaits changes of a cluster', async () => {
    const body = `(async () => {
      const cluster = await startCluster({ topics: ['t'] });
      cluster.node(2).kill();
      await cluster.node(2).restart();
      await cluster.stop();
      console.log('stopped');
    })()`;
    expect(await script(body)).toEqual({ exitCode: 0, printed: 'stopped\n' });
  });

  test('stays alive during a wait, and exits despite a control port and a forgotten consumer', async () => {
    const body = `(async () => {
      const forgotten = await startBroker({ control: true });
      await forgotten.waitForIdle('g', { timeout: 50 }).catch(({ name }) => console.log(name));
      const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
      const broker = await startBroker({ topics: ['t'] });
      const consumer = new Kafka({ brokers: broker.brokers, logLevel: 0 }).consumer({ groupId: 'g' });
      await consumer.subscribe({ topic: 't' });
      await consumer.run({ eachMessage: async () => {} });
      await broker.stop();
    })()`;
    const printed = expect.stringMatching(/^TimeoutError\n.*still connected at stop/s);
    expect(await script(body)).toEqual({ exitCode: 0, printed });
  });

  test('can exit while an external client is connected', async () => {
    const body = `
      startBroker().then(({ port }) => {
        const socket = require('node:net').connect(port, '127.0.0.1');
        socket.once('connect', () => { socket.unref(); console.log('connected'); });
      });`;
    expect(await script(body)).toEqual({ exitCode: 0, printed: 'connected\n' });
  });

  test('prints log lines to standard error only if logLevel is set', async () => {
    const { printed } = await script(`startBroker({ logLevel: 'info' }).then((b) => b.stop())`);
    expect(printed).toMatch(/"event":"broker registered"/);
  });
});
