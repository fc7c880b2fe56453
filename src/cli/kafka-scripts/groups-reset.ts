/** `--reset-offsets` of the tools for groups. */
import { readFileSync } from 'node:fs';
import { groupBy } from '../../base/group-by';
import { isoDurationMs } from '../../base/iso-duration';
import { errorMessage } from '../../base/system-error';
import { ApiError, Errors } from '../../protocol/errors';
import { type ClusterClient, NotFoundError, partitionName } from '../../tools/admin/cluster-client';
import { setOffsets, sharePartitions } from '../../tools/admin/group-offsets';
import { describeGroupOfType } from '../../tools/admin/groups';
import { committedOffsets, planOffsets } from '../../tools/admin/offsets';
import { type PartitionState, type Position, partitionsOf } from '../../tools/admin/partitions';
import { topicSelections } from '../shared/values';
import { type Arguments, flag, integerOf, string, UsageError } from './arguments';
import { AUTO_WIDTH, columns, errorLine, type Kind } from './groups-shared';
import { javaMessage, ToolError } from './java-errors';
import { inHashOrder, partitionHash } from './java-order';
import type { ToolContext } from './tool';

const TARGETS = {
  'to-earliest': flag('to the first offset'),
  'to-latest': flag('to the end'),
  'to-current': flag('to the committed offset, or else to the end'),
  'to-offset': string('to this offset'),
  'to-datetime': string('to a time, by default in UTC: 2026-01-31T12:00:00.000'),
  'from-file': string('to the offsets in a file that --export wrote'),
};

/** `kafka-share-groups` does not have these. */
export const RELATIVE_TARGETS = {
  'shift-by': string('by this number of offsets, which can be negative'),
  'by-duration': string('to this long ago: P1DT2H30M'),
};

export const ALL_TOPICS_OPTION = flag('all partitions in which the group has an offset');

export const RESET_OPTIONS = {
  'reset-offsets': flag('change the offsets of groups that have no members'),
  'dry-run': flag('only show the new offsets'),
  execute: flag('commit the new offsets'),
  export: flag('print the new offsets as CSV'),
  ...TARGETS,
};

type Plan = Awaited<ReturnType<typeof planOffsets>>;
type Planner = (client: ClusterClient, group: string) => Promise<Plan>;
export type ResetRow = Plan[number] & { readonly group: string };

/**
 * Checks the options. The function returns the new offsets of a group without members, and commits
 * them only with `--execute`.
 */
export function resetterOf(kind: Kind, args: Arguments, print: ToolContext['print']) {
  args.forbid('dry-run', 'execute');
  if (kind !== 'consumer') args.needs('reset-offsets', 'dry-run', 'execute');
  const targets = Object.keys({ ...TARGETS, ...(kind !== 'share' && RELATIVE_TARGETS) });
  if (args.among(...targets).length !== 1) {
    throw new UsageError(`--reset-offsets needs exactly one of --${targets.join(', --')}`);
  }
  const planOf = args.has('from-file')
    ? filePlanner(args, print)
    : positionPlanner(kind, args, print);
  return async (client: ClusterClient, group: string): Promise<ResetRow[]> => {
    const plan = inHashOrder(await planOf(client, group), partitionHash);
    if (args.has('execute') && plan.length > 0) await commit(client, kind, group, plan);
    return plan.map((row) => ({ group, ...row }));
  };
}

export const activeGroupLine = (group: string, state: string): string =>
  errorLine(
    `Assignments can only be reset if the group '${group}' is inactive, ` +
      `but the current state is ${state}.`,
  );

/** The lines for `--export`. */
export function csvOf(rows: readonly ResetRow[], args: Arguments): string[] {
  const isOneGroup = args.all('group').length === 1;
  const lines = rows.map(({ group, topic, partition, newOffset }) =>
    [...(isOneGroup ? [] : [csvField(group)]), csvField(topic), partition, newOffset].join(),
  );
  return [...lines, ''];
}

/** The lines without `--export`. Only the table of streams groups has fixed widths. */
export function resetTable(rows: readonly ResetRow[], groups: readonly string[], isFixed = false) {
  if (groups.length === 0) return [''];
  const widest = groups.reduce((width, { length }) => Math.max(width, length), 15);
  const table = columns(rows, [
    ['GROUP', isFixed ? 30 : widest, ({ group }) => group],
    ['TOPIC', isFixed ? 30 : AUTO_WIDTH, ({ topic }) => topic],
    ['PARTITION', 10, ({ partition }) => partition],
    ['NEW-OFFSET', isFixed ? 15 : 0, ({ newOffset }) => newOffset],
  ]);
  return ['', ...table];
}

/** The committed offsets of a streams group without those in its repartition topics. */
export async function inputOffsets(client: ClusterClient, group: string) {
  const { topology } = await describeGroupOfType(client, group, 'streams');
  const inputs = new Set(topology?.subtopologies.flatMap(({ sources }) => sources));
  const offsets = await committedOffsets(client, group);
  return new Map([...offsets].filter(([, { topic }]) => inputs.has(topic)));
}

/** As in the originals, a group of another type only shows up here. */
async function commit(client: ClusterClient, type: Kind, group: string, plan: Readonly<Plan>) {
  try {
    await client.retry(() => setOffsets(client, { group, type }, plan));
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const names = plan.map(partitionName).join(', ');
    const message = `Failed altering group offsets for the following partitions: [${names}]`;
    if (type === 'share') throw new ToolError(`${javaMessage(error, '')} ${message}`);
    const codes: number[] = [Errors.GROUP_ID_NOT_FOUND, Errors.UNKNOWN_MEMBER_ID];
    throw codes.includes(error.code) ? new ToolError(message) : error;
  }
}

function positionPlanner(kind: Kind, args: Arguments, print: ToolContext['print']): Planner {
  const [some, all] =
    kind === 'streams' ? ['input-topic', 'all-input-topics'] : ['topic', 'all-topics'];
  args.needs('reset-offsets', some, all);
  const position = positionOf(args);
  const selections = args.has(all) ? undefined : topicSelections(args.all(some));
  const currentOf = async (client: ClusterClient, group: string) => {
    if (args.has('all-input-topics')) return inputOffsets(client, group);
    if (kind !== 'share') return committedOffsets(client, group);
    return new Map((await sharePartitions(client, group)).map((row) => [partitionName(row), row]));
  };
  return async (client, group) => {
    const plan = await client.retry(async () => {
      const partitions = selections && (await selected(client, selections));
      return planOffsets(client, group, position, partitions, await currentOf(client, group));
    });
    if (kind === 'streams' && plan.some(({ committed }) => committed === null)) {
      await print(errorLine(`One or more topics are not part of the group '${group}'.`));
      return [];
    }
    if (args.has('to-current')) {
      // A share group has -1 in a partition that it has not read yet.
      return plan.map((row) =>
        row.committed === null || row.committed < 0 ? row : { ...row, newOffset: row.committed },
      );
    }
    for (const one of inHashOrder(plan, partitionHash)) {
      if (position.kind === 'relative' && one.committed === null) {
        throw new UsageError(`--shift-by needs an offset, but ${partitionName(one)} has none`);
      }
      if (position.kind !== 'timestampMs' || one.newLag > 0) continue;
      const which = `Partition ${one.partition} from topic ${one.topic}`;
      await print('', `Warn: ${which} is empty. Falling back to latest known offset.`);
    }
    return plan;
  };
}

function positionOf(args: Arguments): Position {
  const [offset, distance] = [args.integer('to-offset'), args.integer('shift-by')];
  const [time, duration] = [args.string('to-datetime'), args.string('by-duration')];
  if (offset !== undefined) return { kind: 'offset', value: offset };
  if (distance !== undefined) return { kind: 'relative', value: distance };
  if (time === undefined && duration === undefined) {
    return { kind: args.has('to-earliest') ? 'earliest' : 'latest' };
  }
  const ms = time === undefined ? Date.now() - durationMs(duration ?? '') : timestampMs(time);
  return { kind: 'timestampMs', value: Math.max(0, Math.round(ms)) };
}

function timestampMs(time: string): number {
  const [, local, zone = 'Z'] = /^([\d-]+T[\d:.]+)(Z|[+-][\d:]+)?$/.exec(time) ?? [];
  const ms = local ? Date.parse(`${local}${zone.length === 3 ? `${zone}:00` : zone}`) : Number.NaN;
  if (!Number.isNaN(ms)) return ms;
  throw new UsageError(`--to-datetime needs a time such as 2026-01-31T12:00:00.000, not '${time}'`);
}

function durationMs(duration: string): number {
  const ms = isoDurationMs(duration);
  if (ms !== undefined) return ms;
  throw new UsageError(`--by-duration needs a duration such as P1DT2H30M, not '${duration}'`);
}

/** The lines are `group,topic,partition,offset`. With one `--group`, the group can be missing. */
function filePlanner(args: Arguments, print: ToolContext['print']): Planner {
  const file = args.required('from-file');
  const [onlyGroup] = args.all('group').length === 1 ? args.all('group') : [];
  const rows = linesOf(file).map((line, at) => {
    const where = `line ${at + 1} of ${file}`;
    const fields = line.match(/"(?:[^"]|"")*"|[^,]+/g)?.map(unquoted) ?? [];
    const [offset = '', partition = '', topic, group = onlyGroup, surplus] = fields.reverse();
    if (topic === undefined || group === undefined || surplus !== undefined) {
      throw new UsageError(`${where} must be group,topic,partition,offset`);
    }
    const only = integerOf(`the partition in ${where}`, partition.trim());
    return { group, topic, only, offset: integerOf(`the offset in ${where}`, offset.trim()) };
  });
  return async (client, group) => {
    const own = rows.filter((row) => row.group === group);
    if (own.length === 0) await print(errorLine(`No reset plan for group ${group} found.`));
    const plans: Plan[] = [];
    for (const some of groupBy(own, ({ topic }) => topic).values()) {
      const values = Object.fromEntries(some.map(({ only, offset }) => [only, offset]));
      const plan = async () =>
        planOffsets(
          client,
          group,
          { kind: 'offsets', values },
          await selected(client, some),
          new Map(),
        );
      plans.push(await client.retry(plan));
    }
    return plans.flat();
  };
}

function linesOf(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').split(/\r?\n/).filter(Boolean);
  } catch (error) {
    throw new UsageError(`--from-file cannot be read: ${errorMessage(error)}`);
  }
}

/** The CSV library of the original also quotes long values, and those with most punctuation. */
const csvField = (value: string): string =>
  value.length > 24 || /[^\x2d-\uffff]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value;

const unquoted = (field: string): string =>
  field.startsWith('"') ? field.slice(1, -1).replaceAll('""', '"') : field;

async function selected(
  client: ClusterClient,
  selections: ReturnType<typeof topicSelections>,
): Promise<PartitionState[]> {
  const found: PartitionState[][] = [];
  const missing: string[] = [];
  for (const [topic, some] of groupBy(selections, (one) => one.topic)) {
    const all = await partitionsOf(client, topic).catch((error: unknown) => {
      if (!(error instanceof NotFoundError)) throw error;
      throw new ToolError('This server does not host this topic-partition.');
    });
    const numbers = new Set(some.map(({ only }) => only));
    found.push(all.filter(({ partition }) => numbers.has(undefined) || numbers.has(partition)));
    for (const only of numbers) if (only && only >= all.length) missing.push(`${topic}-${only}`);
  }
  if (missing.length > 0) throw new ToolError(`The partitions "${missing}" do not exist`);
  return found.flat();
}
