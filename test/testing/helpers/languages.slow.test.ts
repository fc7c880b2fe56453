/** The control port formats the names and durations in an error for the caller's language. */
import { type RunningBroker, startBroker } from '../../../src';
import { LANGUAGES } from '../../../src/base/language';

let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({ control: true, topics: ['orders'], waitTimeout: 60_000 });
});
afterEach(() => broker.reset());
afterAll(() => broker.stop());

async function post(language: string | undefined, method: string, fields: object = {}) {
  const headers = new Headers({ Authorization: `Bearer ${broker.controlToken}` });
  if (language !== undefined) headers.set('Ottla-Language', language);
  const body = JSON.stringify(fields);
  const response = await fetch(`${broker.controlUrl}/${method}`, { method: 'POST', headers, body });
  const result = (await response.json()) as { error?: string } | null;
  return { status: response.status, error: result?.error };
}

test('each of several concurrent requests gets its own language', async () => {
  const fields = { group: 'billing', members: 2, timeout: 50 };
  const responses = await Promise.all(
    [undefined, 'node', 'python', 'java'].map((language) => post(language, 'waitForGroup', fields)),
  );
  expect(responses.map(({ error }) => error?.split(': group billing')[0])).toEqual([
    "waitForGroup('billing', { members: 2 }) timed out after 50 ms",
    "waitForGroup('billing', { members: 2 }) timed out after 50 ms",
    "wait_for_group('billing', members=2) timed out after 0.05 s",
    "waitForGroup('billing', 2) timed out after 50 ms",
  ]);
});

test.each(['go', '', 'constructor'])("the language '%s' is refused first", async (language) => {
  const fields = { topic: 'orders', messages: [{ value: 'a' }] };
  expect(await post(language, 'produce', fields)).toEqual({
    status: 400,
    error: `The header Ottla-Language must be one of node, python, java, not '${language}'.`,
  });
  expect(await broker.messages('orders')).toEqual([]);
});

test.each([
  ['waitForIdle', { ignoreGroups: [1] }, 'wait_for_idle: ignore_groups must be'],
  ['messages', { topic: 'orders', from: { 0: -1 } }, 'messages: from_offsets must be'],
  ['inject', { api: 'Produce' }, 'latency, lose_response'],
  ['moveLeader', { topic: 'orders', partition: 7 }, "move_leader('orders', 7): there is no"],
  ['createTopics', { topics: ['orders'] }, 'the option if_not_exists'],
  ['startCheck', { guarantee: 'at-least-once' }, 'check_guarantee: group must be'],
  [
    'startCheck',
    { group: 'billing', guarantee: 'at-least-once', outputs: ['orders'], timeout: 10 },
    "inconclusive: check_guarantee('billing') timed out after 0.01 s",
  ],
])('an error of %s has the names of Python', async (method, fields, expected) => {
  expect((await post('python', method, fields)).error).toContain(expected);
});

test.each([
  ['node', 'pass this call the option allowNoInput'],
  ['python', 'pass this call the option allow_no_input'],
  ['java', 'pass this call new Idle().allowNoInput()'],
])('the last state of a wait is formatted for %s', async (language, expected) => {
  await broker.produce('orders', [{ value: 'a' }]);
  expect((await post(language, 'waitForIdle', { timeout: 50 })).error).toContain(expected);
});

test('Python sees a fault as its keyword arguments', async () => {
  await broker.inject({ clientId: 'clientId', latency: 1500, times: 2 });
  await broker.inject({ loseResponse: true });
  await broker.hold({ api: 'Produce' });
  const { error } = await post('python', 'checkFaults');
  expect(error).toContain("The fault (client_id='clientId', latency=1.5, times=2) never hit");
  expect(error).toContain('The fault (lose_response=True) never hit');
  expect(error).toContain("The hold (api='Produce') never hit");
});

describe.each([...LANGUAGES.keys()])('an error for %s', (language) => {
  const text = 'call waitForIdle() with the option ignoreGroups after 50 ms';

  test('keeps topics, keys and values', async () => {
    await broker.produce('waitForIdle', [{ key: text, value: text }]);
    const { error } = await post(language, 'expectMessages', { topic: 'waitForIdle', count: 0 });
    expect(error).toContain(`waitForIdle-0: key '${text}', value '${text}'`);
  });

  test('keeps the name of a group, with or without quotes', async () => {
    const { error } = await post(language, 'waitForGroup', { group: text, timeout: 0 });
    expect(error).toContain(`('${text}') timed out`);
    expect(error).toContain(`group ${text} does not exist`);
  });

  test('keeps an invalid argument, and a call that the client has formatted', async () => {
    const { error } = await post(language, 'prepareAssertion', { call: text, groups: text });
    expect(error).toContain(`${text}: `);
    expect(error).toContain(`not '${text}'.`);
  });
});
