/** The answer to "Why does this consumer get nothing?", with its names as links. */
import type { Part } from '../../src/admin/explain/sentence';
import { visible } from '../lib/format';
import { ClientLink, GroupLink, TopicLink } from './values';

export const Sentence = ({ parts }: { parts: readonly Part[] }) => <>{parts.map(shown)}</>;

function shown(part: Part) {
  if (typeof part === 'string') return visible(part);
  if (part.kind === 'topic') return <TopicLink topic={part.name} />;
  if (part.kind === 'group') return <GroupLink group={part.name} />;
  if (part.kind === 'client') return <ClientLink clientId={part.name} />;
  return <code class="quoted">{visible(part.name.slice(0, 1000))}</code>;
}
