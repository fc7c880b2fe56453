/** The ACLs tab of the Cluster view, where a user finds, creates and deletes ACLs. */
import type { ComponentChildren } from 'preact';
import type { Acl } from '../../../../src/tools/admin/acls';
import type { acls } from '../../../../src/tools/console/cluster/access';
import { post, type ResponseOf } from '../../../lib/api';
import { escapeInvisible } from '../../../lib/format';
import { useRead } from '../../../lib/hooks';
import { getParam } from '../../../lib/route';
import {
  announce,
  Badge,
  Code,
  type Column,
  Detail,
  Empty,
  Form,
  GroupLink,
  IfWritable,
  Loaded,
  Name,
  Table,
  TopicLink,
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
import { buildAclCommand, describeAcl, formatAclTerm, WILDCARD } from './acl-text';
import { NewAclPane } from './new-acl-pane';

type AclList = NonNullable<ResponseOf<typeof acls>>;

const AUTHORIZER_CLASS = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

const COLUMNS: Column<Acl>[] = [
  { title: 'Principal', cell: ({ principal }) => <Name text={principal} /> },
  { title: 'Operation', width: 168, cell: (acl) => <OperationCell acl={acl} /> },
  { title: 'Resource', cell: (acl) => <ResourceCell acl={acl} /> },
  { title: 'Host', width: 130, isOptional: true, cell: ({ host }) => <Name text={host} /> },
];

/** Lists the ACLs that match the search, or explains how to enable ACLs. */
export function AclsTab() {
  const filter = getParam('filter');
  // The server responds with null if the cluster has no authorizer.
  const read = useRead<AclList | null>('/cluster/acls', { filter });
  const lacksAuthorizer = read.data === null;

  return (
    <ClusterPage
      toolbar={!lacksAuthorizer && <ListToolbar searchLabel="Search ACLs" createLabel="New ACL" />}
      detail={read.data && renderDetail(read.data)}
      footer={read.data && formatRowCount(read.data, 'ACL')}
    >
      <Loaded read={read}>
        {(list) =>
          list === null ? <NoAuthorizer /> : <AclTable list={list} isSearching={Boolean(filter)} />
        }
      </Loaded>
    </ClusterPage>
  );
}

/** Returns the pane that the URL selects, or undefined so that the page leaves no room for one. */
function renderDetail(list: AclList): ComponentChildren {
  const selectedAcl = list.listed.find((acl) => getAclKey(acl) === getDetailKey());
  if (selectedAcl) return <AclDetail acl={selectedAcl} />;
  if (isCreateFormOpen()) return <NewAclPane resourceOperations={list.operations} />;
  return undefined;
}

/** An ACL has no id, so its fields identify it. The server sends them in a fixed order. */
function getAclKey(acl: Acl): string {
  return JSON.stringify(Object.values(acl));
}

function NoAuthorizer() {
  return (
    <Empty title="This cluster has no authorizer">
      <p>Every client may do everything. To use ACLs, start all nodes with this setting:</p>
      <Code text={`authorizer.class.name=${AUTHORIZER_CLASS}`} />
    </Empty>
  );
}

function AclTable({ list, isSearching }: { list: AclList; isSearching: boolean }) {
  return (
    <Table
      label="ACLs"
      columns={COLUMNS}
      rows={list.listed}
      getKey={getAclKey}
      selectedKey={getDetailKey()}
      onOpen={(acl) => openDetail(getAclKey(acl))}
      empty={isSearching ? 'No ACL matches.' : 'There are no ACLs yet.'}
    />
  );
}

function OperationCell({ acl }: { acl: Acl }) {
  return (
    <span class="cell">
      <Badge tone={acl.permission === 'deny' ? 'warning' : 'neutral'}>{acl.permission}</Badge>
      {formatAclTerm(acl.operation)}
    </span>
  );
}

function ResourceCell({ acl }: { acl: Acl }) {
  return (
    <span class="cell">
      <span class="muted">{formatAclTerm(acl.resourceType)}</span>
      <ResourceName acl={acl} />
      {acl.patternType === 'prefixed' && <Badge>prefix</Badge>}
    </span>
  );
}

/** Shows the name as a link if it stands for exactly one topic or group. */
function ResourceName({ acl }: { acl: Acl }) {
  const { resourceType, patternType, name } = acl;
  const isExactName = patternType === 'literal' && name !== WILDCARD;
  if (isExactName && resourceType === 'topic') return <TopicLink topic={name} />;
  if (isExactName && resourceType === 'group') return <GroupLink group={name} />;
  return <Name text={name} />;
}

function AclDetail({ acl }: { acl: Acl }) {
  const effect =
    `Without this ACL, only the other ACLs decide what ${escapeInvisible(acl.principal)} may do. ` +
    'This applies immediately, including to connected clients.';

  return (
    <Detail label="ACL" title="ACL" onClose={closeDetail}>
      <p class="cluster-sentence">{describeAcl(acl)}</p>
      <IfWritable>
        <Form
          // The key keeps an error from carrying over to the next ACL that the user selects.
          key={getAclKey(acl)}
          submitLabel="Delete ACL"
          isDestructive
          effect={effect}
          command={buildAclCommand('--remove', acl)}
          onSubmit={() => deleteAcl(acl)}
        />
      </IfWritable>
    </Detail>
  );
}

async function deleteAcl(acl: Acl): Promise<void> {
  const { deleted: deletedCount } = await post<{ deleted: number }>('/cluster/acls/delete', acl);
  announce(deletedCount === 0 ? 'The ACL was already deleted.' : 'Deleted the ACL.');
  closeDetail();
}
