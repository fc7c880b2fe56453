/** The ACLs of the cluster. */
import { useState } from 'preact/hooks';
import type { Acl } from '../../../src/tools/admin/acls';
import type { acls } from '../../../src/tools/console/cluster/access';
import { post, type ResponseOf } from '../../lib/api';
import { shellCommand, visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { param } from '../../lib/route';
import {
  announce,
  Badge,
  Button,
  Code,
  type Column,
  Detail,
  Empty,
  Field,
  Form,
  GroupLink,
  IfWritable,
  Loaded,
  Name,
  Select,
  Table,
  TextField,
  TopicLink,
} from '../../ui';
import { countOf, Filter, open, opened } from './list';
import { ClusterPage } from './page';

type List = NonNullable<ResponseOf<typeof acls>>;

const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
const CLUSTER_NAME = 'kafka-cluster';
/** The options of kafka-acls.sh that name a resource. */
const OPTIONS: Record<Acl['resourceType'], string> = {
  topic: '--topic',
  group: '--group',
  cluster: '--cluster',
  transactionalId: '--transactional-id',
  delegationToken: '--delegation-token',
  user: '--user-principal',
};

/** Turns `describeConfigs` into `describe configs`. */
const spaced = (name: string) => name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
const optionsOf = <T extends string>(names: readonly T[]) =>
  Object.fromEntries(names.map((name) => [name, spaced(name)])) as Record<T, string>;
const keyOf = (acl: Acl) => JSON.stringify(Object.values(acl));

function sentenceOf({ permission, principal, host, operation, ...on }: Acl): string {
  const type = spaced(on.resourceType);
  const named = on.name === '*' ? `every ${type}` : `the ${type} ${on.name}`;
  const some = on.patternType === 'prefixed' ? `every ${type} that starts with ${on.name}` : named;
  const what = operation === 'all' ? 'all operations' : `the operation ${spaced(operation)}`;
  const verb = permission === 'allow' ? 'Allows' : 'Denies';
  const resource = on.resourceType === 'cluster' ? 'the cluster' : some;
  const from = host === '*' ? 'any host' : host;
  return visible(`${verb} ${principal} ${what} on ${resource}, from ${from}.`);
}

/** `ottla acls` cannot name each ACL exactly, but Kafka's script can. */
const commandOf = (change: '--add' | '--remove', acl: Acl): string =>
  shellCommand([
    ...['kafka-acls.sh', '--bootstrap-server', info().bootstrapServers, change],
    ...[`--${acl.permission}-principal`, acl.principal, `--${acl.permission}-host`, acl.host],
    ...['--operation', acl.operation, '--resource-pattern-type', acl.patternType],
    ...[OPTIONS[acl.resourceType], ...(acl.resourceType === 'cluster' ? [] : [acl.name])],
  ]);

function Resource({ resourceType, name, patternType }: Acl) {
  const isOne = patternType === 'literal' && name !== '*';
  let shown = <Name text={name} />;
  if (isOne && resourceType === 'topic') shown = <TopicLink topic={name} />;
  if (isOne && resourceType === 'group') shown = <GroupLink group={name} />;
  return (
    <span class="cell">
      <span class="muted">{spaced(resourceType)}</span>
      {shown}
      {patternType === 'prefixed' && <Badge>prefix</Badge>}
    </span>
  );
}

const COLUMNS: Column<Acl>[] = [
  { title: 'Principal', cell: ({ principal }) => <Name text={principal} /> },
  {
    title: 'Operation',
    width: 168,
    cell: ({ permission, operation }) => (
      <span class="cell">
        <Badge tone={permission === 'deny' ? 'warning' : 'neutral'}>{permission}</Badge>
        {spaced(operation)}
      </span>
    ),
  },
  { title: 'Resource', cell: (acl) => <Resource {...acl} /> },
  { title: 'Host', width: 130, isOptional: true, cell: ({ host }) => <Name text={host} /> },
];

export function Acls() {
  const filter = param('filter');
  const read = useRead<List | null>('/cluster/acls', { filter });
  const { data } = read;
  const selected = data?.listed.find((acl) => keyOf(acl) === opened());
  const isNew = opened() === 'new' && !info().isReadOnly;
  const toolbar = data !== null && (
    <>
      <Filter label="Search ACLs" />
      <span class="spacer" />
      <IfWritable>
        <Button icon="plus" onClick={() => open('new')}>
          New ACL
        </Button>
      </IfWritable>
    </>
  );
  const detail = selected ? <AclDetail {...selected} /> : data && isNew && <NewAcl {...data} />;
  return (
    <ClusterPage toolbar={toolbar} detail={detail} footer={data && countOf(data, 'ACL')}>
      <Loaded read={read}>
        {(list) =>
          list === null ? (
            <Empty title="This cluster has no authorizer">
              <p>Every client may do everything. To use ACLs, start all nodes with this setting:</p>
              <Code text={`authorizer.class.name=${AUTHORIZER}`} />
            </Empty>
          ) : (
            <Table
              label="ACLs"
              columns={COLUMNS}
              rows={list.listed}
              keyOf={keyOf}
              selected={opened()}
              onOpen={(acl) => open(keyOf(acl))}
              empty={filter ? 'No ACL matches.' : 'There are no ACLs yet.'}
            />
          )
        }
      </Loaded>
    </ClusterPage>
  );
}

function AclDetail(acl: Acl) {
  const remove = async () => {
    const { deleted } = await post<{ deleted: number }>('/cluster/acls/delete', acl);
    announce(deleted === 0 ? 'The ACL was already deleted.' : 'Deleted the ACL.');
    open();
  };
  const effect =
    `Without this ACL, only the other ACLs decide what ${visible(acl.principal)} may do. ` +
    'This applies immediately, including to connected clients.';
  return (
    <Detail label="ACL" title="ACL" onClose={() => open()}>
      <p class="cluster-sentence">{sentenceOf(acl)}</p>
      <IfWritable>
        <Form
          submit="Delete ACL"
          isDestructive
          effect={effect}
          command={commandOf('--remove', acl)}
          onSubmit={remove}
        />
      </IfWritable>
    </Detail>
  );
}

function NewAcl({ operations }: List) {
  const [acl, setAcl] = useState<Acl>({
    ...{ permission: 'allow', principal: 'User:', host: '*', operation: 'read' },
    ...{ resourceType: 'topic', patternType: 'literal', name: '' },
  });
  const set =
    <Key extends keyof Acl>(key: Key) =>
    (value: Acl[Key]) =>
      setAcl({ ...acl, [key]: value });
  const operationsOn = (type: string) => operations.find((one) => one.type === type)?.names ?? [];
  const setType = (resourceType: Acl['resourceType']) => {
    const name = resourceType === 'cluster' ? CLUSTER_NAME : acl.name.replace(CLUSTER_NAME, '');
    const possible = operationsOn(resourceType);
    const operation = possible.includes(acl.operation) ? acl.operation : (possible[0] ?? 'all');
    setAcl({ ...acl, resourceType, name, operation, patternType: 'literal' });
  };
  const create = async () => {
    await post('/cluster/acls/create', acl);
    announce('Created the ACL.');
    open();
  };
  const choice = <T extends string>(
    label: string,
    value: T,
    all: readonly T[],
    on: (v: T) => void,
  ) => (
    <Field label={label}>
      <Select value={value} options={optionsOf(all)} onChange={on} />
    </Field>
  );
  return (
    <Detail label="New ACL" title="New ACL" onClose={() => open()}>
      <Form
        submit="Create ACL"
        effect={acl.name !== '' && sentenceOf(acl)}
        command={commandOf('--add', acl)}
        onSubmit={create}
        onCancel={() => open()}
      >
        <div class="row">
          <TextField
            label="Principal"
            value={acl.principal}
            onInput={set('principal')}
            isRequired
          />
          <TextField label="Host" value={acl.host} onInput={set('host')} isRequired />
        </div>
        <div class="row">
          {choice('Permission', acl.permission, ['allow', 'deny'], set('permission'))}
          {choice('Operation', acl.operation, operationsOn(acl.resourceType), set('operation'))}
          {choice(
            'Resource',
            acl.resourceType,
            operations.map(({ type }) => type),
            setType,
          )}
        </div>
        {acl.resourceType !== 'cluster' && (
          <div class="row">
            <TextField
              label="Name"
              hint="* means all."
              value={acl.name}
              onInput={set('name')}
              isRequired
            />
            {choice('Pattern', acl.patternType, ['literal', 'prefixed'], set('patternType'))}
          </div>
        )}
      </Form>
    </Detail>
  );
}
