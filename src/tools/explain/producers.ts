/** The checks for records that never reach the topics of a group, or cannot be read there. */
import { isTypo } from '../../base/closest';
import { pluralize } from '../../base/pluralize';
import { Errors } from '../../protocol/errors';
import type { ClusterClient } from '../admin/cluster-client';
import type { Trace } from '../observer/reports/consumer-traces';
import type { AdvertisedAddress, Failure } from '../observer/reports/evidence';
import {
  describeFailure,
  explainUnreachableAddress,
  isAwaitingTopic,
  isPersistent,
  WRITE_APIS,
} from './client-errors';
import { type ClientFacts, getLastWriteAgoMs } from './client-facts';
import { isRecent } from './connections';
import { type Facts, fetchSettings } from './facts';
import type { Finding } from './finding';
import { explainMissingAccess } from './missing-access';
import {
  getOffsetAtAssignment,
  hasReceivedRecords,
  isEmpty,
  type PartitionFacts,
} from './partition-facts';
import { mayHaveUnfinishedMessages } from './records';
import {
  describeGroup,
  formatClient,
  formatCode,
  formatList,
  formatPartition,
  formatTopic,
  formatTopics,
  msg,
} from './sentence';

/** An invalid batch is reported for this long, even if later batches were accepted. */
const INVALID_BATCH_MAX_AGE_MS = 60_000;
/** An error that has not recurred within this time counts as resolved. */
const RESOLVED_AFTER_MS = 10_000;
const MIN_ISR_SETTING = 'min.insync.replicas';

/** With these errors, the batch itself is invalid, so a retry does not help. */
const INVALID_BATCH_ERRORS: readonly number[] = [
  Errors.MESSAGE_TOO_LARGE,
  Errors.RECORD_LIST_TOO_LARGE,
  Errors.INVALID_RECORD,
  Errors.CORRUPT_MESSAGE,
  Errors.INVALID_TIMESTAMP,
];

/** Reports records that a leader has, but that are above the high watermark. */
export async function checkReplication(facts: Facts): Promise<Finding | undefined> {
  const { client, description, partitions } = facts;
  const partition = partitions.find((candidate) => countUnreplicatedRecords(candidate) > 0);
  if (partition === undefined) return undefined;

  const { topic, isr, replicas, leader } = partition;
  const count = pluralize(countUnreplicatedRecords(partition), 'record');
  const records = msg`the last ${count} of ${formatPartition(partition)}`;
  const outOfSyncReplicas = replicas.filter((nodeId) => !isr.includes(nodeId));
  const minIsr = outOfSyncReplicas.length > 0 ? await fetchMinIsr(client, topic) : undefined;
  if (minIsr !== undefined && isr.length < minIsr) {
    const parts = msg`${describeGroup(description)} cannot read ${records}, because it has
      ${pluralize(isr.length, 'in-sync replica')} and ${formatCode(MIN_ISR_SETTING)} is ${minIsr}:
      start the brokers that are out of sync (${formatList(outOfSyncReplicas, String)}), or lower
      that setting.`;
    return { cause: 'under-min-isr', isProblem: true, parts };
  }

  const followers = isr.filter((nodeId) => nodeId !== leader);
  const parts = msg`${describeGroup(description)} cannot read ${records}, because not all in-sync
    replicas have them: if this persists, check the followers (${formatList(followers, String)}).`;
  return { cause: 'not-replicated', isProblem: false, parts };
}

function countUnreplicatedRecords({ logEndOffset, highWatermark }: PartitionFacts): number {
  return logEndOffset === undefined ? 0 : Math.max(0, logEndOffset - highWatermark);
}

async function fetchMinIsr(client: ClusterClient, topic: string): Promise<number | undefined> {
  const settings = await fetchSettings(client, 'topic', topic);
  const value = settings.get(MIN_ISR_SETTING);
  return value ? Number(value) : undefined;
}

/** Reports records for one of the group's topics that a broker has rejected. */
export function checkRejectedRecords(facts: Facts): Finding | undefined {
  const failures = facts.failures
    .filter(({ topic }) => topic !== null && facts.topics.includes(topic))
    .filter((failure) => !isResolvedReplicaShortage(facts, failure));
  return explainRejectedBatches({ ...facts, failures })[0];
}

function isResolvedReplicaShortage({ partitionStates }: Facts, failure: Failure): boolean {
  const { code, lastAgoMs } = failure;
  if (code !== Errors.NOT_ENOUGH_REPLICAS || lastAgoMs <= RESOLVED_AFTER_MS) return false;
  return partitionStates
    .filter(({ topic }) => topic === failure.topic)
    .every(({ isr, replicas }) => isr.length === replicas.length);
}

/** Explains the failed writes that no later success has made irrelevant. Problems come first. */
export function explainRejectedBatches(facts: ClientFacts): Finding[] {
  return facts.failures
    .map((failure) => explainRejectedBatch(facts, failure))
    .filter((finding) => finding !== undefined)
    .sort((a, b) => Number(b.isProblem) - Number(a.isProblem));
}

function explainRejectedBatch(facts: ClientFacts, failure: Failure): Finding | undefined {
  const { api, code, topic, clientId, lastAgoMs, recurrences } = failure;
  if (topic === null || !WRITE_APIS.includes(api)) return undefined;

  const isInvalidBatch = INVALID_BATCH_ERRORS.includes(code);
  const hasLaterWrite = getLastWriteAgoMs(facts, [topic]) < lastAgoMs;
  const hasRecovered = failure.hasRecovered || (!failure.isOpen && hasLaterWrite);
  if (!hasRecovered) {
    if (!isInvalidBatch && !isPersistent(failure)) return undefined;
    const parts = msg`The broker rejected records from the client ${formatClient(clientId)} for
      ${formatTopic(topic)}. ${describeFailure(failure)}`;
    return { cause: 'rejected-records', isProblem: true, parts };
  }

  // A retry may have delivered other batches, but an invalid one is lost.
  if (!isInvalidBatch || lastAgoMs > INVALID_BATCH_MAX_AGE_MS) return undefined;
  const isRecurring = recurrences > 0 && lastAgoMs < RESOLVED_AFTER_MS;
  const parts = msg`The broker rejected records from the client ${formatClient(clientId)} for
    ${formatTopic(topic)}, but has accepted others since. ${describeFailure(failure)}`;
  return { cause: 'rejected-records', isProblem: isRecurring, parts };
}

/** Reports a group that has received nothing, because all records were deleted before it joined. */
export function checkDeletedRecords(facts: Facts): Finding | undefined {
  const { description, partitions, writes } = facts;
  if (!partitions.every(isEmpty) || partitions.some(hasReceivedRecords)) return undefined;
  const partition = partitions
    .filter(({ topic, fetch }) => writes.has(topic) && fetch !== undefined)
    .find(hadUnreadRecords);
  if (partition === undefined) return undefined;

  const parts = msg`${describeGroup(description)} found ${formatPartition(partition)} empty, because
    its records up to offset ${partition.highWatermark - 1} were deleted before it read them: check
    ${formatCode('retention.ms')}, the timestamps that the producer sets, and who deletes records.`;
  return { cause: 'deleted-records', isProblem: true, parts };
}

function hadUnreadRecords(partition: PartitionFacts): boolean {
  const offset = getOffsetAtAssignment(partition);
  // The offset can be `NO_COMMITTED_OFFSET`, which is below even the end of an unused log.
  return offset !== null && offset < partition.highWatermark && partition.highWatermark > 0;
}

/** Reports a client that fails before it sends records. Only its topic links it to the group. */
export async function checkFailingProducer(facts: Facts): Promise<Finding | undefined> {
  const { client, description, topics, partitions } = facts;
  if (partitions.length === 0) return undefined;

  const resemblesGroupTopic = (name: string | null) =>
    name !== null && topics.some((topic) => topic === name || isTypo(topic, name));
  const isRelevantAddress = (address: AdvertisedAddress) =>
    isAwaitingTopic(address) && resemblesGroupTopic(address.topic);
  const finding =
    (await explainMissingAccess(client, listPossibleProducers(facts), resemblesGroupTopic)) ??
    explainUnreachableAddress(facts, isRelevantAddress);
  if (finding === undefined) return undefined;
  // This comes last because it fetches, and an injected fault can delay that Fetch too.
  if (await mayHaveUnfinishedMessages(facts)) return undefined;

  const parts = msg`${describeGroup(description)} is waiting for records in
    ${formatTopics(partitions)}. ${finding.parts}`;
  return { ...finding, parts };
}

/** Lists the connections that do not consume, and that opened or closed after the last write. */
function listPossibleProducers(facts: Facts): Trace[] {
  const lastWriteAgoMs = getLastWriteAgoMs(facts, facts.topics);
  return facts.connections.traces.filter((trace) => {
    const isConsumer = trace.consumerGroup !== null || trace.partitions.length > 0;
    const changedAgoMs = (trace.closedAgoMs ?? trace.ageMs) + facts.traceSnapshotAgeMs;
    return !isConsumer && isRecent(trace) && changedAgoMs < lastWriteAgoMs;
  });
}
