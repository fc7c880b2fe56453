/** `kafka-storage`. It does the same as `ottla storage`. */

import { type BootstrapFeatures, bootstrapLevels } from '../../broker/format/bootstrap-features';
import { toSettings } from '../../broker/plan/node-plan';
import { nodePlatform } from '../../platform/node';
import { completeNode } from '../container/complete-node';
import { translate } from '../container/translate';
import { explainVolume } from '../container/volumes';
import { FAILED } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { type Arguments, UsageError } from './arguments';
import { FORMAT_OPTIONS, newUuid, storageFormat, storageInfoOf } from './log-dirs';
import type { Terminal, Tool } from './tool';

export const STORAGE: Tool = {
  summary: 'the commands are format, info and random-uuid',
  isArgparse: true,
  options: FORMAT_OPTIONS,
  async run(args, { env, print }) {
    const [command = '', surplus] = args.positionals;
    // The argument is not shown, because it can be part of an unquoted password.
    if (surplus !== undefined) throw new UsageError('unexpected argument');
    if (command === 'info') {
      const { lines, hasProblems } = storageInfoOf((await settingsOf(args, env)).properties);
      await print(...lines);
      return hasProblems ? FAILED : 0;
    }
    if (command === 'format') await print(...(await format(args, env)));
    else if (command === 'random-uuid') await print(newUuid());
    else throw new UsageError(`ottla supports format, info and random-uuid, not '${command}'`);
    return 0;
  },
};

/**
 * The `server.properties` of the image leaves all settings to the variables and to the defaults of
 * `kafka-server-start`. For such a file, the tool must find the same node and directory as that.
 */
async function settingsOf(args: Arguments, variables: Terminal['env']) {
  const given = readProperties(args.required('config'));
  const isInImage = variables.OTTLA_READY_FILE !== undefined;
  if (!isInImage || given.has('process.roles')) return { properties: given, isAlone: false };
  const { log } = nodePlatform({ level: 'error' });
  const container = {
    variables,
    locate: (path: string) => path,
    file: new Map(),
    overrides: given,
  };
  const plan = await completeNode(translate(container, log).plan, log);
  const isAlone = plan.voters.length + plan.bootstrapServers.length === 0;
  return { properties: toSettings(plan), isAlone };
}

async function format(args: Arguments, env: Terminal['env']): Promise<readonly string[]> {
  const { properties, isAlone } = await settingsOf(args, env);
  const namesVoters = args.among('initial-controllers', 'no-initial-controllers').length > 0;
  const { lines, formatted, features } = await storageFormat(
    {
      config: args.required('config'),
      'cluster-id': args.required('cluster-id'),
      'add-scram': args.all('add-scram'),
      'ignore-formatted': args.has('ignore-formatted'),
      'release-version': args.string('release-version'),
      feature: args.all('feature'),
      standalone: args.has('standalone') || (isAlone && !namesVoters),
      'initial-controllers': args.string('initial-controllers'),
      'no-initial-controllers': args.has('no-initial-controllers'),
    },
    properties,
  ).catch((error) => Promise.reject(explainVolume(error)));
  return formatted.length === 0 ? lines : [bootstrapLine(features), ...lines];
}

/** Kafka also prints the keys of SCRAM users here. They do not belong in the log of a container. */
function bootstrapLine(features: BootstrapFeatures): string {
  const records = bootstrapLevels(features).map(
    ([name, level]) =>
      `ApiMessageAndVersion(FeatureLevelRecord(name='${name}', ` +
      `featureLevel=${level}) at version 0)`,
  );
  return (
    `Bootstrap metadata: BootstrapMetadata(records=[${records.join(', ')}], ` +
    `metadataVersionLevel=${features.metadataVersion.level}, source=format command)`
  );
}
