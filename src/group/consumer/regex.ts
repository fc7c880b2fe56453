/**
 * Finds the topics of subscriptions by regular expression. A search works in parts, so that no
 * expression blocks the event loop. Most searches need only one part.
 */
import { compilePattern } from '../../protocol/patterns';
import { areSame } from '../epochs/partitions';
import { regexTimer } from '../timers';
import type { Member } from './member';
import { regexRecord } from './record';
import type { TopicSearch } from './soft-state';
import type { ConsumerGroupUpdate } from './update';

/** The characters of topic names that one part tests, times the size of the expression. */
const PART_STEPS = 200_000;
const PART_PAUSE_MS = 10;
/** Kafka starts a search no sooner than this after the last one of the group. */
const KAFKA_SEARCH_PAUSE_MS = 10_000;

/**
 * Starts a search for the member's expression, unless the last one is still valid. It finds only
 * topics that the client may describe. Throws INVALID_REGULAR_EXPRESSION.
 */
export function resolveRegex(
  update: ConsumerGroupUpdate,
  member: Member,
  mayDescribe: (topic: string) => boolean,
): void {
  const regex = member.subscribedTopicRegex;
  if (!regex) return;
  const last = update.soft.searches.get(regex);
  if (last !== undefined && (last.progress !== undefined || isCurrent(update, last))) return;
  const { image, nowMs } = update.env;
  const pattern = compilePattern(regex);
  const isAtOnce = update.settings.isLenient('regex-at-once');
  if (!isAtOnce && isPausing(update)) return;
  const names = [...image.topicIdsByName.keys()];
  const progress = { pattern, mayDescribe, names, next: 0, found: [] };
  const search = { image, startedAtMs: nowMs, progress };
  // As in Kafka, a member first gets the topics that it names. librdkafka's tests rely on that.
  const hasNamesFirst = last === undefined && member.subscribedTopicNames.length > 0;
  if (isAtOnce && !hasNamesFirst) searchPart(update, regex, search);
  else keep(update, regex, search);
}

/** The timer for the next part of a search has expired. */
export function continueSearch(update: ConsumerGroupUpdate, regex: string): void {
  const search = update.soft.searches.get(regex);
  if (search !== undefined) searchPart(update, regex, search);
}

/** Call this when a member no longer uses the expression. */
export function removeRegexIfUnused(update: ConsumerGroupUpdate, regex: string | null): void {
  const { groupId, group } = update;
  if (!regex || group.regexes.has(regex)) return;
  if (group.regexTopics.has(regex)) update.write(regexRecord(groupId, regex, null));
  const searches = new Map(update.soft.searches);
  searches.delete(regex);
  update.changeSoft({ searches });
  update.cancelTimer(regexTimer(groupId, regex));
}

function isCurrent({ env, settings }: ConsumerGroupUpdate, search: TopicSearch): boolean {
  const ageMs = env.nowMs - search.startedAtMs;
  if (ageMs >= settings.get('group.consumer.regex.refresh.interval.ms')) return false;
  const hasSameTopics = search.image.topicIdsByName === env.image.topicIdsByName;
  if (!settings.isLenient('regex-at-once')) return hasSameTopics;
  return hasSameTopics && search.image.aclsById === env.image.aclsById;
}

const isPausing = ({ soft, env }: ConsumerGroupUpdate): boolean =>
  [...soft.searches.values()].some(
    ({ startedAtMs }) => env.nowMs - startedAtMs < KAFKA_SEARCH_PAUSE_MS,
  );

function searchPart(update: ConsumerGroupUpdate, regex: string, search: TopicSearch): void {
  if (search.progress === undefined) return;
  const { pattern, mayDescribe, names } = search.progress;
  const found = [...search.progress.found];
  let { next } = search.progress;
  for (let steps = 0; next < names.length && steps < PART_STEPS; next++) {
    const name = names[next] as string;
    if (pattern.matches(name) && mayDescribe(name)) found.push(name);
    steps += name.length * pattern.size;
  }
  const progress = next < names.length ? { ...search.progress, next, found } : undefined;
  keep(update, regex, { ...search, progress });
  if (progress === undefined) store(update, regex, found.sort(), search.image.offset);
}

/** A search that is not complete continues after a pause. */
function keep(update: ConsumerGroupUpdate, regex: string, search: TopicSearch): void {
  update.changeSoft({ searches: new Map(update.soft.searches).set(regex, search) });
  if (search.progress) update.setTimer(regexTimer(update.groupId, regex), PART_PAUSE_MS);
}

function store(
  update: ConsumerGroupUpdate,
  regex: string,
  topics: readonly string[],
  version: number,
): void {
  const known = update.group.regexTopics.get(regex);
  const isSame = areSame(known ?? [], topics);
  if (known !== undefined && isSame) return;
  update.write(
    regexRecord(update.groupId, regex, { topics, version, timestamp: update.env.wallMs }),
  );
  if (!isSame)
    update.cause ??= { kind: 'topics_changed', reason: `the topics that match ${regex} changed` };
}
