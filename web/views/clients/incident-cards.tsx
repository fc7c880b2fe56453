/**
 * The cards in which the Clients view shows incidents: denied operations, rejected connections and
 * failed requests. One card stands for all repetitions of an incident.
 */
import { type ComponentChildren, Fragment } from 'preact';
import { formatNumber } from '../../lib/format';
import { Age, ClientLink } from '../../ui';
import { useStableRows } from './stable-rows';

const MAX_CARDS = 50;

interface IncidentListProps<Incident> {
  /** The accessible name of the list. */
  label: string;
  incidents: readonly Incident[];
  /** Returns a key that stays the same when the incident repeats. */
  getKey: (incident: Incident) => string;
  renderCard: (incident: Incident) => ComponentChildren;
}

/** A live list of cards. It pauses under the pointer, so that the user can read and click them. */
export function IncidentList<Incident>({
  label,
  incidents,
  getKey,
  renderCard,
}: IncidentListProps<Incident>) {
  const { rows, newCount, setPaused } = useStableRows(incidents, getKey);
  const shownIncidents = rows.slice(0, MAX_CARDS);
  const omittedCount = rows.length - shownIncidents.length;

  return (
    <>
      <ul
        class="client-cards"
        aria-label={label}
        onPointerEnter={() => setPaused(true)}
        onPointerLeave={() => setPaused(false)}
      >
        {shownIncidents.map((incident) => (
          <Fragment key={getKey(incident)}>{renderCard(incident)}</Fragment>
        ))}
      </ul>
      {omittedCount > 0 && <small>{formatNumber(omittedCount)} more. Search to find them.</small>}
      {newCount > 0 && <small>{formatNumber(newCount)} new</small>}
    </>
  );
}

interface IncidentCardProps {
  /** Names the kind of incident. */
  badge: ComponentChildren;
  /** How often the incident has happened. */
  count: number;
  /** When it last happened, in milliseconds since the Unix epoch. */
  lastMs: number;
  children: ComponentChildren;
}

/** A list item whose heading says what happened, how often, and how long ago. */
export function IncidentCard({ badge, count, lastMs, children }: IncidentCardProps) {
  return (
    <li class="card client-card">
      <div class="row">
        {badge}
        <span class="spacer" />
        <small>
          {count > 1 && `${formatNumber(count)} times, last `}
          <Age ms={lastMs} />
        </small>
      </div>
      {children}
    </li>
  );
}

interface IncidentOriginProps {
  /** Empty if the client has not sent an id. */
  clientId: string;
  host: string;
  /** The name of the broker's listener that the client connected to, if it is known. */
  listener?: string;
}

/** Says which client caused an incident, and where it connected from. */
export function IncidentOrigin({ clientId, host, listener }: IncidentOriginProps) {
  const client =
    clientId === '' ? (
      'A client without an id'
    ) : (
      <>
        Client <ClientLink clientId={clientId} />
      </>
    );

  return (
    <p class="muted">
      {client} at <span class="mono">{host}</span>
      {listener && `, on the listener ${listener}`}
    </p>
  );
}
