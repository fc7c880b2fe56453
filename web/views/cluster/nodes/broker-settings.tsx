/** The table of a broker's settings, which appears in the detail pane of its node. */
import type { brokerSettings } from '../../../../src/tools/console/cluster/settings';
import type { ResponseOf } from '../../../lib/api';
import { useRead } from '../../../lib/hooks';
import { getParam, isFlagSet, setParams } from '../../../lib/route';
import { Checkbox, type Column, Loaded, Name, None, Search, Section, Table } from '../../../ui';

type Setting = ResponseOf<typeof brokerSettings>[number];

/** Settings rarely change, so the page polls them less often than other data. */
const POLL_INTERVAL_MS = 10_000;

/** Says where a value was set. The table shows any other source under its own name. */
const SOURCE_LABELS: Partial<Record<Setting['source'], string>> = {
  broker: 'this broker',
  'all-brokers': 'all brokers',
  startup: 'static config',
};

const COLUMNS: Column<Setting>[] = [
  { title: 'Setting', cell: ({ name }) => <Name text={name} /> },
  { title: 'Value', cell: (setting) => <SettingValue setting={setting} /> },
  {
    title: 'Set',
    width: 96,
    isOptional: true,
    cell: ({ source }) => SOURCE_LABELS[source] ?? source,
  },
];

/** Lists the settings that someone has set. A checkbox or a search also reveals the defaults. */
export function BrokerSettings({ nodeId }: { nodeId: number }) {
  const read = useRead<Setting[]>('/cluster/settings', { node: nodeId }, POLL_INTERVAL_MS);
  const search = getParam('setting') ?? '';
  const showsDefaults = isFlagSet('defaults');

  const matchesFilters = ({ name, source }: Setting) => {
    if (search !== '') return name.includes(search);
    return showsDefaults || source !== 'default';
  };

  const filterControls = (
    <>
      <Checkbox
        label="Defaults"
        value={showsDefaults}
        onChange={(defaults) => setParams({ defaults })}
      />
      <Search
        label="Search all settings"
        value={search}
        onInput={(text) => setParams({ setting: text || undefined }, { replace: true })}
      />
    </>
  );

  return (
    <Section title="Settings" actions={filterControls}>
      <Loaded read={read}>
        {(settings) => (
          <Table
            label="Settings"
            columns={COLUMNS}
            rows={settings.filter(matchesFilters)}
            getKey={({ name }) => name}
            maxRows={16}
            empty="No setting matches."
          />
        )}
      </Loaded>
    </Section>
  );
}

function SettingValue({ setting }: { setting: Setting }) {
  if (setting.isSecret) return <span class="muted">hidden</span>;
  if (setting.value === null) return <None />;
  return <Name text={setting.value} />;
}
