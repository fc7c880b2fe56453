/** Tests that a user would write for the invoicer service, and the flaws that each must detect. */
import { deepStrictEqual } from 'node:assert/strict';
import { expect } from 'expect';
import { type BrokerMatchers, matchers } from '../../../src/testing/runners/matchers';
import type { Invoicer, Target } from './invoicer';

expect.extend(matchers as never);
const expectOf = (broker: Target) =>
  expect(broker) as unknown as BrokerMatchers & { readonly not: BrokerMatchers };

interface Wait {
  readonly timeout: number;
}

/**
 * The matchers name their group, because broken services share the broker. `messages()` and
 * `requests()` never wait, so their tests first wait until the service has handled the orders.
 */
export const USER_TESTS = {
  waitForMessages: ({ broker, name }, wait) => broker.waitForMessages(`${name}.invoices`, 3, wait),
  'waitForMessages with where': ({ broker, name }, wait) =>
    broker.waitForMessages(`${name}.invoices`, 1, { ...wait, where: { value: { total: 6 } } }),
  'messages with a RegExp': (service) => expectNoInvoice(service, { value: /4111/ }),
  'messages with an object': (service) =>
    expectNoInvoice(service, { value: { card: '4111-1111' } }),
  'messages with a function': (service) =>
    expectNoInvoice(service, ({ value }) => String(value).includes('card')),
  'messages with a matcher': (service) =>
    expectNoInvoice(service, { value: expect.objectContaining({ card: expect.any(String) }) }),
  toHaveMessage: ({ broker, name }, wait) =>
    expectOf(broker).toHaveMessage(`${name}.invoices`, { value: { total: 6 } }, wait),
  'not.toHaveMessage': ({ broker, name }, wait) => {
    const options = { ...wait, during: Math.min(wait.timeout, 500), groups: [name] };
    return expectOf(broker).not.toHaveMessage(`${name}.audit`, {}, options);
  },
  toHaveMessageCount: ({ broker, name }, wait) =>
    expectOf(broker).toHaveMessageCount(`${name}.invoices`, 3, {}, { ...wait, groups: [name] }),
  async requests(service) {
    const { broker, name } = service;
    await service.untilHandled();
    deepStrictEqual(await broker.requests({ api: 'Produce', topic: `${name}.audit` }), []);
  },
  waitForGroup: ({ broker, name }, wait) => broker.waitForGroup(name, wait),
  waitForIdle: ({ broker, name }, wait) => broker.waitForIdle(name, wait),
} satisfies Record<string, (service: Invoicer, wait: Wait) => Promise<unknown>>;

export type UserTest = keyof typeof USER_TESTS;

type Where = NonNullable<NonNullable<Parameters<Invoicer['broker']['messages']>[1]>['where']>;

async function expectNoInvoice(service: Invoicer, where: Where): Promise<void> {
  await service.untilHandled();
  deepStrictEqual(await service.broker.messages(`${service.name}.invoices`, { where }), []);
}

export interface Flaw {
  readonly name: string;
  /** Breaks a service, sends it orders, and resolves when the flaw has taken effect. */
  trigger(service: Invoicer): Promise<void>;
  readonly mustFail: readonly UserTest[];
}

const handlerFlaw = (
  name: Parameters<Invoicer['injectBug']>[0],
  ...mustFail: UserTest[]
): Flaw => ({
  name,
  mustFail,
  async trigger(service) {
    await service.injectBug(name);
    await service.order();
    await (name === 'hangs' ? service.untilHanging() : service.untilHandled());
  },
});

export const FLAWS: readonly Flaw[] = [
  handlerFlaw('drops', 'waitForMessages', 'toHaveMessage', 'toHaveMessageCount'),
  handlerFlaw('repeats', 'toHaveMessageCount'),
  handlerFlaw('miscalculates', 'waitForMessages with where', 'toHaveMessage'),
  handlerFlaw('aborts', 'waitForMessages', 'waitForMessages with where', 'toHaveMessage'),
  handlerFlaw(
    'leaks',
    'messages with a RegExp',
    'messages with an object',
    'messages with a function',
    'messages with a matcher',
    'not.toHaveMessage',
    'requests',
  ),
  handlerFlaw('hangs', 'waitForMessages', 'waitForIdle', 'not.toHaveMessage'),
  {
    name: 'never-reads',
    mustFail: ['waitForMessages', 'waitForIdle', 'not.toHaveMessage'],
    async trigger(service) {
      await service.stop();
      await service.injectBug('never-reads');
      await service.startWithoutWaiting();
      await service.order();
    },
  },
  {
    name: 'stops',
    mustFail: ['waitForMessages', 'waitForGroup', 'waitForIdle', 'not.toHaveMessage'],
    async trigger(service) {
      await service.stop();
      await service.order();
    },
  },
  {
    name: 'joins-another-group',
    mustFail: ['waitForGroup', 'waitForIdle'],
    async trigger(service) {
      await service.stop();
      await service.start(`${service.name}-typo`);
      await service.order();
      await service.untilHandled();
    },
  },
  {
    // It skips the first orders. Then it commits an offset beyond them, so Kafka's lag is 0.
    name: 'starts-late',
    mustFail: ['waitForIdle', 'not.toHaveMessage'],
    async trigger(service) {
      await service.stop();
      await service.order();
      await service.start();
      await service.order();
      await service.untilHandled();
    },
  },
];
