/** The Errors tab of a client's detail pane: what has gone wrong, and what to do about it. */
import { pluralize } from '../../../lib/format';
import { Badge } from '../../../ui';
import { DenialList } from '../denials';
import { IncidentCard } from '../incident-cards';
import { hasSubject, RequestSubject } from '../labels';
import { RejectionList } from '../rejections';
import type { Denial, LoggedRequest, Rejection } from '../types';
import { explainError } from './error-explanations';

const MAX_FAILURE_CARDS = 10;

/** The failed requests that have the same error, API, consumer group and first topic. */
interface RepeatedFailure {
  readonly key: string;
  readonly latestRequest: LoggedRequest;
  count: number;
}

interface ErrorsTabProps {
  /** The client's recent requests, newest first, including the successful ones. */
  requests: readonly LoggedRequest[];
  denials: readonly Denial[];
  rejections: readonly Rejection[];
}

/** Lists the denied operations, rejected connections and failed requests of one client. */
export function ErrorsTab({ requests, denials, rejections }: ErrorsTabProps) {
  const failures = groupFailedRequests(requests);
  if (failures.length === 0 && denials.length === 0 && rejections.length === 0) {
    return <p class="muted">No request of this client has failed recently.</p>;
  }

  return (
    <div class="section">
      {denials.length > 0 && <DenialList denials={denials} />}
      {rejections.length > 0 && <RejectionList rejections={rejections} />}
      {failures.length > 0 && <FailureList failures={failures} />}
    </div>
  );
}

/**
 * Merges equal failures across connections, because clients retry on other connections. The
 * requests must be ordered newest first, and the result keeps that order.
 */
function groupFailedRequests(requests: readonly LoggedRequest[]): RepeatedFailure[] {
  const failuresByKey = new Map<string, RepeatedFailure>();
  for (const request of requests) {
    if (!request.isFailure) continue;

    const key = JSON.stringify([request.error, request.api, request.group, request.topics[0]]);
    const failure = failuresByKey.get(key) ?? { key, latestRequest: request, count: 0 };
    failure.count += request.count;
    failuresByKey.set(key, failure);
  }
  return [...failuresByKey.values()];
}

function FailureList({ failures }: { failures: readonly RepeatedFailure[] }) {
  const newestFailures = failures.slice(0, MAX_FAILURE_CARDS);
  const omittedCount = failures.length - newestFailures.length;
  // Sorting by key instead of by time keeps a card in its place when its error repeats.
  newestFailures.sort((left, right) => (left.key < right.key ? -1 : 1));

  return (
    <>
      <ul class="client-cards" aria-label="Failed requests">
        {newestFailures.map((failure) => (
          <FailureCard key={failure.key} failure={failure} />
        ))}
      </ul>
      {omittedCount > 0 && (
        <small>{pluralize(omittedCount, 'older error')} can be found in Requests.</small>
      )}
    </>
  );
}

function FailureCard({ failure }: { failure: RepeatedFailure }) {
  const request = failure.latestRequest;
  const badge = <Badge tone="danger">{request.error}</Badge>;

  return (
    <IncidentCard badge={badge} count={failure.count} lastMs={request.lastMs}>
      <div class="cell">
        <strong>{request.api}</strong>
        {hasSubject(request) && <RequestSubject request={request} />}
      </div>
      <p class="muted">{explainError(request.error)}</p>
    </IncidentCard>
  );
}
