/**
 * Searches the journal for the helper `requests`. A test may expect that there is no such request,
 * so the search fails if its result could be incomplete, or empty because of a mistake.
 */
import { isTypo } from '../../base/closest';
import { OperatorError } from '../../base/operator-error';
import type { TestCluster } from '../cluster';
import { Nodes } from './nodes';
import type { JournalEntry, RequestFilter } from './types';

/** Returns the matching requests, oldest first. Throws if the result cannot be trusted. */
export function findRequests(cluster: TestCluster, filter: RequestFilter): JournalEntry[] {
  const { journal } = cluster.traffic;
  if (!journal.isEnabled) {
    throw new OperatorError(
      'The request journal is off. Set ottla.request.journal.size, e.g. to 10000.',
    );
  }
  if (journal.hasDropped(filter)) {
    throw new OperatorError(
      'requests: the journal has dropped older requests that might match. Use a narrower ' +
        'filter, call reset() between tests, or raise ottla.request.journal.size.',
    );
  }

  const matches = journal.find(filter);
  if (matches.length === 0) checkForMistypedNames(cluster, filter);
  return matches;
}

function checkForMistypedNames(cluster: TestCluster, filter: RequestFilter): void {
  const entries = cluster.traffic.journal.find({});
  const groups = entries.flatMap((entry) => entry.groups);
  const clientIds = entries.map((entry) => entry.clientId);
  const transactionalIds = entries
    .map((entry) => entry.transactionalId)
    .filter((id) => id !== null);
  checkSpelling('group', filter.group, groups);
  checkSpelling('client', filter.clientId, clientIds);
  checkSpelling('id', filter.transactionalId, transactionalIds);

  // The lookup throws if there is no such node.
  if (filter.node !== undefined) cluster.node(filter.node);
  if (filter.topic !== undefined) checkTopicIsKnown(cluster, filter.topic);
}

function checkSpelling(
  kind: 'group' | 'client' | 'id',
  name: string | undefined,
  recordedNames: readonly string[],
): void {
  if (name === undefined || recordedNames.includes(name)) return;
  const similarName = recordedNames.find((candidate) => isTypo(name, candidate));
  if (similarName === undefined) return;
  throw new OperatorError(
    `requests: no request has the ${kind} ${name}. Did you mean '${similarName}'?`,
  );
}

function checkTopicIsKnown(cluster: TestCluster, topic: string): void {
  if (cluster.traffic.journal.find({ topic }).length > 0) return;
  // During an outage, we cannot tell whether the topic exists.
  if (!cluster.nodes.some(({ state }) => state === 'running')) return;
  if (new Nodes(cluster).image.topicByName(topic) !== undefined) return;
  throw new OperatorError(`requests: topic ${topic} does not exist, and no request refers to it.`);
}
