/** Random runs of transactional clients against the model of a transaction coordinator. */
import { seededRandom } from '../support/seeded-random';
import { type ModelOptions, TransactionModel } from '../support/transaction-model';

const STEPS = 300;
const SEEDS = 150;

/** Version 2 (KIP-890), in which late requests have no effect. */
const VERSION_2: ModelOptions = {
  partitions: 2,
  clients: ['a', 'a', 'b'],
  clientVersion: 2,
  feature: 2,
  hasLateRequests: true,
};
const VERSION_1 = { ...VERSION_2, clientVersion: 0, hasLateRequests: false };

interface TransactionSearch {
  readonly name: string;
  readonly options: ModelOptions;
  readonly seeds: number;
}

export const TRANSACTION_SEARCHES: readonly [TransactionSearch, ...TransactionSearch[]] = [
  { name: 'protocol version 2', options: VERSION_2, seeds: SEEDS },
  {
    name: 'producers that use up their epochs',
    options: { ...VERSION_2, epochsLeft: 3 },
    seeds: SEEDS,
  },
  ...[0, 1, 2].map((feature) => ({
    name: `protocol version 1, transaction.version=${feature}`,
    options: { ...VERSION_1, feature },
    seeds: SEEDS,
  })),
];

/**
 * Searches from seed `first` on. Returns the first seed with a violation, and the number of
 * committed transactions before it.
 */
export async function searchTransactions(options: ModelOptions, seeds: number, first = 0) {
  let committed = 0;
  for (let seed = first; seed < first + seeds; seed++) {
    const model = await run(options, seed);
    const problems = model.problems();
    if (problems.length > 0) return { found: { seed, problems }, committed };
    const transactions = model.clients.flatMap((client) => client.transactions);
    committed += transactions.filter(
      ({ outcome, acknowledged }) => outcome === 'committed' && acknowledged.length > 0,
    ).length;
  }
  return { found: undefined, committed };
}

async function run(options: ModelOptions, seed: number): Promise<TransactionModel> {
  const next = seededRandom(seed);
  const model = new TransactionModel(options);
  for (let step = 0; step < STEPS; step++) await model.step(next(1_000_000));
  await model.heal();
  return model;
}
