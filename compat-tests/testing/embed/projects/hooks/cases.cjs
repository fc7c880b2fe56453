// The same tests for each runner. A test must fail if its name ends with the text of an error, and
// only then. `concurrently` runs its tests two at a time, in their order.
const { equal, ok } = require('node:assert');

const SETUP_ERROR = 'fails with Produce them in beforeEach';

function createEvent() {
  const event = {};
  event.happened = new Promise((resolve) => Object.assign(event, { emit: resolve }));
  return event;
}

module.exports = (broker, runner) => {
  const { describe, test, concurrently, beforeAll, afterAll, beforeEach, afterEach } = runner;
  const produce = async () => void (await broker.produce('orders', [{ value: 'tea' }]));
  const hasMessages = async (count) => equal((await broker.messages('orders')).length, count);
  const startsClean = (name) => test(name, () => hasMessages(0).then(produce));
  const startSetup = async () => {
    if (runner.isNodeTest) await broker.reset();
    await hasMessages(0);
  };

  describe('a setup that produces', () => {
    beforeAll(produce);
    test(`its first test ${SETUP_ERROR}`, () => {});
    describe('nested', () => test(`its nested test ${SETUP_ERROR}`, () => {}));
    describe('nested with a setup that resets', () => {
      beforeAll(() => broker.reset());
      // Vitest fails the suite instead, and skips its tests.
      test(`its test ${runner.isVitest ? 'is skipped' : SETUP_ERROR}`, () => ok(false));
    });
    test(`its test after that reset ${SETUP_ERROR}`, () => {});
  });
  describe('hooks that run after a test or for each', () => {
    beforeAll(() => {});
    beforeEach(produce);
    afterEach(produce);
    afterAll(produce);
    test('finds the message of beforeEach', () => hasMessages(1));
    test('finds only its own', () => hasMessages(1));
  });
  // node:test cannot tell `after` from the `before` of a suite that follows at once.
  if (runner.isNodeTest) startsClean('a test after a teardown that has produced');
  describe('a setup after a teardown that has produced', () => {
    beforeAll(startSetup);
    startsClean('is not blamed for it');
  });
  describe('a later setup that produces', () => {
    beforeAll(produce);
    test(`the test after other tests ${SETUP_ERROR}`, () => {});
  });
  describe('a setup with a snapshot', () => {
    let snapshot;
    beforeAll(async () => {
      await startSetup();
      await produce();
      snapshot = await broker.snapshot();
    });
    beforeEach(() => broker.restore(snapshot));
    test('finds the restored message', () => hasMessages(1));
    describe('an inner setup with two hooks', () => {
      beforeAll(() => startSetup().then(() => broker.restore(snapshot)));
      // biome-ignore lint/suspicious/noDuplicateTestHooks: No reset may come between the two.
      beforeAll(() => hasMessages(1));
      test('has one reset, before the first hook', () => {});
    });
  });
  describe('a setup with a reset', () => {
    beforeAll(() => produce().then(() => broker.reset()));
    startsClean('needs no message');
  });

  const [firstHasProduced, thirdHasStarted] = [createEvent(), createEvent()];
  concurrently('tests that overlap', {
    async 'keeps its message while a later test starts'() {
      await produce().finally(firstHasProduced.emit);
      await thirdHasStarted.happened;
      await hasMessages(1);
    },
    async 'starts after the same reset'() {
      await firstHasProduced.happened;
      await hasMessages(1);
    },
    'starts while the first one runs': async () => thirdHasStarted.emit(),
  });
  describe('after concurrent tests', () => startsClean('the resets continue'));

  concurrently('concurrent tests that end badly', {
    'one that throws fails with broken': () => produce().then(() => ok(false, 'broken')),
    'one that hangs fails with Error': () => new Promise(() => {}),
  });
  describe('tests that end badly', () => {
    startsClean('the resets continue after a timeout');
    test('skips itself', (...args) => produce().then(() => args[0]?.skip()));
    startsClean('the resets continue after a skip');
    test('skips itself before a suite', (...args) => Promise.resolve(args[0]?.skip()));
    describe('a setup that produces after a skip', () => {
      beforeAll(produce);
      test(`the test after a skip ${SETUP_ERROR}`, () => {});
    });
    test('an unused fault fails with never hit', async () =>
      void (await broker.inject({ latency: 1 })));
    describe('a teardown that throws', () => {
      afterEach(() => ok(false, 'broken'));
      test('its test fails with broken', produce);
    });
    describe('finally', () => startsClean('the resets continue after a failed hook'));
  });
  return { produce, hasMessages, SETUP_ERROR };
};
