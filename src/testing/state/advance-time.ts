/**
 * Moves the wall time of the brokers forward. It stops at each moment from which something else
 * counts: offsets expire after the last member has timed out, tombstones after their first
 * compaction. Timers between nodes do not move, so no node loses its session or its leadership.
 */
import { isInternalTopic } from '../../base/ids';
import { after, millisecondsOf } from '../../base/times';
import { serverLimits } from '../../broker/node-settings';
import { removeExpiredTokens } from '../../controller/requests/delegation-tokens';
import { EXPIRATION_TIMER as OFFSETS_TIMER } from '../../group/timers';
import type { NamedTimers } from '../../machine/timers';
import { EXPIRATION_TIMER as IDS_TIMER, TIMEOUT_CHECK_TIMER } from '../../transaction/timers';
import type { Obstacle, RunningNodes } from './running-nodes';
import type { StateParts } from './snapshots';

const MAX_DURATION_MS = 1000 * 365 * 86_400_000;

/** Whole milliseconds. Throws a TypeError for anything but a duration of 0 to 1000 years. */
export function parseDuration(duration: unknown): number {
  const ms = typeof duration === 'string' ? millisecondsOf(duration) : duration;
  if (typeof ms === 'number' && ms >= 0 && ms <= MAX_DURATION_MS) return Math.round(ms);
  throw new TypeError(
    `${JSON.stringify(duration)} is not a duration: use a number of milliseconds, or a text ` +
      "such as '90s', '1h 30m' or '8d'. Time only moves forward, by at most 1000 years.",
  );
}

export async function advanceTime(parts: StateParts, durationMs: number, endsSessions: boolean) {
  const { nodes, time } = parts;
  let leftMs = durationMs;
  const step = async (maxMs: number): Promise<void> => {
    await nodes.when(
      () => nodes.unsettled(),
      () => {
        let stepMs = maxMs;
        for (const dueMs of dueTimes(parts, endsSessions))
          stepMs = Math.min(stepMs, Math.max(dueMs, 1));
        leftMs -= stepMs;
        return jump(parts, stepMs, endsSessions);
      },
    );
    await nodes.until(() => runCoordinatorTasks(nodes) ?? nodes.unsettled());
    await runLogTasks(parts);
  };
  await step(0);
  // This comes first, because members join again as soon as their sessions end. kafkajs stops for
  // good if its connection closes while it looks for the coordinator.
  if (endsSessions) closeIdleConnections(nodes, durationMs);
  while (leftMs > 0) await step(leftMs);
  if (nodes.image.tokensById.size > 0) {
    await nodes.changeMetadata((image) => removeExpiredTokens(image, time.clock.wallMs()).records);
  }
}

/** In how many milliseconds something happens that starts another period. */
function* dueTimes({ nodes, time }: StateParts, endsSessions: boolean): Iterable<number> {
  for (const { decider, nowMs } of nodes.transactionCoordinators) {
    for (const atMs of decider.context.live.deadlines.values()) yield atMs + 1 - nowMs;
  }
  for (const { runner, nowMs } of endsSessions ? nodes.groupCoordinators : []) {
    for (const [, atMs] of memberDeadlines(runner.timers)) yield atMs - nowMs;
  }
  const wallMs = time.clock.wallMs();
  for (const log of nodes.leaderLogs.filter(({ settings }) => settings.isCompacting)) {
    for (const { endedAtMs } of time.periodsOf(log)) {
      const dueMs = endedAtMs + log.settings.minCompactionLagMs - wallMs;
      if (dueMs > 0) yield dueMs;
    }
  }
}

async function jump({ nodes, time, clients }: StateParts, stepMs: number, endsSessions: boolean) {
  // Records from before and after the jump must not share a segment, which expires as a whole.
  for (const { topic, log } of nodes.replicas) if (!isInternalTopic(topic)) log?.roll();
  time.jump(stepMs, nodes.leaderLogs);
  for (const { decider } of nodes.transactionCoordinators) {
    const { live } = decider.context;
    for (const [transactionalId, atMs] of [...live.deadlines]) {
      live.apply({ kind: 'deadline', transactionalId, deadlineMs: after(atMs, -stepMs) });
    }
  }
  if (endsSessions) {
    for (const { runner, nowMs } of nodes.groupCoordinators)
      skipMemberTime(runner.timers, stepMs, nowMs);
    return;
  }
  // Like a live member, a connected producer survives: its transactional id does not expire.
  await nodes.changeTransactions(
    ({ transactionalId }) => stepMs > 0 && clients.isProducerConnected(transactionalId),
    (update, before) =>
      update.transition(before, { ...before, updatedAtMs: update.now.wallMs }, 'time has passed'),
  );
}

/** Sessions and rebalances. */
const memberDeadlines = (timers: NamedTimers) =>
  timers.deadlines().filter(([name]) => name !== OFFSETS_TIMER);

function skipMemberTime(timers: NamedTimers, stepMs: number, nowMs: number): void {
  for (const [name, atMs] of memberDeadlines(timers)) timers.set(name, after(atMs, -stepMs));
  for (const [name, atMs] of memberDeadlines(timers)) if (atMs <= nowMs) timers.expireNow(name);
}

/** Coordinators work in parts. Call this until there is no obstacle. */
function runCoordinatorTasks(nodes: RunningNodes): Obstacle {
  const groups = nodes.groupCoordinators;
  const transactions = nodes.transactionCoordinators;
  for (const { decider, runner } of groups) {
    repeat(runner.timers, OFFSETS_TIMER, () => decider.expiration);
  }
  for (const { decider, runner, nowMs } of transactions) {
    const { live } = decider.context;
    repeat(runner.timers, IDS_TIMER, () => live.expiration);
    runner.timers.expireNow(TIMEOUT_CHECK_TIMER);
    for (const [transactionalId, atMs] of live.deadlines) {
      if (atMs < nowMs) return `the transaction of ${transactionalId} cannot be aborted`;
    }
  }
  return undefined;
}

/** Lets the timer of a search expire until the search is complete, or makes no progress. */
function repeat(timers: NamedTimers, name: string, progress: () => object | undefined): void {
  let before: object | undefined;
  do {
    before = progress();
    timers.expireNow(name);
  } while (progress() !== undefined && progress() !== before);
}

async function runLogTasks({ nodes, time }: StateParts): Promise<void> {
  // The cleaner would wait for new records, however old the tombstones are. A test writes too few.
  const forced = nodes.replicas.flatMap(({ topic, log }) =>
    log?.settings.isCompacting && !isInternalTopic(topic) ? [log] : [],
  );
  await nodes.finish(nodes.all.map(({ logs }) => logs.compactNow(forced)));
  const nowMs = time.clock.wallMs();
  for (const { log } of nodes.replicas) {
    log?.deleteOldSegments(nowMs);
    log?.removeExpiredProducers(nowMs);
  }
}

function closeIdleConnections(nodes: RunningNodes, idleMs: number): void {
  for (const { connections, services } of nodes.all) {
    if (idleMs < serverLimits(services.settings).maxIdleMs) continue;
    for (const connection of connections) {
      if (connection.session.listenerType === 'broker') connection.destroy();
    }
  }
}
