/** The Quotas tab of the Cluster view: the rate limits of users, client ids and IP addresses. */
import type { ComponentChildren } from 'preact';
import type { quotas } from '../../../../src/tools/console/cluster/access';
import { post, type ResponseOf } from '../../../lib/api';
import { useRead } from '../../../lib/hooks';
import { getParam } from '../../../lib/route';
import {
  announce,
  ClientLink,
  type Column,
  Detail,
  Empty,
  Form,
  IfWritable,
  Loaded,
  Name,
  Table,
} from '../../../ui';
import {
  closeDetail,
  formatRowCount,
  getDetailKey,
  isCreateFormOpen,
  ListToolbar,
  openDetail,
} from '../list';
import { ClusterPage } from '../page';
import { NewQuotaPane } from './new-quota-pane';
import {
  buildRemoveCommand,
  describeQuota,
  ENTITY_TYPE_LABELS,
  type EntityPart,
  formatLimit,
  listEntityParts,
  type Quota,
} from './quota';

type QuotaList = ResponseOf<typeof quotas>;
type QuotaRow = QuotaList['listed'][number];

const COLUMNS: Column<QuotaRow>[] = [
  { title: 'Applies to', cell: (quota) => <EntityCell quota={quota} /> },
  { title: 'Quota', cell: ({ name }) => <Name text={name} /> },
  { title: 'Limit on each broker', isNumber: true, cell: formatLimit },
];

/** Lists the quotas that match the search, and lets the user set and remove them. */
export function QuotasTab() {
  const filter = getParam('filter');
  const read = useRead<QuotaList>('/cluster/quotas', { filter });

  return (
    <ClusterPage
      toolbar={<ListToolbar searchLabel="Search quotas" createLabel="Set a quota" />}
      detail={renderDetail(read.data)}
      footer={read.data && formatRowCount(read.data, 'quota')}
    >
      <Loaded read={read}>
        {(list) => <QuotaTable list={list} isSearching={Boolean(filter)} />}
      </Loaded>
    </ClusterPage>
  );
}

/** Returns the pane that the URL selects, or undefined so that the page leaves no room for one. */
function renderDetail(list: QuotaList | undefined): ComponentChildren {
  const selectedQuota = list?.listed.find(({ key }) => key === getDetailKey());
  if (selectedQuota) return <QuotaDetail quota={selectedQuota} />;
  if (isCreateFormOpen()) return <NewQuotaPane />;
  return undefined;
}

function QuotaTable({ list, isSearching }: { list: QuotaList; isSearching: boolean }) {
  if (list.listed.length === 0 && !isSearching) {
    return (
      <Empty title="No quotas">
        <p>A quota slows down a client that writes, reads or connects too fast.</p>
      </Empty>
    );
  }
  return (
    <Table
      label="Quotas"
      columns={COLUMNS}
      rows={list.listed}
      getKey={({ key }) => key}
      selectedKey={getDetailKey()}
      onOpen={({ key }) => openDetail(key)}
      empty="No quota matches."
    />
  );
}

function EntityCell({ quota }: { quota: Quota }) {
  return (
    <span class="cell">
      {listEntityParts(quota.entity).map(({ type, name }) => (
        <EntityPartLabel key={type} type={type} name={name} />
      ))}
    </span>
  );
}

function EntityPartLabel({ type, name }: EntityPart) {
  const typeLabel = ENTITY_TYPE_LABELS[type];
  if (name === null) return <span class="muted">any {typeLabel}</span>;

  return (
    <>
      <span class="muted">{typeLabel}</span>
      {type === 'client-id' ? <ClientLink clientId={name} /> : <Name text={name} />}
    </>
  );
}

function QuotaDetail({ quota }: { quota: QuotaRow }) {
  return (
    <Detail label="Quota" title="Quota" onClose={closeDetail}>
      <p class="cluster-sentence">{describeQuota(quota)}</p>
      <IfWritable>
        <Form
          // The key keeps an error from carrying over to the next quota that the user selects.
          key={quota.key}
          submitLabel="Remove quota"
          isDestructive
          effect="These clients then have a more general quota if there is one, or no limit."
          command={buildRemoveCommand(quota)}
          onSubmit={() => removeQuota(quota)}
        />
      </IfWritable>
    </Detail>
  );
}

async function removeQuota({ entity, name }: Quota): Promise<void> {
  // The endpoint removes a quota whose value is null.
  await post('/cluster/quotas/set', { entity, name, value: null });
  announce('Removed the quota.');
  closeDetail();
}
