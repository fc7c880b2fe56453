/**
 * The handlers of the routes under `/config` and `/mode`. Each applies to a scope: the subject in
 * its path, or else the whole registry.
 */
import { COMPATIBILITY_LEVELS } from '../../base/compatibility-levels';
import { inTurns, type Steps } from '../../base/steps';
import { type Call, hasFlag } from './call';
import { createScopeChange, createScopeTombstone, type Plan } from './changes';
import { createImportTombstones } from './deletions';
import { RegistryError, UnknownSubjectError, UnsupportedError } from './errors';
import type { JsonFields } from './json';
import {
  type Config,
  DEFAULT_MODE,
  GLOBAL_SCOPE,
  isMode,
  MODES,
  type Mode,
  type Scope,
} from './model';
import { checkSubjectName, readString, stripContext } from './requests';
import type { State } from './state';
import { checkCapacity, checkWritable, resolveConfig, resolveMode } from './subjects';

/** Returns the config of a scope. A subject falls back on the global one only if asked to. */
export async function getConfig(call: Call): Promise<Config> {
  const scope = readScope(call);
  const state = await call.store.read();
  if (state.configs.has(scope) || mayUseDefault(call, scope)) {
    return getEffectiveConfig(call, state, scope);
  }
  const message = `The subject '${scope}' has no compatibility level of its own.`;
  throw new RegistryError('noConfig', message);
}

/** Changes the config of a scope. A field that is missing stays as it is, and null removes it. */
export async function putConfig(call: Call): Promise<JsonFields> {
  const scope = readScope(call);
  if (scope !== GLOBAL_SCOPE) checkSubjectName(scope);
  const config = await call.store.write((state) => planConfigUpdate(state, scope, call.body));
  // The merged config would reveal stored fields to a client that may only write.
  if (!call.mayRead) return call.body;

  // Confluent's API calls the level `compatibility` in a PUT, and `compatibilityLevel` elsewhere.
  const { compatibilityLevel, ...otherFields } = config;
  return { ...otherFields, compatibility: compatibilityLevel };
}

function planConfigUpdate(state: State, scope: Scope, body: JsonFields): Plan<Config> {
  const level = readCompatibilityLevel(body);
  rejectUnsupportedConfig(body);
  checkWritable(state, scope);
  if (scope !== GLOBAL_SCOPE && !state.configs.has(scope)) checkCapacity(state);

  const config = { ...state.configs.get(scope) };
  if ('compatibility' in body) config.compatibilityLevel = level;
  if ('normalize' in body) {
    const text = readString(body, 'normalize');
    // An empty string removes the field, as null does. Any other text but `true` means false.
    config.normalize = text ? text.toLowerCase() === 'true' : undefined;
  }
  return { changes: [createScopeChange('CONFIG', scope, config)], result: config };
}

function readCompatibilityLevel(body: JsonFields): string | undefined {
  const level = readString(body, 'compatibility')?.toUpperCase();
  if (level === undefined || COMPATIBILITY_LEVELS.includes(level)) return level;
  const message = `Invalid compatibility level. Use ${COMPATIBILITY_LEVELS.join(', ')}.`;
  throw new RegistryError('invalidLevel', message);
}

function rejectUnsupportedConfig(body: JsonFields): void {
  const policy = readString(body, 'compatibilityPolicy')?.toUpperCase() ?? 'STRICT';
  if (policy !== 'STRICT') throw new UnsupportedError('compatibility policies other than STRICT');
  if (readString(body, 'validateNewSchemas')?.toLowerCase() === 'false') {
    throw new UnsupportedError("turning 'validateNewSchemas' off");
  }
}

/** Removes the config of a scope, and returns what it was if the client may read. */
export function deleteConfig(call: Call): Promise<Config> {
  const scope = readScope(call);
  return call.store.write((state) => {
    const hasConfig = state.configs.has(scope);
    if (scope !== GLOBAL_SCOPE && !hasConfig) throw new UnknownSubjectError(scope);
    checkWritable(state, scope);

    const changes = hasConfig ? [createScopeTombstone('CONFIG', scope)] : [];
    return { changes, result: call.mayRead ? getEffectiveConfig(call, state, scope) : {} };
  });
}

function getEffectiveConfig({ schemas }: Call, state: State, scope: Scope): Config {
  const config = resolveConfig(state, scope);
  return { ...config, compatibilityLevel: config.compatibilityLevel ?? schemas.defaultLevel };
}

/** Returns the mode of a scope. A subject falls back on the global one only if asked to. */
export async function getMode(call: Call): Promise<{ mode: Mode }> {
  const scope = readScope(call);
  const state = await call.store.read();
  const mode = mayUseDefault(call, scope) ? resolveMode(state, scope) : state.modes.get(scope);
  if (mode !== undefined) return { mode };
  throw new RegistryError('noMode', `The subject '${scope}' has no mode of its own.`);
}

/** Sets the mode of a scope, or removes it if the body has none. */
export async function putMode(call: Call): Promise<{ mode: Mode | undefined }> {
  const scope = readScope(call);
  if (scope !== GLOBAL_SCOPE) checkSubjectName(scope);
  const mode = await call.store.write((state) =>
    inTurns(call.clock, planModeUpdate(call, state, scope)),
  );
  return { mode };
}

function* planModeUpdate(call: Call, state: State, scope: Scope): Steps<Plan<Mode | undefined>> {
  const mode = readString(call.body, 'mode')?.toUpperCase();
  if (mode === undefined) {
    return { changes: [createScopeTombstone('MODE', scope)], result: undefined };
  }
  if (!isMode(mode)) {
    throw new RegistryError('invalidMode', `Invalid mode. Use ${MODES.join(', ')}.`);
  }
  if (scope !== GLOBAL_SCOPE && !state.modes.has(scope)) checkCapacity(state);

  const startsImport = mode === 'IMPORT' && resolveMode(state, scope) !== 'IMPORT';
  const mustBeEmpty = startsImport && !hasFlag(call, 'force');
  const tombstones = mustBeEmpty ? yield* createImportTombstones(state, scope) : [];
  return { changes: [...tombstones, createScopeChange('MODE', scope, { mode })], result: mode };
}

/**
 * Removes the mode of a scope, and returns what it was if the client may read. For the whole
 * registry, the parameter `recursive` also removes the modes of all subjects.
 */
export function deleteMode(call: Call): Promise<{ mode?: Mode }> {
  const scope = readScope(call);
  const isRecursive = scope === GLOBAL_SCOPE && hasFlag(call, 'recursive');
  return call.store.write((state) => {
    const mode = state.modes.get(scope);
    if (scope !== GLOBAL_SCOPE && mode === undefined) throw new UnknownSubjectError(scope);

    const changes = [...state.modes.keys()]
      .filter((modeScope) => isRecursive || modeScope === scope)
      .map((modeScope) => createScopeTombstone('MODE', modeScope));
    return { changes, result: call.mayRead ? { mode: mode ?? DEFAULT_MODE } : {} };
  });
}

/** A path that has only the default context, as in `/config/:.:`, means the whole registry too. */
function readScope({ params }: Call): Scope {
  const subject = stripContext(params.subject ?? '');
  return subject === '' ? GLOBAL_SCOPE : subject;
}

function mayUseDefault(call: Call, scope: Scope): boolean {
  return scope === GLOBAL_SCOPE || hasFlag(call, 'defaultToGlobal');
}
