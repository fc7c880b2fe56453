/** The table `ledger` as a sink. `db` is a Pool of pg. */
exports.postgresSink = (db) => ({
  count: async (id) => (await db.query('SELECT * FROM ledger WHERE deposit = $1', [id])).rowCount,
  async block() {
    const connection = await db.connect();
    await connection.query('BEGIN; LOCK TABLE ledger IN EXCLUSIVE MODE');
    return () => connection.query('COMMIT').finally(() => connection.release());
  },
  async fail() {
    await db.query(`
      CREATE OR REPLACE FUNCTION outage() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN RAISE disk_full; END';
      CREATE TRIGGER outage BEFORE INSERT OR UPDATE OR DELETE ON ledger
        EXECUTE FUNCTION outage()`);
    return () => db.query('DROP FUNCTION outage CASCADE');
  },
});
