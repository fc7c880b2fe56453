import { resolveUri } from '../../../../src/tools/schemas/formats/json-schema/uri';

test.each([
  ['..', 'http://h/a/b/c.json', 'http://h/a/'],
  ['.', 'http://h/a/b/c.json', 'http://h/a/b/'],
  ['../', 'http://h/a/b/c.json', 'http://h/a/'],
  ['../..', 'http://h/a/b/c.json', 'http://h/'],
  ['../../..', 'http://h/a/b/c.json', 'http://h/..'],
  ['../x', 'http://h/a/b/c.json', 'http://h/a/x'],
  ['..#/d', 'http://h/a/b/c.json', 'http://h/a/#/d'],
  ['x//y', 'http://h/a/b/c.json', 'http://h/a/b/x/y'],
  ['../..', 'a/b/c.json', ''],
  ['x/.', 'c.json', 'x/'],
  ['../..', 'c.json', '../..'],
])('%s relative to %s is "%s", as in java.net.URI', (uri, baseUri, expected) => {
  expect(resolveUri(uri, baseUri)).toBe(expected);
});
