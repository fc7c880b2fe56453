import { readFileSync } from 'node:fs';
import { OPENAPI_FILE, openApi } from '../../../scripts/openapi';
import { startBroker } from '../../../src';
import { METHODS, type MethodName } from '../../../src/testing/control/methods';

const described = JSON.parse(readFileSync(OPENAPI_FILE, 'utf8'));

test('the OpenAPI description is current; otherwise run npm run docs', () => {
  expect(described).toEqual(openApi());
});

test.each(Object.keys(METHODS) as MethodName[])(
  '/%s knows exactly the arguments that the description has',
  async (name) => {
    await using broker = await startBroker({ control: true, registry: true, waitTimeout: 0 });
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
      name.replace(/.*Messages/, 'messages')
    ];
    const known = [...METHODS[name], ...list.split(', '), ...(onlyOfPort ?? [])];
    expect(new Set(known.filter((word) => !['...', 'no arguments'].includes(word)))).toEqual(
      new Set(Object.keys(properties)),
    );
  },
);
