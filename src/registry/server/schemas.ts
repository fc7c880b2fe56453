/** The decisions that need parsed schemas: are two the same, and may one follow the other? */
import { nextTurn } from '../../base/next-turn';
import type { StepClock } from '../../base/steps';
import { type Form, SchemaError, type SchemaSource } from '../formats/format';
import { type Reference, sourceOf } from '../references';
import type { SchemaWork } from '../schema-work';
import { refusal } from './errors';
import { refuseUnsupported, type SchemaRequest, unsupportedIn } from './requests';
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
import { checkWritable, configOf, modeOf } from './subjects';

/** All schemas are in memory. */
const MAX_STATE_LENGTH = 256 * 1024 * 1024;
const VERSIONS_PER_TURN = 200;
const REFERENCES_PER_TURN = 50;
const MAX_QUOTED_LENGTH = 10_000;
const [NEW, OLD] = ['the new schema', 'the old schema'];

/** All methods reject with an HttpError or a SchemaError. */
export class Schemas {
  readonly #printedGuids = new WeakMap<Version, string>();
  readonly #inlinedGuids = new WeakMap<Version, string>();

  constructor(
    private readonly clock: StepClock,
    private readonly work: SchemaWork,
    readonly defaultLevel: string,
  ) {}

  async print(state: State, content: Content, form: Form): Promise<string> {
    return this.work.print(await this.#sourceOf(state, content), form);
  }

  /** The schema of a request as the registry would keep it. */
  async contentOf(state: State, subject: string, request: SchemaRequest): Promise<Content> {
    if (request.schema.trim() === '') throw new SchemaError('The schema is empty.');
    const normalizes = request.normalize || configOf(state, subject).normalize === true;
    const form = normalizes ? 'normalized' : 'stored';
    // Serializers must find their schema, also if only an older registry would have accepted it.
    const guid = guidOf(request);
    const isKnown =
      !normalizes && state.versions(subject).some((old) => isSame(old, request, guid));
    const schema = isKnown ? request.schema : await this.print(state, request, form);
    let references = request.references.map((reference) => ({
      ...reference,
      version: referenced(state, reference).version,
    }));
    if (normalizes) {
      const distinct = new Map(references.map((item) => [JSON.stringify(item), item]));
      references = [...distinct.values()].sort(bySubjectAndVersion);
    }
    return { schemaType: request.schemaType, references, schema };
  }

  /** The last of `versions` that has this schema. */
  async match(state: State, versions: readonly Version[], content: Content) {
    const guid = guidOf(content);
    const newestFirst = [...versions].reverse();
    const same = newestFirst.find((stored) => isSame(stored, content, guid));
    if (same !== undefined) return same;
    for (const [at, stored] of newestFirst.entries()) {
      if (at % VERSIONS_PER_TURN === VERSIONS_PER_TURN - 1) await nextTurn(this.clock);
      if (stored.schemaType !== content.schemaType || unsupportedIn(stored)) continue;
      // Avro's serializers send a schema with the types of its references in it.
      const isInlined = content.references.length === 0 && stored.references.length > 0;
      if ((await this.#guidAs(state, stored, isInlined)) === guid) return stored;
    }
    return undefined;
  }

  /** Why the schema may not follow `versions`, in the shape that Confluent's tools print. */
  async problems(state: State, subject: string, content: Content, versions: readonly Version[]) {
    const level = configOf(state, subject).compatibilityLevel ?? this.defaultLevel;
    const source = await this.#sourceOf(state, content);
    for (const reference of content.references) {
      if (referenced(state, reference).deleted) throw badReference(reference, 'is deleted');
    }
    if (level === 'NONE') return [];
    for (const old of versions.slice(level.endsWith('_TRANSITIVE') ? 0 : -1).reverse()) {
      const messages = await this.#compare(level, source, await this.#sourceOf(state, old));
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
    // Without a text, a request means the latest schema.
    const repeats = request.schema.trim() === '' && latest !== undefined && !isImport;
    const content = repeats ? latest : await this.contentOf(state, subject, request);
    const candidates = (request.version === -1 ? live.slice(-1) : live).filter(
      ({ id, version }) =>
        (request.id === -1 || request.id === id) &&
        (request.version <= 0 || request.version === version),
    );
    const existing = await this.match(state, candidates, content);
    if (existing !== undefined) return { changes: [], result: existing };

    checkWritable(state, subject);
    if (isImport !== request.id >= 0) {
      const rule = isImport ? 'is in IMPORT mode, so send an id' : 'takes ids only in IMPORT mode';
      throw refusal('notPermitted', `The subject '${subject}' ${rule}.`);
    }
    // In Confluent's registry, the new version would inherit these.
    refuseUnsupported(configOf(state, subject), `the config of '${subject}'`);
    refuseUnsupported(latest ?? {}, `the latest version of '${subject}'`);
    const problems = await this.problems(state, subject, content, isImport ? [] : live);
    if (problems.length === 0) return add(state, subject, content, request);
    const problem = `The schema is incompatible with an earlier schema of the subject '${subject}'`;
    throw refusal('incompatible', `${problem}, details: [${problems.join(', ')}]`);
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

  /** Other registries store other texts for the same schema, and some that are invalid here. */
  async #guidAs(state: State, stored: Version, isInlined: boolean): Promise<string> {
    const guids = isInlined ? this.#inlinedGuids : this.#printedGuids;
    const guid =
      guids.get(stored) ??
      (await this.print(state, stored, isInlined ? 'resolved' : 'stored').then(
        (schema) => guidOf({ schema, references: isInlined ? [] : stored.references }),
        (error: unknown) => {
          if (error instanceof SchemaError) return stored.guid;
          throw error;
        },
      ));
    guids.set(stored, guid);
    return guid;
  }

  #sourceOf(state: State, content: Content): Promise<SchemaSource> {
    let count = 0;
    return sourceOf(content, async (reference) => {
      if (++count % REFERENCES_PER_TURN === 0) await nextTurn(this.clock);
      return referenced(state, reference);
    });
  }
}

function add(
  state: State,
  subject: string,
  content: Content,
  request: SchemaRequest,
): Decision<NewVersion> {
  const all = state.versions(subject, true);
  const next = (all.at(-1)?.version ?? 0) + 1;
  const version = request.version > 0 ? request.version : next;
  const isImport = request.id >= 0;
  if (version !== next && !isImport) {
    throw new SchemaError(`The next version of '${subject}' is ${next}, not ${version}.`);
  }
  const guid = guidOf(content);
  const twin = [...(state.byGuid.get(guid) ?? [])].find((old) => isSame(old, content, guid));
  const id = isImport ? request.id : (twin?.id ?? state.maxId + 1);
  const owner = state.byId.first(id);
  if (owner !== undefined && !isSame(owner, content, guid)) {
    throw refusal('notPermitted', `The id ${id} belongs to another schema.`);
  }
  // An import replaces a version, as in Confluent's registry. That must not change other schemas.
  const former = state.find(subject, version);
  if (former !== undefined && former.id !== id && isReferenced(state, former)) {
    throw refusal('referenced', `Other schemas refer to version ${version} of '${subject}'.`);
  }
  if (Math.max(id, version) > MAX_NUMBER || state.length > MAX_STATE_LENGTH) {
    throw refusal('notPermitted', 'The registry has no room for more ids, versions or schemas.');
  }
  const { schemaType, references, schema } = content;
  const result = { subject, version, id, schemaType, references, schema };
  // A schema that comes back takes the place of its soft-deleted version.
  const replaced = all.filter(
    (old) => old.deleted && old.id === id && old.version < version && !isReferenced(state, old),
  );
  return { changes: [versionChange(result, false), ...replaced.map(tombstoneOf)], result };
}

const isReferenced = (state: State, stored: Version) => state.referrers.has(targetOf(stored));

const isSame = (stored: Version, { schemaType, schema }: Content, guid: string): boolean =>
  stored.guid === guid &&
  stored.schemaType === schemaType &&
  stored.schema === schema &&
  !unsupportedIn(stored);

const bySubjectAndVersion = (a: Reference, b: Reference): number =>
  a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1;

function referenced(state: State, reference: Reference): Version {
  const found = state.find(reference.subject, reference.version);
  if (found === undefined) throw badReference(reference, 'does not exist');
  return found;
}

const badReference = ({ name, subject, version }: Reference, problem: string) =>
  new SchemaError(`The reference '${name}' to version ${version} of '${subject}' ${problem}.`);
