/** The cards of the Clients view for operations that the ACLs denied, and how to allow them. */
import type { Acl } from '../../../src/tools/admin/acls';
import { capitalize, escapeInvisible } from '../../lib/format';
import { Badge, buildOttlaCommand, Code, GroupLink, Name, TopicLink } from '../../ui';
import { coversAllNames, formatAclTerm, WILDCARD } from '../cluster/acls/acl-text';
import { IncidentCard, IncidentList, IncidentOrigin } from './incident-cards';
import type { Denial } from './types';

/** Lists denied operations. Those that are still denied come with the command that allows them. */
export function DenialList({ denials }: { denials: readonly Denial[] }) {
  return (
    <IncidentList
      label="Denied operations"
      incidents={denials}
      getKey={getDenialKey}
      renderCard={(denial) => <DenialCard denial={denial} />}
    />
  );
}

function getDenialKey(denial: Denial): string {
  const { principal, host, clientId, operation, resourceType, name } = denial;
  return JSON.stringify([principal, host, clientId, operation, resourceType, name]);
}

function DenialCard({ denial }: { denial: Denial }) {
  const { principal, operation, resourceType, isAllowedNow, count, lastMs } = denial;
  const badge = isAllowedNow ? <Badge>allowed now</Badge> : <Badge tone="danger">denied</Badge>;

  return (
    <IncidentCard badge={badge} count={count} lastMs={lastMs}>
      <p>
        <Name text={principal} /> {isAllowedNow ? 'was' : 'is'} not allowed to{' '}
        <strong>{capitalize(operation)}</strong> the {formatAclTerm(resourceType)}{' '}
        <ResourceName denial={denial} />
      </p>
      <IncidentOrigin clientId={denial.clientId} host={denial.host} />
      {!isAllowedNow && <Remedy denial={denial} />}
    </IncidentCard>
  );
}

function ResourceName({ denial }: { denial: Denial }) {
  switch (denial.resourceType) {
    case 'topic':
      return <TopicLink topic={denial.name} />;
    case 'group':
      return <GroupLink group={denial.name} />;
    case 'cluster':
      // There is only one cluster, so its name would add nothing.
      return null;
    default:
      return <Name text={denial.name} />;
  }
}

/** Explains the cause: either a deny ACL has to be deleted, or an allow ACL has to be added. */
function Remedy({ denial }: { denial: Denial }) {
  const { acl, args: commandLine } = denial.remedy;
  const hasCommand = commandLine !== null;

  if (acl.permission === 'deny') {
    return (
      <>
        <p>
          An ACL denies {capitalize(acl.operation)} to <Name text={acl.principal} />
          {acl.host !== WILDCARD && ` from ${escapeInvisible(acl.host)}`} on{' '}
          <ResourcePattern acl={acl} />. A deny ACL overrides all allow ACLs.{' '}
          {hasCommand && 'To delete it:'}
        </p>
        <RemedyCommand commandLine={commandLine} />
      </>
    );
  }

  // Clients describe a topic first, so this denial does not reveal whether they read or write.
  const isDescribeTopic = denial.resourceType === 'topic' && denial.operation === 'describe';
  return (
    <>
      <p>No ACL allows this. {hasCommand && 'To add one:'}</p>
      <RemedyCommand commandLine={commandLine} />
      {isDescribeTopic && (
        <small>A consumer will also need READ, and a producer WRITE. Both include DESCRIBE.</small>
      )}
    </>
  );
}

/** Names the resources that an ACL covers, for example "the topic called orders". */
function ResourcePattern({ acl }: { acl: Acl }) {
  const resourceType = formatAclTerm(acl.resourceType);
  if (coversAllNames(acl)) return <>every {resourceType}</>;

  if (acl.patternType === 'prefixed') {
    return (
      <>
        the {resourceType} whose name starts with <Name text={acl.name} />
      </>
    );
  }
  return (
    <>
      the {resourceType} called <Name text={acl.name} />
    </>
  );
}

interface RemedyCommandProps {
  /** The words of the command, starting with `ottla`. Null if no command fits the resource. */
  commandLine: readonly string[] | null;
}

function RemedyCommand({ commandLine }: RemedyCommandProps) {
  if (commandLine === null) {
    return <small>No command is offered, because none would cover exactly this name.</small>;
  }
  // `buildOttlaCommand` adds the name of the program itself.
  const args = commandLine.slice(1);
  return <Code text={buildOttlaCommand(args)} label="Copy the command" />;
}
