/**
 * The "Check a new schema" tab of a subject. It asks the registry whether the subject would accept
 * a schema as its next version, and registers nothing.
 */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { reasonsIn } from '../../../src/base/incompatibility-reasons';
import type { schemaCheck } from '../../../src/tools/console/schemas';
import type { SchemaType } from '../../../src/tools/schemas/formats/format';
import { post, type ResponseOf } from '../../lib/api';
import { escapeInvisible, formatNumber } from '../../lib/format';
import { getSchemaType, SCHEMA_TYPE_TITLES, type Version } from '../../lib/registry';
import { Button, Form, Notice, Select, TextField } from '../../ui';
import { formatSchemaLines } from './text';

// A large schema can cause very many and very long reasons, so the verdict cuts off the rest.
const MAX_REASONS = 100;
const MAX_REASON_LENGTH = 2000;

/** Another vendor's registry can report a level that is not listed here. */
const LEVEL_DESCRIPTIONS: Readonly<Record<string, string | undefined>> = {
  BACKWARD: 'The new schema must read records of the latest version.',
  BACKWARD_TRANSITIVE: 'The new schema must read records of all versions.',
  FORWARD: 'The latest version must read records of the new schema.',
  FORWARD_TRANSITIVE: 'All versions must read records of the new schema.',
  FULL: "The new schema and the latest version must read each other's records.",
  FULL_TRANSITIVE: "The new schema and each version must read each other's records.",
  NONE: 'This subject accepts any valid schema.',
};

type CheckResponse = ResponseOf<typeof schemaCheck>;

/** A reference to another schema, as the user typed it. */
interface ReferenceDraft {
  readonly name: string;
  readonly subject: string;
  readonly version: string;
}

interface SchemaDraft {
  readonly schema: string;
  readonly schemaType: SchemaType;
  readonly references: readonly ReferenceDraft[];
}

/** A response with the draft that it judges, so that any edit hides the verdict. */
interface CompletedCheck {
  readonly draft: SchemaDraft;
  readonly response: CheckResponse;
}

const NEW_REFERENCE: ReferenceDraft = { name: '', subject: '', version: '1' };

interface CompatibilityCheckProps {
  /** The form starts with the text, format and references of this version. */
  baseVersion: Version;
  /** The subject's compatibility level, such as `BACKWARD`, if it is known. */
  level: string | undefined;
}

/** An editor for a schema and its references, followed by the registry's verdict. */
export function CompatibilityCheck({ baseVersion, level }: CompatibilityCheckProps) {
  const [draft, setDraft] = useState(() => createDraft(baseVersion));
  const [lastCheck, setLastCheck] = useState<CompletedCheck>();

  const setReferences = (references: readonly ReferenceDraft[]) =>
    setDraft({ ...draft, references });
  const checkDraft = async () => {
    const response = await requestCheck(baseVersion.subject, draft);
    setLastCheck({ draft, response });
  };

  return (
    <div class="stack">
      <Form submitLabel="Check" onSubmit={checkDraft}>
        <TextField
          label="New schema"
          rows={14}
          isRequired
          hint={describeCheck(level)}
          value={draft.schema}
          onInput={(schema) => setDraft({ ...draft, schema })}
        />
        {draft.references.map((reference, index) => (
          <ReferenceFields
            key={index}
            position={index + 1}
            reference={reference}
            onChange={(newReference) => setReferences(draft.references.with(index, newReference))}
            onRemove={() => setReferences(draft.references.toSpliced(index, 1))}
          />
        ))}
        <div class="row">
          <Select
            label="Format"
            value={draft.schemaType}
            options={SCHEMA_TYPE_TITLES}
            onChange={(schemaType) => setDraft({ ...draft, schemaType })}
          />
          <Button icon="plus" onClick={() => setReferences([...draft.references, NEW_REFERENCE])}>
            Add reference
          </Button>
        </div>
      </Form>
      <div role="status">
        {lastCheck?.draft === draft && <Verdict response={lastCheck.response} />}
      </div>
    </div>
  );
}

function describeCheck(level: string | undefined): string {
  const note = 'The check does not register the schema.';
  const rule = level === undefined ? undefined : LEVEL_DESCRIPTIONS[level];
  return rule === undefined ? note : `${rule} ${note}`;
}

function createDraft(version: Version): SchemaDraft {
  const { schema, references = [] } = version;
  return {
    schema: formatSchemaLines(schema).join('\n'),
    schemaType: getSchemaType(version),
    references: references.map((reference) => ({
      ...reference,
      version: String(reference.version),
    })),
  };
}

function requestCheck(subject: string, draft: SchemaDraft): Promise<CheckResponse> {
  const references = draft.references.map((reference) => ({
    ...reference,
    version: Number(reference.version),
  }));
  return post('/schemas/check', { ...draft, references, subject });
}

interface ReferenceFieldsProps {
  /** The place in the list of references, counted from 1. */
  position: number;
  reference: ReferenceDraft;
  onChange: (reference: ReferenceDraft) => void;
  onRemove: () => void;
}

function ReferenceFields({ position, reference, onChange, onRemove }: ReferenceFieldsProps) {
  const bindField = (field: keyof ReferenceDraft) => ({
    value: reference[field],
    onInput: (text: string) => onChange({ ...reference, [field]: text }),
  });
  return (
    <div class="schema-reference">
      <TextField label={`Reference ${position}`} isRequired {...bindField('name')} />
      <TextField label="Its subject" isRequired {...bindField('subject')} />
      <TextField label="Its version" isRequired min={1} {...bindField('version')} />
      <Button
        kind="quiet"
        icon="close"
        aria-label={`Remove reference ${position}`}
        onClick={onRemove}
      />
    </div>
  );
}

function Verdict({ response }: { response: CheckResponse }) {
  const boxRef = useRef<HTMLDivElement>(null);
  // The verdict appears below a tall form, possibly out of sight.
  useLayoutEffect(() => {
    boxRef.current?.scrollIntoView({ block: 'nearest' });
  }, []);

  return (
    <div ref={boxRef} class="schema-verdict">
      {response.is_compatible ? (
        <Notice tone="accent">
          <strong>Compatible.</strong> The subject would accept this schema as its next version.
        </Notice>
      ) : (
        <Incompatibilities reasons={reasonsIn(response.messages ?? [])} />
      )}
    </div>
  );
}

function Incompatibilities({ reasons }: { reasons: readonly string[] }) {
  const omittedCount = reasons.length - MAX_REASONS;
  return (
    <Notice tone="warning">
      <strong>Not compatible.</strong>
      <ul>
        {reasons.slice(0, MAX_REASONS).map((reason, index) => (
          <li key={index}>{escapeInvisible(reason.slice(0, MAX_REASON_LENGTH))}</li>
        ))}
        {omittedCount > 0 && <li>and {formatNumber(omittedCount)} more</li>}
      </ul>
    </Notice>
  );
}
