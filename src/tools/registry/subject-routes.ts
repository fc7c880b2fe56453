/** The handlers of the routes under `/subjects` and `/compatibility`. */
import { eachInTurns, inTurns } from '../../base/steps';
import { HttpError } from '../http/types';
import { SchemaError } from '../schemas/formats/format';
import {
  type Call,
  formatVersion,
  hasFlag,
  listMatchingSubjects,
  paginate,
  readPathParameter,
  selectVisibleVersions,
  type VersionResponse,
} from './call';
import { planSubjectDeletion, planVersionDeletion } from './deletions';
import { RegistryError, UnknownVersionError } from './errors';
import { computeGuid, LATEST_VERSION, type SubjectVersion, type Version } from './model';
import {
  checkSubjectName,
  hasSchemaText,
  parseSchemaFields,
  parseVersionNumber,
  type SchemaRequest,
  stripContext,
} from './requests';
import type { State } from './state';
import { requireVersion, requireVersions } from './subjects';

/** A caller that may not read schemas gets only the id. */
type RegistrationResponse =
  | Pick<VersionResponse, 'id'>
  | (Omit<VersionResponse, 'subject'> & { readonly guid: string });

interface CompatibilityResponse {
  readonly is_compatible: boolean;
  /** The reasons, if the request has `verbose=true`. */
  readonly messages: readonly string[] | undefined;
}

/** Lists the names of subjects. A subject counts as deleted if all its versions are. */
export async function listSubjects(call: Call): Promise<string[]> {
  const isListed = createDeletionFilter(call);
  const state = await call.store.read();

  return call.listMutex.run(async () => {
    const listedSubjects: string[] = [];
    await eachInTurns(call.clock, await listMatchingSubjects(call, state), (subject) => {
      const deleted = state.findLatest(subject) === undefined;
      if (isListed({ deleted })) listedSubjects.push(subject);
    });
    return paginate(call, listedSubjects);
  });
}

/** Lists the version numbers of a subject. */
export async function listVersionNumbers(call: Call): Promise<number[]> {
  const state = await call.store.read();
  const subject = readSubject(call);
  const includeDeleted = hasFlag(call, 'deleted') || hasFlag(call, 'deletedOnly');
  const versions = requireVersions(state, subject, { includeDeleted });

  // This flag lists all versions. The other two then only decide whether the subject is found.
  if (hasFlag(call, 'deletedAsNegative')) {
    const page = paginate(call, state.listVersions(subject, { includeDeleted: true }));
    return page.map(({ version, deleted }) => (deleted ? -version : version));
  }
  const page = paginate(call, versions.filter(createDeletionFilter(call)));
  return page.map(({ version }) => version);
}

/** Creates the filter that the parameters `deleted` and `deletedOnly` ask for. */
function createDeletionFilter(call: Call): (item: { readonly deleted: boolean }) => boolean {
  if (hasFlag(call, 'deletedOnly')) return ({ deleted }) => deleted;
  if (hasFlag(call, 'deleted')) return () => true;
  return ({ deleted }) => !deleted;
}

/** Returns one version of a subject with its schema. */
export async function getVersion(call: Call): Promise<VersionResponse> {
  const target = readSubjectVersion(call);
  const state = await call.store.read();
  const version = requireVersion(state, target, { includeDeleted: hasFlag(call, 'deleted') });
  return formatVersion(call, state, version);
}

/** Returns the latest version whose metadata has all the requested properties. */
export async function getVersionByMetadata(call: Call): Promise<VersionResponse> {
  const subject = readSubject(call);
  const properties = [...readProperties(call)];
  const state = await call.store.read();
  const versions = requireVersions(state, subject, { includeDeleted: hasFlag(call, 'deleted') });

  const hasProperties = ({ metadata }: Version) =>
    metadata !== undefined &&
    properties.every(([key, value]) => metadata.properties?.[key] === value);
  const newestFirst = [...versions].reverse();
  const version = newestFirst.find(hasProperties);
  if (version !== undefined) return formatVersion(call, state, version);
  throw new RegistryError('unknownSchema', `No version of '${subject}' has these properties.`);
}

/** Pairs the parameters `key` and `value` in their order, and ignores any that are left over. */
function readProperties({ query }: Call): Map<string, string> {
  const values = query.getAll('value');
  const properties = new Map<string, string>();
  for (const [index, key] of query.getAll('key').entries()) {
    const value = values[index];
    if (value !== undefined) properties.set(key, value);
  }
  return properties;
}

/** Lists the ids of the schemas that have a reference to a version, in ascending order. */
export async function listReferrerIds(call: Call): Promise<number[]> {
  const target = readSubjectVersion(call);
  const state = await call.store.read();
  const version = requireVersion(state, target, { includeDeleted: true });
  const ids = selectVisibleVersions(call, state.getReferrers(version)).map(({ id }) => id);
  // The list can be long, and a typed array sorts it without a callback for each comparison.
  const sortedIds = Int32Array.from(new Set(ids)).sort();
  return paginate(call, [...sortedIds]);
}

/** Adds a schema to a subject unless it already has it, and returns that version. */
export async function registerSchema(call: Call): Promise<RegistrationResponse> {
  const { store, schemas, mayRead } = call;
  const request = readSchemaRequest(call);
  const subject = readSubject(call);
  checkSubjectName(subject);
  if (!mayRead && !hasSchemaText(request)) {
    const message = 'Send a schema. Using the latest one needs Read on the topic _schemas.';
    throw new HttpError(403, message);
  }

  const version = await call.registrations.register(store, { subject, request, schemas });
  // The other fields can show other schemas, for example the references with `format=resolved`.
  if (!mayRead) return { id: version.id };
  const { subject: _, ...response } = await formatVersion(call, store.cachedState, version);
  return { guid: computeGuid(version), ...response };
}

/** Returns the version of a subject that has the schema in the request. */
export async function lookUpSchema(call: Call): Promise<VersionResponse> {
  const { store, schemas } = call;
  const request = readSchemaRequest(call);
  const subject = readSubject(call);
  const state = await store.read();

  // An invalid schema is reported before an unknown subject. A blank one is merely not found.
  const candidate = hasSchemaText(request)
    ? await schemas.toCandidate(state, subject, request)
    : undefined;
  const versions = requireVersions(state, subject, { includeDeleted: hasFlag(call, 'deleted') });
  const match =
    candidate && (await schemas.findMatchWithInheritance(state, subject, versions, candidate));
  if (match !== undefined) return formatVersion(call, state, match);
  throw new RegistryError('unknownSchema', `Schema not found in the subject '${subject}'.`);
}

/** Says whether a schema may follow the versions of a subject, or the one version in the path. */
export async function testCompatibility(call: Call): Promise<CompatibilityResponse> {
  const { store, schemas, params } = call;
  const request = readSchemaRequest(call);
  const subject = readSubject(call);
  const versionNumber =
    params.version === undefined ? undefined : parseVersionNumber(params.version);
  const isVerbose = hasFlag(call, 'verbose');
  const state = await store.read();
  const versions = selectVersionsToCompare(state, subject, versionNumber);

  try {
    const candidate = await schemas.toCandidate(state, subject, request);
    const messages = await schemas.findIncompatibilities(state, subject, candidate, versions);
    return { is_compatible: messages.length === 0, messages: isVerbose ? messages : undefined };
  } catch (error) {
    // Only a verbose response can carry the reason, so otherwise an invalid schema is an error.
    if (!isVerbose || !(error instanceof SchemaError)) throw error;
    return { is_compatible: false, messages: [`Invalid schema: ${error.message}`] };
  }
}

function selectVersionsToCompare(
  state: State,
  subject: string,
  versionNumber: number | undefined,
): Version[] {
  const versions = state.listVersions(subject);
  if (versionNumber === undefined) return versions;
  if (versionNumber === LATEST_VERSION) return versions.slice(-1);

  const requestedVersion = versions.find(({ version }) => version === versionNumber);
  if (requestedVersion === undefined) throw new UnknownVersionError(subject, versionNumber);
  return [requestedVersion];
}

/** Deletes all versions of a subject, and returns their numbers. */
export function deleteSubject(call: Call): Promise<number[]> {
  const subject = readSubject(call);
  const isPermanent = hasFlag(call, 'permanent');
  return call.store.write((state) =>
    inTurns(call.clock, planSubjectDeletion(state, subject, { isPermanent })),
  );
}

/** Deletes one version, and returns its number. */
export function deleteVersion(call: Call): Promise<number> {
  const target = readSubjectVersion(call);
  const isPermanent = hasFlag(call, 'permanent');
  return call.store.write((state) =>
    inTurns(call.clock, planVersionDeletion(state, target, { isPermanent })),
  );
}

function readSubject(call: Call): string {
  return stripContext(readPathParameter(call, 'subject'));
}

function readSubjectVersion(call: Call): SubjectVersion {
  const subject = readSubject(call);
  const version = parseVersionNumber(readPathParameter(call, 'version'));
  return { subject, version };
}

function readSchemaRequest(call: Call): SchemaRequest {
  return { ...parseSchemaFields(call.body), normalize: hasFlag(call, 'normalize') };
}
