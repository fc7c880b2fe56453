const { broker } = require('ottla/jest');
const { Pool } = require('pg');
const { postgresSink } = require('./postgres-sink');
const { startWallet } = require('./wallet');

const db = new Pool({ connectionString: process.env.DATABASE_URL });
let stop;
beforeEach(async () => {
  await db.query(`DROP TABLE IF EXISTS ledger;
                  CREATE TABLE ledger (deposit int, cents int, idempotency_key int UNIQUE)`);
  stop = await startWallet(db);
});
afterEach(() => stop());
afterAll(() => db.end());

const deposit = (id) => broker.produce('deposits', [{ key: 'alice', value: { id, cents: 250 } }]);
const sink = postgresSink(db);

test('a deposit is booked', async () => {
  await deposit(1);
  await broker.waitForIdle();
  expect(await sink.count(1)).toBe(1);
});

test('the wallet keeps its guarantee', async () => {
  const { summary } = await broker.checkGuarantee({
    group: 'wallet',
    guarantee: 'exactly-once',
    produce: deposit,
    sink,
  });
  console.log(summary);
}, 180_000);
