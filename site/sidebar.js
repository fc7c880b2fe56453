/** Derives the sidebar from docs/README.md, so that there is only one list of pages. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DOCS_DIR } from './links.js';

const readPage = (page) => readFileSync(join(DOCS_DIR, page), 'utf8');
const createItem = (title, page) => ({ text: title.replaceAll('`', ''), link: `/${page}` });

/** Each list item that begins with a link to a page becomes an item of the group. */
function parseGroup(section) {
  const [heading] = section.split('\n');
  const links = [...section.matchAll(/^- \[(.+?)\]\(([\w/-]+\.md)\)/gm)];
  const items = links.map(([, title, page]) => createItem(title, page));
  const hasGuides = items.some(({ link }) => link.startsWith('/guides/'));
  return { text: heading, items, collapsed: !hasGuides };
}

function listDecisions() {
  const files = readdirSync(join(DOCS_DIR, 'decisions')).filter((file) => file.endsWith('.md'));
  return files.map((file) => {
    const page = `decisions/${file}`;
    const [, title] = /^# (.+)/.exec(readPage(page));
    return createItem(title, page);
  });
}

export function createSidebar() {
  const groups = readPage('README.md').split(/^## /m).map(parseGroup);
  return [
    ...groups.filter(({ items }) => items.length > 0),
    { text: 'Design decisions', items: listDecisions(), collapsed: true },
  ];
}
