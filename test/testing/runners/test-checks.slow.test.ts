/** What a preset checks at the end of a test or a file. */
import type { Sandbox } from '../../cli/command';
import { NODE, newProject, runIn } from './project';

/** Sends one order to a service that writes an invoice for it, and calls `check` meanwhile. */
const SERVICE = `
  const { Kafka } = require('kafkajs');
  exports.withOrder = async (broker, check) => {
    await broker.createTopics(['orders', 'invoices']);
    const kafka = new Kafka({ brokers: broker.brokers, logLevel: 0 });
    const consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 50, maxWaitTimeInMs: 50 });
    const producer = kafka.producer();
    await producer.connect();
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({
      eachMessage: () => producer.send({ topic: 'invoices', messages: [{ value: 'a' }] }),
    });
    await broker.produce('orders', [{ value: 'a' }]);
    await check().finally(() => Promise.all([consumer.disconnect(), producer.disconnect()]));
  };
`;

let place: Sandbox;
beforeEach(() => {
  place = newProject();
  place.write('service.cjs', SERVICE);
});
afterEach(() => place.end());

async function outcome(command: readonly string[]) {
  const env = { OTTLA_WAIT_TIMEOUT: '30000' };
  const { exitCode, stdout, stderr } = await runIn(place, command, env);
  return { exitCode, output: stdout + stderr };
}

describe('node:test', () => {
  test('fails only the test in which redeliver() repeats nothing', async () => {
    const script = `
      const { withOrder } = require('./service.cjs');
      const options = { resetBeforeEach: { deleteTopics: true } };
      const starting = require('ottla/node-test').useBroker(options);
      const redeliverAfter = (name, prepare) => require('node:test').test(name, async () => {
        const broker = await starting;
        await withOrder(broker, async () => {
          await broker.waitForIdle('billing');
          await prepare(broker);
          await broker.redeliver('billing');
        });
      });
      redeliverAfter('own record', () => {});
      redeliverAfter('record of an earlier test', (broker) => broker[Symbol.for('ottla.plumbing')].startTest());
    `;
    const { output } = await outcome([NODE, '--test-reporter=tap', '-e', script]);
    expect(output).toMatch(
      /^ok 1 - own record.*^not ok 2 .*no record was redelivered to billing/ms,
    );
  });

  test("fails a file that has an unused fault, and still runs the user's hook", async () => {
    place.write(
      'idle.test.mjs',
      `import { after, test } from 'node:test';
      import { useBroker } from 'ottla/node-test';
      const broker = await useBroker();
      await broker.inject({ latency: 1 });
      after(() => console.log('The service has stopped.'));
      test('idle', () => {});`,
    );
    const { exitCode, output } = await outcome([NODE, '--test']);
    expect(output).toContain('never hit a request');
    expect(output).toContain('The service has stopped.');
    expect(exitCode).toBe(1);
  });
});
