/**
 * Seeded sequences against kafkajs. compat-tests/testing/reset/random.ts has them for other
 * clients.
 */
import { runRandomResets, type Service } from '../../support/random-resets';
import { sampleVariants } from '../../support/variants';
import { consumerOf, LONG_TIMEOUT, oneBroker, type Target, threeBrokers } from './support';

async function serviceOf(
  target: Target,
  fromBeginning: boolean,
  autoCommit: boolean,
  size: number,
) {
  const members = await Promise.all(
    Array.from({ length: size }, () => consumerOf(target, { fromBeginning, autoCommit })),
  );
  await target.waitForGroup('g', { members: size, ...LONG_TIMEOUT });
  const seen = () => members.flatMap(({ received }) => received);
  const commit = async () => void (await Promise.all(members.map((one) => one.commit())));
  return (autoCommit ? { seen } : { seen, commit }) satisfies Service;
}

const ON_ONE_NODE = [
  { nodes: 1, members: 1, fromBeginning: false, autoCommit: true },
  { nodes: 1, members: 2, fromBeginning: true, autoCommit: false },
  { nodes: 1, members: 1, fromBeginning: false, autoCommit: false },
];

test.each([
  ...sampleVariants(ON_ONE_NODE, 1),
  { nodes: 3, members: 2, fromBeginning: false, autoCommit: true },
])('the handlers have seen every record whenever waitForIdle resolves: %j', async (variant) => {
  const start = variant.nodes === 1 ? oneBroker : threeBrokers;
  const target = await start({ topics: [{ topic: 't', partitions: 3 }], resetQuietPeriod: 0 });
  const service = await serviceOf(
    target,
    variant.fromBeginning,
    variant.autoCommit,
    variant.members,
  );
  await runRandomResets(target, service, `${process.env.SEED ?? 1} ${JSON.stringify(variant)}`, 40);
});
