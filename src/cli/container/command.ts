/**
 * `ottla container [FILE.properties] [--override key=value …]`: runs the node of a container. The
 * start scripts of all images end in this command.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { workerFile } from '../../broker/offload-tasks';
import { nodePlatform } from '../../platform/node';
import { preferFastestCrc32c } from '../../protocol/records/crc32c';
import { holdingProcess, startWithTopics } from '../commands/start';
import { settingsOf } from '../commands/start-options';
import { printLine, reportCrash } from '../output';
import { readProperties } from '../properties-file';
import { stopOnSignals } from '../signals';
import { localHost } from '../start/prepare-node';
import { completeNode } from './complete-node';
import { readyLines } from './log-lines';
import { type Container, translate } from './translate';

export async function containerCommand(args: readonly string[]): Promise<void> {
  const { OTTLA_READY_FILE: readyFile } = process.env;
  // A container that is restarted still has the file of its last run.
  if (readyFile) rmSync(readyFile, { force: true });
  const signals = stopOnSignals();
  const platform = nodePlatform({ level: 'warn', workerFile });
  const container = containerOf(args);
  const { properties: given, topics } = translate(container, platform.log);
  const properties = completeNode(given);
  const node = await holdingProcess(() =>
    startWithTopics(topics, { platform, properties, localHost }),
  );
  process.on('uncaughtException', (error) => process.exit(reportCrash(error)));
  node.failed.catch((error: unknown) => process.exit(reportCrash(error)));
  printLine(readyLines(node).join('\n'));
  if (readyFile) writeFileSync(readyFile, '');
  signals.nodeRuns(node);
  preferFastestCrc32c();
}

/** The arguments are those of `kafka-server-start.sh`. */
function containerOf(args: readonly string[]): Container {
  const [file] = args;
  const hasFile = file !== undefined && !file.startsWith('-');
  const pairs = args.slice(hasFile ? 1 : 0).filter((arg) => arg !== '--override');
  return {
    variables: process.env,
    locate: (path) => path,
    file: hasFile ? readProperties(file) : undefined,
    overrides: settingsOf(pairs, '--override'),
  };
}
