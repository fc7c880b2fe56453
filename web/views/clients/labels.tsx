/** Texts and small components that several parts of the Clients view share. */
import { escapeInvisible, formatDuration, formatNumber } from '../../lib/format';
import { GroupLink, None, Notice, TopicLink } from '../../ui';
import type { ClientReport, Connection, LoggedRequest } from './types';

/** The tooltip that explains why a client's software is unknown. */
export const UNKNOWN_SOFTWARE_REASON = 'The client has not reported its software';

/** The tooltip that explains why a client's user is unknown. */
export const UNKNOWN_USER_REASON = 'The client has not logged in';

/** Matches the initial of a plain first word, but not of a setting such as `sasl.mechanism`. */
const PLAIN_WORD_INITIAL = /^[a-z](?=[a-z]* )/;

/** Turns a message that a broker wrote for its log into a sentence that is safe to display. */
export function formatLogMessage(message: string): string {
  const capitalized = message.replace(PLAIN_WORD_INITIAL, (letter) => letter.toUpperCase());
  return `${escapeInvisible(capitalized)}.`;
}

/** Formats the client's end of a connection as `host:port`, with brackets around an IPv6 host. */
export function formatAddress({ host, port }: Connection): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Formats how long a request took. A duration of 0 means that it was too short to measure. */
export function formatRequestDuration({ durationMs }: LoggedRequest): string {
  return durationMs === 0 ? '<1 ms' : formatDuration(durationMs);
}

/** Tells whether a request has a subject, which is the group or the topics that it names. */
export function hasSubject({ group, topics }: LoggedRequest): boolean {
  return group !== null || topics.length > 0;
}

/** Links to the group and the first topic that a request names, and counts its other topics. */
export function RequestSubject({ request }: { request: LoggedRequest }) {
  if (!hasSubject(request)) return <None />;

  // `moreTopics` counts the topics whose names the broker did not log.
  const { group, topics, moreTopics } = request;
  const [firstTopic, ...otherTopics] = topics;
  const otherTopicCount = otherTopics.length + moreTopics;

  return (
    <span class="cell">
      {group !== null && <GroupLink group={group} />}
      {group !== null && firstTopic !== undefined && <span class="muted">·</span>}
      {firstTopic !== undefined && <TopicLink topic={firstTopic} />}
      {otherTopicCount > 0 && (
        <span class="muted" title={escapeInvisible(topics.join(', '))}>
          +{formatNumber(otherTopicCount)}
        </span>
      )}
    </span>
  );
}

/** Warns that a list is incomplete, once for each broker that could not report its clients. */
export function MissingNodeNotices({ failures }: Pick<ClientReport, 'failures'>) {
  return (
    <>
      {failures.map(({ nodeId, message }) => (
        <Notice key={nodeId} tone="warning">
          <strong>The clients of node {nodeId} are missing.</strong> {formatLogMessage(message)}
        </Notice>
      ))}
    </>
  );
}
