/** The quotas of users, client ids and IP addresses. */
import { useState } from 'preact/hooks';
import type { QuotaEntity } from '../../../src/tools/admin/quotas';
import type { quotas } from '../../../src/tools/console/cluster/access';
import { post, type ResponseOf } from '../../lib/api';
import { formatBytes, formatNumber, shellCommand, visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { param } from '../../lib/route';
import {
  announce,
  Button,
  ClientLink,
  type Column,
  Detail,
  Empty,
  Field,
  Form,
  IfWritable,
  Loaded,
  Name,
  Select,
  Table,
  TextField,
} from '../../ui';
import { countOf, Filter, open, opened } from './list';
import { ClusterPage } from './page';

type List = ResponseOf<typeof quotas>;
type Quota = Omit<List['listed'][number], 'key'>;

const TYPES = { 'client-id': 'client id', user: 'user', ip: 'IP address' };
const SCRIPT_TYPES = { 'client-id': 'clients', user: 'users', ip: 'ips' };
const UNITS: Record<string, string> = {
  producer_byte_rate: 'bytes per second',
  consumer_byte_rate: 'bytes per second',
  request_percentage: '% of a thread',
  controller_mutation_rate: 'partitions per second',
  connection_creation_rate: 'connections per second',
};
const OF_IPS = 'connection_creation_rate';

const partsOf = (entity: QuotaEntity) =>
  Object.entries(entity) as [keyof typeof TYPES, string | null][];

const limitOf = ({ name, value }: Quota): string =>
  name.endsWith('byte_rate')
    ? `${formatBytes(value)}/s`
    : `${formatNumber(value)} ${UNITS[name] ?? ''}`;

function sentenceOf(quota: Quota): string {
  const who = partsOf(quota.entity).map(([type, name]) =>
    name === null ? `each ${TYPES[type]} without its own quota` : `the ${TYPES[type]} ${name}`,
  );
  return visible(
    `Limits ${quota.name} of ${who.join(' with ')} to ${limitOf(quota)} on each broker.`,
  );
}

const commandOf = ({ entity, name }: Quota, value: number | null): string =>
  shellCommand([
    ...['kafka-configs.sh', '--bootstrap-server', info().bootstrapServers, '--alter'],
    ...(value === null ? ['--delete-config', name] : ['--add-config', `${name}=${value}`]),
    ...partsOf(entity).flatMap(([type, who]) => [
      ...['--entity-type', SCRIPT_TYPES[type]],
      ...(who === null ? ['--entity-default'] : ['--entity-name', who]),
    ]),
  ]);

async function change({ entity, name }: Quota, value: number | null): Promise<void> {
  await post('/cluster/quotas/set', { entity, name, value });
  announce(value === null ? 'Removed the quota.' : 'Set the quota.');
  open();
}

const COLUMNS: Column<List['listed'][number]>[] = [
  {
    title: 'Applies to',
    cell: ({ entity }) => (
      <span class="cell">
        {partsOf(entity).map(([type, name]) => (
          <>
            <span class="muted">{name === null ? `any ${TYPES[type]}` : TYPES[type]}</span>
            {name !== null &&
              (type === 'client-id' ? <ClientLink clientId={name} /> : <Name text={name} />)}
          </>
        ))}
      </span>
    ),
  },
  { title: 'Quota', cell: ({ name }) => <Name text={name} /> },
  { title: 'Limit on each broker', isNumber: true, cell: limitOf },
];

export function Quotas() {
  const filter = param('filter');
  const read = useRead<List>('/cluster/quotas', { filter });
  const selected = read.data?.listed.find(({ key }) => key === opened());
  const isNew = opened() === 'new' && !info().isReadOnly;
  const toolbar = (
    <>
      <Filter label="Search quotas" />
      <span class="spacer" />
      <IfWritable>
        <Button icon="plus" onClick={() => open('new')}>
          Set a quota
        </Button>
      </IfWritable>
    </>
  );
  const detail = selected ? <QuotaDetail quota={selected} /> : isNew && <NewQuota />;
  const footer = read.data && countOf(read.data, 'quota');
  return (
    <ClusterPage toolbar={toolbar} detail={detail} footer={footer}>
      <Loaded read={read}>
        {({ listed }) =>
          listed.length === 0 && !filter ? (
            <Empty title="No quotas">
              <p>A quota slows down a client that writes, reads or connects too fast.</p>
            </Empty>
          ) : (
            <Table
              label="Quotas"
              columns={COLUMNS}
              rows={listed}
              keyOf={(row) => row.key}
              selected={opened()}
              onOpen={(row) => open(row.key)}
              empty="No quota matches."
            />
          )
        }
      </Loaded>
    </ClusterPage>
  );
}

const QuotaDetail = ({ quota }: { quota: Quota }) => (
  <Detail label="Quota" title="Quota" onClose={() => open()}>
    <p class="cluster-sentence">{sentenceOf(quota)}</p>
    <IfWritable>
      <Form
        submit="Remove quota"
        isDestructive
        effect="These clients then have a more general quota if there is one, or no limit."
        command={commandOf(quota, null)}
        onSubmit={() => change(quota, null)}
      />
    </IfWritable>
  </Detail>
);

function NewQuota() {
  const [type, setType] = useState<keyof typeof TYPES>('client-id');
  const [who, setWho] = useState('');
  const [chosen, setChosen] = useState('');
  const [limit, setLimit] = useState('');
  const names = Object.keys(UNITS).filter((name) => (name === OF_IPS) === (type === 'ip'));
  const name = names.includes(chosen) ? chosen : (names[0] as string);
  const quota = { entity: { [type]: who || null }, name, value: Number(limit) };
  return (
    <Detail label="New quota" title="Set a quota" onClose={() => open()}>
      <Form
        submit="Set quota"
        effect={limit !== '' && sentenceOf(quota)}
        command={commandOf(quota, quota.value)}
        onSubmit={() => change(quota, quota.value)}
        onCancel={() => open()}
      >
        <div class="row">
          <Field label="Applies to">
            <Select value={type} options={TYPES} onChange={setType} />
          </Field>
          <TextField
            label="Name"
            hint="Leave empty for the default quota."
            value={who}
            onInput={setWho}
          />
        </div>
        <div class="row">
          <Field label="Quota">
            <Select
              value={name}
              options={Object.fromEntries(names.map((one) => [one, one]))}
              onChange={setChosen}
            />
          </Field>
          <TextField
            label="Limit"
            hint={UNITS[name]}
            min={1}
            value={limit}
            onInput={setLimit}
            isRequired
          />
        </div>
      </Form>
    </Detail>
  );
}
