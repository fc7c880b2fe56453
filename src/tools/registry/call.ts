/** What the handler of a route gets, and the functions for parameters that many routes share. */
import { invariant } from '../../base/invariant';
import type { Mutex } from '../../base/mutex';
import { sortInTurns } from '../../base/steps';
import type { Clock } from '../../platform/platform';
import { HttpError } from '../http/types';
import type { Form } from '../schemas/formats/format';
import type { JsonFields } from './json';
import type { NewVersion, Version } from './model';
import type { Registrations } from './registrations';
import { stripContext } from './requests';
import type { SchemaService } from './schemas';
import type { State } from './state';
import type { Store } from './store';

/** The values of the parameter `format`. Any other value returns the schema as it is stored. */
const FORMS: readonly Form[] = ['serialized', 'resolved', 'ignore_extensions'];

/** One request, with the parts of the registry that its handler can use. */
export interface Call {
  readonly clock: Clock;
  readonly store: Store;
  readonly schemas: SchemaService;
  readonly registrations: Registrations;
  /** Lists of all subjects are built one at a time, because each needs megabytes meanwhile. */
  readonly listMutex: Mutex;
  /** The decoded values of the placeholders in the route's path. */
  readonly params: Readonly<Record<string, string | undefined>>;
  readonly query: URLSearchParams;
  readonly body: JsonFields;
  /** False for a client that may only make changes. */
  readonly mayRead: boolean;
}

/** A version as the API shows it. */
export interface VersionResponse extends Omit<NewVersion, 'references'> {
  readonly references: NewVersion['references'] | undefined;
}

/** Whether a query parameter is `true`. Its case does not matter, because Python writes `True`. */
export function hasFlag({ query }: Call, name: string): boolean {
  return query.get(name)?.toLowerCase() === 'true';
}

/** Returns the value of a placeholder that the path of the handler's route has. */
export function readPathParameter({ params }: Call, name: string): string {
  const value = params[name];
  invariant(value !== undefined, 'a handler reads only the placeholders of its route');
  return value;
}

/** Applies the parameters `offset` and `limit` to a list. A limit below 1 means no limit. */
export function paginate<Item>({ query }: Call, items: readonly Item[]): Item[] {
  // Any notation that `Number` reads is accepted, and an empty value counts as 0.
  const offset = Number(query.get('offset') ?? 0);
  const limit = Number(query.get('limit') ?? 0);
  if (!Number.isInteger(offset) || !Number.isInteger(limit) || offset < 0) {
    throw new HttpError(400, "'offset' and 'limit' must be integers, and 'offset' at least 0.");
  }
  return limit > 0 ? items.slice(offset, offset + limit) : items.slice(offset);
}

/** Leaves out soft-deleted versions, unless the parameter `deleted` asks for them. */
export function selectVisibleVersions(call: Call, versions: Iterable<Version>): Version[] {
  const includeDeleted = hasFlag(call, 'deleted');
  return [...versions].filter(({ deleted }) => includeDeleted || !deleted);
}

/** Lists the subjects that start with the parameter `subjectPrefix`, in ascending order. */
export function listMatchingSubjects({ clock, query }: Call, state: State): Promise<string[]> {
  const prefix = stripContext(query.get('subjectPrefix') ?? '');
  const subjects = [...state.subjects.keys()].filter((subject) => subject.startsWith(prefix));
  return sortInTurns(clock, subjects, (a, b) => (a < b ? -1 : 1));
}

/** Prepares a version for a response, with its schema as the parameter `format` asks for it. */
export async function formatVersion(
  call: Call,
  state: State,
  version: NewVersion,
): Promise<VersionResponse> {
  const requestedForm = call.query.get('format')?.toLowerCase();
  const form = FORMS.find((name) => name === requestedForm);
  const response = omitEmptyReferences(version);
  if (form === undefined) return response;
  return { ...response, schema: await call.schemas.print(state, version, form) };
}

/** Copies a version for a response. Confluent's registry leaves out an empty list of references. */
export function omitEmptyReferences(version: NewVersion): VersionResponse {
  const references = version.references.length > 0 ? version.references : undefined;
  return { ...version, references };
}
