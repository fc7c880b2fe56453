/**
 * The Topology tab of a streams group (KIP-1071): the subtopologies of the application, and the
 * topics that connect them.
 */
import { pluralize } from '../../lib/format';
import { Badge, Name, TopicLink } from '../../ui';
import { type Group, LabeledLine, OmittedCount } from './common';

type StreamsTopology = NonNullable<Group['topology']>;
type Subtopology = StreamsTopology['subtopologies'][number];

/** One card for each subtopology, with a note if the server has truncated the list. */
export function Topology({ topology }: { topology: StreamsTopology }) {
  const { subtopologies, subtopologyCount, epoch } = topology;
  return (
    <>
      <ul class="group-members" aria-label="Subtopologies">
        {subtopologies.map((subtopology) => (
          <SubtopologyCard key={subtopology.id} subtopology={subtopology} />
        ))}
      </ul>
      <small>
        The topology epoch is {epoch}.
        {subtopologies.length < subtopologyCount &&
          ` These are the first ${subtopologies.length} of ${pluralize(subtopologyCount, 'part')}.`}
      </small>
    </>
  );
}

function SubtopologyCard({ subtopology }: { subtopology: Subtopology }) {
  const { id, reads, repartitionsTo, changelogs } = subtopology;
  return (
    <li class="card">
      <div class="cell">
        <strong>
          Subtopology <Name text={id} />
        </strong>
        <span class="spacer" />
        <Badge>{changelogs.topicCount > 0 ? 'stateful' : 'stateless'}</Badge>
      </div>
      <dl class="group-lines">
        <TopicLine label="Reads" topicList={reads} />
        <TopicLine label="Repartitions" topicList={repartitionsTo} />
        <TopicLine label="Changelogs" topicList={changelogs} />
      </dl>
    </li>
  );
}

interface TopicLineProps {
  label: string;
  /** The first few topics with their partition counts, and the number of all topics. */
  topicList: Subtopology['reads'];
}

function TopicLine({ label, topicList }: TopicLineProps) {
  if (topicList.topicCount === 0) return null;
  return (
    <LabeledLine label={label}>
      {topicList.topics.map(({ topic, partitions: partitionCount }) => (
        <span key={topic} class="cell">
          <TopicLink topic={topic} />
          {partitionCount === null ? (
            <Badge tone="warning">does not exist</Badge>
          ) : (
            <span class="muted">{pluralize(partitionCount, 'partition')}</span>
          )}
        </span>
      ))}
      <OmittedCount count={topicList.topicCount - topicList.topics.length} />
    </LabeledLine>
  );
}
