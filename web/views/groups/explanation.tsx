/** The box at the top of a group's pane, which answers "Why do my consumers get nothing?". */
import type { explanation } from '../../../src/tools/console/explain';
import type { Part } from '../../../src/tools/explain/sentence';
import type { ResponseOf } from '../../lib/api';
import { escapeInvisible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { CopyButton, ErrorBox, Notice, Sentence, withBootstrapServers } from '../../ui';

type Diagnosis = ResponseOf<typeof explanation>;

/** Polls the broker's diagnosis, and shows it with its evidence. The group need not exist. */
export function Explanation({ groupId }: { groupId: string }) {
  const { data: diagnosis, error } = useRead<Diagnosis>('/groups/explanation', { group: groupId });
  // An error replaces the last diagnosis, because a stale one would mislead.
  if (error !== undefined) return <ErrorBox error={error} />;
  // The empty box reserves space, so that the content below does not jump.
  if (diagnosis === undefined) return <div class="explanation" />;

  const { isProblem, facts } = diagnosis;
  // The diagnosis itself is the main finding.
  const findings = [diagnosis, ...diagnosis.others];
  const command = findSuggestedCommand(diagnosis.parts);

  return (
    <section class="explanation" aria-label="Explanation">
      <Notice tone={isProblem ? 'warning' : 'neutral'}>
        <div class="row">
          <strong>{isProblem ? 'The broker sees a problem' : 'What the broker sees'}</strong>
          <span class="spacer" />
          {command && <CopyButton text={withBootstrapServers(command)} label="Copy the command" />}
        </div>
        {findings.map(({ cause, parts }) => (
          <p key={cause} class="sentence">
            <Sentence parts={parts} />
          </p>
        ))}
        {facts.length > 0 && <Evidence facts={facts} />}
      </Notice>
    </section>
  );
}

function findSuggestedCommand(sentenceParts: readonly Part[]): string | undefined {
  for (const part of sentenceParts) {
    if (typeof part !== 'string' && part.kind === 'command') return part.name;
  }
  return undefined;
}

function Evidence({ facts }: { facts: readonly string[] }) {
  return (
    <details>
      <summary>What was seen and checked</summary>
      <ul>
        {facts.map((fact, index) => (
          <li key={index}>{escapeInvisible(fact)}</li>
        ))}
      </ul>
    </details>
  );
}
