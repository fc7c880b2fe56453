// The web server under test.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { placeOrder } from '../app.cjs';

const server = createServer(async (request, response) => {
  await placeOrder(await text(request));
  response.end();
});
server.listen(0, '127.0.0.1', () => {
  console.log(`listening on http://127.0.0.1:${server.address().port}`);
});
