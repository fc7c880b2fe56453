import type { MetadataImage } from '../../src/metadata/image/image';
import { imageOf, partition, topic } from '../metadata/record-builders';
import { FailureBudget } from './world/failure-budget';

/** A fake broker. The test sets when it dies, when it is back, and what its image contains. */
class Broker {
  readonly machine: { proc: object | undefined } = { proc: {} };
  isUp = true;

  constructor(
    readonly id: number,
    readonly shown: { image: MetadataImage },
  ) {}

  get internals(): { image(): MetadataImage } | undefined {
    return this.isUp ? { image: () => this.shown.image } : undefined;
  }

  die(): void {
    this.machine.proc = undefined;
    this.isUp = false;
  }

  boot(): void {
    this.machine.proc = {};
  }

  comeUp(): void {
    if (this.machine.proc === undefined) this.boot();
    this.isUp = true;
  }
}

const REPLICAS = [1, 2, 3];
const image = (isr: readonly number[]): MetadataImage =>
  imageOf([topic('one', 1), topic('two', 2), partition(1, 0, REPLICAS), inSync(isr)]);
const inSync = (isr: readonly number[]) => partition(2, 0, REPLICAS, { isr });
const ALL = image(REPLICAS);

/** Three brokers, of which one may be down, and a controller. */
function cluster() {
  const shown = { image: ALL };
  const [one, two, three, controller] = [1, 2, 3, 4].map((id) => new Broker(id, shown)) as [
    Broker,
    Broker,
    Broker,
    Broker,
  ];
  return { shown, one, two, three, controller, rule: new FailureBudget([one, two, three], 1) };
}

test('after a broker went down, no other may go down until all replicas are in sync again', () => {
  const { shown, one, two, three, rule } = cluster();
  expect(rule.allowsCrash(one)).toBe(true);
  one.die();
  expect(rule.allowsCrash(two)).toBe(false);
  one.comeUp();
  shown.image = image([2, 3]);
  expect(rule.allowsCrash(two)).toBe(false);
  shown.image = ALL;
  expect(rule.allowsCrash(two)).toBe(true);
  expect(rule.allowsCrash(three)).toBe(false);
});

test('the broker that went down may go down again at any time, even while it starts', () => {
  const { shown, one, two, rule } = cluster();
  expect(rule.allowsCrash(one)).toBe(true);
  one.die();
  one.boot();
  shown.image = image([2, 3]);
  expect(rule.allowsCrash(one)).toBe(true);
  one.comeUp();
  expect(rule.allowsCrash(one)).toBe(true);
  expect(rule.allowsCrash(two)).toBe(false);
});

test('a broker that will crash later counts as down until its process ends', () => {
  const { one, two, rule } = cluster();
  expect(rule.allowsCrash(one)).toBe(true);
  expect(rule.allowsCrash(two)).toBe(false);
  one.die();
  one.comeUp();
  expect(rule.allowsCrash(two)).toBe(true);
});

test('if replicas lag without a crash, one broker may go down, and then no other', () => {
  const { shown, one, two, three, rule } = cluster();
  shown.image = image([1]);
  expect(rule.allowsCrash(one)).toBe(true);
  expect([rule.allowsCrash(two), rule.allowsCrash(three)]).toEqual([false, false]);
});

test('the newest image counts, not that of a lagging node', () => {
  const { one, two, rule } = cluster();
  expect(rule.allowsCrash(one)).toBe(true);
  one.die();
  one.comeUp();
  const newer = imageOf([partition(2, 1, REPLICAS, { isr: [2, 3] })], ALL);
  Object.assign(two, { shown: { image: newer } });
  expect(rule.allowsCrash(two)).toBe(false);
});

test('a stopped node cannot go down, and a controller always can', () => {
  const { one, two, controller, rule } = cluster();
  expect([
    rule.allowsCrash(controller),
    rule.allowsCrash(one),
    rule.allowsCrash(controller),
  ]).toEqual([true, true, true]);
  one.die();
  controller.die();
  expect([rule.allowsCrash(one), rule.allowsCrash(controller), rule.allowsCrash(two)]).toEqual([
    false,
    false,
    false,
  ]);
});
