/** Resolves the relative links of the documents. */

import { readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
export const DOCS_DIR = join(ROOT, 'docs');
export const REPOSITORY_URL = findRepositoryUrl();

function findRepositoryUrl() {
  if (process.env.GITHUB_REPOSITORY) return `https://github.com/${process.env.GITHUB_REPOSITORY}`;
  const { repository } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  return repository?.url.replace(/^git\+|\.git$/g, '') ?? 'https://github.com/OWNER/ottla';
}

export const isExternal = (href) => /^([a-z]+:|\/\/)/i.test(href);

/** Returns the absolute path and the anchor to which a link in the file `pagePath` leads. */
export function resolveLink(href, pagePath) {
  const [file, anchor] = href.split('#').map(decodeURIComponent);
  return { path: file === '' ? pagePath : join(dirname(pagePath), file), anchor };
}

/** Returns the link for the site. Whatever is not a page of the site opens in the repository. */
export function rewriteLink(href, pagePath) {
  if (isExternal(href)) return href;
  const { path, anchor } = resolveLink(href, pagePath);
  if (path.startsWith(DOCS_DIR + sep) && path.endsWith('.md')) return href;

  const view = statSync(path, { throwIfNoEntry: false })?.isDirectory() ? 'tree' : 'blob';
  const url = `${REPOSITORY_URL}/${view}/HEAD/${relative(ROOT, path).replaceAll(sep, '/')}`;
  return anchor ? `${url}#${anchor}` : url;
}
