/** Summarizes the health of the cluster at the top of the Cluster view's first tab. */
import { sum } from '../../../../src/base/sum';
import type {
  ClusterNode,
  ClusterOverview,
  QuorumState,
} from '../../../../src/tools/console/cluster/overview';
import { escapeInvisible, pluralize } from '../../../lib/format';
import { Badge, Facts, Name, Notice, Num, type Tone, Unknown } from '../../../ui';
import { isRunning, NODE_APPEARANCES } from './node-labels';
import { PARTITION_APPEARANCES } from './partition-section';

/** The conditions of a partition that count as problems, worst first. */
const UNHEALTHY_CONDITIONS = ['offline', 'leader-unreachable', 'under-replicated'] as const;

interface Problem {
  readonly tone: Tone;
  readonly text: string;
}

/** Shows a badge for each kind of problem, or "Healthy". Screen readers announce changes. */
export function HealthBadges({ overview }: { overview: ClusterOverview }) {
  const problems = findProblems(overview);
  return (
    <div class="row" role="status" aria-label="Health">
      {problems.length === 0 && <Badge tone="accent">Healthy</Badge>}
      {problems.map(({ tone, text }) => (
        <Badge key={text} tone={tone}>
          {text}
        </Badge>
      ))}
    </div>
  );
}

function findProblems({ nodes, quorum, partitions }: ClusterOverview): Problem[] {
  const problems: Problem[] = [];

  for (const [state, { label, tone }] of Object.entries(NODE_APPEARANCES)) {
    if (state === 'running') continue;
    const count = nodes.filter((node) => node.state === state).length;
    if (count > 0) {
      problems.push({ tone, text: `${pluralize(count, 'node')} ${label.toLowerCase()}` });
    }
  }

  if (quorum.state === 'unresponsive') {
    problems.push({ tone: 'danger', text: 'No active controller' });
  }

  for (const condition of UNHEALTHY_CONDITIONS) {
    const { label, tone } = PARTITION_APPEARANCES[condition];
    const count = partitions?.counts[condition] ?? 0;
    if (count > 0) problems.push({ tone, text: `${label}: ${pluralize(count, 'partition')}` });
  }
  return problems;
}

/** Shows the key figures of the cluster. Those about controllers appear only if it uses KRaft. */
export function ClusterFacts({ overview }: { overview: ClusterOverview }) {
  const { nodes, quorum, partitions, clusterId } = overview;
  const brokers = nodes.filter(({ isBroker }) => isBroker);
  const voters = nodes.filter(({ isVoter }) => isVoter);
  const usesKraft = quorum.state !== 'absent';

  return (
    <Facts
      facts={{
        Brokers: formatRunningCount(brokers),
        Controllers: usesKraft && <ControllerCount voters={voters} />,
        'Active controller': usesKraft && <ActiveController quorum={quorum} />,
        Epoch: quorum.state === 'active' && <Num value={quorum.epoch} />,
        Partitions: <Num value={partitions && sum(Object.values(partitions.counts))} />,
        'Cluster id': clusterId !== null && <Name text={clusterId} />,
      }}
    />
  );
}

function ControllerCount({ voters }: { voters: readonly ClusterNode[] }) {
  const areStatesKnown = voters.length > 0 && voters.every(({ state }) => state !== 'unknown');
  return areStatesKnown ? formatRunningCount(voters) : <Unknown />;
}

function ActiveController({ quorum }: { quorum: QuorumState }) {
  switch (quorum.state) {
    case 'active':
      return `Node ${quorum.leaderId}`;
    case 'unresponsive':
      return 'None responds';
    case 'absent':
    case 'failed':
      return <Unknown />;
  }
}

function formatRunningCount(nodes: readonly ClusterNode[]): string {
  const runningCount = nodes.filter(isRunning).length;
  return `${runningCount} of ${nodes.length} running`;
}

/** Explains what it means if all brokers are down, or if the controllers cannot be reached. */
export function OutageNotices({ overview }: { overview: ClusterOverview }) {
  const { quorum, partitions } = overview;
  // The server can report partitions as long as any broker responds.
  const hasRunningBroker = partitions !== null;

  return (
    <>
      {!hasRunningBroker && (
        <Notice tone="danger">No broker is running. Open a node to restart or resume it.</Notice>
      )}
      {hasRunningBroker && quorum.state === 'unresponsive' && (
        <Notice tone="danger">
          No active controller responds. Until a majority of the controllers are running and have
          elected one, leaders and in-sync replicas cannot change.
        </Notice>
      )}
      {quorum.state === 'failed' && (
        <Notice tone="warning">
          The controllers are not shown. {escapeInvisible(quorum.error)}
        </Notice>
      )}
    </>
  );
}
