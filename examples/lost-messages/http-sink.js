const { once } = require('node:events');
const { createServer } = require('node:http');
const { json } = require('node:stream/consumers');

/** Starts a fake of an API to which the service posts deposits. Give the service its `url`. */
exports.startHttpSink = async () => {
  const bookings = [];
  let unblocked;
  let isFailing = false;

  async function book(deposit, key) {
    if (!Number.isInteger(deposit.id)) throw new Error('The id must be an integer.');
    await unblocked;
    if (isFailing) return 503;
    const isRepeated = key !== undefined && bookings.some((booking) => booking.key === key);
    if (!isRepeated) bookings.push({ id: deposit.id, key });
    return 204;
  }

  const server = createServer(async (request, response) => {
    try {
      const status = await book(await json(request), request.headers['idempotency-key']);
      response.writeHead(status).end();
    } catch (error) {
      response.writeHead(400).end(error.message);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const sink = {
    count: (id) => bookings.filter((booking) => booking.id === id).length,
    block() {
      let unblock;
      unblocked = new Promise((resolve) => {
        unblock = resolve;
      });
      return unblock;
    },
    fail() {
      isFailing = true;
      return () => {
        isFailing = false;
      };
    },
  };
  const url = `http://127.0.0.1:${server.address().port}`;
  return { sink, url, stop: () => server.close().closeAllConnections() };
};
