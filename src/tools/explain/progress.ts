/** Groups that have uncommitted records. */
import type { Offset } from '../../base/ids';
import { isOpen } from './connections';
import {
  type Facts,
  firstWithMessages,
  hasMessages,
  MAX_READ_PARTITIONS,
  type PartitionFacts,
  processedUpTo,
} from './facts';
import { describeGroup, memberName } from './members';
import { describeAge, describeRecord, recordAges, uncommittedFetches } from './records';
import * as fmt from './sentence';
import { type Finding, msg, newFinding, type Phrase } from './sentence';

const MIN_REPEATS = 3;

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** An upper bound, because it counts offsets. */
export const lagOf = (at: PartitionFacts): number =>
  at.lag ?? Math.max(0, at.end - processedUpTo(at));

/** A member keeps rewinding to the same record, or one member after another starts there. */
export async function repeats(facts: Facts): Promise<Finding | undefined> {
  const repeatedOffset = (at: PartitionFacts): Offset | undefined => {
    const offset = processedUpTo(at);
    const repeated = at.read?.repeated;
    if (repeated && repeated.offset >= offset && repeated.count >= MIN_REPEATS)
      return repeated.offset;
    const counts = uncommittedFetches(facts, at)
      .filter(({ trace }) => !isOpen(trace))
      .map(({ fetch }) =>
        fetch.repeated?.offset === offset ? fetch.repeated.count : Number(fetch.first === offset),
      );
    return sum(counts) >= MIN_REPEATS ? offset : undefined;
  };
  const open = facts.all.filter((at) => processedUpTo(at) < at.stable);
  for (const at of open.slice(0, MAX_READ_PARTITIONS)) {
    const offset = repeatedOffset(at);
    if (offset === undefined || !(await hasMessages(facts, at, offset))) continue;
    const parts = msg`${describeGroup(facts)} has fetched ${await describeRecord(facts, at, offset)}
      repeatedly, and has not committed it: check the consumer's log for an error about this record
      or another in its batch, and fix the handler or skip the record.`;
    return newFinding('stuck', true, parts);
  }
  return undefined;
}

/**
 * The oldest uncommitted record. That is never a problem in itself, because a handler that hangs
 * looks like one that is slow, is paused or commits rarely.
 */
export async function backlog(
  facts: Facts,
  describeReader = (at: PartitionFacts) => describeLastFetch(facts, at),
): Promise<Finding | undefined> {
  const open = facts.all.filter((at) => lagOf(at) > 0);
  const ages = await recordAges(facts, open);
  const oldestFirst = [...ages].sort(([, a], [, b]) => b - a).map(([at]) => at);
  const at = await firstWithMessages(facts, [...new Set([...oldestFirst, ...open])]);
  if (at === undefined) return undefined;
  const verb = facts.description.type === 'share' ? 'acknowledged' : 'committed';
  const record = await describeRecord(facts, at, processedUpTo(at));
  const lag = facts.isPartial
    ? 'unknown'
    : `up to ${fmt.pluralize(sum(open.map(lagOf)), 'record')}`;
  const parts = msg`${describeGroup(facts)} has not ${verb} ${record}, and its lag is ${lag}.
    ${describeAge(ages.get(at))} ${describeReader(at)}`;
  return newFinding('backlog', false, parts);
}

function describeLastFetch(facts: Facts, at: PartitionFacts): Phrase {
  const { description, connections, activeOrigins } = facts;
  const { member, own, read, leader } = at;
  const who = member
    ? msg`member ${memberName(member, description)}`
    : own && msg`client ${fmt.client(own.clientId)}`;
  if (who === undefined) return msg`The group reports no member for this partition.`;
  if (read !== undefined) {
    return msg`The ${who} last fetched ${fmt.ago(read.idleMs)}, at offset ${read.offset}.`;
  }
  if (own === undefined || !at.areFetchesKnown) {
    const why = connections.whyIncomplete ?? 'the broker cannot tell which fetches are its own';
    return msg`When the ${who} last fetched is unknown, because ${why}.`;
  }
  const unreached = activeOrigins.get(leader)?.every((origin) => !origin.endsWith(` ${own.host}`))
    ? ` No request from its host has reached the leader, broker ${leader}.`
    : '';
  const unset =
    at.committed === undefined
      ? msg` The group has no offset there, so ${fmt.code('auto.offset.reset')} applies.`
      : '';
  return msg`The ${who} is not fetching this partition.${unreached}${unset}`;
}
