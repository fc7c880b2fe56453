/** The collection `ledger` as a sink. `db` is a Db of a client that the service does not use. */
exports.mongodbSink = (db) => ({
  count: (id) => db.collection('ledger').countDocuments({ deposit: id }),
  async block() {
    await db.admin().command({ fsync: 1, lock: true });
    return () => db.admin().command({ fsyncUnlock: 1 });
  },
  async fail() {
    const data = {
      namespace: `${db.databaseName}.ledger`,
      failCommands: ['insert', 'update', 'delete', 'findAndModify'],
      errorCode: 14031, // OutOfDiskSpace
    };
    await db.admin().command({ configureFailPoint: 'failCommand', mode: 'alwaysOn', data });
    return () => db.admin().command({ configureFailPoint: 'failCommand', mode: 'off' });
  },
});
