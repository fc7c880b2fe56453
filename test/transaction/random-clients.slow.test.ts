/** Transactions stay atomic when requests are delayed, repeated or lost, and when clients crash. */
import { searchTransactions, TRANSACTION_SEARCHES } from '../simulation/transaction-search';

/** `npm run simulate -- --ci` runs many more. */
const SEEDS = 12;

test.each(TRANSACTION_SEARCHES)('no transaction is lost or torn: $name', async ({ options }) => {
  const { found, committed } = await searchTransactions(options, SEEDS);
  expect(found).toBeUndefined();
  expect(committed).toBeGreaterThan(0);
});

test('late requests can split transactions of protocol version 1, and the search finds that', async () => {
  const [{ options }] = TRANSACTION_SEARCHES;
  const late = { ...options, clientVersion: 0, feature: 1 };
  // Starts near a seed that finds one, so that the search is short.
  expect((await searchTransactions(late, 1_000, 105)).found).toBeDefined();
});
