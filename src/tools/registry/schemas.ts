/**
 * Answers the questions that need parsed schemas: whether two are equivalent, and whether one may
 * follow another. This file resolves their references, and a worker process parses them.
 */
import { createHash } from 'node:crypto';
import { nextTurn } from '../../base/next-turn';
import type { StepClock } from '../../base/steps';
import {
  abbreviate,
  type Form,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../schemas/formats/format';
import { collectSource, type Reference } from '../schemas/references';
import type { SchemaWorker } from '../schemas/schema-worker';
import { matchesVersionAndPresence, toComparisonKey } from './metadata';
import {
  type Content,
  computeGuid,
  hasSameReferences,
  hasSameSource,
  isIdentical,
  type Version,
} from './model';
import { hasSchemaText, type SchemaRequest } from './requests';
import type { State } from './state';
import { resolveConfig } from './subjects';
import { hasUnsupportedField } from './unsupported';

// How many items are handled before the event loop gets a turn.
const VERSIONS_PER_TURN = 200;
const REFERENCES_PER_TURN = 50;
/** How much of an old schema a message about an incompatibility quotes. */
const MAX_QUOTED_LENGTH = 10_000;

// What the messages call the reader and the writer in each direction of a comparison.
const FORWARD_ROLES = { reader: 'the old schema', writer: 'the new schema' };
const BACKWARD_ROLES = { reader: 'the new schema', writer: 'the old schema' };

/**
 * The schema of a request. It lacks the parser's results if parsing was skipped, because the
 * subject already has its text and no normalization applies.
 */
export type Candidate = Content & Partial<Pick<SchemaIdentity, 'identity' | 'validationError'>>;

/** What a compatibility level such as `FULL_TRANSITIVE` demands. */
interface LevelRules {
  readonly checksForward: boolean;
  readonly checksBackward: boolean;
  /** Whether all earlier versions are compared, and not only the latest. */
  readonly isTransitive: boolean;
}

/**
 * Counts the memory of a JSON value until the request ends, because a small request can parse or
 * print to a hundred times its size. Throws an HttpError with status 429 if there is too much.
 */
export type ReserveMemory = (value: unknown) => void;

/**
 * A fingerprint is a hash that is equal for equivalent schemas, or null for an invalid schema.
 * All requests share those of stored versions, so that each version is parsed only once.
 */
const fingerprints = new WeakMap<Version, string | null>();

/** Parses and compares schemas for one request. It rejects with an HttpError or a SchemaError. */
export class SchemaService {
  constructor(
    private readonly clock: StepClock,
    private readonly worker: SchemaWorker,
    /** The compatibility level of subjects for which no config sets one. */
    readonly defaultLevel: string,
    private readonly reserveMemory: ReserveMemory,
  ) {}

  /** Returns the text of a schema in another form, for example with its references resolved. */
  async print(state: State, content: Content, form: Form): Promise<string> {
    return this.worker.print(await this.#loadSource(state, content), form);
  }

  /** Converts the schema of a request to the text and references that the registry would store. */
  async toCandidate(state: State, subject: string, request: SchemaRequest): Promise<Candidate> {
    if (!hasSchemaText(request)) throw new SchemaError('The schema is empty.');

    const { schemaType, metadata, schema } = request;
    const shouldNormalize = request.normalize || resolveConfig(state, subject).normalize === true;
    // A reference to the latest version must not move when its subject gets a new one.
    const pinnedReferences = request.references.map((reference) => ({
      ...reference,
      version: resolveReference(state, reference).version,
    }));
    const references = shouldNormalize ? normalizeReferences(pinnedReferences) : pinnedReferences;
    const content = { schemaType, references, metadata, schema };
    if (!shouldNormalize) {
      // Serializers must find their schema, even if only an older registry would have accepted it.
      const isStored = state.listVersions(subject).some((stored) => hasSameSource(stored, content));
      if (isStored) return content;
    }

    // The parser gets the references in the client's order, even if they are stored sorted.
    const source = await this.#loadSource(state, { ...content, references: pinnedReferences });
    const form = shouldNormalize ? 'normalized' : 'stored';
    const { text, ...parserResults } = await this.worker.identify(source, form);
    this.reserveMemory(text);
    return { ...content, schema: text, ...parserResults };
  }

  /** Like `findMatch`, but a schema without metadata also matches with what it would inherit. */
  async findMatchWithInheritance(
    state: State,
    subject: string,
    versions: readonly Version[],
    candidate: Candidate,
  ): Promise<Version | undefined> {
    const match = await this.findMatch(state, versions, candidate);
    if (match !== undefined || candidate.metadata !== undefined) return match;

    const metadata = state.findLatest(subject)?.metadata;
    if (metadata === undefined) return undefined;
    return this.findMatch(state, versions, { ...candidate, metadata });
  }

  /** Finds the last of `versions` with this text and metadata, or else the last equivalent one. */
  async findMatch(
    state: State,
    versions: readonly Version[],
    candidate: Candidate,
  ): Promise<Version | undefined> {
    if (versions.length === 0) return undefined;
    const newestFirst = [...versions].reverse();
    const guid = computeGuid(candidate);
    const identicalVersion = newestFirst.find((stored) => isIdentical(stored, candidate, guid));
    if (identicalVersion !== undefined) return identicalVersion;

    const fingerprint = await this.#computeFingerprint(state, candidate);
    if (fingerprint === null) return undefined;
    for (const [index, stored] of newestFirst.entries()) {
      if ((index + 1) % VERSIONS_PER_TURN === 0) await nextTurn(this.clock);
      if (!mayBeEquivalent(stored, candidate)) continue;
      if (!fingerprints.has(stored)) {
        fingerprints.set(stored, await this.#computeFingerprint(state, stored));
      }
      if (fingerprints.get(stored) === fingerprint) return stored;
    }
    return undefined;
  }

  /**
   * Says why a schema may not follow `versions` at the subject's compatibility level, in the shape
   * that Confluent's tools print. Returns no messages if it may.
   */
  async findIncompatibilities(
    state: State,
    subject: string,
    candidate: Candidate,
    versions: readonly Version[],
  ): Promise<string[]> {
    if (candidate.validationError !== undefined) throw new SchemaError(candidate.validationError);
    const level = resolveConfig(state, subject).compatibilityLevel ?? this.defaultLevel;
    // The references must be usable even at the level NONE.
    const source = await this.#loadSource(state, candidate);
    checkReferencesAreLive(state, candidate);
    if (level === 'NONE') return [];

    const rules = parseLevel(level);
    const oldVersions = rules.isTransitive ? [...versions] : versions.slice(-1);
    for (const oldVersion of oldVersions.reverse()) {
      const messages = await this.#compareWithVersion(state, rules, source, oldVersion);
      if (messages.length > 0) return [...messages, ...describeComparison(oldVersion, level)];
    }
    return [];
  }

  async #compareWithVersion(
    state: State,
    rules: LevelRules,
    newSource: SchemaSource,
    oldVersion: Version,
  ): Promise<string[]> {
    try {
      const oldSource = await this.#loadSource(state, oldVersion);
      return await this.#compareSources(rules, newSource, oldSource);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      // Anybody who may write to the topic can store a schema that is not valid.
      const { subject, version } = oldVersion;
      throw new SchemaError(
        `The schema cannot be compared with version ${version} of '${subject}'. ${error.message} ` +
          'Delete that version, or set the compatibility of the subject to NONE.',
      );
    }
  }

  async #compareSources(
    rules: LevelRules,
    newSource: SchemaSource,
    oldSource: SchemaSource,
  ): Promise<string[]> {
    if (newSource.type !== oldSource.type) {
      return [
        `The schema type is different: the new schema is ${newSource.type}, and the old schema ` +
          `${oldSource.type}.`,
      ];
    }

    const forwardProblems = rules.checksForward
      ? await this.worker.findIncompatibilities(oldSource, newSource, FORWARD_ROLES)
      : [];
    const backwardProblems = rules.checksBackward
      ? await this.worker.findIncompatibilities(newSource, oldSource, BACKWARD_ROLES)
      : [];
    return [...forwardProblems, ...backwardProblems].map(
      ({ errorType, path, reason }) =>
        `{errorType:'${errorType}', description:'${reason}', additionalInfo:'${path}'}`,
    );
  }

  async #computeFingerprint(state: State, candidate: Candidate): Promise<string | null> {
    const identity = candidate.identity ?? (await this.#tryIdentify(state, candidate));
    if (identity === undefined) return null;
    const metadataKey = toComparisonKey(candidate.metadata);
    return createHash('sha256').update(identity).update(metadataKey).digest('base64');
  }

  async #tryIdentify(state: State, content: Content): Promise<string | undefined> {
    try {
      const source = await this.#loadSource(state, content);
      return (await this.worker.identify(source, 'stored')).identity;
    } catch (error) {
      // Another registry may have stored a schema that ottla does not accept.
      if (error instanceof SchemaError) return undefined;
      throw error;
    }
  }

  /** Collects the texts of a schema and of all that it refers to, which the worker needs. */
  #loadSource(state: State, content: Content): Promise<SchemaSource> {
    let referenceCount = 0;
    return collectSource(content, async (reference) => {
      referenceCount += 1;
      if (referenceCount % REFERENCES_PER_TURN === 0) await nextTurn(this.clock);
      return resolveReference(state, reference);
    });
  }
}

/** Parses any level but NONE. The FULL levels check both directions. */
function parseLevel(level: string): LevelRules {
  const [direction, suffix] = level.split('_');
  return {
    checksForward: direction !== 'BACKWARD',
    checksBackward: direction !== 'FORWARD',
    isTransitive: suffix === 'TRANSITIVE',
  };
}

/** Compares everything that needs no parser. */
function mayBeEquivalent(stored: Version, candidate: Content): boolean {
  if (stored.schemaType !== candidate.schemaType || hasUnsupportedField(stored)) return false;
  // Avro's serializers send no references, but a schema with the referenced types in it.
  if (candidate.references.length > 0 && !hasSameReferences(stored, candidate)) return false;
  return matchesVersionAndPresence(candidate.metadata, stored);
}

function describeComparison({ version, schema }: Version, level: string): string[] {
  const quote = abbreviate(schema, MAX_QUOTED_LENGTH);
  return [
    `{oldSchemaVersion: ${version}}`,
    `{oldSchema: '${quote}'}`,
    `{compatibility: '${level}'}`,
  ];
}

/** Removes duplicates, and sorts by subject and version. */
function normalizeReferences(references: readonly Reference[]): Reference[] {
  const byJson = new Map(references.map((reference) => [JSON.stringify(reference), reference]));
  return [...byJson.values()].sort((a, b) => {
    if (a.subject === b.subject) return a.version - b.version;
    return a.subject < b.subject ? -1 : 1;
  });
}

function resolveReference(state: State, reference: Reference): Version {
  const target = state.find(reference);
  if (target !== undefined) return target;
  throw new SchemaError(`The reference ${formatReference(reference)} does not exist.`);
}

function checkReferencesAreLive(state: State, { references }: Content): void {
  for (const reference of references) {
    if (resolveReference(state, reference).deleted) {
      throw new SchemaError(`The reference ${formatReference(reference)} is deleted.`);
    }
  }
}

function formatReference({ name, subject, version }: Reference): string {
  return `'${name}' to version ${version} of '${subject}'`;
}
