/** Lists the routes of Confluent's REST API, and finds the one that a request is for. */
import { invariant } from '../../base/invariant';
import { HttpError } from '../http/types';
import { SCHEMA_TYPES } from '../schemas/formats/format';
import { type Call, paginate } from './call';
import { UnsupportedError } from './errors';
import { DEFAULT_CONTEXT } from './model';
import {
  getSchemaByGuid,
  getSchemaById,
  listIdsOfGuid,
  listSchemas,
  listSubjectsOfId,
  listVersionsOfId,
} from './schema-routes';
import { deleteConfig, deleteMode, getConfig, getMode, putConfig, putMode } from './setting-routes';
import {
  deleteSubject,
  deleteVersion,
  getVersion,
  getVersionByMetadata,
  listReferrerIds,
  listSubjects,
  listVersionNumbers,
  lookUpSchema,
  registerSchema,
  testCompatibility,
} from './subject-routes';

/** The version of Confluent's registry whose API this is. */
const API_VERSION = '8.3.1';

/** Returns the data of a response. A string is sent as it is, and anything else as JSON. */
type RouteHandler = (call: Call) => unknown;

interface Route {
  readonly method: string;
  /** Matches a whole path, with a named group for each placeholder. */
  readonly pattern: RegExp;
  readonly handler: RouteHandler;
}

interface RouteMatch {
  readonly handler: RouteHandler;
  readonly params: Call['params'];
}

/**
 * The first match wins. `:name` is a placeholder for one segment of the path, and `*` stands for
 * any method, or for the rest of a path.
 */
const HANDLERS: Readonly<Record<string, RouteHandler>> = {
  'GET /': () => ({}),
  'POST /': () => ({}),

  'GET /schemas/types': () => SCHEMA_TYPES,
  'GET /schemas': listSchemas,
  'GET /schemas/ids/:id': getSchemaById,
  'GET /schemas/ids/:id/schema': async (call) => (await getSchemaById(call)).schema,
  'GET /schemas/ids/:id/versions': listVersionsOfId,
  'GET /schemas/ids/:id/subjects': listSubjectsOfId,
  'GET /schemas/guids/:guid': getSchemaByGuid,
  'GET /schemas/guids/:guid/ids': listIdsOfGuid,

  'GET /subjects': listSubjects,
  'POST /subjects/:subject': lookUpSchema,
  'DELETE /subjects/:subject': deleteSubject,
  'GET /subjects/:subject/metadata': getVersionByMetadata,
  'GET /subjects/:subject/versions': listVersionNumbers,
  'POST /subjects/:subject/versions': registerSchema,
  'GET /subjects/:subject/versions/:version': getVersion,
  'GET /subjects/:subject/versions/:version/schema': async (call) =>
    (await getVersion(call)).schema,
  'GET /subjects/:subject/versions/:version/referencedby': listReferrerIds,
  'DELETE /subjects/:subject/versions/:version': deleteVersion,
  'POST /compatibility/subjects/:subject/versions': testCompatibility,
  'POST /compatibility/subjects/:subject/versions/:version': testCompatibility,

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

  'GET /contexts': (call) => paginate(call, [DEFAULT_CONTEXT]),
  'GET /v1/metadata/id': getClusterIds,
  'GET /v1/metadata/version': () => ({ version: API_VERSION, commitId: 'ottla' }),
  'GET /v1/metadata/deployment': () => ({ attributes: [] }),
  // ottla stores no associations, so a lookup finds none, and any other request for them fails.
  'GET /associations/resources/*': () => [],
  'GET /associations/subjects/*': () => [],
  '* /associations/*': createUnsupportedHandler('associations'),
  '* /contexts/:context/*': createUnsupportedHandler('contexts'),
  '* /dek-registry/*': createUnsupportedHandler('encryption'),
  '* /exporters/*': createUnsupportedHandler('exporters'),
  'POST /subjects/:subject/versions/:version/tags': createUnsupportedHandler('tags'),
};

const ROUTES = Object.entries(HANDLERS).map(([key, handler]) => compileRoute(key, handler));

/** Finds the handler of a request. Throws an HttpError if there is none, or the path is invalid. */
export function findRoute(method: string, path: string): RouteMatch {
  const routesOfPath = ROUTES.filter(({ pattern }) => pattern.test(path));
  if (routesOfPath.length === 0) throw new HttpError(404, `The schema registry has no ${path}.`);

  const match = routesOfPath.find((route) => route.method === method || route.method === '*');
  if (match === undefined) {
    const allow = routesOfPath.map((route) => route.method).join(', ');
    throw new HttpError(405, `This path accepts only ${allow}.`, { headers: { allow } });
  }

  const segments = Object.entries(match.pattern.exec(path)?.groups ?? {});
  const params = Object.fromEntries(segments.map(([name, text]) => [name, decodeSegment(text)]));
  return { handler: match.handler, params };
}

function compileRoute(key: string, handler: RouteHandler): Route {
  const [method, path] = key.split(' ');
  invariant(method && path, 'the key of a route has a method and a path');
  const segments = path.split('/').filter((segment) => segment !== '');
  // Every path may end with a slash.
  const pattern = new RegExp(`^${segments.map(toSegmentPattern).join('')}/?$`);
  return { method, pattern, handler };
}

function toSegmentPattern(segment: string): string {
  if (segment === '*') return '(?:/.*)?';
  if (segment.startsWith(':')) return `/(?<${segment.slice(1)}>[^/]+)`;
  return `/${segment}`;
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new HttpError(400, 'The path is not valid. Write a percent sign as %25.');
  }
}

async function getClusterIds({ store }: Call) {
  const clusters = {
    'kafka-cluster': await store.fetchClusterId(),
    'schema-registry-cluster': 'schema-registry',
  };
  return { scope: { path: [], clusters }, id: '' };
}

function createUnsupportedHandler(feature: string): RouteHandler {
  return () => Promise.reject(new UnsupportedError(feature));
}
