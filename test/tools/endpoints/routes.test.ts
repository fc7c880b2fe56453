/** Walks through all routes of the HTTP port. They come from the code, so new ones are included. */
import { type RunningBroker, startBroker } from '../../../src';
import { nodePlatform } from '../../../src/platform/node';
import { openHttpPort } from '../../../src/tools/endpoints/port';
import type { Route } from '../../../src/tools/http/types';
import { bearer, sendRequest } from './requests';

const HEALTH = ['/livez', '/healthz', '/readyz'];
const METRICS_TOKEN = 'only-for-metrics';
const NAMES = ['topic', 'group', 'clientId', 'transactionalId', 'name', 'search'];
const NUMBERS = ['partition', 'offset', 'node', 'nodeId', 'limit'];

type Target = Pick<Route, 'method' | 'path'>;
let routes: Target[];
let broker: RunningBroker;

beforeAll(async () => {
  const properties = new Map();
  const port = await openHttpPort({
    platform: nodePlatform(),
    properties,
    getNode: () => undefined,
  });
  await port.close();
  routes = port.mounts.flatMap(({ prefix, routes }) =>
    routes.map(({ method, path }) => ({ method, path: prefix + path })),
  );
  broker = await startBroker({
    console: true,
    control: true,
    topics: ['orders'],
    settings: { 'ottla.metrics.token': METRICS_TOKEN, 'ottla.console.read.only': true },
  });
});
afterAll(() => broker.stop());

const isApi = ({ path }: Target) => path.startsWith('/api/');
const isPage = ({ path }: Target) => /^\/([\w.-]+\.(js|css|svg|txt))?$/.test(path);

/** The routes that respond with another status. */
async function exceptions(status: number, link: string | undefined, headers = {}, among = routes) {
  const others: string[] = [];
  for (const { method, path } of among) {
    if ((await sendRequest(link, path, { method, headers })).status !== status) others.push(path);
  }
  return others;
}

test('the walk includes the page, the endpoints and the metrics', () => {
  const paths = routes.map(({ path }) => path);
  expect(paths).toEqual(expect.arrayContaining(['/', '/api/info', '/metrics']));
});

test.each([
  ['no token', {}],
  ['a wrong token', bearer('0'.repeat(48))],
  ['an empty token', bearer('')],
])('only health and the files of the page accept %s', async (_name, headers) => {
  const page = routes.filter(isPage).map(({ path }) => path);
  expect(await exceptions(401, broker.httpUrl, headers)).toEqual([...HEALTH, ...page]);
});

test('the tokens for the metrics and for the control port open no endpoint', async () => {
  for (const token of [METRICS_TOKEN, String(broker.controlToken)]) {
    expect(await exceptions(401, broker.httpUrl, bearer(token), routes.filter(isApi))).toEqual([]);
  }
});

test.each([
  { origin: 'https://evil.example' },
  { origin: 'null' },
  { origin: 'http://127.0.0.1:1' },
  { host: 'evil.example', origin: 'http://evil.example' },
  { host: 'localhost.evil.example' },
  { 'sec-fetch-site': 'same-site', 'sec-fetch-dest': 'script' },
])('each route rejects %j, even with the token', async (headers) => {
  expect(await exceptions(403, broker.consoleUrl, headers)).toEqual([]);
});

test('read-only mode rejects all but GET and the check of a schema', async () => {
  const actions = routes.filter(({ method }) => method !== 'GET');
  expect(await exceptions(403, broker.consoleUrl, {}, actions)).toEqual(['/api/schemas/check']);
});

test('browsers are told to run only the page itself, and to keep nothing', async () => {
  for (const { method, path } of routes.filter((route) => isApi(route) || isPage(route))) {
    const { headers } = await sendRequest(broker.httpUrl, path, { method });
    expect(headers['content-security-policy']).toMatch(/^default-src 'self';.*ancestors 'none'/);
    expect(headers).toMatchObject({
      'x-content-type-options': 'nosniff',
      'cache-control': 'no-store',
    });
    expect(headers['access-control-allow-origin']).toBeUndefined();
  }
});

test('no GET changes anything, shows a token, or fails as a bug', async () => {
  const secrets = [METRICS_TOKEN, broker.controlToken, broker.consoleUrl?.split('=')[1]];
  for (const [name, number] of [
    ['orders', '0'],
    ['missing', '1'],
    ['\0<ä>'.repeat(80), '-1'],
    ['', '1e99'],
  ]) {
    const query = new URLSearchParams([
      ...NAMES.map((key): [string, string] => [key, String(name)]),
      ...NUMBERS.map((key): [string, string] => [key, String(number)]),
    ]);
    for (const { path } of routes.filter((route) => route.method === 'GET' && !isPage(route))) {
      const { status, body } = await sendRequest(broker.consoleUrl, `${path}?${query}`);
      expect({ path, status, body }).not.toMatchObject({ status: 500 });
      expect(secrets.filter((secret) => body.includes(String(secret)))).toEqual([]);
    }
  }
  // This rejects if the topic exists.
  await broker.createTopics(['missing']);
  expect(await broker.groups()).toEqual([]);
  expect(await broker.requests()).toEqual([]);
});

test('no action fails as a bug if its arguments have the wrong type', async () => {
  const writable = await startBroker({ console: true, control: true });
  const keys = [...NAMES, ...NUMBERS, 'topics', 'settings', 'records', 'method', 'args'];
  const bodies = [null, -1, '', [[]], { toString: 1 }].map((value) =>
    JSON.stringify(Object.fromEntries(keys.map((key) => [key, value]))),
  );
  try {
    for (const { method, path } of routes.filter(({ method }) => method !== 'GET')) {
      for (const body of bodies) {
        const answer = await sendRequest(writable.consoleUrl, path, { method, body });
        expect({ path, sent: body, ...answer }).not.toMatchObject({ status: 500 });
      }
    }
  } finally {
    await writable.stop();
  }
});
