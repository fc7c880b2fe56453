/** The Controls view: faults, leaders, nodes, time and reset. It needs the test controls. */
import { useState } from 'preact/hooks';
import type { ClusterOverview, onePartition } from '../../../src/tools/console/cluster/overview';
import type { controls } from '../../../src/tools/console/controls';
import type { ResponseOf } from '../../lib/api';
import { formatDuration, visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { href, param, setParams } from '../../lib/route';
import {
  Button,
  Checkbox,
  Field,
  IfWritable,
  Loaded,
  Name,
  Notice,
  Page,
  Section,
  Select,
  Table,
  TextField,
  Time,
} from '../../ui';
import { rolesOf, StateBadge } from '../cluster/nodes';
import { ControlForm } from './control-form';
import { FaultList, NewFault } from './faults';
import { NodeActions } from './node-actions';
import './controls.css';

export default function Controls() {
  const status = useRead<ResponseOf<typeof controls>>('/controls', {}, 1000);
  const cluster = useRead<ClusterOverview>('/cluster', {}, 1000);
  return (
    <Page title="Controls">
      {info().isReadOnly && <Notice>The console is read-only, so it only shows the state.</Notice>}
      <div class="controls">
        <div>
          <Section title="Faults">
            <IfWritable>
              <NewFault />
            </IfWritable>
            <Loaded read={status}>{({ faults }) => <FaultList faults={faults} />}</Loaded>
          </Section>
          {status.data && status.data.events.length > 0 && (
            <Section title="Recent fault hits and leader moves">
              <Table
                label="Recent fault hits and leader moves"
                columns={[
                  { title: 'Time', width: 140, cell: (one) => <Time ms={one.timestamp} isShort /> },
                  { title: 'What happened', cell: (one) => <Name text={one.description} /> },
                ]}
                rows={status.data.events.map((event, at) => ({ ...event, at }))}
                keyOf={({ at }) => String(at)}
                maxRows={8}
              />
            </Section>
          )}
        </div>
        <div>
          <Section title="Nodes">
            <Loaded read={cluster}>{(overview) => <Nodes overview={overview} />}</Loaded>
          </Section>
          <IfWritable>
            <MoveLeader />
            <AdvanceTime />
            <Reset />
          </IfWritable>
        </div>
      </div>
    </Page>
  );
}

const Nodes = ({ overview }: { overview: ClusterOverview }) => (
  <ul class="controls-list" aria-label="Nodes">
    {overview.nodes.map((node) => (
      <li key={node.id} class="controls-line">
        <a href={href('cluster', { node: node.id })}>Node {node.id}</a>
        <StateBadge state={node.state} />
        <span class="spacer muted">{rolesOf(node, overview)}</span>
        <NodeActions node={node} overview={overview} />
      </li>
    ))}
  </ul>
);

function MoveLeader() {
  const topic = param('topic') ?? '';
  const partition = param('partition') ?? '0';
  const [chosen, setChosen] = useState('');
  const path = topic === '' || partition === '' ? undefined : '/cluster/partition';
  const { data, error } = useRead<ResponseOf<typeof onePartition>>(path, { topic, partition });
  const others = data?.isr.filter((id) => id !== data.leader).map(String) ?? [];
  const to = others.includes(chosen) ? chosen : others[0];
  const name = visible(`${topic}-${partition}`);
  const moves =
    `Moves the leader of ${name} from node ${data?.leader} to node ${to}, ` +
    'which becomes its preferred leader.';
  const stays =
    `${name} has no other in-sync replica. A single broker imitates the move: ` +
    'connected clients get NOT_LEADER_OR_FOLLOWER once.';
  const set = (key: string) => (value: string) => setParams({ [key]: value }, { replace: true });
  return (
    <Section title="Leader">
      <ControlForm
        method="moveLeader"
        args={{ topic, partition: Number(partition), to: to && Number(to) }}
        submit="Move leader"
        effect={error ? visible(error.message) : data && (to === undefined ? stays : moves)}
        isDisabled={data === undefined}
        done={(leader) => `Node ${leader} leads ${name}.`}
      >
        <div class="row">
          <TextField label="Topic" value={topic} onInput={set('topic')} isRequired />
          <TextField
            label="Partition"
            min={0}
            value={partition}
            onInput={set('partition')}
            isRequired
          />
          {to !== undefined && (
            <Field label="To">
              <Select
                value={to}
                options={Object.fromEntries(others.map((id) => [id, `Node ${id}`]))}
                onChange={setChosen}
              />
            </Field>
          )}
        </div>
      </ControlForm>
    </Section>
  );
}

const UNITS = { 1000: 'seconds', 60000: 'minutes', 3600000: 'hours', 86400000: 'days' };

function AdvanceTime() {
  const [amount, setAmount] = useState('1');
  const [unit, setUnit] = useState('3600000');
  const duration = Number(amount) * Number(unit);
  const effect = (
    <>
      Moves the clock of the brokers to <Time ms={info().nowMs + duration} />. Transactions time
      out, logs are compacted, and retention deletes the records and offsets that are then too old.
    </>
  );
  return (
    <Section title="Time" actions={<Time ms={info().nowMs} />}>
      <ControlForm
        method="advanceTime"
        args={{ duration }}
        submit="Advance time"
        effect={effect}
        done={() => `Advanced the time by ${formatDuration(duration)}.`}
      >
        <div class="row">
          <TextField label="Advance by" min={1} value={amount} onInput={setAmount} isRequired />
          <Field label="Unit">
            <Select<string> value={unit} options={UNITS} onChange={setUnit} />
          </Field>
        </div>
      </ControlForm>
    </Section>
  );
}

function Reset() {
  const [isOpen, setOpen] = useState(false);
  const [deleteTopics, setDeleteTopics] = useState(false);
  return (
    <Section title="Reset" actions={<Button onClick={() => setOpen(true)}>Reset…</Button>}>
      {isOpen ? (
        <ControlForm
          method="reset"
          args={{ deleteTopics }}
          submit="Reset everything"
          isDestructive
          effect={
            'Deletes all records, committed offsets and faults. Settings, ACLs, quotas and the ' +
            'clock are then as they were at startup. All nodes run again, and clients continue.'
          }
          done={() => 'Reset everything.'}
          onCancel={() => setOpen(false)}
        >
          <Checkbox
            label="Also delete the topics that were created later, unless a client reads them"
            value={deleteTopics}
            onChange={setDeleteTopics}
          />
        </ControlForm>
      ) : (
        <p class="muted">Empties all topics, and reverts what tests have changed.</p>
      )}
    </Section>
  );
}
