/** One node: its facts, its test controls and its settings. */
import type { ClusterNode, ClusterOverview } from '../../../src/tools/console/cluster/overview';
import type { brokerSettings } from '../../../src/tools/console/cluster/settings';
import type { ResponseOf } from '../../lib/api';
import { plural } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { param, setParams } from '../../lib/route';
import {
  Checkbox,
  type Column,
  Detail,
  Facts,
  Loaded,
  Name,
  None,
  Notice,
  Search,
  Section,
  Table,
} from '../../ui';
import { NodeActions } from '../controls/node-actions';
import { Address, replicaCount, rolesOf, STATES, StateBadge } from './nodes';

export function NodeDetail({ node, overview }: { node: ClusterNode; overview: ClusterOverview }) {
  const { id, state, isBroker, rack, metadataLag } = node;
  const title = (
    <>
      Node {id} <StateBadge state={state} />
    </>
  );
  const close = () => setParams({ node: undefined, setting: undefined, defaults: undefined });
  return (
    <Detail label="Node" title={title} onClose={close}>
      {state !== 'running' && <Notice tone={STATES[state].tone}>{STATES[state].hint}</Notice>}
      <Facts
        facts={{
          Roles: rolesOf(node, overview),
          Address: <Address address={node.address} />,
          Rack: rack !== null && <Name text={rack} />,
          Leads: isBroker && replicaCount(node, 'leading'),
          Follows: isBroker && replicaCount(node, 'following'),
          'Out of sync': isBroker && replicaCount(node, 'outOfSync'),
          'Metadata lag': metadataLag !== null && plural(metadataLag, 'record'),
        }}
      />
      {info().hasControls && <NodeActions node={node} overview={overview} />}
      {isBroker && state === 'running' && <Settings node={id} />}
    </Detail>
  );
}

type Setting = ResponseOf<typeof brokerSettings>[number];

const SOURCES: Partial<Record<Setting['source'], string>> = {
  broker: 'this broker',
  'all-brokers': 'all brokers',
  startup: 'static config',
};

const COLUMNS: Column<Setting>[] = [
  { title: 'Setting', cell: ({ name }) => <Name text={name} /> },
  {
    title: 'Value',
    cell: ({ value, isSecret }) => {
      if (isSecret) return <span class="muted">hidden</span>;
      return value === null ? <None /> : <Name text={value} />;
    },
  },
  { title: 'Set', width: 96, isOptional: true, cell: ({ source }) => SOURCES[source] ?? source },
];

function Settings({ node }: { node: number }) {
  const read = useRead<Setting[]>('/cluster/settings', { node }, 10_000);
  const filter = param('setting') ?? '';
  const withDefaults = param('defaults') === 'true';
  const isShown = ({ name, source }: Setting) =>
    filter === '' ? withDefaults || source !== 'default' : name.includes(filter);
  const actions = (
    <>
      <Checkbox
        label="Defaults"
        value={withDefaults}
        onChange={(defaults) => setParams({ defaults })}
      />
      <Search
        label="Search all settings"
        value={filter}
        onInput={(setting) => setParams({ setting: setting || undefined }, { replace: true })}
      />
    </>
  );
  return (
    <Section title="Settings" actions={actions}>
      <Loaded read={read}>
        {(settings) => (
          <Table
            label="Settings"
            columns={COLUMNS}
            rows={settings.filter(isShown)}
            keyOf={({ name }) => name}
            maxRows={16}
            empty="No setting matches."
          />
        )}
      </Loaded>
    </Section>
  );
}
