/**
 * Describes a group that has members, but neither a finding nor a backlog. Somebody who asks about
 * it is still waiting for a record, so the description says where else to look.
 */
import { getLastWriteAgoMs } from './client-facts';
import { explainClientsWithoutGroup, formatHints } from './clients-without-group';
import type { Facts } from './facts';
import type { Cause, Finding } from './finding';
import { isEmpty } from './partition-facts';
import {
  describeGroup,
  formatCode,
  formatList,
  formatTopic,
  formatTopics,
  joinSentences,
  msg,
  type Phrase,
} from './sentence';

const PRODUCER_ADVICE = 'check that the producer runs, flushes, and uses the same topic and broker';

/** Returns the state of the group as a finding, which is never a problem. */
export async function explainIdleGroup(facts: Facts): Promise<Finding> {
  const { description, partitions } = facts;
  if (facts.isPartial || partitions.length === 0) {
    const state = msg`${describeGroup(description)} has partitions that could not be checked: check
      their lag.`;
    return toFinding(facts, 'unknown', [state]);
  }

  const hints = await describeNewerActivity(facts);
  if (partitions.every(isEmpty)) {
    return toFinding(facts, 'empty-topic', [describeEmptyTopics(facts), ...hints]);
  }
  return toFinding(facts, 'all-consumed', [...describeConsumedTopics(facts), ...hints]);
}

function toFinding({ connections }: Facts, cause: Cause, sentences: readonly Phrase[]): Finding {
  const caveat = connections.whyIncomplete
    ? msg`Client details are unavailable, because ${connections.whyIncomplete}.`
    : undefined;
  const parts = joinSentences(...sentences, caveat);
  return { cause, isProblem: false, parts };
}

function describeEmptyTopics({ description, partitions }: Facts): Phrase {
  const hadRecords = partitions.some(
    ({ logEndOffset, highWatermark }) => (logEndOffset ?? highWatermark) > 0,
  );
  const reason = hadRecords ? 'none can be read' : 'nothing has been produced yet';
  return msg`${describeGroup(description)} is waiting for records in ${formatTopics(partitions)},
    where ${reason}: ${PRODUCER_ADVICE}.`;
}

function describeConsumedTopics({ description, partitions }: Facts): Phrase[] {
  const sentences = [
    msg`${describeGroup(description)} is at the end of ${formatTopics(partitions)}: if a record is
      missing, ${PRODUCER_ADVICE}, and that the handler does not drop the record.`,
  ];
  // A consumer that has only reconnected looks the same as one that has resumed from a commit.
  if (partitions.every(({ fetch }) => fetch?.receivedUpTo === 0)) {
    sentences.push(msg`Its current connections have received no records from there. If a consumer
      starts with committed offsets, it gets no older records, regardless of
      ${formatCode('auto.offset.reset')}.`);
  }
  if (description.members.length > 1) {
    sentences.push(msg`Each record goes to only one of its ${description.members.length} members.`);
  }
  return sentences;
}

/** Describes the writes and failed clients since the group's topics got their last record. */
async function describeNewerActivity(facts: Facts): Promise<Phrase[]> {
  const maxAgeMs = getLastWriteAgoMs(facts, facts.topics);
  const sentences: Phrase[] = [];

  const newerWrites = [...facts.writes.values()].filter(({ lastAgoMs }) => lastAgoMs < maxAgeMs);
  if (newerWrites.length > 0) {
    const topics = formatList(newerWrites, ({ topic }) => formatTopic(topic));
    sentences.push(msg`Newer records went to ${topics}.`);
  }

  const hints = formatHints(await explainClientsWithoutGroup(facts, { maxAgeMs }));
  if (hints !== undefined) sentences.push(hints);
  return sentences;
}
