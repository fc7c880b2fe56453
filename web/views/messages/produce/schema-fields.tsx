/** The fields of the produce form that choose a subject, a version and a Protobuf message. */
import { escapeInvisible } from '../../../lib/format';
import { useRegistry } from '../../../lib/registry';
import { ComboBox, Field, Select } from '../../../ui';
import type { KeyOrValue } from '../types';
import type { MessageSelection, SchemaChoice } from './schema-choice';

const MAX_SUGGESTIONS = 50;
const LATEST = 'latest';

interface SchemaFieldsProps {
  /** The part of the record that the schema encodes. */
  source: KeyOrValue;
  choice: SchemaChoice;
  /** The Protobuf message that `choice` refers to, and its alternatives. */
  message: MessageSelection;
  onChange: (choice: SchemaChoice) => void;
}

interface RegistryFieldProps extends SchemaFieldsProps {
  /** All subjects of the registry. */
  subjects: readonly string[];
}

/** Edits a choice of schema. Changing the subject resets the version and the message. */
export function SchemaFields(props: SchemaFieldsProps) {
  const { data: subjects = [] } = useRegistry('subjects');
  return (
    <div class="row schema-fields">
      <SubjectField {...props} subjects={subjects} />
      <VersionField {...props} subjects={subjects} />
      <MessageField {...props} />
    </div>
  );
}

function SubjectField({ source, choice, subjects, onChange }: RegistryFieldProps) {
  const { subject } = choice;
  const suggestions = subjects.filter((name) => name.includes(subject) && name !== subject);
  return (
    <Field label={`Subject of the ${source}`}>
      <ComboBox
        required
        value={subject}
        suggestions={suggestions.slice(0, MAX_SUGGESTIONS)}
        onInput={(text) => onChange({ subject: text })}
      />
    </Field>
  );
}

function VersionField({ source, choice, message, subjects, onChange }: RegistryFieldProps) {
  const { subject } = choice;
  const subjectExists = subjects.includes(subject);
  const { data: versions = [] } = useRegistry('versions', subjectExists && { subject });

  const options = Object.fromEntries(versions.map((version) => [version, String(version)]));
  // A copied record can use a deleted version, which the registry does not list.
  if (choice.version !== undefined) options[choice.version] = choice.version;
  options[LATEST] = 'Latest';

  const selectVersion = (option: string) => {
    const version = option === LATEST ? undefined : option;
    // Keep the message by its name, because its indexes can differ between versions.
    onChange({ subject, version, messageName: message.name });
  };

  return (
    <Field label="Version">
      <Select<string>
        label={`Version of the ${source}'s schema`}
        value={choice.version ?? LATEST}
        options={options}
        onChange={selectVersion}
      />
    </Field>
  );
}

function MessageField({ source, choice, message, onChange }: SchemaFieldsProps) {
  const { subject, version } = choice;
  const { availableNames } = message;
  // If the message of a copied record is not in the schema, the user must choose one.
  const defaultName = message.isUnresolved ? undefined : availableNames[0];
  const selectedName = message.name ?? defaultName;
  const hasAlternatives = availableNames.some((name) => name !== selectedName);
  if (!hasAlternatives) return null;

  return (
    <Field label="Message">
      <Select<string>
        label={`Message of the ${source}`}
        value={selectedName ?? ''}
        options={Object.fromEntries(availableNames.map((name) => [name, escapeInvisible(name)]))}
        onChange={(messageName) => onChange({ subject, version, messageName })}
      />
    </Field>
  );
}
