/** The first tab: the cluster's health, its diagram, its nodes and its partitions. */
import { useRef } from 'preact/hooks';
import type { ClusterOverview } from '../../../src/tools/console/cluster/overview';
import { formatNumber, plural, visible } from '../../lib/format';
import { type Read, useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { href, param, setParams } from '../../lib/route';
import {
  Badge,
  Checkbox,
  type Column,
  Facts,
  Loaded,
  Name,
  Notice,
  Num,
  Search,
  Section,
  Table,
  type Tone,
  TopicLink,
  Unknown,
} from '../../ui';
import { Diagram } from './diagram';
import { NodeDetail } from './node-detail';
import { activeControllerOf, NodeTable, STATES } from './nodes';
import { ClusterPage } from './page';

type Partitions = NonNullable<ClusterOverview['partitions']>;
type Partition = Partitions['listed'][number];

export function Overview() {
  const selected = param('node');
  const query = { topic: param('topic')?.slice(0, 249), internal: param('internal') === 'true' };
  const read = useKept(
    useRead<ClusterOverview>('/cluster', query, info().isInBroker ? 1000 : 2000),
  );
  const node = read.data?.nodes.find(({ id }) => String(id) === selected);
  const detail = read.data && node && <NodeDetail key={node.id} node={node} overview={read.data} />;
  return (
    <ClusterPage toolbar={read.data && <Verdict overview={read.data} />} detail={detail}>
      <Loaded read={read}>
        {(overview) => (
          <>
            <div class="cluster-top">
              <Diagram overview={overview} selected={selected} />
              <div class="stack">
                <Summary overview={overview} />
                <NodeTable
                  overview={overview}
                  selected={selected}
                  onOpen={({ id }) => setParams({ node: id })}
                />
              </div>
            </div>
            {overview.partitions && <PartitionList {...overview.partitions} />}
          </>
        )}
      </Loaded>
    </ClusterPage>
  );
}

/** The diagram and the search box must stay while a new filter is read. */
function useKept<T>({ data, error }: Read<T>): Read<T> {
  const kept = useRef(data);
  kept.current = data ?? kept.current;
  return { data: kept.current, error };
}

/** Screen readers hear when it changes. */
function Verdict({ overview: { nodes, quorum, partitions } }: { overview: ClusterOverview }) {
  const problems: [Tone, string][] = [];
  for (const [state, { label, tone }] of Object.entries(STATES)) {
    const { length } = nodes.filter((node) => node.state === state && state !== 'running');
    if (length > 0) problems.push([tone, `${plural(length, 'node')} ${label.toLowerCase()}`]);
  }
  if (quorum.state === 'unresponsive') problems.push(['danger', 'No active controller']);
  for (const [condition, { label, tone }] of Object.entries(CONDITIONS)) {
    const count = partitions?.counts[condition as Partition['condition']] ?? 0;
    if (count === 0 || condition === 'healthy') continue;
    problems.push([tone, `${label}: ${plural(count, 'partition')}`]);
  }
  return (
    <div class="row" role="status" aria-label="Health">
      {problems.length === 0 && <Badge tone="accent">Healthy</Badge>}
      {problems.map(([tone, text]) => (
        <Badge key={text} tone={tone}>
          {text}
        </Badge>
      ))}
    </div>
  );
}

function Summary({ overview }: { overview: ClusterOverview }) {
  const { nodes, quorum, partitions, clusterId } = overview;
  const voters = nodes.filter(({ isVoter }) => isVoter);
  const running = (some: typeof nodes) =>
    `${some.filter(({ state }) => state === 'running').length} of ${some.length} running`;
  const isKnown = voters.length > 0 && voters.every(({ state }) => state !== 'unknown');
  const active = activeControllerOf(overview);
  const total = partitions && Object.values(partitions.counts).reduce((sum, one) => sum + one);
  const noController = quorum.state === 'unresponsive' ? 'None responds' : <Unknown />;
  return (
    <>
      <Facts
        facts={{
          Brokers: running(nodes.filter(({ isBroker }) => isBroker)),
          ...(quorum.state !== 'absent' && {
            Controllers: isKnown ? running(voters) : <Unknown />,
            'Active controller': active === undefined ? noController : `Node ${active}`,
          }),
          Epoch: quorum.state === 'active' && <Num value={quorum.epoch} />,
          Partitions: <Num value={total} />,
          'Cluster id': clusterId !== null && <Name text={clusterId} />,
        }}
      />
      {partitions === null && (
        <Notice tone="danger">No broker is running. Open a node to restart or resume it.</Notice>
      )}
      {partitions !== null && quorum.state === 'unresponsive' && (
        <Notice tone="danger">
          No active controller responds. Until a majority of the controllers are running and have
          elected one, leaders and in-sync replicas cannot change.
        </Notice>
      )}
      {quorum.state === 'failed' && (
        <Notice tone="warning">The controllers are not shown. {visible(quorum.error)}</Notice>
      )}
    </>
  );
}

const CONDITIONS: Record<Partition['condition'], { label: string; tone: Tone }> = {
  offline: { label: 'No leader', tone: 'danger' },
  'leader-unreachable': { label: 'Leader is down', tone: 'danger' },
  'under-replicated': { label: 'Under-replicated', tone: 'warning' },
  healthy: { label: 'In sync', tone: 'neutral' },
};

function Replicas({ leader, replicas, isr }: Partition) {
  return (
    <span class="cell">
      {replicas.map((id) => {
        const isInSync = leader >= 0 && isr.includes(id);
        const kind = id === leader ? 'leading' : isInSync ? 'following' : 'outOfSync';
        const label = { leading: 'leader', following: 'in sync', outOfSync: 'out of sync' }[kind];
        return (
          <span key={id} class={`replica ${kind}`} title={`Node ${id}: ${label}`}>
            {id}
            <span class="unseen"> {label},</span>
          </span>
        );
      })}
    </span>
  );
}

function PartitionList({ listed, wanted }: Partitions) {
  const columns: (Column<Partition> | false)[] = [
    {
      title: 'Partition',
      cell: ({ topic, partition }) => (
        <span class="cell">
          <TopicLink topic={topic} />
          <span class="mono muted">{partition}</span>
        </span>
      ),
    },
    { title: 'Replicas', cell: (row) => <Replicas {...row} /> },
    {
      title: 'State',
      width: 130,
      isOptional: true,
      cell: ({ condition }) => (
        <Badge tone={CONDITIONS[condition].tone}>{CONDITIONS[condition].label}</Badge>
      ),
    },
    info().hasControls &&
      !info().isReadOnly && {
        title: 'Control',
        width: 110,
        isOptional: true,
        cell: ({ topic, partition }) => (
          <a href={href('controls', { topic, partition })}>Move leader</a>
        ),
      },
  ];
  const filter = param('topic') ?? '';
  const actions = (
    <>
      <Checkbox
        label="Internal topics"
        value={param('internal') === 'true'}
        onChange={(internal) => setParams({ internal })}
      />
      <Search
        label="Search topics"
        value={filter}
        onInput={(topic) => setParams({ topic: topic || undefined }, { replace: true })}
      />
    </>
  );
  return (
    <Section title="Partitions" actions={actions}>
      <Table
        label="Partitions"
        columns={columns}
        rows={listed}
        keyOf={({ topic, partition }) => `${topic} ${partition}`}
        maxRows={12}
        empty={filter ? 'No topic matches.' : 'There are no topics yet.'}
      />
      {wanted > listed.length && (
        <small>
          These are {listed.length} of {formatNumber(wanted)} partitions, unhealthy ones first.
          Search to see others.
        </small>
      )}
    </Section>
  );
}
