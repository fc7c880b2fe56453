/** Builds the page of the console from web/. Each view is a file that loads when it is shown. */
const { build } = require('esbuild');
const { readdirSync, readFileSync } = require('node:fs');
const { basename, join } = require('node:path');

/** The licenses of all packages whose code is in the page. */
function licensesOf(root, inputs) {
  const dirs = inputs.flatMap((path) => path.match(/.*node_modules\/(@[^/]+\/)?[^/]+/)?.[0] ?? []);
  const texts = [...new Set(dirs)].sort().map((dir) => {
    const file = readdirSync(join(root, dir)).find((name) => /^licen[sc]e/i.test(name));
    const text = readFileSync(join(root, dir, file), 'utf8');
    return `${dir.split('node_modules/').at(-1)}\n\n${text}`;
  });
  return texts.join('\n\n');
}

/** Returns the `path` and `text` of each file that belongs into `dir`. */
async function consoleFiles(root, dir) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['web/main.tsx', 'web/index.html', 'web/icon.svg'],
    loader: { '.html': 'copy', '.svg': 'copy' },
    outdir: dir,
    write: false,
    bundle: true,
    splitting: true,
    format: 'esm',
    target: ['chrome123', 'firefox124', 'safari17.5'],
    minify: true,
    legalComments: 'none',
    metafile: true,
    logLevel: 'warning',
  });
  // main.css has the styles of all views. esbuild also writes them once more for each view.
  const isNeeded = ({ path }) => !path.endsWith('.css') || basename(path) === 'main.css';
  const text = licensesOf(root, Object.keys(metafile.inputs));
  return [...outputFiles.filter(isNeeded), { path: join(dir, 'licenses.txt'), text }];
}

module.exports = { consoleFiles };
