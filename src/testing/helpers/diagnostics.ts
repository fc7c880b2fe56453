/**
 * Collects the facts that every failed wait reports: where records went, what is wrong with the
 * groups and clients, what went wrong before a reset, and which faults were injected.
 */
import { BoundedMap } from '../../base/bounded-map';
import { isSystemTopic } from '../../base/ids';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import {
  explainAll,
  explainGroup,
  formatExplanation,
  type PlainExplanation,
  toTestExplanation,
} from '../../tools/explain/explain';
import { summarizeExplanations } from '../../tools/explain/summary';
import { getObserver } from '../../tools/observer/observer';
import type { TestCluster } from '../cluster';
import { findGroup } from '../state/coordinated-groups';
import type { Faults } from '../traffic/faults';
import { describeGroupTopics } from './group-topics';
import type { Nodes } from './nodes';
import { formatList, ignoreUnavailable } from './wait';

const MAX_SHOWN_TOPICS = 20;
const MAX_SHOWN_EXPLANATIONS = 5;
const MAX_SHOWN_EARLIER_FAILURES = 3;
const MAX_EARLIER_FAILURES = 100;

/** The explanation of a group or a client, as it was just before a reset. */
interface EarlierFailure {
  readonly explanation: PlainExplanation;
  /** What the group had read, if it had no running member. Otherwise undefined. */
  readonly stoppedTopics: readonly string[] | undefined;
}

/** Explains the failed waits of one cluster. It outlives resets. */
export class Diagnostics {
  /** By group id, or by sentence for a client without a group. The newest comes last. */
  readonly #earlierFailures = new BoundedMap<string, EarlierFailure>(MAX_EARLIER_FAILURES);

  constructor(
    private readonly cluster: TestCluster,
    private readonly nodes: Nodes,
    private readonly faults: Faults,
  ) {}

  /** Explains one group. Throws NotReadyError while the brokers cannot respond. */
  async explainGroup(groupId: string): Promise<PlainExplanation[]> {
    const explain = (client: ClusterClient) => explainGroup(client, groupId);
    return [toTestExplanation(await this.nodes.attempt(explain))];
  }

  /** Explains these groups, and all that run or fail. Throws as `explainGroup` does. */
  async explainAll(groupIds: readonly string[]): Promise<PlainExplanation[]> {
    const { explanations } = await this.nodes.attempt((client) => explainAll(client, groupIds));
    return explanations.map(toTestExplanation);
  }

  /** Returns the lines for a wait that these groups have blocked. */
  async diagnoseGroups(groupIds: readonly string[]): Promise<string[]> {
    const explanations: PlainExplanation[] = [];
    for (const groupId of groupIds) {
      explanations.push(...(await this.explainGroup(groupId).catch(ignoreUnavailable)));
    }
    return this.#format(groupIds, explanations, (all) => [
      ...describeGroupTopics(this.cluster, groupIds),
      ...all.flatMap((one) => formatExplanation(one)),
    ]);
  }

  /** Returns the lines for any other wait. `groupIds` are explained even if they do not exist. */
  async diagnoseAll(groupIds: readonly string[]): Promise<string[]> {
    const explanations = await this.explainAll(groupIds).catch(ignoreUnavailable);
    return this.#format(groupIds, explanations, (all) => [
      ...describeGroupTopics(this.cluster),
      ...summarizeExplanations(all, MAX_SHOWN_EXPLANATIONS),
    ]);
  }

  /** Returns a sentence with the topics of all writes in this test, including those that failed. */
  describeWrites(): string {
    const topics = this.#listWrittenTopics();
    if (topics.length === 0) return 'No records were sent during this test.';
    return `During this test, records were sent to ${formatList(topics, ', ', MAX_SHOWN_TOPICS)}.`;
  }

  /**
   * Saves why clients have stopped or were denied. A reset deletes their groups and the evidence,
   * but such a client does not try again, so the later tests fail too.
   */
  async saveFailures(): Promise<void> {
    this.#forgetRestartedGroups();
    const observers = this.cluster.runningBrokers.map(({ services }) => getObserver(services));
    const connections = observers.flatMap(({ consumers }) => consumers.listNewestFirst());
    const stoppedIds = [...new Set(connections.map(({ membership }) => membership.consumerGroupId))]
      .filter((groupId) => groupId !== null)
      .filter((groupId) => !this.#isRunning(groupId));
    const hasRefusal =
      observers.some(({ denials, rejections }) => denials.size + rejections.size > 0) ||
      connections.some(({ failedLookup }) => failedLookup !== undefined);
    // Explanations take requests, which most resets can do without.
    if (stoppedIds.length === 0 && !hasRefusal) return;

    for (const explanation of await this.explainAll(stoppedIds).catch(ignoreUnavailable)) {
      const { group, cause, isProblem, sentence } = explanation;
      const hasStopped = group !== null && stoppedIds.includes(group);
      // An earlier reset has deleted such a group, and has saved a better explanation.
      if (cause === 'no-group' || !(hasStopped || (hasRefusal && isProblem))) continue;
      const stoppedTopics = hasStopped ? this.#listReadTopics(group) : undefined;
      this.#earlierFailures.setNewest(group ?? sentence, { explanation, stoppedTopics });
    }
  }

  /** The failures of one test file cannot explain those of the next. */
  forgetFailures(): void {
    this.#earlierFailures.clear();
  }

  #format(
    groupIds: readonly string[],
    explanations: readonly PlainExplanation[],
    toLines: (explanations: readonly PlainExplanation[]) => string[],
  ): string[] {
    const earlierFailures = this.#listEarlierFailures(groupIds);
    // "There is no group: start a consumer" would mislead if its consumer may have failed earlier.
    const isSuperseded = ({ group, cause }: PlainExplanation) =>
      cause === 'no-group' &&
      earlierFailures.some((failure) => [group, null].includes(failure.group));
    const lines = toLines(explanations.filter((explanation) => !isSuperseded(explanation)));

    const earlierLines = earlierFailures
      .flatMap((explanation) => formatExplanation(explanation, { includeFacts: false }))
      .filter((sentence) => !lines.includes(sentence))
      .map((sentence) => `Before an earlier reset: ${sentence}`);
    const hits = this.faults.events.map(({ description }) => description);
    const faultLines = hits.length > 0 ? [`injected faults:\n  ${formatList(hits, '\n  ')}`] : [];
    return [this.describeWrites(), ...lines, ...earlierLines, ...faultLines];
  }

  /**
   * Lists the newest failures first. Many tests close consumers of their own, so a group that has
   * left without a problem counts only if the wait names it, or if this test has sent it input.
   */
  #listEarlierFailures(groupIds: readonly string[]): PlainExplanation[] {
    this.#forgetRestartedGroups();
    const writtenTopics = this.#listWrittenTopics();
    return [...this.#earlierFailures]
      .filter(
        ([key, { explanation, stoppedTopics }]) =>
          explanation.isProblem ||
          groupIds.includes(key) ||
          stoppedTopics?.some((topic) => writtenTopics.includes(topic)),
      )
      .map(([, { explanation }]) => explanation)
      .reverse()
      .slice(0, MAX_SHOWN_EARLIER_FAILURES);
  }

  #forgetRestartedGroups(): void {
    for (const [groupId, { stoppedTopics }] of this.#earlierFailures) {
      const hasRestarted = stoppedTopics !== undefined && this.#isRunning(groupId);
      if (hasRestarted) this.#earlierFailures.delete(groupId);
    }
  }

  #isRunning(groupId: string): boolean {
    return findGroup(this.cluster, groupId)?.hasRunningMembers === true;
  }

  #listReadTopics(groupId: string): string[] {
    const reads = this.cluster.traffic.reads.listPartitionReads(groupId, this.nodes.image);
    return reads.map(({ topic }) => topic);
  }

  #listWrittenTopics(): string[] {
    const { producedTopics, writtenTopics } = this.cluster.traffic;
    const topics = new Set([...producedTopics, ...writtenTopics]);
    return [...topics].filter((topic) => !isSystemTopic(topic));
  }
}
