/** The pane of the Cluster view's ACLs tab in which a user creates an ACL. */
import { useState } from 'preact/hooks';
import { invariant } from '../../../../src/base/invariant';
import type { Acl } from '../../../../src/tools/admin/acls';
import { post } from '../../../lib/api';
import { announce, Detail, Field, Form, Select, TextField } from '../../../ui';
import { closeDetail } from '../list';
import { buildAclCommand, describeAcl, formatAclTerm, WILDCARD } from './acl-text';

type ResourceType = Acl['resourceType'];
type Operation = Acl['operation'];

/** Kafka requires this resource name in every ACL for the cluster itself. */
const CLUSTER_RESOURCE_NAME = 'kafka-cluster';

const INITIAL_ACL: Acl = {
  permission: 'allow',
  principal: 'User:',
  host: WILDCARD,
  operation: 'read',
  resourceType: 'topic',
  patternType: 'literal',
  name: '',
};

interface NewAclPaneProps {
  /** Each type of resource, with the names of the operations that exist for it. */
  resourceOperations: readonly { type: ResourceType; names: readonly Operation[] }[];
}

/** Shows the form for a new ACL, and describes the ACL in a sentence while the user types. */
export function NewAclPane({ resourceOperations }: NewAclPaneProps) {
  const [acl, setAcl] = useState(INITIAL_ACL);
  const updateAcl = (changes: Partial<Acl>) => setAcl({ ...acl, ...changes });

  const resourceTypes = resourceOperations.map(({ type }) => type);
  const listOperations = (resourceType: ResourceType) => {
    const resource = resourceOperations.find(({ type }) => type === resourceType);
    invariant(resource !== undefined, 'the server lists every type of resource');
    return resource.names;
  };

  return (
    <Detail label="New ACL" title="New ACL" onClose={closeDetail}>
      <Form
        submitLabel="Create ACL"
        effect={acl.name !== '' && describeAcl(acl)}
        command={buildAclCommand('--add', acl)}
        onSubmit={() => createAcl(acl)}
        onCancel={closeDetail}
      >
        <PrincipalFields acl={acl} onChange={updateAcl} />
        <div class="row">
          <TermField
            label="Permission"
            value={acl.permission}
            terms={['allow', 'deny']}
            onChange={(permission) => updateAcl({ permission })}
          />
          <TermField
            label="Operation"
            value={acl.operation}
            terms={listOperations(acl.resourceType)}
            onChange={(operation) => updateAcl({ operation })}
          />
          <TermField
            label="Resource"
            value={acl.resourceType}
            terms={resourceTypes}
            onChange={(type) => setAcl(changeResourceType(acl, type, listOperations(type)))}
          />
        </div>
        {acl.resourceType !== 'cluster' && <PatternFields acl={acl} onChange={updateAcl} />}
      </Form>
    </Detail>
  );
}

/**
 * Returns the ACL for another type of resource, with a name and an operation that fit the type.
 * The pattern returns to `literal`, which suits every type, including the cluster.
 */
function changeResourceType(
  acl: Acl,
  resourceType: ResourceType,
  validOperations: readonly Operation[],
): Acl {
  // The form fills in the cluster's name itself, so that name does not carry over to other types.
  const enteredName = acl.resourceType === 'cluster' ? '' : acl.name;
  const name = resourceType === 'cluster' ? CLUSTER_RESOURCE_NAME : enteredName;

  const [defaultOperation] = validOperations;
  invariant(defaultOperation !== undefined, 'every type of resource has an operation');
  const operation = validOperations.includes(acl.operation) ? acl.operation : defaultOperation;
  return { ...acl, resourceType, name, operation, patternType: 'literal' };
}

async function createAcl(acl: Acl): Promise<void> {
  await post('/cluster/acls/create', acl);
  announce('Created the ACL.');
  closeDetail();
}

interface AclFieldsProps {
  acl: Acl;
  /** Receives only the fields that the user has changed. */
  onChange: (changes: Partial<Acl>) => void;
}

function PrincipalFields({ acl, onChange }: AclFieldsProps) {
  return (
    <div class="row">
      <TextField
        label="Principal"
        value={acl.principal}
        onInput={(principal) => onChange({ principal })}
        isRequired
      />
      <TextField label="Host" value={acl.host} onInput={(host) => onChange({ host })} isRequired />
    </div>
  );
}

function PatternFields({ acl, onChange }: AclFieldsProps) {
  return (
    <div class="row">
      <TextField
        label="Name"
        hint="* means all."
        value={acl.name}
        onInput={(name) => onChange({ name })}
        isRequired
      />
      <TermField
        label="Pattern"
        value={acl.patternType}
        terms={['literal', 'prefixed']}
        onChange={(patternType) => onChange({ patternType })}
      />
    </div>
  );
}

interface TermFieldProps<Term extends string> {
  label: string;
  value: Term;
  /** The choices in camel case. The drop-down list displays them as separate words. */
  terms: readonly Term[];
  onChange: (term: Term) => void;
}

function TermField<Term extends string>({ label, value, terms, onChange }: TermFieldProps<Term>) {
  const entries = terms.map((term) => [term, formatAclTerm(term)]);
  const options: Record<Term, string> = Object.fromEntries(entries);
  return (
    <Field label={label}>
      <Select value={value} options={options} onChange={onChange} />
    </Field>
  );
}
