/** The routes of Confluent's REST API. Each returns the data of its response. */
import type { Mutex } from '../../base/mutex';
import { eachInTurns, inTurns, sortInTurns } from '../../base/steps';
import type { Clock } from '../../platform/platform';
import { HttpError } from '../http/types';
import { type Form, SCHEMA_TYPES, SchemaError } from '../schemas/formats/format';
import { registryError, unsupported } from './errors';
import type { Registrations } from './registrations';
import { type Body, schemaRequestOf, validScope, versionOf, withoutContext } from './requests';
import type { Schemas } from './schemas';
import {
  guidOf,
  type NewVersion,
  type Scope,
  type State,
  scopeChange,
  targetOf,
  type Version,
} from './state';
import type { Store } from './store';
import {
  checkWritable,
  configOf,
  deleteSubject,
  deleteVersion,
  modeOf,
  unknownSubject,
  unknownVersion,
  updateConfig,
  updateMode,
  versionIn,
  versionsOf,
} from './subjects';

/** The version of Confluent's registry whose API this is. */
const API_VERSION = '8.3.1';
const FORMS: readonly string[] = ['serialized', 'resolved', 'ignore_extensions'];

export interface Call {
  readonly clock: Clock;
  readonly store: Store;
  readonly schemas: Schemas;
  readonly registrations: Registrations;
  /** Lists of all subjects are built one at a time, because each needs megabytes meanwhile. */
  readonly lists: Mutex;
  readonly params: Readonly<Record<string, string | undefined>>;
  readonly query: URLSearchParams;
  readonly body: Body;
  /** False for a client that may only make changes. */
  readonly mayRead: boolean;
}

/** A string is sent as it is, and anything else as JSON. */
type Handler = (call: Call) => unknown;

const notSupported = (what: string) => () => Promise.reject(unsupported(what));

/** The first match wins. `*` stands for any method, or for the rest of a path. */
export const ROUTES: Readonly<Record<string, Handler>> = {
  'GET /': () => ({}),
  'POST /': () => ({}),
  'GET /schemas/types': () => SCHEMA_TYPES,
  'GET /schemas': exclusively(listSchemas),
  'GET /schemas/ids/:id': getById,
  'GET /schemas/ids/:id/schema': async (call) => (await getById(call)).schema,
  'GET /schemas/ids/:id/versions': async (call) => page(call, await usesOfId(call)),
  'GET /schemas/ids/:id/subjects': async (call) =>
    page(call, [...new Set((await usesOfId(call)).map(({ subject }) => subject))]),
  'GET /schemas/guids/:guid': getByGuid,
  'GET /schemas/guids/:guid/ids': async (call) => {
    const found = (await call.store.current()).byGuid.first(guidIn(call));
    return found === undefined ? [] : [{ context: '.', id: found.id }];
  },
  'GET /subjects': exclusively(listSubjects),
  'POST /subjects/:subject': lookUp,
  'DELETE /subjects/:subject': (call) =>
    call.store.write((state) =>
      inTurns(call.clock, deleteSubject(state, subjectIn(call), flag(call, 'permanent'))),
    ),
  'GET /subjects/:subject/metadata': getByMetadata,
  'GET /subjects/:subject/versions': listVersions,
  'POST /subjects/:subject/versions': register,
  'GET /subjects/:subject/versions/:version': getVersion,
  'GET /subjects/:subject/versions/:version/schema': async (call) =>
    (await getVersion(call)).schema,
  'GET /subjects/:subject/versions/:version/referencedby': listReferrers,
  'DELETE /subjects/:subject/versions/:version': (call) => {
    const [subject, number, isHard] = [subjectIn(call), numberIn(call), flag(call, 'permanent')];
    return call.store.write((state) =>
      inTurns(call.clock, deleteVersion(state, subject, number, isHard)),
    );
  },
  'POST /compatibility/subjects/:subject/versions': check,
  'POST /compatibility/subjects/:subject/versions/:version': check,
  'GET /config': getConfig,
  'PUT /config': putConfig,
  'DELETE /config': deleteConfig,
  'GET /config/:subject': getConfig,
  'PUT /config/:subject': putConfig,
  'DELETE /config/:subject': deleteConfig,
  'GET /mode': getMode,
  'PUT /mode': putMode,
  'DELETE /mode': deleteMode,
  'GET /mode/:subject': getMode,
  'PUT /mode/:subject': putMode,
  'DELETE /mode/:subject': deleteMode,
  'GET /contexts': (call) => page(call, ['.']),
  'GET /v1/metadata/id': async ({ store }) => {
    const kafka = await store.clusterId();
    const clusters = { 'kafka-cluster': kafka, 'schema-registry-cluster': 'schema-registry' };
    return { scope: { path: [], clusters }, id: '' };
  },
  'GET /v1/metadata/version': () => ({ version: API_VERSION, commitId: 'ottla' }),
  'GET /v1/metadata/deployment': () => ({ attributes: [] }),
  'GET /associations/resources/*': () => [],
  'GET /associations/subjects/*': () => [],
  '* /associations/*': notSupported('associations'),
  '* /contexts/:context/*': notSupported('contexts'),
  '* /dek-registry/*': notSupported('encryption'),
  '* /exporters/*': notSupported('exporters'),
  'POST /subjects/:subject/versions/:version/tags': notSupported('tags'),
};

/** Python writes `True`. */
const flag = ({ query }: Call, name: string) => query.get(name)?.toLowerCase() === 'true';
const subjectIn = ({ params }: Call): string => withoutContext(params.subject ?? '');
const scopeIn = (call: Call): Scope => subjectIn(call) || null;
const numberIn = ({ params }: Call): number => versionOf(params.version ?? '');
const guidIn = ({ params }: Call): string => String(params.guid).toLowerCase();
const requestIn = (call: Call) => schemaRequestOf(call.body, flag(call, 'normalize'));

function page<Item>({ query }: Call, items: readonly Item[]): Item[] {
  const [offset, limit] = [Number(query.get('offset')), Number(query.get('limit'))];
  if (!Number.isInteger(offset) || !Number.isInteger(limit) || offset < 0) {
    throw new HttpError(400, "'offset' and 'limit' must be integers, and 'offset' at least 0.");
  }
  return items.slice(offset, limit > 0 ? offset + limit : undefined);
}

function shown<Stored extends NewVersion>(stored: Stored) {
  return { ...stored, references: stored.references.length > 0 ? stored.references : undefined };
}

async function formatted<Stored extends NewVersion>(call: Call, state: State, stored: Stored) {
  const form = call.query.get('format')?.toLowerCase() ?? '';
  if (!FORMS.includes(form)) return shown(stored);
  return shown({ ...stored, schema: await call.schemas.print(state, stored, form as Form) });
}

/** Consumers must be able to look up ids while `_schemas` has no leader. */
async function findSchema({ store, params }: Call, find: (state: State) => Version | undefined) {
  const found = (find(store.known) && find(await store.recent())) ?? find(await store.current());
  if (found !== undefined) return found;
  throw registryError('unknownSchema', `Schema ${params.id ?? params.guid} not found.`);
}

function idIn({ params: { id = '' } }: Call): number {
  if (/^[+-]?\d{1,10}$/.test(id) && Math.abs(Number(id)) < 2 ** 31) return Number(id);
  throw new HttpError(404, 'The id of a schema must be a 32-bit number.');
}

async function getById(call: Call) {
  const [id, hint] = [idIn(call), withoutContext(call.query.get('subject') ?? '')];
  const found = await findSchema(
    call,
    (state) => state.subjects.get(hint)?.find((stored) => stored.id === id) ?? state.byId.first(id),
  );
  const { known } = call.store;
  const maxId = flag(call, 'fetchMaxId') ? known.maxId : undefined;
  return { ...(await formatted(call, known, found)), id: undefined, maxId };
}

async function getByGuid(call: Call) {
  const found = await findSchema(call, (state) => state.byGuid.first(guidIn(call)));
  const { subject, version, id, ...schema } = await formatted(call, call.store.known, found);
  return schema;
}

async function usesOfId(call: Call) {
  const id = idIn(call);
  const uses = (await call.store.current()).byId.get(id);
  if (uses === undefined) throw registryError('unknownSchema', `Schema ${id} not found.`);
  const withDeleted = flag(call, 'deleted');
  return [...uses]
    .filter(({ deleted }) => withDeleted || !deleted)
    .map(({ subject, version }) => ({ subject, version }));
}

async function sortedSubjects({ clock, query }: Call, state: State): Promise<string[]> {
  const prefix = withoutContext(query.get('subjectPrefix') ?? '');
  const names = [...state.subjects.keys()].filter((name) => name.startsWith(prefix));
  return sortInTurns(clock, names, (a, b) => (a < b ? -1 : 1));
}

/** Says whether a list has an item. */
function filterIn(call: Call): (isDeleted: boolean) => boolean {
  const [onlyDeleted, withDeleted] = [flag(call, 'deletedOnly'), flag(call, 'deleted')];
  return (isDeleted) => (onlyDeleted ? isDeleted : withDeleted || !isDeleted);
}

function exclusively(list: (call: Call, state: State) => Promise<unknown>): Handler {
  return async (call) => {
    const state = await call.store.current();
    return call.lists.run(() => list(call, state));
  };
}

async function listSubjects(call: Call, state: State) {
  const isListed = filterIn(call);
  const names = await sortedSubjects(call, state);
  const listed = await eachInTurns(call.clock, names, (name) => isListed(!state.find(name, -1)));
  return page(
    call,
    names.filter((_, at) => listed[at]),
  );
}

async function listSchemas(call: Call, state: State) {
  const [withDeleted, first] = [flag(call, 'deleted'), flag(call, 'latestOnly') ? -1 : 0];
  const versions = await eachInTurns(call.clock, await sortedSubjects(call, state), (name) =>
    state.versions(name, withDeleted).slice(first),
  );
  return allShown(page(call, versions.flat()));
}

/** Copies each version only when the client is ready for it. */
function* allShown(versions: readonly Version[]) {
  for (const stored of versions) yield shown(stored);
}

async function listVersions(call: Call) {
  const withDeleted = flag(call, 'deleted') || flag(call, 'deletedOnly');
  const state = await call.store.current();
  const versions = versionsOf(state, subjectIn(call), withDeleted);
  if (flag(call, 'deletedAsNegative')) {
    const all = page(call, state.versions(subjectIn(call), true));
    return all.map(({ version, deleted }) => (deleted ? -version : version));
  }
  const isListed = filterIn(call);
  const listed = versions.filter(({ deleted }) => isListed(deleted));
  return page(call, listed).map(({ version }) => version);
}

async function getVersion(call: Call) {
  const [subject, number] = [subjectIn(call), numberIn(call)];
  const state = await call.store.current();
  return formatted(call, state, versionIn(state, subject, number, flag(call, 'deleted')));
}

/** The latest version that has all properties, which are pairs of `key` and `value`. */
async function getByMetadata(call: Call) {
  const [subject, state] = [subjectIn(call), await call.store.current()];
  const values = call.query.getAll('value');
  const keys = call.query.getAll('key').slice(0, values.length);
  const wanted = [...new Map(keys.map((key, at) => [key, values[at]]))];
  const newestFirst = versionsOf(state, subject, flag(call, 'deleted')).reverse();
  const found = newestFirst.find(
    ({ metadata }) =>
      metadata !== undefined &&
      wanted.every(([key, value]) => metadata.properties?.[key] === value),
  );
  if (found !== undefined) return formatted(call, state, found);
  throw registryError('unknownSchema', `No version of '${subject}' has these properties.`);
}

async function listReferrers(call: Call) {
  const [subject, number, withDeleted] = [subjectIn(call), numberIn(call), flag(call, 'deleted')];
  const state = await call.store.current();
  const referrers = state.referrers.get(targetOf(versionIn(state, subject, number, true))) ?? [];
  const ids = [...referrers].filter(({ deleted }) => withDeleted || !deleted).map(({ id }) => id);
  return page(call, [...new Set(Int32Array.from(ids).sort())]);
}

async function register(call: Call) {
  const [request, subject] = [requestIn(call), validScope(subjectIn(call))];
  const { store, schemas, mayRead } = call;
  if (!mayRead && request.schema.trim() === '') {
    throw new HttpError(
      403,
      'Send a schema. Using the latest one needs Read on the topic _schemas.',
    );
  }
  const stored = await call.registrations.register(store, schemas, subject, request);
  // The rest can show other schemas, for example the references with `format=resolved`.
  if (!mayRead) return { id: stored.id };
  const { subject: _, ...answer } = await formatted(call, store.known, stored);
  return { guid: guidOf(stored), ...answer };
}

async function lookUp(call: Call) {
  const [request, subject, withDeleted] = [requestIn(call), subjectIn(call), flag(call, 'deleted')];
  const { store, schemas } = call;
  const state = await store.current();
  const content = request.schema.trim() && (await schemas.contentOf(state, subject, request));
  const versions = versionsOf(state, subject, withDeleted);
  const found = content && (await schemas.lookUp(state, subject, versions, content));
  if (found) return formatted(call, state, found);
  throw registryError('unknownSchema', `Schema not found in the subject '${subject}'.`);
}

async function check(call: Call) {
  const [request, subject, isVerbose] = [requestIn(call), subjectIn(call), flag(call, 'verbose')];
  const number = call.params.version === undefined ? undefined : numberIn(call);
  const state = await call.store.current();
  let versions = state.versions(subject);
  if (number === -1) versions = versions.slice(-1);
  else if (number !== undefined) {
    versions = versions.filter(({ version }) => version === number);
    if (versions.length === 0) throw unknownVersion(subject, number);
  }
  const messages = await call.schemas
    .contentOf(state, subject, request)
    .then((content) => call.schemas.problems(state, subject, content, versions))
    .catch((error: unknown) => {
      if (isVerbose && error instanceof SchemaError) return [`Invalid schema: ${error.message}`];
      throw error;
    });
  return { is_compatible: messages.length === 0, messages: isVerbose ? messages : undefined };
}

function shownConfig({ schemas: { defaultLevel } }: Call, state: State, scope: Scope) {
  const config = configOf(state, scope);
  return { ...config, compatibilityLevel: config.compatibilityLevel ?? defaultLevel };
}

async function getConfig(call: Call) {
  const [scope, state] = [scopeIn(call), await call.store.current()];
  const hasOne = scope === null || state.configs.has(scope) || flag(call, 'defaultToGlobal');
  if (hasOne) return shownConfig(call, state, scope);
  throw registryError('noConfig', `The subject '${scope}' has no compatibility level of its own.`);
}

async function putConfig(call: Call) {
  const scope = validScope(scopeIn(call));
  const config = await call.store.write((state) => updateConfig(state, scope, call.body));
  return call.mayRead ? config : call.body;
}

function deleteConfig(call: Call) {
  const scope = scopeIn(call);
  return call.store.write((state) => {
    if (scope !== null && !state.configs.has(scope)) throw unknownSubject(scope);
    checkWritable(state, scope);
    const changes = state.configs.has(scope) ? [scopeChange('CONFIG', scope, null)] : [];
    return { changes, result: call.mayRead ? shownConfig(call, state, scope) : {} };
  });
}

async function getMode(call: Call) {
  const [scope, state] = [scopeIn(call), await call.store.current()];
  const inherits = scope === null || flag(call, 'defaultToGlobal');
  const mode = inherits ? modeOf(state, scope) : state.modes.get(scope);
  if (mode !== undefined) return { mode };
  throw registryError('noMode', `The subject '${scope}' has no mode of its own.`);
}

function putMode(call: Call) {
  const scope = validScope(scopeIn(call));
  return call.store.write((state) =>
    inTurns(call.clock, updateMode(state, scope, call.body, flag(call, 'force'))),
  );
}

function deleteMode(call: Call) {
  const scope = scopeIn(call);
  return call.store.write((state) => {
    const mode = state.modes.get(scope);
    if (scope !== null && mode === undefined) throw unknownSubject(scope);
    const isAll = scope === null && flag(call, 'recursive');
    const removed = [...state.modes.keys()].filter((name) => isAll || name === scope);
    const changes = removed.map((name) => scopeChange('MODE', name, null));
    return { changes, result: { mode: mode ?? 'READWRITE' } };
  });
}
