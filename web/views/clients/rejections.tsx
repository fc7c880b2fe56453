/**
 * The cards for connections that a broker refused or closed. A client often learns no reason from
 * the broker, so the Clients view shows it here.
 */
import { Badge, Name } from '../../ui';
import { IncidentCard, IncidentList, IncidentOrigin } from './incident-cards';
import { formatLogMessage } from './labels';
import type { Rejection } from './types';

const KIND_LABELS: Record<Rejection['kind'], string> = {
  login: 'failed login',
  handshake: 'failed TLS handshake',
  closed: 'closed by the broker',
  unacknowledged: 'closed by the broker',
};

/** Lists rejected connections, each with the broker's reason and any fix that it suggests. */
export function RejectionList({ rejections }: { rejections: readonly Rejection[] }) {
  return (
    <IncidentList
      label="Rejected connections"
      incidents={rejections}
      getKey={getRejectionKey}
      renderCard={(rejection) => <RejectionCard rejection={rejection} />}
    />
  );
}

function getRejectionKey({ kind, listener, host, clientId, user, reason, fix }: Rejection): string {
  return JSON.stringify([kind, listener, host, clientId, user, reason, fix]);
}

function RejectionCard({ rejection }: { rejection: Rejection }) {
  const { kind, count, lastMs, user, reason, fix, clientId, host, listener } = rejection;
  const badge = <Badge tone="danger">{KIND_LABELS[kind]}</Badge>;

  return (
    <IncidentCard badge={badge} count={count} lastMs={lastMs}>
      <p>
        {user !== null && (
          <>
            User <Name text={user} />:{' '}
          </>
        )}
        <strong>{formatLogMessage(reason)}</strong> {fix !== null && formatLogMessage(fix)}
      </p>
      <IncidentOrigin clientId={clientId} host={host} listener={listener} />
    </IncidentCard>
  );
}
