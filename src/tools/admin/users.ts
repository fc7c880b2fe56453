/** Lists and changes the users that log in with SCRAM (KIP-554). */
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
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
import { type ClusterClient, checked } from './cluster-client';

export type Mechanism = ScramMechanism['name'];

export const MECHANISMS: readonly Mechanism[] = SCRAM_MECHANISMS.map(({ name }) => name);
export const isMechanism = (name: string): name is Mechanism =>
  MECHANISMS.includes(name as Mechanism);

/** A client, or a node that sends to its own controller. */
interface Sender {
  toAny<A extends AnyApi>(api: A, request: RequestDraft<A>): Promise<ResponseOf<A>>;
}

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

/** All users in the order of the broker, or `only` this one, if it exists. */
export async function listUsers(client: ClusterClient, only?: string): Promise<User[]> {
  const users = only === undefined ? null : [{ name: only }];
  const response = await client.toAny(DescribeUserScramCredentials, { users });
  return checked(response, 'users')
    .results.filter(({ errorCode }) => errorCode !== Errors.RESOURCE_NOT_FOUND)
    .map((result) => ({
      user: result.user,
      credentials: checked(result, `user ${result.user}`).credentialInfos.map((info) => ({
        mechanism: SCRAM_MECHANISMS.find(({ type }) => type === info.mechanism)?.name ?? 'UNKNOWN',
        iterations: info.iterations,
      })),
    }));
}

/** Creates the user if necessary. Only a salted hash of the password is sent. */
export async function setPassword(
  client: Sender & Pick<ClusterClient, 'platform'>,
  user: string,
  { mechanism, password, iterations = MIN_ITERATIONS }: NewPassword,
): Promise<void> {
  // The broker checks this too, but the hash for a huge number would take hours.
  if (!(iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS)) {
    const message = `the iterations must be from ${MIN_ITERATIONS} to ${MAX_ITERATIONS}`;
    throw new ApiError(Errors.UNACCEPTABLE_CREDENTIAL, message);
  }
  const scram = scramOf(mechanism);
  const salt = client.platform.random.bytes(24);
  const salted = saltedPassword(scram, password, salt, iterations);
  const upsertion = { name: user, mechanism: scram.type, iterations, salt, saltedPassword: salted };
  await alter(client, user, { deletions: [], upsertions: [upsertion] });
}

/** The error is RESOURCE_NOT_FOUND if there is none. Without a password, the user is gone. */
export async function deletePassword(
  client: ClusterClient,
  user: string,
  mechanism: Mechanism,
): Promise<void> {
  const deletion = { name: user, mechanism: scramOf(mechanism).type };
  await alter(client, user, { deletions: [deletion], upsertions: [] });
}

const scramOf = (mechanism: Mechanism) =>
  SCRAM_MECHANISMS.find(({ name }) => name === mechanism) as ScramMechanism;

/** Kafka allows only one change for each user in a request. */
async function alter(
  client: Sender,
  user: string,
  request: RequestDraft<typeof AlterUserScramCredentials>,
): Promise<void> {
  const { results } = await client.toAny(AlterUserScramCredentials, request);
  checked(results[0], `user ${user}`);
}
