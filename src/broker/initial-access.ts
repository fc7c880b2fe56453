/**
 * Stores the SCRAM credentials of the option `users` and the ACLs of the option `acls` in the
 * metadata, before the nodes open their ports. Load this file only if there are users.
 */
import type { Offset } from '../base/ids';
import { OperatorError } from '../base/operator-error';
import { ANY_HOST } from '../metadata/acls/hosts';
import { supports } from '../metadata/features';
import { type ScramCredential, scramKey } from '../metadata/image/access';
import type { MetadataImage } from '../metadata/image/image';
import { hashPassword } from '../platform/crypto/password-hash';
import type { Platform } from '../platform/platform';
import { ANY, PERMISSIONS } from '../protocol/acl-codes';
import { AlterUserScramCredentials } from '../protocol/apis/alter-user-scram-credentials';
import { CreateAcls } from '../protocol/apis/create-acls';
import { DeleteAcls } from '../protocol/apis/delete-acls';
import { Errors, errorName } from '../protocol/errors';
import {
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
} from '../security/sasl/scram-credentials';
import type { KafkaNode } from './node';
import type { Grant } from './plan/acl-lines';
import type { ClientAccess } from './plan/client-access';

/**
 * Marks the credentials that come from the option. A later start with the same data removes those
 * of the users that the option no longer has, and keeps the users that an admin client has added.
 */
const SALT_PREFIX = Buffer.from('ottla-users:');
const RANDOM_SALT_BYTES = 24;
const ALL_ACLS = {
  resourceTypeFilter: ANY,
  resourceNameFilter: null,
  patternTypeFilter: ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ANY,
  permissionType: ANY,
};

/** The nodes of a cluster share one instance. */
export class InitialAccess {
  /** Resolves with an offset of the metadata log at which everything is stored. */
  #stored: Promise<Offset> | undefined;

  constructor(
    private readonly access: ClientAccess,
    private readonly platform: Pick<Platform, 'random' | 'log'>,
  ) {}

  /**
   * Resolves when the users and ACLs are in force on this node. The first node stores them for the
   * whole cluster. Rejects with an OperatorError if the controller refuses them.
   */
  async applyTo(node: KafkaNode): Promise<void> {
    this.#stored ??= this.#store(node);
    await waitForOffset(node, await this.#stored);
  }

  async #store(node: KafkaNode): Promise<Offset> {
    const { metadata } = node.quorum;
    const { grants } = this.access;
    // The ACLs come first, so that the wait for the credentials covers them too.
    if (grants !== undefined) await replaceAcls(node, grants);
    if (supports.scram(metadata.image.metadataVersion)) {
      // A request can change only one credential of each user.
      await Promise.all(SCRAM_MECHANISMS.map((scram) => this.#replaceCredentials(node, scram)));
    } else {
      this.platform.log.warn('the users have no SCRAM: raise metadata.version to 3.5 or later');
    }
    return metadata.image.offset;
  }

  async #replaceCredentials(node: KafkaNode, scram: ScramMechanism): Promise<void> {
    const { metadata } = node.quorum;
    const { passwords } = this.access;
    const upsertions = await Promise.all(
      Array.from(passwords, ([name, password]) => this.#deriveCredential(scram, name, password)),
    );
    const deletions = [...metadata.image.scramByKey.values()]
      .filter(isFromOption)
      .filter(({ user, mechanism }) => mechanism === scram.type && !passwords.has(user))
      .map(({ user, mechanism }) => ({ name: user, mechanism }));
    const request = { deletions, upsertions };
    const { results } = await node.sendToController(AlterUserScramCredentials, request);
    checkResults('users', results);
    // The controller waits only a limited time for a slow broker.
    while (!upsertions.every((upsertion) => hasCredential(metadata.image, upsertion))) {
      await waitForOffset(node, metadata.image.offset + 1);
    }
  }

  async #deriveCredential(scram: ScramMechanism, name: string, password: string) {
    const salt = Buffer.concat([SALT_PREFIX, this.platform.random.bytes(RANDOM_SALT_BYTES)]);
    const iterations = MIN_ITERATIONS;
    const saltedPassword = await hashPassword(password, { salt, iterations }, scram);
    return { name, mechanism: scram.type, salt, iterations, saltedPassword };
  }
}

/** An ACL from an earlier start with the same data could allow what the option forbids. */
async function replaceAcls(node: KafkaNode, grants: readonly Grant[]): Promise<void> {
  const { filterResults } = await node.sendToController(DeleteAcls, { filters: [ALL_ACLS] });
  checkResults('acls', filterResults);
  const permissionType = PERMISSIONS.allow;
  const creations = grants.map((grant) => ({ ...grant, host: ANY_HOST, permissionType }));
  const { results } = await node.sendToController(CreateAcls, { creations });
  checkResults('acls', results);
}

const isFromOption = ({ salt }: ScramCredential): boolean =>
  SALT_PREFIX.equals(salt.subarray(0, SALT_PREFIX.length));

function hasCredential(
  image: MetadataImage,
  { name, mechanism, salt }: { name: string; mechanism: number; salt: Buffer },
): boolean {
  const credential = image.scramByKey.get(scramKey(mechanism, name));
  return credential !== undefined && salt.equals(credential.salt);
}

const waitForOffset = ({ quorum }: KafkaNode, offset: Offset): Promise<void> =>
  new Promise((resolve) => quorum.metadata.whenApplied(offset, resolve));

function checkResults(
  option: string,
  results: readonly { readonly errorCode: number; readonly errorMessage: string | null }[],
): void {
  const failure = results.find(({ errorCode }) => errorCode !== Errors.NONE);
  if (failure === undefined) return;
  const reason = failure.errorMessage ?? errorName(failure.errorCode);
  throw new OperatorError(`The controller has refused the option ${option}: ${reason}`);
}
