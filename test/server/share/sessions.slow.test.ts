/** The limit for the partitions of all share sessions together. */
import { SessionClients } from './session-clients';

test('sessions that hold all partitions make room for a smaller one, but not for an equal', () => {
  const clients = new SessionClients();
  clients.fetch('anonymous 1', 10);
  clients.fetch('anonymous 2', 249_990);
  clients.fetch('anonymous 3', 250_000);
  clients.fetch('anonymous 4', 10);
  expect(clients.counts(...[1, 2, 3, 4].map((id) => `anonymous ${id}`))).toEqual([1, 1, 0, 1]);
  expect(() => clients.fetch('anonymous 3', 250_000)).toThrow('too many partitions');
});
