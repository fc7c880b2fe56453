/** The decisions that need parsed schemas: are two the same, and may one follow the other? */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { nextTurn } from '../../base/next-turn';
import type { StepClock } from '../../base/steps';
import {
  type Form,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../schemas/formats/format';
import { type Reference, sourceOf } from '../schemas/references';
import type { SchemaWorker } from '../schemas/schema-worker';
import { registryError } from './errors';
import {
  comparisonKeyOf,
  matchesVersion,
  versionPropertyOf,
  withVersionProperty,
} from './metadata';
import { rejectUnsupported, type SchemaRequest, unsupportedIn } from './requests';
import {
  type Content,
  guidOf,
  MAX_NUMBER,
  type NewVersion,
  type State,
  targetOf,
  tombstoneOf,
  type Version,
  versionChange,
} from './state';
import type { Decision } from './store';
import { checkCapacity, checkWritable, configOf, modeOf } from './subjects';

const VERSIONS_PER_TURN = 200;
const REFERENCES_PER_TURN = 50;
const MAX_QUOTED_LENGTH = 10_000;
const [NEW, OLD] = ['the new schema', 'the old schema'];

/** The schema of a request. One whose text the subject already has is not parsed. */
type Parsed = Content & Partial<Pick<SchemaIdentity, 'identity' | 'validationError'>>;

/** The results of `#keyOf`, so that each version is parsed once. */
const keys = new WeakMap<Version, string | undefined>();

/**
 * Counts the memory of a JSON value until the request ends, because a small request can parse or
 * print to a hundred times its size. Throws an HttpError with status 429 if there is too much.
 */
export type Reserve = (value: unknown) => void;

/** For one request. All methods reject with an HttpError or a SchemaError. */
export class Schemas {
  constructor(
    private readonly clock: StepClock,
    private readonly work: SchemaWorker,
    readonly defaultLevel: string,
    private readonly reserve: Reserve,
  ) {}

  async print(state: State, content: Content, form: Form): Promise<string> {
    return this.work.print(await this.#sourceOf(state, content), form);
  }

  /** The schema of a request as the registry would keep it. */
  async contentOf(state: State, subject: string, request: SchemaRequest): Promise<Parsed> {
    const { schemaType, metadata, schema } = request;
    if (schema.trim() === '') throw new SchemaError('The schema is empty.');
    const normalizes = request.normalize || configOf(state, subject).normalize === true;
    let references = request.references.map((reference) => ({
      ...reference,
      version: referenced(state, reference).version,
    }));
    if (normalizes) {
      const distinct = new Map(references.map((item) => [JSON.stringify(item), item]));
      references = [...distinct.values()].sort(bySubjectAndVersion);
    }
    const content = { schemaType, references, metadata, schema };
    // Serializers must find their schema, even if only an older registry would have accepted it.
    if (!normalizes && state.versions(subject).some((old) => hasText(old, content))) return content;
    const source = await this.#sourceOf(state, request);
    const { text, ...rest } = await this.work.identify(
      source,
      normalizes ? 'normalized' : 'stored',
    );
    this.reserve(text);
    return { ...content, schema: text, ...rest };
  }

  /** Without metadata, it also finds a version with the metadata that it would inherit. */
  async lookUp(state: State, subject: string, versions: readonly Version[], content: Parsed) {
    const found = await this.#match(state, versions, content);
    const metadata = state.find(subject, -1)?.metadata;
    if (found !== undefined || content.metadata !== undefined || metadata === undefined)
      return found;
    return this.#match(state, versions, { ...content, metadata });
  }

  /** Why the schema may not follow `versions`, in the shape that Confluent's tools print. */
  async problems(state: State, subject: string, content: Parsed, versions: readonly Version[]) {
    if (content.validationError !== undefined) throw new SchemaError(content.validationError);
    const level = configOf(state, subject).compatibilityLevel ?? this.defaultLevel;
    const source = await this.#sourceOf(state, content);
    for (const reference of content.references) {
      if (referenced(state, reference).deleted) throw badReference(reference, 'is deleted');
    }
    if (level === 'NONE') return [];
    for (const old of versions.slice(level.endsWith('_TRANSITIVE') ? 0 : -1).reverse()) {
      const messages = await this.#sourceOf(state, old)
        .then((oldSource) => this.#compare(level, source, oldSource))
        .catch((error: unknown) => {
          throw error instanceof SchemaError ? notComparable(old, error) : error;
        });
      if (messages.length === 0) continue;
      const rest = old.schema.length > MAX_QUOTED_LENGTH ? '…' : '';
      return [
        ...messages,
        `{oldSchemaVersion: ${old.version}}`,
        `{oldSchema: '${old.schema.slice(0, MAX_QUOTED_LENGTH)}${rest}'}`,
        `{compatibility: '${level}'}`,
      ];
    }
    return [];
  }

  async register(state: State, subject: string, request: SchemaRequest) {
    const live = state.versions(subject);
    const latest = live.at(-1);
    const isImport = modeOf(state, subject) === 'IMPORT';
    // Without a schema string, a request means the latest schema.
    const repeats = request.schema.trim() === '' && latest !== undefined && !isImport;
    const { schemaType, references, schema } = repeats ? latest : request;
    const sent = await this.contentOf(state, subject, {
      ...request,
      schemaType,
      references,
      schema,
    });
    const candidates = (request.version === -1 ? live.slice(-1) : live).filter(({ id, version }) =>
      request.version > 0
        ? request.version === version && request.id === id
        : request.id === -1 || request.id === id,
    );
    const existing = repeats ? undefined : await this.#match(state, candidates, sent);
    if (existing !== undefined) return { changes: [], result: existing };

    checkWritable(state, subject);
    if (isImport !== request.id >= 0) {
      const rule = isImport ? 'is in IMPORT mode, so send an id' : 'takes ids only in IMPORT mode';
      throw registryError('notPermitted', `The subject '${subject}' ${rule}.`);
    }
    // In Confluent's registry, the new version would inherit these.
    rejectUnsupported(configOf(state, subject), `the config of '${subject}'`);
    rejectUnsupported(latest ?? {}, `the latest version of '${subject}'`);
    if (isImport) return add(state, subject, sent, request);

    const content = { ...sent, metadata: metadataFor(state, subject, request) };
    if (request.version === 0) {
      const id = findIdentical(state, content)?.id;
      const versions = live.filter((stored) => id === undefined || stored.id === id);
      const inherited = await this.#match(state, versions, content);
      if (inherited !== undefined) return { changes: [], result: inherited };
    }
    const problems = await this.problems(state, subject, content, live);
    if (problems.length === 0) return add(state, subject, content, request);
    const problem = `The schema is incompatible with an earlier schema of the subject '${subject}'`;
    throw registryError('incompatible', `${problem}, details: [${problems.join(', ')}]`);
  }

  /** The last of `versions` that has this text and metadata, or else the last equivalent one. */
  async #match(state: State, versions: readonly Version[], content: Parsed) {
    const guid = guidOf(content);
    const newestFirst = [...versions].reverse();
    const same = newestFirst.find((stored) => isSame(stored, content, guid));
    if (same !== undefined || versions.length === 0) return same;
    const key = await this.#keyOf(state, content);
    if (key === undefined) return undefined;
    for (const [at, stored] of newestFirst.entries()) {
      if (at % VERSIONS_PER_TURN === VERSIONS_PER_TURN - 1) await nextTurn(this.clock);
      if (stored.schemaType !== content.schemaType || unsupportedIn(stored)) continue;
      // Avro's serializers send a schema with the types of its references in it.
      if (content.references.length > 0 && !hasReferences(stored, content)) continue;
      if (!matchesVersion(content.metadata, stored)) continue;
      if (!keys.has(stored)) keys.set(stored, await this.#keyOf(state, stored));
      if (keys.get(stored) === key) return stored;
    }
    return undefined;
  }

  async #compare(level: string, added: SchemaSource, old: SchemaSource): Promise<string[]> {
    if (added.type !== old.type) {
      return [`The schema type is different: ${NEW} is ${added.type}, and ${OLD} ${old.type}.`];
    }
    const { work } = this;
    const forward = level.startsWith('BACKWARD')
      ? []
      : await work.problemsReading(old, added, { reader: OLD, writer: NEW });
    const backward = level.startsWith('FORWARD')
      ? []
      : await work.problemsReading(added, old, { reader: NEW, writer: OLD });
    return [...forward, ...backward].map(
      ({ errorType, path, reason }) =>
        `{errorType:'${errorType}', description:'${reason}', additionalInfo:'${path}'}`,
    );
  }

  /** Equal for equivalent schemas. Undefined for one that only another registry accepts. */
  async #keyOf(state: State, content: Parsed): Promise<string | undefined> {
    try {
      const identity =
        content.identity ??
        (await this.work.identify(await this.#sourceOf(state, content), 'stored')).identity;
      return createHash('sha256')
        .update(identity)
        .update(comparisonKeyOf(content.metadata))
        .digest('base64');
    } catch (error) {
      if (error instanceof SchemaError) return undefined;
      throw error;
    }
  }

  #sourceOf(state: State, content: Content): Promise<SchemaSource> {
    let count = 0;
    return sourceOf(content, async (reference) => {
      if (++count % REFERENCES_PER_TURN === 0) await nextTurn(this.clock);
      return referenced(state, reference);
    });
  }
}

const nextVersion = (state: State, subject: string): number =>
  (state.subjects.get(subject)?.at(-1)?.version ?? 0) + 1;

/** A new version inherits metadata. It gets `confluent:version` if the request names a version. */
function metadataFor(state: State, subject: string, request: SchemaRequest) {
  const metadata = request.metadata ?? state.find(subject, -1)?.metadata;
  if (request.version === 0 && versionPropertyOf(metadata) === undefined) return metadata;
  return withVersionProperty(metadata, nextVersion(state, subject));
}

/** A version of any subject whose id this schema would get. */
function findIdentical(state: State, content: Content): Version | undefined {
  const guid = guidOf(content);
  return [...(state.byGuid.get(guid) ?? [])].find((old) => isSame(old, content, guid));
}

/** Chooses the version and the id of a schema that has passed all checks. */
export function add(
  state: State,
  subject: string,
  content: Content,
  request: SchemaRequest,
): Decision<NewVersion> {
  const all = state.versions(subject, true);
  const next = nextVersion(state, subject);
  const version = request.version > 0 ? request.version : next;
  const isImport = request.id >= 0;
  if (version !== next && !isImport) {
    throw new SchemaError(`The next version of '${subject}' is ${next}, not ${version}.`);
  }
  const id = isImport ? request.id : (findIdentical(state, content)?.id ?? state.maxId + 1);
  const owner = state.byId.first(id);
  if (owner !== undefined && !isSame(owner, content, guidOf(content))) {
    throw registryError('notPermitted', `The id ${id} belongs to another schema.`);
  }
  // An import replaces a version, as in Confluent's registry. That must not change other schemas.
  const former = state.find(subject, version);
  if (former !== undefined && former.id !== id && isReferenced(state, former)) {
    throw registryError('referenced', `Other schemas refer to version ${version} of '${subject}'.`);
  }
  if (Math.max(id, version) > MAX_NUMBER) {
    throw registryError('notPermitted', 'The registry has run out of ids or version numbers.');
  }
  checkCapacity(state);
  const { schemaType, references, metadata, schema } = content;
  const result = { subject, version, id, schemaType, references, metadata, schema };
  // A schema that is registered again replaces its soft-deleted version.
  const replaced = all.filter(
    (old) => old.deleted && old.id === id && old.version < version && !isReferenced(state, old),
  );
  return { changes: [versionChange(result, false), ...replaced.map(tombstoneOf)], result };
}

const isReferenced = (state: State, stored: Version) => state.referrers.has(targetOf(stored));

const hasReferences = (stored: Version, { references }: Content): boolean =>
  stored.references.length === references.length &&
  references.every(({ name, subject, version }, at) => {
    const other = stored.references[at];
    return other?.name === name && other.subject === subject && other.version === version;
  });

const hasText = (stored: Version, content: Content): boolean =>
  stored.schemaType === content.schemaType &&
  stored.schema === content.schema &&
  hasReferences(stored, content);

const isSame = (stored: Version, content: Content, guid: string): boolean =>
  stored.guid === guid &&
  hasText(stored, content) &&
  isDeepStrictEqual(stored.metadata, content.metadata) &&
  !unsupportedIn(stored);

const bySubjectAndVersion = (a: Reference, b: Reference): number =>
  a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1;

function referenced(state: State, reference: Reference): Version {
  const found = state.find(reference.subject, reference.version);
  if (found === undefined) throw badReference(reference, 'does not exist');
  return found;
}

/** Anybody who may write to the topic can store a schema that is not valid. */
const notComparable = ({ subject, version }: Version, { message }: SchemaError) =>
  new SchemaError(
    `The schema cannot be compared with version ${version} of '${subject}'. ${message} ` +
      'Delete that version, or set the compatibility of the subject to NONE.',
  );

const badReference = ({ name, subject, version }: Reference, problem: string) =>
  new SchemaError(`The reference '${name}' to version ${version} of '${subject}' ${problem}.`);
