/** Fails if a public API differs from its committed report. */

import { run } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { ROOT } from '../../testing/embed/project';
import { needs } from '../packages/support';
import { contentOf, REPORTS, type Report } from './reports';

async function compare(report: Report): Promise<void> {
  const options = { cwd: ROOT, input: await contentOf(report) };
  const { exitCode, stdout, stderr } = await run('diff', ['-u', report.file, '-'], options);
  if (exitCode === 0) return;
  throw new Error(
    `A public API has changed. If you meant that, run \`npm run api\`.\n${stdout}${stderr}`,
  );
}

export const suites: readonly OwnBrokersSuite[] = REPORTS.map((report) => ({
  name: 'api',
  broker: 'own',
  missing: needs('diff', ...(report.needs === undefined ? [] : [report.needs])),
  cases: [{ name: `${report.file} describes the current API`, run: () => compare(report) }],
}));
