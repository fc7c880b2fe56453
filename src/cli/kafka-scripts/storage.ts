/**
 * `kafka-storage` formats and describes log directories. It does the same as `ottla storage`, but
 * has Kafka's output, and in the container image it also reads the node's environment variables.
 */
import { type BootstrapFeatures, bootstrapLevels } from '../../broker/format/bootstrap-features';
import { toSettings } from '../../broker/plan/node-plan';
import { nodePlatform } from '../../platform/node';
import type { Properties } from '../../settings/settings';
import { completeNode } from '../container/complete-node';
import { translate } from '../container/translate';
import { explainVolume } from '../container/volumes';
import { FAILED } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import type { Arguments } from './arguments';
import {
  describeStorage,
  FORMAT_OPTIONS,
  type FormatFlags,
  formatStorage,
  generateUuid,
} from './log-dirs';
import type { Environment, Tool, ToolContext } from './tool';

interface NodeConfig {
  readonly properties: Properties;
  /** Whether the container names no controllers, so that its node forms a quorum by itself. */
  readonly isSingleNode: boolean;
}

const COMMANDS = ['format', 'info', 'random-uuid'] as const;

export const STORAGE: Tool = {
  summary: 'the commands are format, info and random-uuid',
  isArgparse: true,
  commands: COMMANDS,
  options: FORMAT_OPTIONS,
  async run(args, context) {
    switch (args.requireCommand(COMMANDS)) {
      case 'info':
        return runInfo(args, context);
      case 'format':
        await runFormat(args, context);
        return 0;
      case 'random-uuid':
        await context.print(generateUuid());
        return 0;
    }
  },
};

async function runInfo(args: Arguments, { env, print }: ToolContext): Promise<number> {
  const { properties } = await readNodeConfig(args, env);
  const { lines, hasProblems } = describeStorage(properties);
  await print(...lines);
  return hasProblems ? FAILED : 0;
}

async function runFormat(args: Arguments, { env, print }: ToolContext): Promise<void> {
  const { properties, isSingleNode } = await readNodeConfig(args, env);
  const hasVoterOption = args.hasAny('initial-controllers', 'no-initial-controllers');
  const flags: FormatFlags = {
    config: args.getRequired('config'),
    'cluster-id': args.getRequired('cluster-id'),
    'add-scram': args.getAll('add-scram'),
    'ignore-formatted': args.has('ignore-formatted'),
    'release-version': args.get('release-version'),
    feature: args.getAll('feature'),
    standalone: args.has('standalone') || (isSingleNode && !hasVoterOption),
    'initial-controllers': args.get('initial-controllers'),
    'no-initial-controllers': args.has('no-initial-controllers'),
  };

  const report = await formatStorage(flags, properties).catch((error: unknown) => {
    throw explainVolume(error);
  });
  if (report.formatted.length > 0) await print(formatBootstrapMetadata(report.features));
  await print(...report.lines);
}

/**
 * Reads the file of `--config`. The image's `server.properties` leaves all settings to environment
 * variables and defaults. For such a file, this function derives the settings as
 * `kafka-server-start` does, so that both commands find the same node and directory.
 */
async function readNodeConfig(args: Arguments, env: Environment): Promise<NodeConfig> {
  const properties = readProperties(args.getRequired('config'));
  // The container image sets this variable.
  const isInImage = env.OTTLA_READY_FILE !== undefined;
  if (!isInImage || properties.has('process.roles')) return { properties, isSingleNode: false };

  const { log } = nodePlatform({ level: 'error' });
  // The file's settings count as overrides, so that they take precedence over the variables.
  const sources = {
    variables: env,
    locate: (path: string) => path,
    file: new Map(),
    overrides: properties,
  };
  const plan = await completeNode(translate(sources, log).plan, log);
  const isSingleNode = plan.voters.length === 0 && plan.bootstrapServers.length === 0;
  return { properties: toSettings(plan), isSingleNode };
}

/** Formats Kafka's line without the keys of SCRAM users, which do not belong in a log. */
function formatBootstrapMetadata(features: BootstrapFeatures): string {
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
