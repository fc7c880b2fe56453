import { deferred } from '../../src/base/deferred';
import { Mutex } from '../../src/base/mutex';

test('a task starts when the one before it has ended, even with an error', async () => {
  const mutex = new Mutex();
  const [started, end] = [deferred<void>(), deferred<void>()];
  const events: string[] = [];
  const first = mutex.run(() => {
    started.resolve();
    return end.promise;
  });
  const second = mutex.run(async () => events.push('second starts'));
  await started.promise;
  expect(mutex.isLocked).toBe(true);
  events.push('first fails');
  end.reject(new Error('failed'));
  await expect(first).rejects.toThrow('failed');
  await second;
  expect(events).toEqual(['first fails', 'second starts']);
  expect(mutex.isLocked).toBe(false);
});
