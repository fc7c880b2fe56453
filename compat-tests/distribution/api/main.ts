/** `npm run api` updates the reports of all public APIs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../testing/embed/project';
import { contentOf, REPORTS } from './reports';

async function main(): Promise<void> {
  for (const report of REPORTS) writeFileSync(join(ROOT, report.file), await contentOf(report));
}

void main();
