/**
 * The rules of Confluent's registry for a registration: whether the subject already has the schema,
 * whether it may get it, and which metadata, version number and id the new version gets.
 */

import { MAX_INT32 } from '../../base/limits';
import { SchemaError } from '../schemas/formats/format';
import { createVersionChange, createVersionTombstone, type Plan } from './changes';
import { RegistryError } from './errors';
import { addVersionProperty, getVersionProperty, type Metadata } from './metadata';
import {
  type Content,
  computeGuid,
  isIdentical,
  LATEST_VERSION,
  type Mode,
  type NewVersion,
  type Version,
} from './model';
import { hasSchemaText, type SchemaRequest } from './requests';
import type { Candidate, SchemaService } from './schemas';
import type { State } from './state';
import { checkCapacity, checkWritable, resolveConfig, resolveMode } from './subjects';
import { rejectUnsupportedFields } from './unsupported';

/** A request to add a schema to a subject. */
export interface Registration {
  readonly subject: string;
  readonly request: SchemaRequest;
  readonly schemas: SchemaService;
}

/**
 * Plans a registration. The plan has no changes if the subject already has the schema. Rejects with
 * an HttpError or a SchemaError if the schema is invalid, incompatible or not permitted.
 */
export async function planRegistration(
  state: State,
  registration: Registration,
): Promise<Plan<NewVersion>> {
  const { subject, request, schemas } = registration;
  const liveVersions = state.listVersions(subject);
  const latestVersion = liveVersions.at(-1);
  const mode = resolveMode(state, subject);
  const isImport = mode === 'IMPORT';

  // A request without a schema means the latest one, for example to give it new metadata.
  const reusesLatest = !hasSchemaText(request) && latestVersion !== undefined && !isImport;
  const { schemaType, references, schema } = reusesLatest ? latestVersion : request;
  const completeRequest = { ...request, schemaType, references, schema };
  const candidate = await schemas.toCandidate(state, subject, completeRequest);
  if (!reusesLatest) {
    const requestedVersions = selectRequestedVersions(liveVersions, request);
    const match = await schemas.findMatch(state, requestedVersions, candidate);
    if (match !== undefined) return { changes: [], result: match };
  }

  checkWritable(state, subject);
  checkIdFitsMode(mode, registration);
  // In Confluent's registry, the new version would inherit these fields.
  rejectUnsupportedFields(resolveConfig(state, subject), `the config of '${subject}'`);
  if (latestVersion) rejectUnsupportedFields(latestVersion, `the latest version of '${subject}'`);

  if (isImport) return planNewVersion(state, registration, candidate);
  const metadata = chooseMetadata(state, registration);
  return planCompatibleVersion(state, registration, { ...candidate, metadata }, liveVersions);
}

function checkIdFitsMode(mode: Mode, { subject, request }: Registration): void {
  if (mode === 'IMPORT' && request.id === undefined) {
    const message = `The subject '${subject}' is in IMPORT mode, so send an id.`;
    throw new RegistryError('notPermitted', message);
  }
  if (mode !== 'IMPORT' && request.id !== undefined) {
    const message = `The subject '${subject}' takes ids only in IMPORT mode.`;
    throw new RegistryError('notPermitted', message);
  }
}

/** Selects the versions that agree with the id and the version number of a request. */
function selectRequestedVersions(
  versions: readonly Version[],
  request: SchemaRequest,
): readonly Version[] {
  if (isExplicitNumber(request.version)) {
    // Only a repeated import can match. A number without an id always asks for a new version.
    return versions.filter(({ id, version }) => version === request.version && id === request.id);
  }
  const eligibleVersions = request.version === LATEST_VERSION ? versions.slice(-1) : versions;
  return request.id === undefined
    ? eligibleVersions
    : eligibleVersions.filter(({ id }) => id === request.id);
}

/**
 * A request without metadata inherits that of the latest version. `confluent:version` is set to the
 * new number if the request names a version, or if the metadata already has that property.
 */
function chooseMetadata(state: State, { subject, request }: Registration): Metadata | undefined {
  const metadata = request.metadata ?? state.findLatest(subject)?.metadata;
  if (request.version === undefined && getVersionProperty(metadata) === undefined) return metadata;
  return addVersionProperty(metadata, state.getHighestVersionNumber(subject) + 1);
}

async function planCompatibleVersion(
  state: State,
  registration: Registration,
  candidate: Candidate,
  liveVersions: readonly Version[],
): Promise<Plan<NewVersion>> {
  const { subject, request, schemas } = registration;
  // With its inherited metadata, the schema may match a version that it did not match before.
  if (request.version === undefined) {
    // If this exact content has an id, an equivalent version with another id is no match.
    const existingId = findExistingId(state, candidate);
    const versions = liveVersions.filter(({ id }) => existingId === undefined || id === existingId);
    const match = await schemas.findMatch(state, versions, candidate);
    if (match !== undefined) return { changes: [], result: match };
  }

  const problems = await schemas.findIncompatibilities(state, subject, candidate, liveVersions);
  if (problems.length > 0) {
    throw new RegistryError(
      'incompatible',
      `The schema is incompatible with an earlier schema of the subject '${subject}', ` +
        `details: [${problems.join(', ')}]`,
    );
  }
  return planNewVersion(state, registration, candidate);
}

/**
 * Chooses the version number and the id of a schema that has passed all other checks. Throws a
 * RegistryError or a SchemaError if the requested ones are not available, or the registry is full.
 */
export function planNewVersion(
  state: State,
  registration: Registration,
  content: Content,
): Plan<NewVersion> {
  const { subject, request } = registration;
  const version = chooseVersionNumber(state, registration);
  const id = chooseId(state, request, content);

  // An import may replace a version, as in Confluent's registry, unless others refer to it.
  const oldVersion = state.find({ subject, version });
  if (oldVersion !== undefined && oldVersion.id !== id && isReferenced(state, oldVersion)) {
    const message = `Other schemas refer to version ${version} of '${subject}'.`;
    throw new RegistryError('referenced', message);
  }
  if (id > MAX_INT32 || version > MAX_INT32) {
    throw new RegistryError('notPermitted', 'The registry has run out of ids or version numbers.');
  }
  checkCapacity(state);

  const { schemaType, references, metadata, schema } = content;
  const newVersion = { subject, version, id, schemaType, references, metadata, schema };
  // A schema that is registered again replaces its soft-deleted version.
  const tombstones = state
    .listVersions(subject, { includeDeleted: true })
    .filter((stored) => stored.deleted && stored.id === id && stored.version < version)
    .filter((stored) => !isReferenced(state, stored))
    .map(createVersionTombstone);
  return { changes: [createVersionChange(newVersion), ...tombstones], result: newVersion };
}

function chooseVersionNumber(state: State, { subject, request }: Registration): number {
  const nextNumber = state.getHighestVersionNumber(subject) + 1;
  const { id, version } = request;
  if (!isExplicitNumber(version)) return nextNumber;

  // `checkIdFitsMode` has ensured that a request has an id only in IMPORT mode.
  const isImport = id !== undefined;
  if (isImport || version === nextNumber) return version;
  throw new SchemaError(`The next version of '${subject}' is ${nextNumber}, not ${version}.`);
}

function chooseId(state: State, request: SchemaRequest, content: Content): number {
  const id = request.id ?? findExistingId(state, content) ?? state.maxId + 1;

  const owner = state.findById(id);
  if (owner !== undefined && !isIdentical(owner, content, computeGuid(content))) {
    throw new RegistryError('notPermitted', `The id ${id} belongs to another schema.`);
  }
  return id;
}

/** Finds the id that this content already has in any subject. */
function findExistingId(state: State, content: Content): number | undefined {
  const guid = computeGuid(content);
  const versions = state.byGuid.get(guid) ?? [];
  return [...versions].find((stored) => isIdentical(stored, content, guid))?.id;
}

function isExplicitNumber(version: number | undefined): version is number {
  return version !== undefined && version !== LATEST_VERSION;
}

function isReferenced(state: State, version: Version): boolean {
  return state.getReferrers(version).size > 0;
}
