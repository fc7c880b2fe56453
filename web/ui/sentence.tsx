/** The answer to "Why does this consumer get nothing?", with its names as links. */
import type { Part } from '../../src/tools/explain/sentence';
import { visible } from '../lib/format';
import { ClientLink, GroupLink, TopicLink } from './values';

const PUNCTUATION = /^[,.:;)]/;

export const Sentence = ({ parts }: { parts: readonly Part[] }) => (
  <>
    {parts.map((part, at) => {
      if (typeof part === 'string') {
        return visible(isLink(parts[at - 1]) ? part.replace(PUNCTUATION, '') : part);
      }
      if (!isLink(part)) return shown(part);
      // A line may break after a link, and the next one would then start with a comma.
      const next = parts[at + 1];
      return (
        <span key={at} class="unbroken">
          {shown(part)}
          {typeof next === 'string' && next.match(PUNCTUATION)?.[0]}
        </span>
      );
    })}
  </>
);

const isLink = (part: Part | undefined): boolean =>
  typeof part === 'object' && ['topic', 'group', 'client'].includes(part.kind);

function shown(part: Exclude<Part, string>) {
  if (part.kind === 'topic') return <TopicLink topic={part.name} />;
  if (part.kind === 'group') return <GroupLink group={part.name} />;
  if (part.kind === 'client') return <ClientLink clientId={part.name} />;
  return <code class="quoted">{visible(part.name.slice(0, 1000))}</code>;
}
