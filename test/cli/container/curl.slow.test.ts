/** The small `curl` of the image. The expected output and exit codes are those of curl 7.88. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { run } from '../../../compat-tests/support/process';

const CURL = join(__dirname, '../../../image/scripts/curl.js');

let failuresLeft = 1;
const server = createServer(async (request, response) => {
  const { url, method, headers } = request;
  if (url === '/hang') return;
  if (url === '/missing') response.statusCode = 404;
  if (url === '/moved') response.writeHead(302, { location: '/' });
  if (url === '/busy' && failuresLeft-- > 0) response.statusCode = 503;
  const words = [method, url, headers['content-type'], headers.authorization, await text(request)];
  response.end(words.filter(Boolean).join(' '));
});
beforeAll(() => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve)));
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

function curl(line: string) {
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = line.replace('HOST', host).split(' ');
  return run(process.execPath, [CURL, ...args], { input: 'a\nb' });
}

test.each([
  ['-f HOST/ready', 0, 'GET /ready'],
  ['http://HOST/missing', 0, 'GET /missing'],
  ['-sf HOST/missing', 22, ''],
  [`-fail --silent --insecure -o ${devNull} HOST/missing`, 22, ''],
  ['-sf -w %{http_code} HOST/missing', 22, '404'],
  ['-s -w %{http_code}\\n 127.0.0.1:1', 7, '000\n'],
  ['-s -m 0.1 HOST/hang', 28, ''],
  ['-s HOST/moved', 0, 'GET /moved'],
  ['-sL -d a=1 HOST/moved', 0, 'GET /'],
  ['-sf --retry 1 HOST/busy', 0, 'GET /busy'],
  ['-s -d a=1 -d @- HOST', 0, 'POST / application/x-www-form-urlencoded a=1&ab'],
  ['-s -XPUT -H Content-Type:x/y --data-binary @- -u a:b HOST', 0, 'PUT / x/y Basic YTpi a\nb'],
])('curl %s exits with %d', async (line, exitCode, stdout) => {
  expect(await curl(line)).toMatchObject({ exitCode, stdout });
});

test('-i prints the status line and the headers', async () => {
  expect((await curl('-i HOST')).stdout).toMatch(/^HTTP\/1.1 200 OK\r\nDate: .*\r\n\r\nGET \/$/s);
});

test('an option that it lacks is named', async () => {
  const stderr = expect.stringContaining("Unknown option '--proxy'");
  expect(await curl('--proxy x HOST')).toMatchObject({ exitCode: 2, stderr });
});
