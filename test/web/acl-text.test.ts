import { coversAllNames } from '../../web/views/cluster/acls/acl-text';

// This module imports Preact, an ES module that Jest cannot load.
jest.mock('../../web/lib/info', () => ({}));

test('only a literal * covers all names', () => {
  expect(coversAllNames({ patternType: 'literal', name: '*' })).toBe(true);
  expect(coversAllNames({ patternType: 'prefixed', name: '*' })).toBe(false);
  expect(coversAllNames({ patternType: 'literal', name: 'orders' })).toBe(false);
});
