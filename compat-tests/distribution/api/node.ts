/** The entry points of the npm package, and their published declarations without comments. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { ROOT } from '../../testing/embed/project';

interface Manifest {
  readonly engines: { readonly node: string };
  readonly exports: Readonly<Record<string, string | { readonly types: string }>>;
}

export function nodeReport(): string {
  const manifest: Manifest = require('../../../package.json');
  const sections = [`Node.js ${manifest.engines.node}`];
  const titles = new Map<string, string>();
  for (const [path, target] of Object.entries(manifest.exports)) {
    const name = posix.join('ottla', path);
    if (typeof target === 'string') sections.push(`## ${name} (no types)`);
    else titles.set(posix.normalize(target.types), name);
  }
  // The loop also visits the files that it adds.
  for (const [file, title] of titles) {
    const text = readFileSync(join(ROOT, file), 'utf8');
    sections.push(`## ${title}`, ...declarationsIn(file, text));
    for (const { fileName } of ts.preProcessFile(text).importedFiles) {
      const imported = posix.join(file, '..', fileName.replace(/\.(m?)js$/, '.d.$1ts'));
      if (!fileName.startsWith('.') || titles.has(imported)) continue;
      titles.set(imported, `${posix.basename(imported)} (imported above)`);
    }
  }
  return sections.join('\n\n');
}

/** They are sorted, because their order in the bundle follows the imports of the sources. */
function declarationsIn(file: string, text: string): string[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest);
  const printer = ts.createPrinter({ removeComments: true, newLine: ts.NewLineKind.LineFeed });
  return source.statements
    .map((statement) => printer.printNode(ts.EmitHint.Unspecified, statement, source))
    .map(splitLongList)
    .sort();
}

/** With one name in each line, a diff shows which one has changed. */
function splitLongList(statement: string): string {
  const isLongLine = statement.length > 200 && !statement.includes('\n');
  return isLongLine ? statement.replace(/(,| \|) /g, '$1\n    ') : statement;
}
