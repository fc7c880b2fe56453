/** Makes VitePress read GitHub's Markdown. By default, it treats each page as a Vue template. */

import { slug } from 'github-slugger';
import { rewriteLink } from './links.js';

const HTML_COMMENT = /<!--.*?-->/gs;
const START_OF_UNKNOWN_TAG = /<(?!\/?(br|details|summary|kbd|sub|sup)\b)/g;
const SETTING_NAME = /^`(\w+(?:\.\w+)+)`/;

/** Vue would evaluate `{{ name }}`, and would take the `<T>` of `List<T>` for a component. */
function escapeVueSyntax({ renderer: { rules } }) {
  rules.html_block = (tokens, index) =>
    tokens[index].content.replace(HTML_COMMENT, '').replace(START_OF_UNKNOWN_TAG, '&lt;');
  rules.html_inline = rules.html_block;
  for (const type of ['text', 'code_inline', 'html_block', 'html_inline']) {
    const render = rules[type];
    rules[type] = (...args) => render(...args).replaceAll('{{', '&#123;&#123;');
  }
}

function rewriteLinks({ renderer: { rules } }) {
  const render = rules.link_open;
  rules.link_open = (tokens, index, options, page, renderer) => {
    const link = tokens[index];
    link.attrSet('href', rewriteLink(link.attrGet('href'), page.path));
    return render(tokens, index, options, page, renderer);
  };
}

/** The tables of settings are many screens long, so the search must be able to open a row. */
function addAnchorsToSettings({ tokens, env: page }) {
  if (page.relativePath !== 'reference/settings.md') return;
  const names = new Set();
  for (const [index, token] of tokens.entries()) {
    if (token.type !== 'tr_open') continue;
    const firstCell = tokens[index + 2];
    const name = SETTING_NAME.exec(firstCell.content)?.[1];
    if (name === undefined || names.has(name)) continue;
    names.add(name);
    token.attrSet('id', name);
  }
}

export const markdown = {
  anchor: { slugify: slug },
  // GitHub shows `{name}` and `:)` as they are.
  attrs: { disable: true },
  emoji: { shortcuts: {} },
  config(parser) {
    parser.use(escapeVueSyntax).use(rewriteLinks);
    parser.core.ruler.push('setting_anchors', addAnchorsToSettings);
  },
};
