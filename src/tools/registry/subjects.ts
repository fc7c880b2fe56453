/** Finds and deletes subjects and versions, and changes configs and modes. */

import { COMPATIBILITY_LEVELS as LEVELS } from '../../base/compatibility-levels';
import type { Steps } from '../../base/steps';
import { REGISTRY_MAX_BYTES } from '../../settings/http-port';
import { registryError, unsupported } from './errors';
import { type Body, stringIn } from './requests';
import {
  type Change,
  type Config,
  MODES,
  type Scope,
  type State,
  scopeChange,
  targetOf,
  tombstoneOf,
  type Version,
  versionChange,
} from './state';
import type { Decision } from './store';

/** As in Confluent's registry, the config of a subject hides the whole global one. */
export const configOf = ({ configs }: State, scope: Scope): Config =>
  configs.get(scope) ?? configs.get(null) ?? {};

export function modeOf({ modes }: State, scope: Scope): string {
  const global = modes.get(null) ?? 'READWRITE';
  return global === 'READONLY_OVERRIDE' ? global : (modes.get(scope) ?? global);
}

export function checkWritable(state: State, scope: Scope): void {
  if (!modeOf(state, scope).startsWith('READONLY')) return;
  const what = scope === null ? 'The registry' : `The subject '${scope}'`;
  throw registryError('notPermitted', `${what} is in read-only mode. Change that with PUT /mode.`);
}

export const unknownSubject = (subject: Scope) =>
  registryError('unknownSubject', `Subject '${subject}' not found.`);

export const unknownVersion = (subject: string, number: number) =>
  registryError('unknownVersion', `Version ${number} not found in the subject '${subject}'.`);

export function versionsOf(state: State, subject: string, withDeleted: boolean): Version[] {
  const versions = state.versions(subject, withDeleted);
  if (versions.length === 0) throw unknownSubject(subject);
  return versions;
}

export function versionIn(state: State, subject: string, number: number, withDeleted: boolean) {
  const found = state.find(subject, number);
  if (found !== undefined && (withDeleted || !found.deleted)) return found;
  versionsOf(state, subject, withDeleted);
  throw unknownVersion(subject, number);
}

/** Soft-deleted schemas stay readable, so the schemas they reference cannot be hard-deleted. */
function* checkUnreferenced(state: State, target: Version, isHard: boolean, except?: string) {
  for (const { subject, version, deleted } of state.referrers.get(targetOf(target)) ?? []) {
    yield;
    if (subject === except || (deleted && !isHard)) continue;
    const problem = `Version ${version} of '${subject}' has a reference to version`;
    const fix = `Delete it ${isHard ? 'permanently ' : ''}first`;
    throw registryError(
      'referenced',
      `${problem} ${target.version} of '${target.subject}'. ${fix}.`,
    );
  }
}

/** Call it before a change that needs more memory. */
export function checkCapacity({ sizeInBytes, maxBytes }: State): void {
  if (sizeInBytes < maxBytes) return;
  const problem = `The registry is full: its schemas take more than ${maxBytes} bytes of memory`;
  const fix = `Delete subjects with permanent=true, or raise ${REGISTRY_MAX_BYTES}`;
  throw registryError('notPermitted', `${problem}. ${fix}.`);
}

/** A subject's config and mode are removed with its last version. */
const settingsRemoved = (state: State, subject: Scope): Change[] => [
  ...(state.modes.has(subject) ? [scopeChange('MODE', subject, null)] : []),
  ...(state.configs.has(subject) ? [scopeChange('CONFIG', subject, null)] : []),
];

export function* deleteVersion(
  state: State,
  subject: string,
  number: number,
  isHard: boolean,
): Steps<Decision<number>> {
  const found = versionIn(state, subject, number, true);
  const what = `Version ${found.version} of the subject '${subject}'`;
  if (found.deleted && !isHard) throw registryError('versionIsDeleted', `${what} ${IS_DELETED}`);
  checkWritable(state, subject);
  yield* checkUnreferenced(state, found, isHard);
  if (!isHard) return { changes: [versionChange(found, true)], result: found.version };
  if (!found.deleted) throw registryError('versionIsLive', `${what} ${IS_LIVE}`);
  const rest = state.subjects.get(subject)?.length === 1 ? settingsRemoved(state, subject) : [];
  return { changes: [...rest, tombstoneOf(found)], result: found.version };
}

const IS_DELETED = 'is soft-deleted. Add permanent=true to delete it permanently.';
const IS_LIVE = 'is not soft-deleted. Delete it without permanent=true first.';

export function* deleteSubject(
  state: State,
  subject: string,
  isHard: boolean,
): Steps<Decision<number[]>> {
  const versions = versionsOf(state, subject, true).filter(({ deleted }) => isHard || !deleted);
  const what = `The subject '${subject}'`;
  if (versions.length === 0) throw registryError('subjectIsDeleted', `${what} ${IS_DELETED}`);
  checkWritable(state, subject);
  const tombstones: Change[] = [];
  for (const stored of versions) {
    yield* checkUnreferenced(state, stored, isHard, subject);
    if (isHard && !stored.deleted) throw registryError('subjectIsLive', `${what} ${IS_LIVE}`);
    if (isHard) tombstones.push(tombstoneOf(stored));
    yield;
  }
  // Compaction keeps only the last soft delete, so it must cover what earlier ones deleted.
  const last = state.subjects.get(subject)?.at(-1)?.version;
  const changes = isHard
    ? settingsRemoved(state, subject).concat(tombstones.reverse())
    : [scopeChange('DELETE_SUBJECT', subject, { version: last })];
  return { changes, result: versions.map(({ version }) => version) };
}

/** Keeps an id readable after `deleteAll`. It has one version, which is soft-deleted. */
const archiveSubjectOf = ({ id }: Version) => ({ subject: `__reset-${id}`, version: 1 });

/**
 * Removes all subjects, configs and modes. After a soft delete, the next test would get other
 * version numbers. So each schema moves to a subject of its own, and its references follow.
 */
export function* deleteAll(state: State): Steps<Decision<void>> {
  const changes: Change[] = [];
  for (const scope of new Set([...state.modes.keys(), ...state.configs.keys()])) {
    changes.push(...settingsRemoved(state, scope));
    yield;
  }
  const tombstones: Change[] = [];
  for (const versions of state.byId.values()) {
    const [first] = versions;
    if (first === undefined) continue;
    const archive = archiveSubjectOf(first);
    if (!state.subjects.has(archive.subject)) {
      const references = first.references.map((reference) => {
        const target = state.find(reference.subject, reference.version);
        return { ...reference, ...(target && archiveSubjectOf(target)) };
      });
      changes.push(versionChange({ ...first, ...archive, references }, true));
    }
    for (const stored of versions) {
      if (stored.subject !== archive.subject) tombstones.push(tombstoneOf(stored));
      yield;
    }
  }
  // This can take several batches, and no id may be missing between them.
  return { changes: changes.concat(tombstones), result: undefined };
}

/** A field that is missing stays as it is, and null removes it. */
export function updateConfig(state: State, scope: Scope, body: Body) {
  const level = stringIn(body, 'compatibility')?.toUpperCase();
  if (level !== undefined && !LEVELS.includes(level)) {
    throw registryError('invalidLevel', `Invalid compatibility level. Use ${LEVELS.join(', ')}.`);
  }
  if ((stringIn(body, 'compatibilityPolicy')?.toUpperCase() ?? 'STRICT') !== 'STRICT') {
    throw unsupported('compatibility policies other than STRICT');
  }
  if (stringIn(body, 'validateNewSchemas')?.toLowerCase() === 'false') {
    throw unsupported("turning 'validateNewSchemas' off");
  }
  checkWritable(state, scope);
  if (scope !== null && !state.configs.has(scope)) checkCapacity(state);
  const normalize = stringIn(body, 'normalize');
  const config: Config = {
    ...state.configs.get(scope),
    ...('compatibility' in body && { compatibilityLevel: level }),
    ...('normalize' in body && { normalize: normalize ? /^true$/i.test(normalize) : undefined }),
  };
  const { compatibilityLevel: compatibility, ...rest } = config;
  return { changes: [scopeChange('CONFIG', scope, config)], result: { ...rest, compatibility } };
}

export function* updateMode(state: State, scope: Scope, body: Body, isForced: boolean) {
  const mode = stringIn(body, 'mode')?.toUpperCase();
  if (mode !== undefined && !MODES.includes(mode)) {
    throw registryError('invalidMode', `Invalid mode. Use ${MODES.join(', ')}.`);
  }
  if (scope !== null && mode !== undefined && !state.modes.has(scope)) checkCapacity(state);
  const changes: Change[] = [];
  if (mode === 'IMPORT' && modeOf(state, scope) !== 'IMPORT' && !isForced) {
    for (const subject of scope === null ? state.subjects.keys() : [scope]) {
      if (state.find(subject, -1) !== undefined) {
        const fix = 'Delete it, or add force=true';
        throw registryError(
          'notPermitted',
          `Cannot import while '${subject}' has versions. ${fix}.`,
        );
      }
      // Soft-deleted versions make room for the imported ones.
      for (const stored of state.versions(subject, true)) {
        if (scope !== null) yield* checkUnreferenced(state, stored, true, subject);
        changes.push(tombstoneOf(stored));
        yield;
      }
    }
  }
  changes.push(scopeChange('MODE', scope, mode === undefined ? null : { mode }));
  return { changes, result: { mode } };
}
