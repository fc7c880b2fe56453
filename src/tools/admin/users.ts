/** Lists and changes the users that log in with SCRAM (KIP-554). */
import { invariant } from '../../base/invariant';
import type { RequestDraft } from '../../protocol/api';
import { AlterUserScramCredentials } from '../../protocol/apis/alter-user-scram-credentials';
import { DescribeUserScramCredentials } from '../../protocol/apis/describe-user-scram-credentials';
import { ApiError, Errors } from '../../protocol/errors';
import {
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
} from '../../security/sasl/scram-credentials';
import { type ClusterClient, checkResult } from './cluster-client';

export type Mechanism = ScramMechanism['name'];

export const MECHANISMS: readonly Mechanism[] = SCRAM_MECHANISMS.map(({ name }) => name);
const SALT_BYTES = 24;

/** A client, or a node that sends to its own controller. */
type Sender = Pick<ClusterClient, 'sendToAny' | 'platform'>;

export interface User {
  readonly user: string;
  /** A cluster never reveals passwords or their hashes. */
  readonly credentials: readonly { readonly mechanism: string; readonly iterations: number }[];
}

export interface NewPassword {
  readonly mechanism: Mechanism;
  readonly password: string;
  /** From 4096, which is the default, to 16384. */
  readonly iterations?: number | undefined;
}

/** Returns whether `name` is a SCRAM mechanism, such as `SCRAM-SHA-256`. */
export function isMechanism(name: string): name is Mechanism {
  return MECHANISMS.some((mechanism) => mechanism === name);
}

/** Lists all users in the order of the broker, or just `onlyUser` if that user exists. */
export async function listUsers(client: ClusterClient, onlyUser?: string): Promise<User[]> {
  const users = onlyUser === undefined ? null : [{ name: onlyUser }];
  const response = await client.sendToAny(DescribeUserScramCredentials, { users });
  const { results } = checkResult(response, 'users');

  return results
    .filter(({ errorCode }) => errorCode !== Errors.RESOURCE_NOT_FOUND)
    .map((result) => {
      const { user, credentialInfos } = checkResult(result, `user ${result.user}`);
      const credentials = credentialInfos.map(({ mechanism, iterations }) => ({
        mechanism: SCRAM_MECHANISMS.find(({ type }) => type === mechanism)?.name ?? 'UNKNOWN',
        iterations,
      }));
      return { user, credentials };
    });
}

/** Sets a password, and creates the user if necessary. Sends only a salted hash. */
export async function setPassword(
  client: Sender,
  user: string,
  { mechanism, password, iterations = MIN_ITERATIONS }: NewPassword,
): Promise<void> {
  // The broker checks this too, but the hash for a huge number would take hours.
  const isInRange = iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS;
  if (!isInRange) {
    const message = `the iterations must be from ${MIN_ITERATIONS} to ${MAX_ITERATIONS}`;
    throw new ApiError(Errors.UNACCEPTABLE_CREDENTIAL, message);
  }

  const scram = getScramMechanism(mechanism);
  const salt = client.platform.random.bytes(SALT_BYTES);
  const hash = saltedPassword(scram, password, salt, iterations);
  const upsertion = { name: user, mechanism: scram.type, iterations, salt, saltedPassword: hash };
  await alterCredential(client, user, { deletions: [], upsertions: [upsertion] });
}

/**
 * Deletes a user's password for one mechanism. Deleting the last one deletes the user. Rejects with
 * RESOURCE_NOT_FOUND if there is no such password.
 */
export async function deletePassword(
  client: ClusterClient,
  user: string,
  mechanism: Mechanism,
): Promise<void> {
  const deletion = { name: user, mechanism: getScramMechanism(mechanism).type };
  await alterCredential(client, user, { deletions: [deletion], upsertions: [] });
}

function getScramMechanism(mechanism: Mechanism): ScramMechanism {
  const scram = SCRAM_MECHANISMS.find(({ name }) => name === mechanism);
  invariant(scram !== undefined, 'each Mechanism is the name of a SCRAM mechanism');
  return scram;
}

/** Sends a single change, because Kafka allows only one for each user in a request. */
async function alterCredential(
  client: Sender,
  user: string,
  request: RequestDraft<typeof AlterUserScramCredentials>,
): Promise<void> {
  const { results } = await client.sendToAny(AlterUserScramCredentials, request);
  checkResult(results[0], `user ${user}`);
}
