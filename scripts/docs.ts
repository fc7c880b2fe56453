/** `npm run docs` writes the reference documents in docs/ that are generated from the code. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generatedDocs } from './generated-docs';
import { OPENAPI_FILE, openApi } from './openapi';

for (const [file, text] of generatedDocs()) writeFileSync(join(__dirname, '../docs', file), text);
writeFileSync(OPENAPI_FILE, `${JSON.stringify(openApi(), null, 2)}\n`);
