/** When static files are compressed. */
import { join } from 'node:path';
import { createFileRoutes } from '../../../src/tools/http/files';

test.each([
  ['gzip, br;q=0', 'gzip'],
  ['gzip;q=0.01', 'gzip'],
  ['gzip;q=0', undefined],
  ['gzip;q=0.0', undefined],
  ['gzip ;Q=0, br', undefined],
])('with Accept-Encoding: %s, the encoding is %s', async (header, expected) => {
  const [route] = createFileRoutes(join(__dirname, '../../../scripts'));
  const response = await route?.handle({ headers: { 'accept-encoding': header } } as never);
  expect(response?.headers?.['content-encoding']).toBe(expected);
});
