/** DescribeUserScramCredentials 0 (KIP-554): who has which SCRAM credentials, without secrets. */
import { scramKey } from '../../../metadata/image/access';
import { DescribeUserScramCredentials } from '../../../protocol/apis';
import { Errors } from '../../../protocol/errors';
import { SCRAM_MECHANISMS } from '../../../security/sasl/scram-credentials';
import { serve } from '../../handler';

export const describeUserScramCredentials = serve({
  api: DescribeUserScramCredentials,
  requires: { cluster: 'describe' },
  handle({ users }, _context, services) {
    const { scramByKey } = services.image();
    const everyone = new Set([...scramByKey.values()].map(({ user }) => user));
    const names = users?.length ? users.map(({ name }) => name) : [...everyone];
    const results = [...counts(names)].map(([user, count]) => {
      const credentialInfos = SCRAM_MECHANISMS.flatMap(({ type }) => {
        const credential = scramByKey.get(scramKey(type, user));
        return credential === undefined
          ? []
          : [{ mechanism: type, iterations: credential.iterations }];
      });
      const failed = (errorCode: number, errorMessage: string) => {
        return { user, errorCode, errorMessage: errorMessage + user, credentialInfos: [] };
      };
      // Kafka's DescribeUserScramCredentialsRequestTest compares both messages.
      if (count > 1) {
        return failed(
          Errors.DUPLICATE_RESOURCE,
          'Cannot describe SCRAM credentials for the same user twice in a single request: ',
        );
      }
      if (credentialInfos.length > 0) {
        return { user, errorCode: Errors.NONE, errorMessage: null, credentialInfos };
      }
      return failed(
        Errors.RESOURCE_NOT_FOUND,
        'Attempt to describe a user credential that does not exist: ',
      );
    });
    return { errorCode: Errors.NONE, errorMessage: null, results };
  },
});

/** How often each name occurs. */
function counts(names: readonly string[]): ReadonlyMap<string, number> {
  const result = new Map<string, number>();
  for (const name of names) result.set(name, (result.get(name) ?? 0) + 1);
  return result;
}
