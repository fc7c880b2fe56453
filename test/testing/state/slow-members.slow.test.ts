/** Resets with members that take long to join again, or never do. */
import { Kafka, logLevel } from 'kafkajs';
import { eventually } from '../../support/eventually';
import { atEnd, consumerOf, messages, oneBroker, PATIENT } from './support';

const LATEST = { fromBeginning: false };
const ONCE = { timeout: 0 };

test('a consumer with default settings survives the reset of a strict broker', async () => {
  const broker = await oneBroker({ strict: true });
  const consumer = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING }).consumer({
    groupId: 'g',
  });
  atEnd(() => consumer.disconnect());
  const received: string[] = [];
  await consumer.subscribe({ topic: 't' });
  await consumer.run({
    eachMessage: async ({ message }) => void received.push(`${message.value}`),
  });
  await broker.reset();
  await broker.produce('t', messages('a'));
  await broker.waitForLag('g', 0, PATIENT);
  expect(received).toEqual(['a']);
});

test('a paused member gets the new records when it resumes', async () => {
  const broker = await oneBroker();
  const { consumer, received } = await consumerOf(broker, LATEST);
  consumer.pause([{ topic: 't' }]);
  await broker.reset();
  await broker.produce('t', messages('a'));
  await expect(broker.waitForLag('g', 0, ONCE)).rejects.toThrow('not fetched yet');
  consumer.resume([{ topic: 't' }]);
  await broker.waitForLag('g', 0, PATIENT);
  expect(received).toEqual(['a']);
});

test('a reset names a stuck member once, and the member still gets every new record', async () => {
  const broker = await oneBroker();
  let unblock = (): void => undefined;
  const blocked = new Promise<void>((resolve) => {
    unblock = resolve;
  });
  const { received } = await consumerOf(broker, { ...LATEST, handler: () => blocked });
  atEnd(unblock);
  await broker.waitForLag('g', 0, PATIENT);
  await broker.produce('t', messages('a'));
  await eventually(() => received.length === 1);
  const printed = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  atEnd(() => printed.mockRestore());
  await broker.reset();
  await broker.reset();
  expect(printed.mock.calls).toEqual([[expect.stringMatching(/"kafkajs" of group "g".*stuck/)]]);
  await broker.produce('t', messages(...'bc'));
  await expect(broker.waitForLag('g', 0, ONCE)).rejects.toThrow('does not exist');
  unblock();
  await broker.waitForLag('g', 0, PATIENT);
  expect(received).toEqual([...'abc']);
});
