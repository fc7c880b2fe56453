/** `kafka-consumer-groups --reset-offsets`. */
import { readFileSync } from 'node:fs';
import { type ClusterClient, NotFoundError, partitionName } from '../admin/cluster-client';
import { commitOffsets, planOffsets } from '../admin/offsets';
import { type PartitionState, type Position, partitionsOf } from '../admin/partitions';
import { groupBy } from '../base/group-by';
import { isoDurationMs } from '../base/iso-duration';
import { errorMessage } from '../base/system-error';
import { topicSelections } from '../command/values';
import { ApiError, Errors } from '../protocol/errors';
import { type Arguments, flag, integerOf, text, UsageError } from './arguments';
import { columns, consumerGroup, errorLine, type GroupAction } from './groups-shared';
import { ToolError } from './java-errors';
import { inHashOrder, partitionHash } from './java-order';
import type { ToolContext } from './tool';

const TARGETS = {
  'to-earliest': flag('to the first offset'),
  'to-latest': flag('to the end'),
  'to-current': flag('to the committed offset, or else to the end'),
  'to-offset': text('to this offset'),
  'shift-by': text('by this distance, which can be negative'),
  'to-datetime': text('to a time, by default in UTC: 2026-01-31T12:00:00.000'),
  'by-duration': text('to a time so long ago: P1DT2H30M'),
  'from-file': text('to the offsets in a file that --export wrote'),
};

export const RESET_OPTIONS = {
  'reset-offsets': flag('change the offsets of groups that have no members'),
  'all-topics': flag('instead of --topic: all partitions in which the group has an offset'),
  ...TARGETS,
  'dry-run': flag('only show the new offsets, which is the default'),
  execute: flag('commit the new offsets'),
  export: flag('print the new offsets as CSV'),
};

type Plan = Awaited<ReturnType<typeof planOffsets>>;
type Planner = (client: ClusterClient, group: string) => Promise<Plan>;

export function resetOf(args: Arguments, { print, warn }: ToolContext): GroupAction {
  args.forbid('dry-run', 'execute');
  const targets = Object.keys(TARGETS);
  if (args.among(...targets).length !== 1) {
    throw new UsageError(`--reset-offsets needs exactly one of --${targets.join(', --')}`);
  }
  const isOneGroup = args.all('group').length === 1;
  const planOf = args.has('from-file') ? filePlanner(args, print) : positionPlanner(args, print);
  if (args.among('dry-run', 'execute').length === 0) {
    warn('This is a preview. Add --execute to commit the offsets.');
  }
  return async (client, groups) => {
    const rows: (Plan[0] & { group: string })[] = [];
    for (const group of groups) {
      const { state = 'Empty' } = (await consumerGroup(client, group)) ?? {};
      if (state !== 'Empty') {
        const rule = `Assignments can only be reset if the group '${group}' is inactive`;
        await print(errorLine(`${rule}, but the current state is ${state}.`));
        continue;
      }
      const plan = inHashOrder(await planOf(client, group), partitionHash);
      if (args.has('execute') && plan.length > 0) {
        await commit(client, group, plan);
      }
      for (const one of plan) rows.push({ group, ...one });
    }
    if (args.has('export')) {
      const lines = rows.map(({ group, topic, partition, newOffset }) =>
        [...(isOneGroup ? [] : [csvField(group)]), csvField(topic), partition, newOffset].join(),
      );
      return print(...lines, '');
    }
    if (groups.length === 0) return print('');
    const table = columns(rows, [
      ['GROUP', Math.max(15, ...groups.map(({ length }) => length)), ({ group }) => group],
      ['TOPIC', { least: 15 }, ({ topic }) => topic],
      ['PARTITION', 10, ({ partition }) => partition],
      ['NEW-OFFSET', 0, ({ newOffset }) => newOffset],
    ]);
    await print('', ...table);
  };
}

/** As in the original, a share group, or a streams group with members, only shows up here. */
async function commit(client: ClusterClient, group: string, plan: Readonly<Plan>): Promise<void> {
  try {
    await client.retry(() => commitOffsets(client, group, plan));
  } catch (error) {
    const codes: number[] = [Errors.GROUP_ID_NOT_FOUND, Errors.UNKNOWN_MEMBER_ID];
    if (!(error instanceof ApiError && codes.includes(error.code))) throw error;
    const names = plan.map(partitionName).join(', ');
    throw new ToolError(`Failed altering group offsets for the following partitions: [${names}]`);
  }
}

function positionPlanner(args: Arguments, print: ToolContext['print']): Planner {
  args.needs('reset-offsets', 'topic', 'all-topics');
  const position = positionOf(args);
  const selections = args.has('all-topics') ? undefined : topicSelections(args.all('topic'));
  return async (client, group) => {
    const plan = await client.retry(async () =>
      planOffsets(client, group, position, selections && (await selected(client, selections))),
    );
    if (args.has('to-current')) {
      return plan.map((one) => ({ ...one, newOffset: one.committed ?? one.newOffset }));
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
  const [time, duration] = [args.text('to-datetime'), args.text('by-duration')];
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
        planOffsets(client, group, { kind: 'offsets', values }, await selected(client, some));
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
