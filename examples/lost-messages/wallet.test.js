const { broker } = require('ottla/jest');
const { Pool } = require('pg');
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
const count = async (id) =>
  (await db.query('SELECT * FROM ledger WHERE deposit = $1', [id])).rowCount;

test('a deposit is booked', async () => {
  await deposit(1);
  await broker.waitForIdle();
  expect(await count(1)).toBe(1);
});

test('the wallet keeps its guarantee', async () => {
  const { summary } = await broker.checkGuarantee({
    group: 'wallet',
    guarantee: 'exactly-once',
    produce: deposit,
    sink: {
      count,
      async block() {
        const connection = await db.connect();
        await connection.query('BEGIN; LOCK TABLE ledger IN EXCLUSIVE MODE');
        return () => connection.query('COMMIT').finally(() => connection.release());
      },
      async fail() {
        await db.query('ALTER TABLE ledger ADD CONSTRAINT outage CHECK (false) NOT VALID');
        return () => db.query('ALTER TABLE ledger DROP CONSTRAINT outage');
      },
    },
  });
  console.log(summary);
}, 180_000);
