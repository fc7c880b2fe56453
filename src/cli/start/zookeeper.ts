/** Explains how to convert a `server.properties` file of a broker that used ZooKeeper. */

import { readFileSync } from 'node:fs';
import { decodeTextFile } from '../../settings/text-file';
import { REMOVED_SETTINGS } from '../container/other-versions';

/** Settings that `listeners` and `advertised.listeners` have replaced. */
const LEGACY_ADDRESS_SETTING = /^(advertised\.)?(port|host\.name)$/;
/** In a properties file, `=`, `:` or white space separates the name from the value. */
const SETTING_LINE = /^\s*(?<name>[\w.]+)[\s=:]*(?<value>.*)$/;

/** Returns a message that lists the lines to delete. It omits their values, which can be secret. */
export function explainConversion(file: string): string {
  const fileLines = decodeTextFile(readFileSync(file)).split(/\r?\n/);
  const obsoleteLines: string[] = [];
  for (const [index, line] of fileLines.entries()) {
    const { name, value } = SETTING_LINE.exec(line)?.groups ?? {};
    if (name === undefined) continue;

    // In ZooKeeper mode, -1 meant a generated broker id.
    const isGeneratedId = name === 'broker.id' && value?.trim() === '-1';
    if (LEGACY_ADDRESS_SETTING.test(name)) {
      obsoleteLines.push(`  line ${index + 1}: ${name} (use --port, --host or --advertised-host)`);
    } else if (isGeneratedId || REMOVED_SETTINGS.some((pattern) => pattern.test(name))) {
      obsoleteLines.push(`  line ${index + 1}: ${name}`);
    }
  }

  return [
    `ottla: ${file} is for a broker with ZooKeeper, which ottla does not need. Delete these lines:`,
    ...obsoleteLines,
    'Then the file runs a single node. Give it an empty directory (log.dirs or --data), because',
    'the topics of the old directory are described in ZooKeeper. For several nodes see',
    'docs/guides/clusters.md.',
  ].join('\n');
}
