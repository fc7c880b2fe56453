/** The console of a broker with a small heap, whose registry has large schemas. */
import { Server } from '../../../compat-tests/support/process';
import { COMMAND, ENV } from '../../cli/command';

const TOKEN = 'a-token-for-the-console';
const headers = { 'content-type': 'application/json', authorization: `Bearer ${TOKEN}` };

let server: Server;
let urls: { registryUrl: string; httpUrl: string };

beforeEach(async () => {
  const ports = ['--port=0', '--registry-port=0', '--http-port=0'];
  const options = ['--memory', '--json', '--console', `--set=ottla.console.token=${TOKEN}`];
  const command = ['--max-old-space-size=128', COMMAND, 'start', ...ports, ...options];
  server = new Server(process.execPath, command, ENV);
  await server.until(/^\{"ready":true.*\}$/m);
  urls = JSON.parse(server.stdout);
});
afterEach(() => server.stop('SIGKILL'));

async function register(name: string, doc: string, references: object[] = []) {
  const schema = JSON.stringify({ type: 'record', name, doc, fields: [] });
  const request = { method: 'POST', headers, body: JSON.stringify({ schema, references }) };
  const response = await fetch(`${urls.registryUrl}/subjects/${name}/versions`, request);
  expect(response.status).toBe(200);
}

test('requests that wait for a worker share the large schemas that they need', async () => {
  const names = ['A', 'B'];
  for (const name of names) await register(name, `€${'x'.repeat(1_000_000)}`);
  const references = names.map((name) => ({ name, subject: name, version: 1 }));
  await register('Root', '', references);
  const sample = async () =>
    (await fetch(`${urls.httpUrl}/api/schemas/sample?subject=Root`, { headers })).json();
  const samples = await Promise.all(Array.from({ length: 48 }, sample));
  expect(samples).toEqual(new Array(48).fill({ json: '{}' }));
});
