import { scramKey } from '../../../src/metadata/image/access';
import type { MetadataImage } from '../../../src/metadata/image/image';
import { Passwords } from '../../../src/security/sasl/passwords';
import {
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
  scramCredential,
} from '../../../src/security/sasl/scram-credentials';
import type { Settings } from '../../../src/settings/settings';

test('users with the same password and salt can log in at the same time', async () => {
  const scram = SCRAM_MECHANISMS[0] as ScramMechanism;
  const [users, salt] = [['alice', 'bob', 'carol'], Buffer.from('salt')];
  const salted = saltedPassword(scram, 'secret', salt, MIN_ITERATIONS);
  const scramByKey = new Map(
    users.map((user) => [
      scramKey(scram.type, user),
      scramCredential(scram, user, salt, MIN_ITERATIONS, salted),
    ]),
  );
  // Only PLAIN reads the settings.
  const node = {
    settings: {} as Settings,
    image: () => ({ scramByKey }) as unknown as MetadataImage,
  };
  const logins = [{ listener: 'CLIENTS', mechanism: scram.name }];
  const passwords = new Passwords();
  const { signal } = new AbortController();
  const results = users.map((user) =>
    passwords.verify(node, logins, { user, clientHost: 'a', signal }, 'secret'),
  );
  expect(await Promise.all(results)).toEqual([true, true, true]);
});
