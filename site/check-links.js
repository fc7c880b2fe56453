/**
 * Lists the dead links in docs/, and fails if there are any. VitePress's own check covers neither
 * anchors nor the other files of the repository.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createMarkdownRenderer } from 'vitepress';
import { DOCS_DIR, isExternal, resolveLink } from './links.js';
import { markdown } from './markdown.js';

/** The link of a button or a feature on the landing page. */
const FRONT_MATTER_LINK = /(?<=^ +link: '?)[^\s']+/gm;

const parser = await createMarkdownRenderer(DOCS_DIR, markdown);
const tokensByPath = new Map();

function readTokens(path) {
  if (!tokensByPath.has(path)) tokensByPath.set(path, parser.parse(readFileSync(path, 'utf8'), {}));
  return tokensByPath.get(path);
}

function findLinks(pagePath) {
  const linksInText = readTokens(pagePath)
    .flatMap((block) => block.children ?? [])
    .flatMap((token) => token.attrGet('href') ?? token.attrGet('src') ?? []);
  const linksInFrontMatter = readFileSync(pagePath, 'utf8').match(FRONT_MATTER_LINK) ?? [];
  return [...linksInText, ...linksInFrontMatter];
}

function isDead(href, pagePath) {
  if (isExternal(href)) return false;
  const { path, anchor } = resolveLink(href, pagePath);
  if (!existsSync(path)) return true;
  if (!anchor || !path.endsWith('.md')) return false;
  return !readTokens(path).some((token) => token.attrGet('id') === anchor);
}

const pages = readdirSync(DOCS_DIR, { recursive: true }).filter((file) => file.endsWith('.md'));
for (const page of pages) {
  const pagePath = join(DOCS_DIR, page);
  for (const href of findLinks(pagePath).filter((link) => isDead(link, pagePath))) {
    console.error(`docs/${page} has a dead link: ${href}`);
    process.exitCode = 1;
  }
}
