/**
 * Shows the server's answer to "Why does this consumer get nothing?". The answer arrives as a list
 * of plain strings and names, so that topics, groups and clients can become links.
 */
import type { VNode } from 'preact';
import type { Named, Part } from '../../src/tools/explain/sentence';
import { escapeInvisible } from '../lib/format';
import { ClientLink, GroupLink, TopicLink } from './names';

const LEADING_PUNCTUATION = /^[,.:;)]/;
const LINKED_KINDS: readonly Named['kind'][] = ['topic', 'group', 'client'];
const MAX_QUOTED_LENGTH = 1000;

/**
 * Renders the parts of a sentence. Browsers may break a line after a link, so punctuation that
 * follows a link moves into a non-breaking span with it.
 */
export function Sentence({ parts }: { parts: readonly Part[] }) {
  const nodes = parts.map((part, index) => {
    if (typeof part === 'string') {
      const followsLink = isLink(parts[index - 1]);
      return escapeInvisible(followsLink ? part.replace(LEADING_PUNCTUATION, '') : part);
    }
    if (!isLink(part)) return <NamedPart key={index} part={part} />;
    return (
      <span key={index} class="unbroken">
        <NamedPart part={part} />
        {getLeadingPunctuation(parts[index + 1])}
      </span>
    );
  });
  return <>{nodes}</>;
}

function NamedPart({ part }: { part: Named }): VNode {
  switch (part.kind) {
    case 'topic':
      return <TopicLink topic={part.name} />;
    case 'group':
      return <GroupLink group={part.name} />;
    case 'client':
      return <ClientLink clientId={part.name} />;
    case 'transaction':
    case 'command':
    case 'code':
      return <code class="quoted">{escapeInvisible(part.name.slice(0, MAX_QUOTED_LENGTH))}</code>;
  }
}

function isLink(part: Part | undefined): boolean {
  return typeof part === 'object' && LINKED_KINDS.includes(part.kind);
}

function getLeadingPunctuation(part: Part | undefined): string | undefined {
  return typeof part === 'string' ? part.match(LEADING_PUNCTUATION)?.[0] : undefined;
}
