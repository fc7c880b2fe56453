/** Configures the documentation site. */

import { readFileSync } from 'node:fs';
import { defineConfig } from 'vitepress';
import { DOCS_DIR, REPOSITORY_URL } from '../links.js';
import { markdown } from '../markdown.js';
import { search } from '../search.js';
import { createSidebar } from '../sidebar.js';

const iconBase64 = readFileSync(new URL('../../web/icon.svg', import.meta.url), 'base64');
const iconUrl = `data:image/svg+xml;base64,${iconBase64}`;

/** Vite looks for packages only in the directories above docs/, but ours are in site/. */
const sitePackages = {
  name: 'site-packages',
  enforce: 'pre',
  // Node.js finds Vue when it renders the compiled pages, because they are in site/.
  resolveId: (id, _importer, { ssr }) =>
    ssr && /^vue($|\/)/.test(id) ? { id, external: true } : null,
  // The development server cannot bundle VitePress's dependencies in advance, and would warn.
  configResolved({ optimizeDeps }) {
    optimizeDeps.include = ['vue'];
  },
};

export default defineConfig({
  title: 'ottla',
  description: 'A Kafka-compatible broker for tests, CI and development.',
  head: [['link', { rel: 'icon', href: iconUrl }]],
  base: `${process.env.SITE_BASE_PATH ?? ''}/`,
  srcDir: DOCS_DIR,
  cacheDir: 'node_modules/.cache',
  // `check-links.js` runs before the build. Unlike VitePress, it accepts links to localhost.
  ignoreDeadLinks: true,
  markdown,
  themeConfig: {
    logo: iconUrl,
    nav: [
      { text: 'Install', link: '/guides/install' },
      { text: 'Documentation', link: '/README' },
      { text: 'Limits', link: '/reference/differences' },
    ],
    socialLinks: [{ icon: 'github', link: REPOSITORY_URL }],
    sidebar: createSidebar(),
    outline: [2, 3],
    search,
    footer: {
      message:
        'ottla is licensed under Apache-2.0. Apache Kafka is a trademark of the Apache Software ' +
        'Foundation, which does not endorse ottla.',
    },
  },
  vite: {
    plugins: [sitePackages],
    // The search index is one large file, which loads only when the search opens.
    build: { chunkSizeWarningLimit: 1500 },
  },
});
