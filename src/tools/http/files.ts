/** Routes for the files of a web page. They are listed once, so a request can name no others. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Route } from './types';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** One route for each file in `dir`, and `/` for index.html. None if the directory is missing. */
export function fileRoutes(dir: string): Route[] {
  return (existsSync(dir) ? readdirSync(dir) : []).flatMap((name) => {
    const type = CONTENT_TYPES[extname(name)];
    if (type === undefined) return [];
    let content: Buffer | undefined;
    let gzipped: Promise<Buffer> | undefined;
    const handle: Route['handle'] = async (request) => {
      content ??= readFileSync(join(dir, name));
      const headers = { 'content-type': type, vary: 'accept-encoding' };
      if (!/\bgzip\b(?!; *q=0(?![.\d]))/.test(String(request.headers['accept-encoding']))) {
        return { status: 200, headers, body: content };
      }
      gzipped ??= promisify(gzip)(content, { level: 9 });
      return {
        status: 200,
        headers: { ...headers, 'content-encoding': 'gzip' },
        body: await gzipped,
      };
    };
    return [{ method: 'GET', path: name === 'index.html' ? '/' : `/${name}`, handle }];
  });
}
