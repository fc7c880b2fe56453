/** The reasons why records do not get into the topics of a group, or cannot be read there. */
import { isTypo } from '../../base/closest';
import { Errors } from '../../protocol/errors';
import { isRequestError, orError } from '../admin/cluster-client';
import { describeConfigs } from '../admin/configs';
import type { Failure } from '../observer/reports/evidence';
import * as refusals from './client-errors';
import { isOpen } from './connections';
import { type ClientFacts, type Facts, firstWithMessages } from './facts';
import { groupOf } from './members';
import { inheritedOffset } from './positions';
import * as the from './sentence';
import { type Finding, found, say } from './sentence';

/** Healthy followers have a record within this time. */
const SLOW_REPLICATION_MS = 2000;
/** For this long, a batch that was refused is worth a sentence, although others have followed. */
const LOST_BATCH_MS = 60_000;
const RELAPSE_MS = 10_000;

/** The batch itself is wrong, so sending it again does not help. */
const BAD_BATCHES: readonly number[] = [
  Errors.MESSAGE_TOO_LARGE,
  Errors.RECORD_LIST_TOO_LARGE,
  Errors.INVALID_RECORD,
  Errors.CORRUPT_MESSAGE,
  Errors.INVALID_TIMESTAMP,
];

export async function notReplicated(facts: Facts): Promise<Finding | undefined> {
  const at = facts.all.find(({ end, logEnd }) => end < logEnd);
  if (at === undefined) return undefined;
  const { topic, isr, replicas, end, logEnd, leader } = at;
  const hidden = say`${groupOf(facts)} cannot read the last ${the.counted(logEnd - end, 'record')}
    of ${the.partition(at)}`;
  const name = 'min.insync.replicas';
  const missing = replicas.filter((id) => !isr.includes(id));
  const configs =
    missing.length > 0
      ? await orError(() => describeConfigs(facts.client, { type: 'topic', name: topic }))
      : [];
  const settings = isRequestError(configs) ? [] : configs;
  const min = Number(settings.find((setting) => setting.name === name)?.value);
  if (isr.length < min) {
    const parts = say`${hidden}, because it has ${the.counted(isr.length, 'in-sync replica')} and
      ${the.code(name)} is ${min}: start the brokers that are out of sync
      (${the.listOf(missing, String)}), or lower that setting.`;
    return found('under-min-isr', true, parts);
  }
  const { lastAgoMs = 0, perSecond = [] } = facts.writes.get(topic) ?? {};
  const recent = perSecond.slice(0, SLOW_REPLICATION_MS / 1000 + 1).reduce((a, b) => a + b, 0);
  // A producer may go on writing. Each of its recent records can have a transaction marker.
  const hasOlder = perSecond.length > 0 && logEnd - end > 2 * recent;
  if (lastAgoMs < SLOW_REPLICATION_MS && !hasOlder) return undefined;
  const followers = isr.filter((id) => id !== leader);
  const parts = say`${hidden}, because not all in-sync replicas have them: check the followers
    (${the.listOf(followers, String)}).`;
  return found('not-replicated', true, parts);
}

/** The records that the broker has refused and that no later success has made irrelevant. */
export function refusedBatches(facts: ClientFacts, isWanted = (_: Failure) => true): Finding[] {
  const findings = facts.failures.flatMap((failure) => {
    const { api, code, topic, clientId, lastAgoMs, hasRecovered, relapses } = failure;
    if (topic === null || !refusals.WRITES.includes(api) || !isWanted(failure)) return [];
    const isFollowed = (facts.writes.get(topic)?.lastAgoMs ?? Infinity) < lastAgoMs;
    const isOver = hasRecovered || (!failure.isOpen && isFollowed);
    const isBad = BAD_BATCHES.includes(code);
    if (isOver ? !isBad || lastAgoMs > LOST_BATCH_MS : !isBad && !refusals.lasts(failure))
      return [];
    const goesOn = !isOver || (relapses > 0 && lastAgoMs < RELAPSE_MS);
    const parts = say`The broker has refused records of the client ${the.client(clientId)} for
      ${the.topic(topic)}${isOver ? ', but has accepted others since' : ''}.
      ${refusals.errorOf(failure)}`;
    return found('refused-records', goesOn, parts);
  });
  return findings.sort((a, b) => +b.isProblem - +a.isProblem);
}

function refusedRecords(facts: Facts): Finding | undefined {
  const isInSync = (topic: string | null) =>
    facts.states.every((at) => at.topic !== topic || at.isr.length === at.replicas.length);
  return refusedBatches(
    facts,
    ({ topic, code, lastAgoMs }) =>
      facts.topics.includes(topic ?? '') &&
      !(code === Errors.NOT_ENOUGH_REPLICAS && isInSync(topic) && lastAgoMs > RELAPSE_MS),
  )[0];
}

/**
 * A client that may create topics turns a typing error into a topic. Two topics that were created
 * on purpose, and that both have their readers, only have similar names.
 */
async function similarTopic(facts: Facts): Promise<Finding | undefined> {
  const { client, topics, all } = facts;
  const used = new Set(all.filter(({ start, end }) => start < end).map(({ topic }) => topic));
  const empty = topics.filter(
    (topic) => !used.has(topic) && !facts.writes.has(topic) && !facts.missingTopics.includes(topic),
  );
  for (const topic of facts.isPartial || all.length === 0 ? [] : empty.slice(0, 3)) {
    const similar = await refusals.similarTopics(client, topic);
    const wasMissing = facts.autoCreated.includes(topic);
    const unread = similar.filter(
      (name) => !topics.includes(name) && (wasMissing || !facts.writes.get(name)?.isFetched),
    );
    const meant = await refusals.firstWithRecords(client, unread);
    if (meant === undefined) continue;
    const parts = say`${groupOf(facts)} reads the topic ${the.topic(topic)}, which is empty, while
      ${the.topic(meant)} has records: if that is a typing error, use the same name in the consumer
      and the producer.`;
    return found('similar-topic', true, parts);
  }
  return undefined;
}

function deletedRecords(facts: Facts): Finding | undefined {
  const { all, writes } = facts;
  if (!all.every(({ start, end, read }) => start === end && !read?.hasReceived)) return undefined;
  const at = all.find(
    (each) =>
      writes.has(each.topic) &&
      each.read &&
      (inheritedOffset(each) ?? Infinity) < each.end &&
      each.end > 0,
  );
  if (at === undefined) return undefined;
  const parts = say`${groupOf(facts)} has found ${the.partition(at)} empty, because its records up
    to offset ${at.end - 1} were deleted before it read them: check ${the.code('retention.ms')}, the
    timestamps that the producer sets, and who deletes records.`;
  return found('deleted-records', true, parts);
}

/** A client that fails before it sends records. Only its topic links it to the group. */
async function failingClient(facts: Facts): Promise<Finding | undefined> {
  const { client, topics, all, writes, connections } = facts;
  if (all.length === 0) return undefined;
  const lastAgoMs = Math.min(...topics.map((topic) => writes.get(topic)?.lastAgoMs ?? Infinity));
  const isMeant = (name: string) => topics.some((topic) => topic === name || isTypo(topic, name));
  const nameless = connections.all.filter(
    (trace) =>
      trace.group === null &&
      trace.partitions.length === 0 &&
      refusals.isRecent(trace) &&
      (isOpen(trace) ? trace.ageMs : (trace.closedAgoMs ?? 0)) + facts.sinceConnectionsMs <
        lastAgoMs,
  );
  const lost = facts.directions.filter(
    (to) => refusals.isStillTrying(to) && isMeant(to.topic ?? ''),
  );
  const linked =
    (await refusals.refusal(client, nameless, isMeant)) ??
    refusals.unreachable({ ...facts, directions: lost });
  // This comes last because it fetches, and a fault can delay the Fetch of a command too.
  if (linked === undefined || (await firstWithMessages(facts))) return undefined;
  const subject = say`${groupOf(facts)} waits for records in ${the.topicsOf(all)}`;
  return { ...linked, parts: say`${subject}. ${linked.parts}` };
}

export const CHECKS = [refusedRecords, similarTopic, deletedRecords, failingClient];
