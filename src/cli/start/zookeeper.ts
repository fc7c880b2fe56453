/** Explains how to convert a `server.properties` file of a broker that used ZooKeeper. */

import { readFileSync } from 'node:fs';
import { REMOVED } from '../container/other-versions';

/** Settings that `listeners` and `advertised.listeners` have replaced. */
const OLD_ADDRESS = /^(advertised\.)?(port|host\.name)$/;

/** The message for the user. It contains no values, because they can be secret. */
export function linesToDelete(file: string): string {
  const lines = readFileSync(file, 'utf8')
    .split(/\r?\n/)
    .flatMap((line, index) => {
      const [, name = '', value = ''] = /^\s*([\w.]+)[\s=:]*(.*)$/.exec(line) ?? [];
      const start = `  line ${index + 1}: ${name}`;
      if (OLD_ADDRESS.test(name)) return [`${start} (use --port, --host or --advertised-host)`];
      // In ZooKeeper mode, -1 meant a generated broker id.
      const isGeneratedId = name === 'broker.id' && value.trim() === '-1';
      return isGeneratedId || REMOVED.some((pattern) => pattern.test(name)) ? [start] : [];
    });
  return [
    `ottla: ${file} is for a broker with ZooKeeper, which ottla does not need. Delete these lines:`,
    ...lines,
    'Then the file runs a single node. Give it an empty directory (log.dirs or --data), because',
    'the topics of the old directory are described in ZooKeeper. For several nodes see',
    'docs/guides/clusters.md.',
  ].join('\n');
}
