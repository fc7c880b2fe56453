/**
 * Shows the names of topics, groups and clients. Clients choose these names, so they can be empty
 * or very long, or contain invisible characters.
 */
import { escapeInvisible } from '../lib/format';
import { getServerInfo } from '../lib/info';
import { buildHref } from '../lib/route';

/** Group and client ids can be 32,767 characters long, far more than any screen shows. */
const MAX_DISPLAY_LENGTH = 300;
/** How many characters at the end of a long name stay visible when space is short. */
const TAIL_LENGTH = 8;

/**
 * Shows an untrusted string on one line. If it does not fit, the styles cut out its middle, because
 * similar names tend to differ at the end.
 */
export function Name({ text }: { text: string }) {
  if (text === '') return <span class="muted">(empty)</span>;

  const displayName = formatName(text);
  const characters = [...displayName];
  const hasTail = characters.length > 2 * TAIL_LENGTH;
  const head = hasTail ? characters.slice(0, -TAIL_LENGTH).join('') : displayName;
  return (
    <span class="name" title={displayName}>
      <span>{head}</span>
      {hasTail && <span class="name-tail">{displayName.slice(head.length)}</span>}
    </span>
  );
}

interface NameLinkProps {
  text: string;
  /** The target of the link. */
  to: string;
}

/** A `Name` that is a link. */
export function NameLink({ text, to }: NameLinkProps) {
  // Without a label, screen readers would read the head and the tail as two words.
  const label = text === '' ? undefined : formatName(text);
  return (
    <a class="name-link" href={to} aria-label={label}>
      <Name text={text} />
    </a>
  );
}

/** Links to a topic in the Topics view. */
export function TopicLink({ topic }: { topic: string }) {
  return <NameLink text={topic} to={buildHref('topics', { topic })} />;
}

/** Links to a group in the Groups view. */
export function GroupLink({ group }: { group: string }) {
  return <NameLink text={group} to={buildHref('groups', { group })} />;
}

/** Links to a client. A standalone console has no Clients view, and shows only the name. */
export function ClientLink({ clientId }: { clientId: string }) {
  if (!getServerInfo().isInBroker) return <Name text={clientId} />;
  return <NameLink text={clientId} to={buildHref('clients', { clientId })} />;
}

/** Cuts the middle out of an overlong name, and escapes invisible characters. */
function formatName(text: string): string {
  if (text.length <= MAX_DISPLAY_LENGTH) return escapeInvisible(text);
  const halfLength = MAX_DISPLAY_LENGTH / 2;
  return escapeInvisible(`${text.slice(0, halfLength)}…${text.slice(-halfLength)}`);
}
