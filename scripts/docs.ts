/** `npm run docs` writes the documents and the sources that are generated from the code. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateControlApi } from './control-api/generate';
import { generatedDocs } from './generated-docs';

const ROOT = join(__dirname, '..');

for (const [file, text] of generatedDocs()) writeFileSync(join(ROOT, 'docs', file), text);
for (const [path, text] of generateControlApi()) writeFileSync(join(ROOT, path), text);
