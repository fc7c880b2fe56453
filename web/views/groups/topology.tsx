/** The parts of a streams application, and the topics between them. */
import { plural } from '../../lib/format';
import { Badge, Name, TopicLink } from '../../ui';
import type { Group } from './labels';
import { Line, More } from './members';

type Subtopology = NonNullable<Group['topology']>['subtopologies'][number];

export function Topology({ group: { topology } }: { group: Group }) {
  if (!topology) return null;
  const { subtopologies, subtopologyCount, epoch } = topology;
  return (
    <>
      <ul class="group-members" aria-label="Subtopologies">
        {subtopologies.map(({ id, reads, repartitionsTo, changelogs }) => (
          <li key={id} class="card">
            <div class="cell">
              <strong>
                Subtopology <Name text={id} />
              </strong>
              <span class="spacer" />
              <Badge>{changelogs.topicCount > 0 ? 'stateful' : 'stateless'}</Badge>
            </div>
            <dl class="group-lines">
              <Topics label="Reads" list={reads} />
              <Topics label="Repartitions" list={repartitionsTo} />
              <Topics label="Changelogs" list={changelogs} />
            </dl>
          </li>
        ))}
      </ul>
      <small>
        The topology epoch is {epoch}.
        {subtopologies.length < subtopologyCount &&
          ` These are the first ${subtopologies.length} of ${plural(subtopologyCount, 'part')}.`}
      </small>
    </>
  );
}

function Topics({ label, list }: { label: string; list: Subtopology['reads'] }) {
  if (list.topicCount === 0) return null;
  return (
    <Line label={label}>
      {list.topics.map(({ topic, partitions }) => (
        <span key={topic} class="cell">
          <TopicLink topic={topic} />
          {partitions === null ? (
            <Badge tone="warning">does not exist</Badge>
          ) : (
            <span class="muted">{plural(partitions, 'partition')}</span>
          )}
        </span>
      ))}
      <More count={list.topicCount - list.topics.length} />
    </Line>
  );
}
