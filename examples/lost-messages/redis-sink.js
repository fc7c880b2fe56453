/** The keys `balance:ID` as a sink. `redis` is an ioredis client that the service does not use. */
exports.redisSink = (redis) => ({
  // The test deposits 1 cent for each id, so the balance is the number of effects.
  count: async (id) => Number(await redis.get(`balance:${id}`)),
  async block() {
    await redis.client('PAUSE', 180_000, 'WRITE');
    return () => redis.client('UNPAUSE');
  },
  async fail() {
    // The service can still read all keys, and write its deduplication marks, `seen:ID`.
    await redis.acl('SETUSER', 'default', 'resetkeys', '%R~*', '~seen:*');
    return () => redis.acl('SETUSER', 'default', 'resetkeys', 'allkeys');
  },
});
