/** Turns the options of `ottla start` or `ottla exec` into everything that one node starts with. */

import { withClientAccess } from '../../broker/client-access';
import { isSingleNodeCluster } from '../../broker/format/log-folders';
import type { StartNodeOptions } from '../../broker/start-node';
import { ExitError, USAGE } from '../../command/output';
import { localHost } from '../../platform/host-names';
import { memoryDisk } from '../../platform/memory-disk';
import type { Platform } from '../../platform/platform';
import { Settings } from '../../settings/settings';
import { clientAccess, type StoredAccess } from '../client-files';
import type { StartOptions } from '../commands/start-options';
import type { NodeSetup } from './properties';

export interface PreparedNode {
  readonly node: StartNodeOptions;
  /** Undefined if clients need neither a password nor TLS. */
  readonly access: StoredAccess | undefined;
}

/** Throws an ExitError or OperatorError that says which option or setting is wrong. */
export function prepareNode(
  options: StartOptions,
  { properties, variables }: NodeSetup,
  platform: Platform,
): PreparedNode {
  const refusal = whyOnlySingleNodes(options);
  if (refusal !== undefined && !isSingleNodeCluster(new Settings(properties))) {
    throw new ExitError(USAGE, `ottla: ${refusal}`);
  }
  const disk = options.memory === true ? memoryDisk() : platform.disk;
  const access = clientAccess(options, properties, { ...platform, variables }, localHost);
  const node = {
    platform: { ...platform, disk, variables },
    properties: withClientAccess(properties, access),
    localHost,
  };
  return { node, access };
}

/** Undefined if the options also work for a node of a cluster. */
function whyOnlySingleNodes(options: StartOptions): string | undefined {
  const flag = (['memory', 'control'] as const).find((name) => options[name] === true);
  if (flag !== undefined) {
    const source = options.file ?? (options.env === true ? '--env' : '--set');
    return (
      `--${flag} is only for single nodes, but ${source} has other nodes. ` +
      'For a cluster in memory, run `ottla exec --nodes 3`.'
    );
  }
  if ((options.user ?? options['users-file'] ?? options.tls) === undefined) return undefined;
  return (
    '--user, --users-file and --tls are only for single nodes, because other nodes would not ' +
    'know the generated secrets. Set the security in the properties: see docs/security.md.'
  );
}
