import { COSTLIEST } from '../../bench/hostile/attacks';
import { hostileRequests } from '../support/hostile-requests';

test('the fuzzer still has each kind of request that the benchmark selects by name', () => {
  const names = hostileRequests().map(({ name }) => name);
  expect(COSTLIEST.filter((pattern) => !names.some((name) => pattern.test(name)))).toEqual([]);
});
