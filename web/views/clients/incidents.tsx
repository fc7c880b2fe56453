/** Shows who was rejected, and what to do about it. */
import type { ComponentChildren } from 'preact';
import { formatNumber, visible } from '../../lib/format';
import {
  Age,
  Badge,
  ClientLink,
  Code,
  GroupLink,
  Name,
  Notice,
  ottlaCommand,
  TopicLink,
} from '../../ui';
import { type ClientList, type Denial, type Rejection, useStableRows } from './data';

const MAX_CARDS = 50;

interface CardProps {
  badge: ComponentChildren;
  count: number;
  lastMs: number;
  children: ComponentChildren;
}

export const Card = ({ badge, count, lastMs, children }: CardProps) => (
  <li class="card client-card">
    <div class="row">
      {badge}
      <span class="spacer" />
      <small>
        {count > 1 && `${formatNumber(count)} times, last `}
        <Age ms={lastMs} />
      </small>
    </div>
    {children}
  </li>
);

function Cards<Item>(props: {
  label: string;
  items: readonly Item[];
  keyOf: (item: Item) => string;
  card: (item: Item) => ComponentChildren;
}) {
  const { rows, newCount, onHold } = useStableRows(props.items, props.keyOf);
  return (
    <>
      <ul
        class="client-cards"
        aria-label={props.label}
        onPointerEnter={() => onHold(true)}
        onPointerLeave={() => onHold(false)}
      >
        {rows.slice(0, MAX_CARDS).map(props.card)}
      </ul>
      {rows.length > MAX_CARDS && (
        <small>{formatNumber(rows.length - MAX_CARDS)} more. Search to find them.</small>
      )}
      {newCount > 0 && <small>{formatNumber(newCount)} new</small>}
    </>
  );
}

const denialKey = (one: Denial): string =>
  JSON.stringify([
    one.principal,
    one.host,
    one.clientId,
    one.operation,
    one.resourceType,
    one.name,
  ]);

export const Denials = ({ denials }: { denials: readonly Denial[] }) => (
  <Cards
    label="Denied operations"
    items={denials}
    keyOf={denialKey}
    card={(denial) => <DenialCard key={denialKey(denial)} denial={denial} />}
  />
);

const spaced = (name: string): string => name.replace(/[A-Z]/g, ' $&').toLowerCase();
const operationName = (name: string): string => name.replace(/^./, (first) => first.toUpperCase());

function DenialCard({ denial }: { denial: Denial }) {
  const { principal, operation, resourceType, name, isAllowedNow, count, lastMs } = denial;
  const badge = isAllowedNow ? <Badge>allowed now</Badge> : <Badge tone="danger">denied</Badge>;
  return (
    <Card badge={badge} count={count} lastMs={lastMs}>
      <p>
        <Name text={principal} /> {isAllowedNow ? 'was' : 'is'} not allowed to{' '}
        <strong>{operationName(operation)}</strong> the {spaced(resourceType)}{' '}
        {resourceType === 'topic' && <TopicLink topic={name} />}
        {resourceType === 'group' && <GroupLink group={name} />}
        {!['topic', 'group', 'cluster'].includes(resourceType) && <Name text={name} />}
      </p>
      <Origin {...denial} />
      {!isAllowedNow && <Remedy denial={denial} />}
    </Card>
  );
}

function Remedy({ denial: { remedy, operation, resourceType } }: { denial: Denial }) {
  const { acl } = remedy;
  const isDenyAcl = acl.permission === 'deny';
  const from = acl.host !== '*' && ` from ${visible(acl.host)}`;
  const pattern = acl.patternType === 'prefixed' ? 'whose name starts with' : 'called';
  return (
    <>
      {isDenyAcl ? (
        <p>
          An ACL denies {operationName(acl.operation)} to <Name text={acl.principal} />
          {from} on {acl.name === '*' ? 'every' : 'the'} {spaced(acl.resourceType)}{' '}
          {acl.name !== '*' && (
            <>
              {pattern} <Name text={acl.name} />
            </>
          )}
          . A deny ACL overrides all allow ACLs. {remedy.args && 'To delete it:'}
        </p>
      ) : (
        <p>No ACL allows this. {remedy.args && 'To add one:'}</p>
      )}
      {remedy.args === null ? (
        <small>No command is offered, because none would cover exactly this name.</small>
      ) : (
        <Code text={ottlaCommand(remedy.args.slice(1))} label="Copy the command" />
      )}
      {!isDenyAcl && resourceType === 'topic' && operation === 'describe' && (
        <small>A consumer will also need READ, and a producer WRITE. Both include DESCRIBE.</small>
      )}
    </>
  );
}

const Origin = (props: { clientId: string; host: string; listener?: string }) => (
  <p class="muted">
    {props.clientId === '' ? (
      'A client without an id'
    ) : (
      <>
        Client <ClientLink clientId={props.clientId} />
      </>
    )}{' '}
    at <span class="mono">{props.host}</span>
    {props.listener && `, on the listener ${props.listener}`}
  </p>
);

const TITLES = {
  login: 'failed login',
  handshake: 'failed TLS handshake',
  closed: 'closed by the broker',
};

const rejectionKey = (one: Rejection): string =>
  JSON.stringify([one.kind, one.listener, one.host, one.clientId, one.user, one.reason, one.fix]);

/** The broker's messages are written for logs. A setting at their start stays as it is. */
const sentence = (text: string): string =>
  `${visible(text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()))}.`;

export const MissingNodes = ({ failures }: Pick<ClientList, 'failures'>) => (
  <>
    {failures.map(({ nodeId, message }) => (
      <Notice key={nodeId} tone="warning">
        <strong>The clients of node {nodeId} are missing.</strong> {sentence(message)}
      </Notice>
    ))}
  </>
);

export const Rejections = ({ rejections }: { rejections: readonly Rejection[] }) => (
  <Cards
    label="Rejected connections"
    items={rejections}
    keyOf={rejectionKey}
    card={(one) => (
      <Card
        key={rejectionKey(one)}
        badge={<Badge tone="danger">{TITLES[one.kind]}</Badge>}
        count={one.count}
        lastMs={one.lastMs}
      >
        <p>
          {one.user !== null && (
            <>
              User <Name text={one.user} />:{' '}
            </>
          )}
          <strong>{sentence(one.reason)}</strong> {one.fix !== null && sentence(one.fix)}
        </p>
        <Origin {...one} />
      </Card>
    )}
  />
);
