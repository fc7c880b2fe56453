/** AlterUserScramCredentials: creates, replaces and deletes SCRAM credentials (KIP-554). */
import { supports } from '../../metadata/features';
import { scramKey } from '../../metadata/image/access';
import { scramRecord } from '../../metadata/records/conversion';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AlterUserScramCredentials } from '../../protocol/apis/alter-user-scram-credentials';
import {
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  scramCredential,
} from '../../security/sasl/scram-credentials';
import type { ControllerContext, ControllerResult } from '../context';
import { checkRecordCount, isRejected, type Rejected, rejected } from '../rejections';

/** Each user can have one change per request. A user with an error is not changed. */
export function alterUserScramCredentials(
  { image }: ControllerContext,
  { deletions, upsertions }: RequestOf<typeof AlterUserScramCredentials>,
): ControllerResult<ResponseDraft<typeof AlterUserScramCredentials>> {
  checkRecordCount(deletions.length + upsertions.length);
  const records = new Map<string, MetadataRecord>();
  const errors = new Map<string, Rejected>();
  const change = (
    { name: user, mechanism: type }: { readonly name: string; readonly mechanism: number },
    recordFor: (mechanism: ScramMechanism) => MetadataRecord | Rejected,
  ): void => {
    if (errors.has(user)) return;
    const mechanism = SCRAM_MECHANISMS.find((known) => known.type === type);
    let outcome: MetadataRecord | Rejected;
    if (records.delete(user)) {
      const message = 'The request has several changes for this user. Send one request for each.';
      outcome = rejected('DUPLICATE_RESOURCE', message);
    } else if (!supports.scram(image.metadataVersion)) {
      // Kafka's AlterUserScramCredentialsRequestTest compares this message.
      const message = 'The current metadata.version does not support SCRAM';
      outcome = rejected('UNSUPPORTED_VERSION', message);
    } else if (user === '') {
      outcome = rejected('UNACCEPTABLE_CREDENTIAL', 'Username must not be empty');
    } else if (mechanism === undefined) {
      outcome = rejected('UNSUPPORTED_SASL_MECHANISM', 'Unknown SCRAM mechanism');
    } else {
      outcome = recordFor(mechanism);
    }
    if (isRejected(outcome)) errors.set(user, outcome);
    else records.set(user, outcome);
  };

  for (const deletion of deletions) {
    change(deletion, ({ type, name: mechanismName }) => {
      const { name } = deletion;
      if (image.scramByKey.has(scramKey(type, name))) {
        return metadataRecord('RemoveUserScramCredentialRecord', 0, { name, mechanism: type });
      }
      // Canonical's Kafka charms look for the words from "delete" to "exist".
      const message = `Cannot delete a user credential that does not exist (${mechanismName}).`;
      return rejected('RESOURCE_NOT_FOUND', message);
    });
  }
  for (const upsertion of upsertions) {
    change(upsertion, (mechanism) => {
      const { name, salt, iterations, saltedPassword } = upsertion;
      if (iterations < MIN_ITERATIONS) {
        return rejected('UNACCEPTABLE_CREDENTIAL', 'Too few iterations');
      }
      if (iterations > MAX_ITERATIONS) {
        return rejected('UNACCEPTABLE_CREDENTIAL', 'Too many iterations');
      }
      if (saltedPassword.length === 0) return rejected('UNKNOWN_SERVER_ERROR');
      return scramRecord(scramCredential(mechanism, name, salt, iterations, saltedPassword));
    });
  }

  const changed = [...records.keys()].map((user) => ({ user, ...rejected('NONE') }));
  const failed = [...errors].map(([user, error]) => ({ user, ...error }));
  return { records: [...records.values()], response: { results: [...changed, ...failed] } };
}
