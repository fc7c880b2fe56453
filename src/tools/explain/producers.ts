/** Checks for records that never reach the topics of a group, or cannot be read there. */
import { isTypo } from '../../base/closest';
import { Errors } from '../../protocol/errors';
import { isRequestError, orError } from '../admin/cluster-client';
import { describeConfigs } from '../admin/configs';
import type { Failure } from '../observer/reports/evidence';
import * as errors from './client-errors';
import { isOpen } from './connections';
import { type ClientFacts, type Facts, firstWithMessages } from './facts';
import { describeGroup } from './members';
import { offsetAtTakeover } from './positions';
import * as fmt from './sentence';
import { type Finding, msg, newFinding } from './sentence';

/** A rejected batch is reported for this long, even if later batches were accepted. */
const LOST_BATCH_MS = 60_000;
const RECURRENCE_MS = 10_000;

/** The batch itself is invalid, so a retry does not help. */
const BAD_BATCHES: readonly number[] = [
  Errors.MESSAGE_TOO_LARGE,
  Errors.RECORD_LIST_TOO_LARGE,
  Errors.INVALID_RECORD,
  Errors.CORRUPT_MESSAGE,
  Errors.INVALID_TIMESTAMP,
];

export async function notReplicated(facts: Facts): Promise<Finding | undefined> {
  const at = facts.all.find(({ end, logEnd }) => logEnd !== undefined && end < logEnd);
  if (at?.logEnd === undefined) return undefined;
  const { topic, isr, replicas, end, logEnd, leader } = at;
  const hidden = msg`${describeGroup(facts)} cannot read the last
    ${fmt.pluralize(logEnd - end, 'record')} of ${fmt.partition(at)}`;
  const name = 'min.insync.replicas';
  const missing = replicas.filter((id) => !isr.includes(id));
  const configs =
    missing.length > 0
      ? await orError(() => describeConfigs(facts.client, { type: 'topic', name: topic }))
      : [];
  const settings = isRequestError(configs) ? [] : configs;
  const min = Number(settings.find((setting) => setting.name === name)?.value);
  if (isr.length < min) {
    const parts = msg`${hidden}, because it has ${fmt.pluralize(isr.length, 'in-sync replica')} and
      ${fmt.code(name)} is ${min}: start the brokers that are out of sync
      (${fmt.listOf(missing, String)}), or lower that setting.`;
    return newFinding('under-min-isr', true, parts);
  }
  const followers = isr.filter((id) => id !== leader);
  const parts = msg`${hidden}, because not all in-sync replicas have them: if this persists, check
    the followers (${fmt.listOf(followers, String)}).`;
  return newFinding('not-replicated', false, parts);
}

/** The records that the broker rejected and that no later success has made irrelevant. */
export function rejectedBatches(facts: ClientFacts, isWanted = (_: Failure) => true): Finding[] {
  const findings = facts.failures.flatMap((failure) => {
    const { api, code, topic, clientId, lastAgoMs, hasRecovered, recurrences } = failure;
    if (topic === null || !errors.WRITE_APIS.includes(api) || !isWanted(failure)) return [];
    const write = facts.writes.get(topic);
    const isFollowed = write !== undefined && write.lastAgoMs < lastAgoMs;
    const isOver = hasRecovered || (!failure.isOpen && isFollowed);
    const isBad = BAD_BATCHES.includes(code);
    if (isOver ? !isBad || lastAgoMs > LOST_BATCH_MS : !isBad && !errors.isPersistent(failure))
      return [];
    const isOngoing = !isOver || (recurrences > 0 && lastAgoMs < RECURRENCE_MS);
    const parts = msg`The broker rejected records from the client ${fmt.client(clientId)} for
      ${fmt.topic(topic)}${isOver ? ', but has accepted others since' : ''}.
      ${errors.describeError(failure)}`;
    return newFinding('rejected-records', isOngoing, parts);
  });
  return findings.sort((a, b) => +b.isProblem - +a.isProblem);
}

function rejectedRecords(facts: Facts): Finding | undefined {
  const isInSync = (topic: string | null) =>
    facts.states.every((at) => at.topic !== topic || at.isr.length === at.replicas.length);
  return rejectedBatches(
    facts,
    ({ topic, code, lastAgoMs }) =>
      facts.topics.includes(topic ?? '') &&
      !(code === Errors.NOT_ENOUGH_REPLICAS && isInSync(topic) && lastAgoMs > RECURRENCE_MS),
  )[0];
}

function deletedRecords(facts: Facts): Finding | undefined {
  const { all, writes } = facts;
  if (!all.every(({ start, end, read }) => start === end && !read?.hasReceived)) return undefined;
  const at = all.find((each) => {
    const offset = offsetAtTakeover(each);
    return (
      writes.has(each.topic) && each.read && offset !== null && offset < each.end && each.end > 0
    );
  });
  if (at === undefined) return undefined;
  const parts = msg`${describeGroup(facts)} found ${fmt.partition(at)} empty, because its records up
    to offset ${at.end - 1} were deleted before it read them: check ${fmt.code('retention.ms')}, the
    timestamps that the producer sets, and who deletes records.`;
  return newFinding('deleted-records', true, parts);
}

/** A client that fails before it sends records. Only its topic links it to the group. */
async function failingClient(facts: Facts): Promise<Finding | undefined> {
  const { client, topics, all, writes, connections } = facts;
  if (all.length === 0) return undefined;
  const lastAgoMs = Math.min(...topics.map((topic) => writes.get(topic)?.lastAgoMs ?? Infinity));
  const matchesTopic = (name: string) =>
    topics.some((topic) => topic === name || isTypo(topic, name));
  const withoutGroup = connections.all.filter(
    (trace) =>
      trace.group === null &&
      trace.partitions.length === 0 &&
      errors.isRecent(trace) &&
      (isOpen(trace) ? trace.ageMs : (trace.closedAgoMs ?? 0)) + facts.sinceConnectionsMs <
        lastAgoMs,
  );
  const advertisedAddresses = facts.advertisedAddresses.filter(
    (to) => errors.isRetrying(to) && matchesTopic(to.topic ?? ''),
  );
  const linked =
    (await errors.missingAclOrTopic(client, withoutGroup, matchesTopic)) ??
    errors.unreachable({ ...facts, advertisedAddresses });
  // This comes last because it fetches, and a fault can delay the Fetch of a command too.
  if (linked === undefined || (await firstWithMessages(facts))) return undefined;
  const subject = msg`${describeGroup(facts)} is waiting for records in ${fmt.topicsOf(all)}`;
  return { ...linked, parts: msg`${subject}. ${linked.parts}` };
}

export const CHECKS = [rejectedRecords, deletedRecords, failingClient];
