import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateControlApi } from '../../../scripts/control-api/generate';
import { type RunningBroker, startBroker } from '../../../src';
import { METHOD_NAMES } from '../../../src/testing/declarations';
import { METHODS } from '../../../src/testing/method-table';
import { ROOT } from '../../support/root';

const readProjectFile = (path: string) => readFileSync(join(ROOT, path), 'utf8');
const described = JSON.parse(readProjectFile('docs/reference/control-api.openapi.json'));

// Each request is rejected, so none changes the broker.
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ control: true, registry: true, waitTimeout: 0 });
});
afterAll(() => broker.stop());

test.each([...generateControlApi()])('%s is current; otherwise run npm run docs', (path, text) => {
  expect(readProjectFile(path)).toBe(text);
});

test.each(METHOD_NAMES)(
  '/%s knows exactly the arguments that the description has',
  async (name) => {
    const body = described.paths[`/${name}`].post.requestBody?.content['application/json'].schema;
    const { properties = {}, required = [] } =
      described.components.schemas[body?.$ref?.split('/').at(-1)] ?? body ?? {};
    const names = { topic: 't', group: 'g', subject: 's', schema: '"int"' };
    const needed = { ...names, call: 'c', count: 1, duration: 1, id: 1 };
    const given = Object.entries(needed).filter(([field]) => required.includes(field));
    const response = await fetch(`${broker.controlUrl}/${name}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${broker.controlToken}` },
      body: JSON.stringify({ ...Object.fromEntries(given), unknown: 1 }),
    });
    // The error for an unknown argument lists the known ones.
    const { error } = (await response.json()) as { error: string };
    const [, list = error] = /(?:Valid fields:|It takes) (.*)\.$/.exec(error) ?? [];
    const onlyOfPort = { produce: ['as'], messages: ['decoded'] }[
      name.replace(/^(waitFor|expect)Messages$/, 'messages')
    ];
    const known = [...METHODS[name].parameters, ...list.split(', '), ...(onlyOfPort ?? [])];
    expect(new Set(known.filter((word) => word !== 'no arguments'))).toEqual(
      new Set(Object.keys(properties)),
    );
  },
);
