/** The inputs of the produce form for the key, the value and the headers. */
import { escapeInvisible } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import { Button, Name, Notice, Select, TextField } from '../../../ui';
import type { Draft, DraftFormat, HeaderDraft } from './draft';
import { SchemaFields } from './schema-fields';
import type { PayloadEditor } from './use-payload-editor';

type TextByFormat = Partial<Record<DraftFormat, string>>;

const FORMAT_TITLES: TextByFormat = { text: 'Text', hex: 'Hex', base64: 'Base64', null: 'Null' };
const PLACEHOLDERS: TextByFormat = { null: 'null', schema: 'its fields as JSON' };
/** How the inputs of the key and the value differ. Without `rows`, an input has one line. */
const PAYLOAD_INPUTS = {
  key: { label: 'Key', rows: undefined, nullTitle: 'Null' },
  value: { label: 'Value', rows: 10, nullTitle: 'Null (tombstone)' },
};

/** Edits the key or the value: its text, its format and, if it has one, its schema. */
export function PayloadFields({ editor }: { editor: PayloadEditor }) {
  const { source, draft, choice, message, sampleProblem, topicSubject } = editor;
  const { label, rows, nullTitle } = PAYLOAD_INPUTS[source];
  const formatTitles: TextByFormat = { ...FORMAT_TITLES, null: nullTitle };
  if (getServerInfo().hasRegistry) formatTitles.schema = 'Schema';

  return (
    <>
      <DraftField
        label={label}
        rows={rows}
        formatTitles={formatTitles}
        draft={draft}
        onChange={editor.updateDraft}
      />
      {choice && (
        <SchemaFields
          source={source}
          choice={choice}
          message={message}
          onChange={editor.chooseSchema}
        />
      )}
      {sampleProblem !== undefined && (
        <Notice tone="warning">
          ottla found no valid sample of the {source}. {escapeInvisible(sampleProblem)}
        </Notice>
      )}
      {topicSubject !== undefined && draft.format === 'text' && (
        <Notice tone="warning">
          The topic has the subject <Name text={topicSubject} />. Its consumers may fail on plain
          text.
        </Notice>
      )}
    </>
  );
}

interface HeaderFieldsProps {
  /** The position of the header in the labels, counting from 1. */
  position: number;
  header: HeaderDraft;
  onChange: (header: HeaderDraft) => void;
  onRemove: () => void;
}

/** Edits the name and the value of one header. */
export function HeaderFields({ position, header, onChange, onRemove }: HeaderFieldsProps) {
  return (
    <div class="draft">
      <TextField
        label={`Header ${position}`}
        placeholder="name"
        value={header.name}
        onInput={(name) => onChange({ ...header, name })}
      />
      <DraftField
        label={`Header value ${position}`}
        formatTitles={FORMAT_TITLES}
        draft={header}
        onChange={(changes) => onChange({ ...header, ...changes })}
      />
      <Button
        kind="quiet"
        icon="close"
        aria-label={`Remove header ${position}`}
        onClick={onRemove}
      />
    </div>
  );
}

interface DraftFieldProps {
  label: string;
  /** Makes the input a text area with this many lines. */
  rows?: number | undefined;
  /** The formats to offer. */
  formatTitles: TextByFormat;
  draft: Draft;
  onChange: (changes: Partial<Draft>) => void;
}

/** An input with a list of formats. Typing into a null draft turns it into text. */
function DraftField({ label, rows, formatTitles, draft, onChange }: DraftFieldProps) {
  const isNull = draft.format === 'null';
  return (
    <div class="draft">
      <TextField
        label={label}
        rows={rows}
        placeholder={PLACEHOLDERS[draft.format] ?? ''}
        value={isNull ? '' : draft.text}
        onInput={(text) => onChange(isNull ? { format: 'text', text } : { text })}
      />
      <Select
        label={`Format of the ${label.toLowerCase()}`}
        value={draft.format}
        options={formatTitles}
        onChange={(format) => onChange({ format })}
      />
    </div>
  );
}
