/**
 * The Controls view, where a user disturbs the cluster to see how an application copes. It needs
 * a broker whose test controls are on (`--control`).
 */
import type { ClusterOverview } from '../../../src/tools/console/cluster/overview';
import type { controls } from '../../../src/tools/console/controls';
import type { ResponseOf } from '../../lib/api';
import { useRead } from '../../lib/hooks';
import { getServerInfo } from '../../lib/info';
import { buildHref } from '../../lib/route';
import {
  type Column,
  getTimeColumnWidthPx,
  IfWritable,
  Loaded,
  Name,
  Notice,
  Page,
  Section,
  Table,
  Time,
} from '../../ui';
import { formatRoles, NodeStateBadge } from '../cluster/nodes/node-labels';
import { FaultForm } from './fault-form';
import { FaultList } from './fault-list';
import { LeaderSection } from './leader-section';
import { NodeActions } from './node-actions';
import { ResetSection } from './reset-section';
import { TimeSection } from './time-section';
import './controls.css';

type ControlsResponse = ResponseOf<typeof controls>;
type ControlEvent = ControlsResponse['events'][number];
type EventRow = ControlEvent & { readonly key: string };

const POLL_INTERVAL_MS = 1000;

const buildEventColumns = (rows: readonly EventRow[]): Column<EventRow>[] => [
  {
    title: 'Time',
    width: getTimeColumnWidthPx(rows.map(({ timestamp }) => timestamp)),
    cell: ({ timestamp }) => <Time ms={timestamp} isShort />,
  },
  { title: 'What happened', cell: ({ description }) => <Name text={description} /> },
];

/** Shows the faults in one column, and the controls for nodes, leaders and time in the other. */
export default function Controls() {
  const controlsRead = useRead<ControlsResponse>('/controls', {}, POLL_INTERVAL_MS);
  const clusterRead = useRead<ClusterOverview>('/cluster', {}, POLL_INTERVAL_MS);
  const events = controlsRead.data?.events ?? [];

  return (
    <Page title="Controls">
      {getServerInfo().isReadOnly && (
        <Notice>The console is read-only, so it only shows the state.</Notice>
      )}
      <div class="controls">
        <div>
          <Section title="Faults">
            <IfWritable>
              <FaultForm />
            </IfWritable>
            <Loaded read={controlsRead}>{({ faults }) => <FaultList faults={faults} />}</Loaded>
          </Section>
          {events.length > 0 && <RecentEvents events={events} />}
        </div>
        <div>
          <Section title="Nodes">
            <Loaded read={clusterRead}>{(overview) => <NodeList overview={overview} />}</Loaded>
          </Section>
          <IfWritable>
            <LeaderSection />
            <TimeSection />
            <ResetSection />
          </IfWritable>
        </div>
      </div>
    </Page>
  );
}

function RecentEvents({ events }: { events: readonly ControlEvent[] }) {
  const title = 'Recent fault hits and leader moves';
  // Events have no id and two can be equal, so their position serves as the key.
  const rows = events.map((event, index) => ({ ...event, key: String(index) }));

  return (
    <Section title={title}>
      <Table
        label={title}
        columns={buildEventColumns(rows)}
        rows={rows}
        getKey={({ key }) => key}
        maxRows={8}
      />
    </Section>
  );
}

function NodeList({ overview }: { overview: ClusterOverview }) {
  return (
    <ul class="controls-list" aria-label="Nodes">
      {overview.nodes.map((node) => (
        <li key={node.id} class="controls-line">
          <a href={buildHref('cluster', { node: node.id })}>Node {node.id}</a>
          <NodeStateBadge state={node.state} />
          <span class="spacer muted">{formatRoles(node, overview)}</span>
          <NodeActions node={node} overview={overview} />
        </li>
      ))}
    </ul>
  );
}
