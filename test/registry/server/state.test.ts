/** The work for a record of `_schemas` must not grow with the versions that it does not change. */
import { State } from '../../../src/registry/server/state';

test.each(['DELETE_SUBJECT', 'CLEAR_SUBJECT'])('a repeated %s visits few versions', (keytype) => {
  const state = new State(0);
  const replay = (key: object, value: Record<string, unknown>) =>
    Array.from(state.replay({ subject: 's', ...key }, value, 0));
  const put = (version: number, deleted: boolean) =>
    replay({ keytype: 'SCHEMA', version }, { id: 1, schema: '"int"', deleted });
  for (let version = 1; version <= 1000; version++) put(version, version <= 500);
  replay({ keytype }, { version: 500 });

  let reads = 0;
  for (const stored of state.versions('s', true)) {
    for (const [name, value] of Object.entries(stored)) {
      const get = () => {
        reads++;
        return value;
      };
      Object.defineProperty(stored, name, { get, set: () => {} });
    }
  }
  put(1, keytype === 'CLEAR_SUBJECT');
  replay({ keytype }, { version: 500 });
  expect(reads).toBeLessThan(100);
  expect(state.versions('s')).toHaveLength(500);
  expect(state.versions('s', true)).toHaveLength(keytype === 'CLEAR_SUBJECT' ? 500 : 1000);
});
