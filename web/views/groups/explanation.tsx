/** Why the consumers of a group get nothing, and what was seen. The group need not exist. */
import type { explanation } from '../../../src/tools/console/explain';
import type { ResponseOf } from '../../lib/api';
import { visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { CopyButton, ErrorBox, Notice, Sentence, withBootstrapServers } from '../../ui';

export function Explanation({ group }: { group: string }) {
  const { data, error } = useRead<ResponseOf<typeof explanation>>('/groups/explanation', { group });
  // A stale reason would be worse than none.
  if (error !== undefined) return <ErrorBox error={error} />;
  if (data === undefined) return <div class="explanation" />;
  const [command] = data.parts.flatMap((part) =>
    typeof part !== 'string' && part.kind === 'command' ? part.name : [],
  );
  return (
    <section class="explanation" aria-label="Explanation">
      <Notice tone={data.isProblem ? 'warning' : 'neutral'}>
        <div class="row">
          <strong>{data.isProblem ? 'The broker sees a problem' : 'What the broker sees'}</strong>
          <span class="spacer" />
          {command && <CopyButton text={withBootstrapServers(command)} label="Copy the command" />}
        </div>
        {[data, ...data.others].map(({ cause, parts }) => (
          <p key={cause} class="sentence">
            <Sentence parts={parts} />
          </p>
        ))}
        {data.facts.length > 0 && (
          <details>
            <summary>What was seen and checked</summary>
            <ul>
              {data.facts.map((fact, at) => (
                <li key={at}>{visible(fact)}</li>
              ))}
            </ul>
          </details>
        )}
      </Notice>
    </section>
  );
}
