/**
 * `kafka-features` shows and changes the levels of feature flags (KIP-584), with the result lines
 * of Kafka's script. Init scripts call it to enable share groups or streams groups.
 */
import {
  defaultLevel,
  FEATURES,
  LATEST_METADATA_VERSION,
  METADATA_VERSION,
  metadataVersionAt,
  parseMetadataVersion,
} from '../../metadata/features';
import {
  catchRequestError,
  isRequestError,
  type RequestError,
} from '../../tools/admin/cluster-client';
import { describeFeatures, updateFeatures } from '../../tools/admin/features';
import { FAILED } from '../shared/output';
import { parseInteger } from '../shared/values';
import { type Arguments, defineFlag, defineValue, splitKeyValue, UsageError } from './arguments';
import { CONNECTION_OPTIONS, CONTROLLER_OPTION, waitForCluster } from './connection';
import { extractError, formatJavaMessage } from './java-errors';
import { compareStrings } from './java-order';
import type { Tool, ToolContext, Warn } from './tool';

const COMMANDS = ['describe', 'upgrade', 'downgrade', 'disable', 'version-mapping'] as const;
type Command = (typeof COMMANDS)[number];
type UpdateCommand = Exclude<Command, 'describe' | 'version-mapping'>;

interface Update {
  readonly command: UpdateCommand;
  /** The new level of each feature. Level 0 disables it. */
  readonly levels: ReadonlyMap<string, number>;
  readonly isDryRun: boolean;
  readonly isUnsafe: boolean;
}

const PAST_PARTICIPLES = { upgrade: 'upgraded', downgrade: 'downgraded', disable: 'disabled' };

/** A level is an int16 in the protocol. */
const MAX_LEVEL = 2 ** 15 - 1;
const FEATURE_WIDTH = 40;
const LEVEL_WIDTH = 15;

const COMMAND_OPTIONS = {
  'node-id': defineValue('with describe: the broker to query'),
  feature: defineValue('name=level, or for disable only the name; can be repeated'),
  'release-version': defineValue(
    'instead of --feature: all levels of a release of Kafka, such as 4.4',
  ),
  metadata: defineValue('the old way to name a release for metadata.version alone'),
  unsafe: defineFlag('downgrade or disable even if that can destroy metadata'),
  'dry-run': defineFlag('only check whether the change is possible'),
};

const OPTIONS_BY_COMMAND: Readonly<Record<Command, readonly string[]>> = {
  describe: ['node-id'],
  upgrade: ['feature', 'release-version', 'metadata', 'dry-run'],
  downgrade: ['feature', 'release-version', 'metadata', 'dry-run', 'unsafe'],
  disable: ['feature', 'dry-run', 'unsafe'],
  'version-mapping': ['release-version'],
};

export const FEATURE_TOOL: Tool = {
  summary: `shows and changes the levels of features. The commands are ${COMMANDS.join(', ')}`,
  isArgparse: true,
  commands: COMMANDS,
  options: { ...CONNECTION_OPTIONS, 'bootstrap-controller': CONTROLLER_OPTION, ...COMMAND_OPTIONS },
  async run(args, context) {
    const command = parseCommand(args);
    switch (command) {
      case 'describe':
        await runDescribe(args, context);
        return 0;
      case 'version-mapping':
        await context.print(...formatVersionMapping(args));
        return 0;
      case 'upgrade':
      case 'downgrade':
      case 'disable':
        return runUpdate(command, args, context);
    }
  },
};

function parseCommand(args: Arguments): Command {
  const command = args.requireCommand(COMMANDS);
  for (const option of args.filterPresent(Object.keys(COMMAND_OPTIONS))) {
    if (!OPTIONS_BY_COMMAND[command].includes(option)) {
      throw new UsageError(`${command} has no option --${option}`);
    }
  }
  return command;
}

async function runDescribe(args: Arguments, context: ToolContext): Promise<void> {
  const brokerId = args.getInteger('node-id');
  if (brokerId !== undefined && (brokerId < 0 || args.has('bootstrap-controller'))) {
    throw new UsageError('ottla supports --node-id only for a broker, with --bootstrap-server');
  }

  const { client } = await waitForCluster(args, context);
  const { features, epoch } = await client.retry(() => describeFeatures(client, brokerId));
  const epochText = epoch < 0 ? '-' : String(epoch);
  for (const { feature, level, minLevel, maxLevel } of features) {
    const fields = [
      `Feature: ${feature.padEnd(FEATURE_WIDTH)}`,
      `SupportedMinVersion: ${formatLevel(feature, minLevel)}`,
      `SupportedMaxVersion: ${formatLevel(feature, maxLevel)}`,
      `FinalizedVersionLevel: ${formatLevel(feature, level)}`,
      `Epoch: ${epochText}`,
    ];
    await context.print(fields.join('  '));
  }
}

function formatLevel(feature: string, level: number): string {
  const text = feature === METADATA_VERSION ? formatRelease(level) : String(level);
  return text.padEnd(LEVEL_WIDTH);
}

function formatRelease(metadataLevel: number): string {
  return metadataVersionAt(metadataLevel)?.name ?? `UNKNOWN ${metadataLevel}`;
}

function formatVersionMapping(args: Arguments): string[] {
  const release = args.get('release-version') ?? formatRelease(LATEST_METADATA_VERSION);
  return Array.from(getReleaseLevels(release), ([feature, level]) =>
    feature === METADATA_VERSION ? `${feature}=${level} (${release})` : `${feature}=${level}`,
  );
}

/** Changes the levels, prints the outcome for each feature, and resolves with the exit code. */
async function runUpdate(
  command: UpdateCommand,
  args: Arguments,
  context: ToolContext,
): Promise<number> {
  args.checkExcludes('release-version', ['feature', 'metadata']);
  if (args.has('metadata')) {
    // Shell scripts filter out notices of deprecated options by their first words.
    await context.print(' `metadata` flag is deprecated: --release-version sets all features.');
  }

  const levels = parseLevels(command, args);
  const update: Update = {
    command,
    levels,
    isDryRun: args.has('dry-run'),
    isUnsafe: args.has('unsafe'),
  };
  const outcome = await catchRequestError(() => sendUpdate(update, args, context));

  let failureCount = 0;
  for (const feature of [...levels.keys()].sort(compareStrings)) {
    const error = isRequestError(outcome) ? outcome : outcome.get(feature);
    if (error !== undefined) failureCount += 1;
    await context.print(formatOutcome(update, feature, error));
  }
  if (failureCount === 0) return 0;

  context.warn(`${failureCount} out of ${levels.size} operation(s) failed.`);
  return FAILED;
}

/** Resolves with the errors of single features. Rejects if the whole request fails. */
async function sendUpdate(
  { command, levels, isDryRun, isUnsafe }: Update,
  args: Arguments,
  context: ToolContext,
): Promise<Map<string, RequestError | undefined>> {
  const downgradeType = isUnsafe ? 'unsafe downgrade' : 'safe downgrade';
  const type = command === 'upgrade' ? 'upgrade' : downgradeType;
  const { client } = await waitForCluster(args, context);
  const { features: previousLevels } = await client.retry(() => describeFeatures(client));
  const results = await client.retry(() =>
    updateFeatures(client, levels, { type, validateOnly: isDryRun }),
  );

  if (command === 'upgrade') warnOfUnchangedLevels(previousLevels, levels, context.warn);
  return new Map(results.map((result) => [result.feature, extractError(result)]));
}

/**
 * A script for an older Kafka can ask for an upgrade to a level below the current one. An ottla
 * broker accepts that without changing the level, which the user should know.
 */
function warnOfUnchangedLevels(
  previousLevels: readonly { feature: string; level: number }[],
  requestedLevels: ReadonlyMap<string, number>,
  warn: Warn,
): void {
  for (const { feature, level } of previousLevels) {
    const requestedLevel = requestedLevels.get(feature);
    if (requestedLevel !== undefined && requestedLevel < level) {
      warn(`${feature} stays at ${level}.`);
    }
  }
}

function formatOutcome(
  { command, levels, isDryRun }: Update,
  feature: string,
  error: RequestError | undefined,
): string {
  const target = command === 'disable' ? '' : ` to ${levels.get(feature)}`;
  if (error === undefined) {
    const verb = isDryRun ? 'can be' : 'was';
    return `${feature} ${verb} ${PAST_PARTICIPLES[command]}${target}.`;
  }

  const verb = isDryRun ? 'Can not' : 'Could not';
  return `${verb} ${command} ${feature}${target}. ${formatJavaMessage(error, 'updateFeatures')}`;
}

function parseLevels(command: UpdateCommand, args: Arguments): Map<string, number> {
  // Level 0 disables a feature, which an upgrade must not do.
  const minLevel = command === 'upgrade' ? 1 : 0;
  const release = args.get('release-version');
  if (release !== undefined) {
    return new Map([...getReleaseLevels(release)].filter(([, level]) => level >= minLevel));
  }

  const levels = new Map<string, number>();
  const metadataRelease = args.get('metadata');
  if (metadataRelease !== undefined) levels.set(METADATA_VERSION, parseRelease(metadataRelease));

  for (const text of args.getAll('feature')) {
    const { name, levelText } = splitFeature(command, text);
    if (levels.has(name)) throw new UsageError(`the feature ${name} is given more than once`);
    levels.set(name, parseInteger(`--feature ${name}=`, levelText, MAX_LEVEL, minLevel));
  }
  if (levels.size === 0) throw new UsageError(`${command} needs --feature`);
  return levels;
}

function splitFeature(command: UpdateCommand, text: string): { name: string; levelText: string } {
  if (command === 'disable') return { name: text, levelText: '0' };
  const { key, value = '' } = splitKeyValue(text);
  return { name: key.trim(), levelText: value.trim() };
}

/** Returns the levels with which a new cluster of that release of Kafka starts. */
function getReleaseLevels(release: string): Map<string, number> {
  const metadataLevel = parseRelease(release);
  const levels = new Map<string, number>([[METADATA_VERSION, metadataLevel]]);
  for (const feature of FEATURES) levels.set(feature.name, defaultLevel(feature, metadataLevel));
  return levels;
}

/** Returns the level of `metadata.version` in a release such as `4.1`. */
function parseRelease(release: string): number {
  const version = parseMetadataVersion(release);
  if (version === undefined) throw new UsageError(`'${release}' is not a Kafka release up to 4.4`);
  return version.level;
}
