/** The handlers of the routes under `/schemas`, which find schemas regardless of their subjects. */

import { MAX_INT32 } from '../../base/limits';
import { eachInTurns } from '../../base/steps';
import { HttpError } from '../http/types';
import {
  type Call,
  formatVersion,
  hasFlag,
  listMatchingSubjects,
  omitEmptyReferences,
  paginate,
  readPathParameter,
  selectVisibleVersions,
  type VersionResponse,
} from './call';
import { RegistryError } from './errors';
import { DEFAULT_CONTEXT, type SubjectVersion, type Version } from './model';
import { stripContext } from './requests';
import type { State } from './state';
import type { Store } from './store';

/** A 32-bit integer has at most ten digits. */
const ID_PATTERN = /^[+-]?\d{1,10}$/;

/** Lists the versions of all subjects, or with `latestOnly` the last version of each. */
export async function listSchemas(call: Call): Promise<Iterable<VersionResponse>> {
  const includeDeleted = hasFlag(call, 'deleted');
  const isLatestOnly = hasFlag(call, 'latestOnly');
  const state = await call.store.read();

  return call.listMutex.run(async () => {
    const subjects = await listMatchingSubjects(call, state);
    const versionsPerSubject = await eachInTurns(call.clock, subjects, (subject) => {
      const versions = state.listVersions(subject, { includeDeleted });
      return isLatestOnly ? versions.slice(-1) : versions;
    });
    return toLazyResponses(paginate(call, versionsPerSubject.flat()));
  });
}

/** Copies each version only when the client is ready for it. */
function* toLazyResponses(versions: readonly Version[]): Iterable<VersionResponse> {
  for (const version of versions) yield omitEmptyReferences(version);
}

/** Returns the schema with an id. If several subjects have it, the parameter `subject` chooses. */
export async function getSchemaById(call: Call) {
  const id = readId(call);
  const preferredSubject = stripContext(call.query.get('subject') ?? '');
  const stored = await findPreferringCache(call.store, (state) => {
    const preferredVersions = state.subjects.get(preferredSubject);
    return preferredVersions?.find((version) => version.id === id) ?? state.findById(id);
  });
  // The message quotes the id as the client wrote it, for example with leading zeros.
  if (stored === undefined) throw createNotFoundError(readPathParameter(call, 'id'));

  const state = call.store.cachedState;
  const maxId = hasFlag(call, 'fetchMaxId') ? state.maxId : undefined;
  const response = await formatVersion(call, state, stored);
  // Confluent's response does not repeat the id, and undefined fields are not sent.
  return { ...response, id: undefined, maxId };
}

/** Returns the schema with a GUID, without the fields that belong to one of its subjects. */
export async function getSchemaByGuid(call: Call) {
  const { store } = call;
  const guid = readPathParameter(call, 'guid');
  const stored = await findPreferringCache(store, (state) => state.findByGuid(guid));
  if (stored === undefined) throw createNotFoundError(guid);

  const { subject, version, id, ...fields } = await formatVersion(call, store.cachedState, stored);
  return fields;
}

/** Lists the id of a GUID in each context. ottla has only the default context. */
export async function listIdsOfGuid(call: Call) {
  const state = await call.store.read();
  const stored = state.findByGuid(readPathParameter(call, 'guid'));
  return stored === undefined ? [] : [{ context: DEFAULT_CONTEXT, id: stored.id }];
}

/** Lists the versions that have an id. */
export async function listVersionsOfId(call: Call): Promise<SubjectVersion[]> {
  const versions = await findVersionsOfId(call);
  return paginate(call, versions).map(({ subject, version }) => ({ subject, version }));
}

/** Lists the subjects that have a version with an id. */
export async function listSubjectsOfId(call: Call): Promise<string[]> {
  const versions = await findVersionsOfId(call);
  const subjects = new Set(versions.map(({ subject }) => subject));
  return paginate(call, [...subjects]);
}

async function findVersionsOfId(call: Call): Promise<Version[]> {
  const id = readId(call);
  const state = await call.store.read();
  const versions = state.byId.get(id);
  if (versions === undefined) throw createNotFoundError(id);
  return selectVisibleVersions(call, versions);
}

/**
 * Finds a version, and waits only briefly for the topic if the cache has it. Consumers must be able
 * to look up ids while `_schemas` has no leader.
 */
async function findPreferringCache(
  store: Store,
  findVersion: (state: State) => Version | undefined,
): Promise<Version | undefined> {
  const isCached = findVersion(store.cachedState) !== undefined;
  if (isCached) {
    // The read may show that the version has been deleted permanently.
    const version = findVersion(await store.readOrUseCache());
    if (version !== undefined) return version;
  }
  return findVersion(await store.read());
}

function readId(call: Call): number {
  const text = readPathParameter(call, 'id');
  const id = Number(text);
  if (ID_PATTERN.test(text) && Math.abs(id) <= MAX_INT32) return id;
  throw new HttpError(404, 'The id of a schema must be a 32-bit number.');
}

function createNotFoundError(idOrGuid: number | string): RegistryError {
  return new RegistryError('unknownSchema', `Schema ${idOrGuid} not found.`);
}
