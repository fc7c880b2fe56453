/** Attempts to reach a host whose name takes long to fail must not fill Node's thread pool. */
import dns from 'node:dns';
import { sharedLookup } from '../../../src/platform/network/host-names';

test('connections share a lookup while it is in progress, and never an old result', () => {
  const pending: ((error: null, address: string) => void)[] = [];
  const start = (_host: string, _options: object, done: (typeof pending)[0]) => pending.push(done);
  const spy = jest.spyOn(dns, 'lookup').mockImplementation(start as never);
  const results: unknown[] = [];
  const find = (host: string) => sharedLookup(host, {}, (_error, found) => results.push(found));
  for (const host of ['a', 'a', 'b']) find(host);
  expect(pending).toHaveLength(2);
  pending[0]?.(null, '10.0.0.1');
  find('a');
  spy.mockRestore();
  pending[2]?.(null, '10.0.0.2');
  expect(results).toEqual(['10.0.0.1', '10.0.0.1', '10.0.0.2']);
});
