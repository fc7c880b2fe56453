import { createHmac } from 'node:crypto';
import type { RequestDraft } from '../../../src/protocol/api';
import { AlterUserScramCredentials } from '../../../src/protocol/apis/alter-user-scram-credentials';
import { errorName } from '../../../src/protocol/errors';
import { ControllerHarness } from '../controller-harness';

const [SHA_256, SHA_512] = [1, 2];
const SALT = Buffer.from('salt');
const SALTED_PASSWORD = Buffer.from('salted password');

const credential = (name: string, changes = {}) => ({
  name,
  mechanism: SHA_256,
  iterations: 4096,
  salt: SALT,
  saltedPassword: SALTED_PASSWORD,
  ...changes,
});

function alter(
  harness: ControllerHarness,
  changes: Partial<RequestDraft<typeof AlterUserScramCredentials>>,
): string[] {
  const request = { deletions: [], upsertions: [], ...changes };
  const { results } = harness.request(AlterUserScramCredentials, request);
  return results.map(({ user, errorCode }) => `${user} ${errorName(errorCode)}`);
}

const stored = ({ image }: ControllerHarness) => [...image.scramByKey.values()];

test('the credentials of a user are created, replaced and deleted for each mechanism', () => {
  const harness = new ControllerHarness();
  for (const changes of [{}, { mechanism: SHA_512 }, { mechanism: SHA_512, iterations: 16_384 }]) {
    expect(alter(harness, { upsertions: [credential('alice', changes)] })).toEqual(['alice NONE']);
  }
  const deletions = [{ name: 'alice', mechanism: SHA_256 }];
  expect(alter(harness, { deletions })).toEqual(['alice NONE']);
  expect(alter(harness, { deletions })).toEqual(['alice RESOURCE_NOT_FOUND']);
  const serverKey = createHmac('sha512', SALTED_PASSWORD).update('Server Key').digest();
  expect(stored(harness)).toMatchObject([
    { user: 'alice', mechanism: SHA_512, iterations: 16_384, salt: SALT, serverKey },
  ]);
});

test.each([
  [{ name: '' }, ' UNACCEPTABLE_CREDENTIAL'],
  [{ mechanism: 0 }, 'alice UNSUPPORTED_SASL_MECHANISM'],
  [{ iterations: 4095 }, 'alice UNACCEPTABLE_CREDENTIAL'],
  [{ iterations: 16_385 }, 'alice UNACCEPTABLE_CREDENTIAL'],
  [{ saltedPassword: Buffer.alloc(0) }, 'alice UNKNOWN_SERVER_ERROR'],
])('%j is rejected, and the other users are changed', (changes, result) => {
  const harness = new ControllerHarness();
  const upsertions = [credential('alice', changes), credential('bob')];
  expect(alter(harness, { upsertions })).toEqual(['bob NONE', result]);
  expect(stored(harness)).toMatchObject([{ user: 'bob' }]);
});

test.each([2, 3])('a user with %d changes in one request is not changed', (count) => {
  const harness = new ControllerHarness();
  const upsertions = Array(count).fill(credential('alice'));
  expect(alter(harness, { upsertions })).toEqual(['alice DUPLICATE_RESOURCE']);
  expect(stored(harness)).toEqual([]);
});

test('credentials need metadata.version 11', () => {
  const upsertions = [credential('alice')];
  expect(alter(new ControllerHarness({}, 10), { upsertions })).toEqual([
    'alice UNSUPPORTED_VERSION',
  ]);
  expect(alter(new ControllerHarness({}, 11), { upsertions })).toEqual(['alice NONE']);
});
