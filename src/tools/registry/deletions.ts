/**
 * Plans the deletion of versions and subjects. As in Confluent's registry, a version must be
 * soft-deleted before it can be deleted permanently. The functions yield between versions, because
 * there can be very many, and throw a RegistryError if the deletion is not allowed. The order of
 * the checks decides which error code a client gets if several apply.
 */
import { invariant } from '../../base/invariant';
import type { Steps } from '../../base/steps';
import {
  type Change,
  createScopeChange,
  createScopeTombstone,
  createVersionChange,
  createVersionTombstone,
  type Plan,
} from './changes';
import { RegistryError } from './errors';
import { GLOBAL_SCOPE, type Scope, type SubjectVersion, type Version } from './model';
import type { State } from './state';
import { checkWritable, requireVersion, requireVersions } from './subjects';

const DELETE_PERMANENTLY = 'Add permanent=true to delete it permanently.';
const SOFT_DELETE_FIRST = 'Delete it without permanent=true first.';

interface DeletionOptions {
  readonly isPermanent: boolean;
}

interface ReferenceCheckOptions extends DeletionOptions {
  /** References from this subject do not count, because it is deleted as a whole. */
  readonly ignoredSubject?: string;
}

/** Plans the deletion of one version. The result is its number. */
export function* planVersionDeletion(
  state: State,
  target: SubjectVersion,
  { isPermanent }: DeletionOptions,
): Steps<Plan<number>> {
  const stored = requireVersion(state, target, { includeDeleted: true });
  const { subject, version } = stored;
  if (stored.deleted && !isPermanent) {
    throw new RegistryError(
      'versionIsDeleted',
      `Version ${version} of the subject '${subject}' is soft-deleted. ${DELETE_PERMANENTLY}`,
    );
  }
  checkWritable(state, subject);
  yield* checkUnreferenced(state, stored, { isPermanent });
  if (!isPermanent) {
    return { changes: [createVersionChange(stored, { deleted: true })], result: version };
  }

  if (!stored.deleted) {
    throw new RegistryError(
      'versionIsLive',
      `Version ${version} of the subject '${subject}' is not soft-deleted. ${SOFT_DELETE_FIRST}`,
    );
  }
  const isLastVersion = state.subjects.get(subject)?.length === 1;
  const settingTombstones = isLastVersion ? createSettingTombstones(state, subject) : [];
  return { changes: [...settingTombstones, createVersionTombstone(stored)], result: version };
}

/** Plans the deletion of all versions of a subject. The result is their numbers. */
export function* planSubjectDeletion(
  state: State,
  subject: string,
  { isPermanent }: DeletionOptions,
): Steps<Plan<number[]>> {
  const allVersions = requireVersions(state, subject, { includeDeleted: true });
  const versions = isPermanent ? allVersions : allVersions.filter(({ deleted }) => !deleted);
  if (versions.length === 0) {
    const message = `The subject '${subject}' is soft-deleted. ${DELETE_PERMANENTLY}`;
    throw new RegistryError('subjectIsDeleted', message);
  }
  checkWritable(state, subject);

  const changes = isPermanent
    ? yield* createPermanentDeletion(state, subject, versions)
    : yield* createSoftDeletion(state, subject, versions);
  return { changes, result: versions.map(({ version }) => version) };
}

function* createSoftDeletion(
  state: State,
  subject: string,
  versions: readonly Version[],
): Steps<Change[]> {
  for (const version of versions) {
    yield* checkUnreferenced(state, version, { isPermanent: false, ignoredSubject: subject });
    yield;
  }
  // Compaction keeps only the last soft delete, so it must cover what earlier ones deleted.
  const highestNumber = state.getHighestVersionNumber(subject);
  return [createScopeChange('DELETE_SUBJECT', subject, { version: highestNumber })];
}

function* createPermanentDeletion(
  state: State,
  subject: string,
  versions: readonly Version[],
): Steps<Change[]> {
  const tombstones: Change[] = [];
  for (const version of versions) {
    yield* checkUnreferenced(state, version, { isPermanent: true, ignoredSubject: subject });
    if (!version.deleted) {
      const message = `The subject '${subject}' is not soft-deleted. ${SOFT_DELETE_FIRST}`;
      throw new RegistryError('subjectIsLive', message);
    }
    tombstones.push(createVersionTombstone(version));
    yield;
  }
  // The newest version goes first, because it can have references to the older ones.
  return createSettingTombstones(state, subject).concat(tombstones.reverse());
}

/** Creates the tombstones that make room for an import. All versions must be soft-deleted. */
export function* createImportTombstones(state: State, scope: Scope): Steps<Change[]> {
  const subjects = scope === GLOBAL_SCOPE ? state.subjects.keys() : [scope];
  const tombstones: Change[] = [];
  for (const subject of subjects) {
    if (state.findLatest(subject) !== undefined) {
      throw new RegistryError(
        'notPermitted',
        `Cannot import while '${subject}' has versions. Delete it, or add force=true.`,
      );
    }
    for (const version of state.listVersions(subject, { includeDeleted: true })) {
      // A global import removes the referring versions too, so no reference can break.
      if (scope !== GLOBAL_SCOPE) {
        yield* checkUnreferenced(state, version, { isPermanent: true, ignoredSubject: subject });
      }
      tombstones.push(createVersionTombstone(version));
      yield;
    }
  }
  return tombstones;
}

/**
 * Plans the removal of all subjects, configs and modes between two tests. Ids must stay readable,
 * because serializers cache them. A soft delete would keep the ids, but the next test's versions
 * would not start at 1. So each schema moves to an archive subject of its own, as a soft-deleted
 * version, and its references point to the archived copies.
 */
export function* planReset(state: State): Steps<Plan<void>> {
  const settingTombstones: Change[] = [];
  for (const scope of new Set([...state.modes.keys(), ...state.configs.keys()])) {
    settingTombstones.push(...createSettingTombstones(state, scope));
    yield;
  }

  const copies: Change[] = [];
  const tombstones: Change[] = [];
  for (const versions of state.byId.values()) {
    const [firstVersion] = versions;
    invariant(firstVersion !== undefined, 'an index has no empty set');
    const archive = getArchiveLocation(firstVersion);
    if (!state.subjects.has(archive.subject)) copies.push(createArchiveCopy(state, firstVersion));
    for (const version of versions) {
      if (version.subject !== archive.subject) tombstones.push(createVersionTombstone(version));
      yield;
    }
  }
  // Versions are removed last, so that no id is missing if the changes take several batches.
  return { changes: settingTombstones.concat(copies, tombstones), result: undefined };
}

function getArchiveLocation({ id }: Version): SubjectVersion {
  return { subject: `__reset-${id}`, version: 1 };
}

function createArchiveCopy(state: State, version: Version): Change {
  const references = version.references.map((reference) => {
    const target = state.find(reference);
    return target === undefined ? reference : { ...reference, ...getArchiveLocation(target) };
  });
  const copy = { ...version, ...getArchiveLocation(version), references };
  return createVersionChange(copy, { deleted: true });
}

/** Creates the records that remove the mode and the config of a scope, as far as it has them. */
function createSettingTombstones(state: State, scope: Scope): Change[] {
  const tombstones: Change[] = [];
  if (state.modes.has(scope)) tombstones.push(createScopeTombstone('MODE', scope));
  if (state.configs.has(scope)) tombstones.push(createScopeTombstone('CONFIG', scope));
  return tombstones;
}

/** Soft-deleted schemas stay readable, so their references still prevent a permanent deletion. */
function* checkUnreferenced(
  state: State,
  target: Version,
  { isPermanent, ignoredSubject }: ReferenceCheckOptions,
): Steps {
  for (const { subject, version, deleted } of state.getReferrers(target)) {
    yield;
    if (subject === ignoredSubject || (deleted && !isPermanent)) continue;
    const remedy = isPermanent ? 'Delete it permanently first.' : 'Delete it first.';
    throw new RegistryError(
      'referenced',
      `Version ${version} of '${subject}' has a reference to version ${target.version} of ` +
        `'${target.subject}'. ${remedy}`,
    );
  }
}
