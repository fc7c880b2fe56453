/** `kafka-features`. Init scripts call it to enable share groups or streams groups. */
import {
  defaultLevel,
  FEATURES,
  LATEST_METADATA_VERSION,
  METADATA_VERSION,
  metadataVersionAt,
  parseMetadataVersion,
} from '../../metadata/features';
import { isRequestError, orError } from '../../tools/admin/cluster-client';
import { describeFeatures, updateFeatures } from '../../tools/admin/features';
import { FAILED } from '../shared/output';
import { parseInteger } from '../shared/values';
import { type Arguments, flag, string, UsageError } from './arguments';
import { waitForCluster } from './cluster';
import { CONNECTION_OPTIONS } from './connection';
import { errorIn, javaMessage } from './java-errors';
import { byCodeUnits } from './java-order';
import type { Tool, ToolContext } from './tool';

const MAX_LEVEL = 2 ** 15 - 1;

const OPTIONS = {
  'node-id': string('with describe: the broker to query'),
  feature: string('name=level, or for disable only the name; can be repeated'),
  'release-version': string('instead of --feature: all levels of a release of Kafka, such as 4.4'),
  metadata: string('the old way to name a release for metadata.version alone'),
  unsafe: flag('downgrade or disable even if that can destroy metadata'),
  'dry-run': flag('only check whether the change is possible'),
};
const OPTIONS_OF_COMMANDS = new Map([
  ['describe', ['node-id']],
  ['upgrade', ['feature', 'release-version', 'metadata', 'dry-run']],
  ['downgrade', ['feature', 'release-version', 'metadata', 'dry-run', 'unsafe']],
  ['disable', ['feature', 'dry-run', 'unsafe']],
  ['version-mapping', ['release-version']],
]);
const COMMANDS = [...OPTIONS_OF_COMMANDS.keys()].join(', ');

export const FEATURE_TOOL: Tool = {
  summary: `shows and changes the levels of features. The commands are ${COMMANDS}`,
  isArgparse: true,
  options: {
    ...CONNECTION_OPTIONS,
    'bootstrap-controller': string('controllers to connect to instead of brokers: host:port,…'),
    ...OPTIONS,
  },
  async run(args, context) {
    const command = args.positionals.join(' ');
    const own = OPTIONS_OF_COMMANDS.get(command);
    if (own === undefined) throw new UsageError(`ottla supports ${COMMANDS}, not '${command}'`);
    const foreign = args.among(...Object.keys(OPTIONS)).find((name) => !own.includes(name));
    if (foreign !== undefined) throw new UsageError(`${command} has no option --${foreign}`);
    if (command === 'describe') await describe(args, context);
    else if (command === 'version-mapping') await context.print(...mappingOf(args));
    else return update(command, args, context);
    return 0;
  },
};

async function describe(args: Arguments, context: ToolContext): Promise<void> {
  const broker = args.integer('node-id');
  if (broker !== undefined && (broker < 0 || args.has('bootstrap-controller'))) {
    throw new UsageError('ottla supports --node-id only for a broker, with --bootstrap-server');
  }
  const { client } = await waitForCluster(args, context);
  const { features, epoch } = await client.retry(() => describeFeatures(client, broker));
  for (const { feature, level, minLevel, maxLevel } of features) {
    const cell = (value: number) =>
      (feature === METADATA_VERSION ? releaseAt(value) : `${value}`).padEnd(15);
    await context.print(
      `Feature: ${feature.padEnd(40)}  SupportedMinVersion: ${cell(minLevel)}  ` +
        `SupportedMaxVersion: ${cell(maxLevel)}  FinalizedVersionLevel: ${cell(level)}  ` +
        `Epoch: ${epoch < 0 ? '-' : epoch}`,
    );
  }
}

function mappingOf(args: Arguments): string[] {
  const release = args.string('release-version') ?? releaseAt(LATEST_METADATA_VERSION);
  return levelsOfRelease(release).map(
    ([name, level]) => `${name}=${level}${name === METADATA_VERSION ? ` (${release})` : ''}`,
  );
}

async function update(command: string, args: Arguments, context: ToolContext): Promise<number> {
  args.forbid('release-version', 'feature', 'metadata');
  if (args.has('metadata')) {
    await context.print(' `metadata` flag is deprecated and may be removed in a future release.');
  }
  const levels = levelsOf(command, args);
  const downgrade = args.has('unsafe') ? 'unsafe downgrade' : 'safe downgrade';
  const isDryRun = args.has('dry-run');
  const results = await orError(async () => {
    const { client } = await waitForCluster(args, context);
    const { features } = await client.retry(() => describeFeatures(client));
    const type = command === 'upgrade' ? command : downgrade;
    const all = await client.retry(() => updateFeatures(client, levels, type, isDryRun));
    // An ottla broker accepts the upgrades that were right for an older Kafka.
    for (const { feature, level } of type === 'upgrade' ? features : []) {
      if (level > (levels.get(feature) ?? level)) context.warn(`${feature} stays at ${level}.`);
    }
    return all;
  });
  let failures = 0;
  for (const [name, level] of [...levels].sort(([a], [b]) => byCodeUnits(a, b))) {
    const error = isRequestError(results)
      ? results
      : errorIn(results.find(({ feature }) => feature === name));
    const target = command === 'disable' ? '' : ` to ${level}`;
    if (error !== undefined) {
      failures += 1;
      const reason = javaMessage(error, 'updateFeatures');
      await context.print(
        `${isDryRun ? 'Can' : 'Could'} not ${command} ${name}${target}. ${reason}`,
      );
    } else await context.print(`${name} ${isDryRun ? 'can be' : 'was'} ${command}d${target}.`);
  }
  if (failures === 0) return 0;
  context.warn(`${failures} out of ${levels.size} operation(s) failed.`);
  return FAILED;
}

function levelsOf(command: string, args: Arguments): Map<string, number> {
  const [release, metadata] = [args.string('release-version'), args.string('metadata')];
  const least = command === 'upgrade' ? 1 : 0;
  if (release !== undefined) {
    return new Map(levelsOfRelease(release).filter(([, level]) => level >= least));
  }
  const levels = new Map(metadata === undefined ? [] : levelsOfRelease(metadata).slice(0, 1));
  for (const given of args.all('feature')) {
    const [name = '', level = ''] =
      command === 'disable' ? [given, '0'] : given.split(/=(.*)/s).map((part) => part.trim());
    if (levels.has(name)) throw new UsageError(`the feature ${name} is given more than once`);
    levels.set(name, parseInteger(`--feature ${name}=`, level, MAX_LEVEL, least));
  }
  if (levels.size === 0) throw new UsageError(`${command} needs --feature`);
  return levels;
}

/** The levels of a new cluster of that release. The first is that of metadata.version. */
function levelsOfRelease(release: string): (readonly [string, number])[] {
  const { level } = parseMetadataVersion(release) ?? {};
  if (level === undefined) throw new UsageError(`'${release}' is not a Kafka release up to 4.4`);
  const others = FEATURES.map((feature) => [feature.name, defaultLevel(feature, level)] as const);
  return [[METADATA_VERSION, level], ...others];
}

const releaseAt = (level: number): string => metadataVersionAt(level)?.name ?? `UNKNOWN ${level}`;
