/** Why the consumers of a group get nothing, or that nothing is wrong. The group need not exist. */
import type { explanation } from '../../../src/console/explain';
import type { Answer } from '../../lib/api';
import { useRead } from '../../lib/hooks';
import { atThisCluster, CopyButton, ErrorBox, Notice, Sentence } from '../../ui';

export function Explanation({ group }: { group: string }) {
  const { data, error } = useRead<Answer<typeof explanation>>('/groups/explanation', { group });
  // An old reason would be worse than none.
  if (error !== undefined) return <ErrorBox error={error} />;
  if (data === undefined) return <div class="explanation" />;
  const [command] = data.parts.flatMap((part) =>
    typeof part !== 'string' && part.kind === 'command' ? part.name : [],
  );
  return (
    <section class="explanation" aria-label="Explanation">
      <Notice tone={data.isProblem ? 'warning' : 'neutral'}>
        <div class="row">
          <strong>
            {data.isProblem ? 'Why this consumer gets nothing' : 'What this group does'}
          </strong>
          <span class="spacer" />
          {command && <CopyButton text={atThisCluster(command)} label="Copy the command" />}
        </div>
        <p class="sentence">
          <Sentence parts={data.parts} />
        </p>
      </Notice>
    </section>
  );
}
