/**
 * Serves the static files of a web page. Each file gets a route of its own, so no path from a
 * request ever reaches the file system.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import { constants, gzip } from 'node:zlib';
import type { Route } from './types';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** Matches an Accept-Encoding header that names gzip, unless it refuses it with a weight of 0. */
const ACCEPTS_GZIP = /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?(?![.\d]))/i;

/**
 * Creates a route for each file of a known type in `dir`. The path of index.html is `/`. Returns no
 * routes if the directory is missing.
 */
export function createFileRoutes(dir: string): Route[] {
  if (!existsSync(dir)) return [];

  const routes: Route[] = [];
  for (const name of readdirSync(dir)) {
    const contentType = CONTENT_TYPES[extname(name)];
    if (contentType === undefined) continue;
    const path = name === 'index.html' ? '/' : `/${name}`;
    routes.push({ method: 'GET', path, handle: createFileHandler(join(dir, name), contentType) });
  }
  return routes;
}

/** The handler reads and compresses the file on first use, and keeps both results. */
function createFileHandler(file: string, contentType: string): Route['handle'] {
  const headers = { 'content-type': contentType, vary: 'accept-encoding' };
  let content: Buffer | undefined;
  let gzippedContent: Promise<Buffer> | undefined;

  return async (request) => {
    content ??= readFileSync(file);
    const acceptsGzip = ACCEPTS_GZIP.test(String(request.headers['accept-encoding']));
    if (!acceptsGzip) return { status: 200, headers, body: content };

    gzippedContent ??= promisify(gzip)(content, { level: constants.Z_BEST_COMPRESSION });
    const body = await gzippedContent;
    return { status: 200, headers: { ...headers, 'content-encoding': 'gzip' }, body };
  };
}
