/** Builds the page of the console from web/. Each view is a file that loads when it is shown. */
const { build } = require('esbuild');
const { readdirSync, readFileSync } = require('node:fs');
const { basename, join } = require('node:path');

/** The licenses of all packages whose code is in the page. */
function licensesOf(root, inputs) {
  const folders = inputs.flatMap(
    (path) => path.match(/.*node_modules\/(@[^/]+\/)?[^/]+/)?.[0] ?? [],
  );
  const texts = [...new Set(folders)].sort().map((folder) => {
    const file = readdirSync(join(root, folder)).find((name) => /^licen[sc]e/i.test(name));
    const text = readFileSync(join(root, folder, file), 'utf8');
    return `${folder.split('node_modules/').at(-1)}\n\n${text}`;
  });
  return texts.join('\n\n');
}

/** Returns the `path` and `text` of each file that belongs into `folder`. */
async function consoleFiles(root, folder) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['web/main.tsx', 'web/index.html', 'web/icon.svg'],
    loader: { '.html': 'copy', '.svg': 'copy' },
    outdir: folder,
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
  return [...outputFiles.filter(isNeeded), { path: join(folder, 'licenses.txt'), text }];
}

module.exports = { consoleFiles };
