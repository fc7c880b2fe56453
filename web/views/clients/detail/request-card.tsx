/** The card that opens below a client's request log when the user selects a request. */
import { formatBytes, formatNumber } from '../../../lib/format';
import { Badge, Facts, GroupLink, Name, Time, TopicLink } from '../../../ui';
import { formatAddress, formatRequestDuration } from '../labels';
import type { Connection, LoggedRequest } from '../types';
import { explainError } from './error-explanations';

interface RequestCardProps {
  request: LoggedRequest;
  /** The client's connections, which supply the address that the request came from. */
  connections: readonly Connection[];
}

/** Shows everything that the broker logged about a request, and explains its error. */
export function RequestCard({ request, connections }: RequestCardProps) {
  const { api, version, count, error, isFailure, group } = request;
  const isRepeated = count > 1;
  const connection = connections.find(
    ({ nodeId, connectionId }) =>
      nodeId === request.nodeId && connectionId === request.connectionId,
  );

  return (
    <section class="card client-card client-request" aria-label="Request">
      <div class="row">
        <strong>
          {api} v{version}
        </strong>
        {error && <Badge tone={isFailure ? 'danger' : 'neutral'}>{error}</Badge>}
        {isRepeated && <small>the latest of {formatNumber(count)}</small>}
      </div>
      {error && <p>{isFailure ? explainError(error) : 'This is a normal step of the protocol.'}</p>}
      <Facts
        facts={{
          Time: <Time ms={request.lastMs} isShort />,
          First: isRepeated && <Time ms={request.firstMs} isShort />,
          Duration: formatRequestDuration(request),
          'Request size': formatBytes(request.requestBytes),
          'Response size': formatBytes(request.responseBytes),
          From: connection && <Name text={formatAddress(connection)} />,
          'To node': request.nodeId,
          Group: group !== null && <GroupLink group={group} />,
          Topics: request.topics.length > 0 && <TopicLinks request={request} />,
        }}
      />
    </section>
  );
}

/** Links to the topics whose names the broker logged, and counts the rest. */
function TopicLinks({ request }: { request: LoggedRequest }) {
  const { topics, moreTopics } = request;
  return (
    <span class="row">
      {topics.map((topic) => (
        <TopicLink key={topic} topic={topic} />
      ))}
      {moreTopics > 0 && `and ${formatNumber(moreTopics)} more`}
    </span>
  );
}
