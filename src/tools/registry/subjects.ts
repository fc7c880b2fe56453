/** The lookups and preconditions that requests about a subject have in common. */
import { REGISTRY_MAX_BYTES } from '../../settings/http-port';
import { RegistryError, UnknownSubjectError, UnknownVersionError } from './errors';
import {
  type Config,
  DEFAULT_MODE,
  GLOBAL_SCOPE,
  type Mode,
  type Scope,
  type SubjectVersion,
  type Version,
} from './model';
import type { State } from './state';

/** This is one shared object, because registrations detect a new config by its identity. */
const EMPTY_CONFIG: Config = {};

interface VersionFilter {
  /** Whether soft-deleted versions count. */
  readonly includeDeleted: boolean;
}

/** Lists the versions of a subject, oldest first. Throws a RegistryError if there are none. */
export function requireVersions(state: State, subject: string, filter: VersionFilter): Version[] {
  const versions = state.listVersions(subject, filter);
  if (versions.length === 0) throw new UnknownSubjectError(subject);
  return versions;
}

/** Finds a version. Throws a RegistryError that says whether it or its subject is missing. */
export function requireVersion(
  state: State,
  target: SubjectVersion,
  filter: VersionFilter,
): Version {
  const stored = state.find(target);
  if (stored !== undefined && (filter.includeDeleted || !stored.deleted)) return stored;

  const { subject, version } = target;
  if (state.listVersions(subject, filter).length === 0) throw new UnknownSubjectError(subject);
  throw new UnknownVersionError(subject, version);
}

/**
 * Returns the config that applies to a scope, which is the same object until that changes. As in
 * Confluent's registry, the config of a subject hides the whole global one.
 */
export function resolveConfig({ configs }: State, scope: Scope): Config {
  return configs.get(scope) ?? configs.get(GLOBAL_SCOPE) ?? EMPTY_CONFIG;
}

/** Returns the mode that applies to a scope. A global READONLY_OVERRIDE wins over any other. */
export function resolveMode({ modes }: State, scope: Scope): Mode {
  const globalMode = modes.get(GLOBAL_SCOPE) ?? DEFAULT_MODE;
  if (globalMode === 'READONLY_OVERRIDE') return globalMode;
  return modes.get(scope) ?? globalMode;
}

/** Throws a RegistryError if the mode of a scope forbids changes. */
export function checkWritable(state: State, scope: Scope): void {
  const mode = resolveMode(state, scope);
  if (mode !== 'READONLY' && mode !== 'READONLY_OVERRIDE') return;
  const message =
    scope === GLOBAL_SCOPE
      ? 'The registry is in read-only mode. Change that with PUT /mode.'
      : `The subject '${scope}' is in read-only mode. Change that with PUT /mode.`;
  throw new RegistryError('notPermitted', message);
}

/** Throws a RegistryError if the registry is full. Call it before a change that needs memory. */
export function checkCapacity({ sizeInBytes, maxBytes }: State): void {
  if (sizeInBytes < maxBytes) return;
  throw new RegistryError(
    'notPermitted',
    `The registry is full: its schemas take more than ${maxBytes} bytes of memory. ` +
      `Delete subjects with permanent=true, or raise ${REGISTRY_MAX_BYTES}.`,
  );
}
