/** The form that asks the registry whether a subject would accept a schema. It only checks. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { reasonsIn } from '../../../src/base/incompatibility-reasons';
import type { checkSchema } from '../../../src/tools/console/schemas';
import { post, type ResponseOf } from '../../lib/api';
import { visible } from '../../lib/format';
import { TYPE_TITLES, typeOf, type Version } from '../../lib/registry';
import { Button, Form, Notice, Select, TextField } from '../../ui';
import { linesOf } from './text';

const MAX_REASONS = 100;
const MAX_REASON_LENGTH = 2000;

const MEANINGS: Readonly<Record<string, string>> = {
  BACKWARD: 'The new schema must read records of the latest version.',
  BACKWARD_TRANSITIVE: 'The new schema must read records of all versions.',
  FORWARD: 'The latest version must read records of the new schema.',
  FORWARD_TRANSITIVE: 'All versions must read records of the new schema.',
  FULL: "The new schema and the latest version must read each other's records.",
  FULL_TRANSITIVE: "The new schema and each version must read each other's records.",
  NONE: 'This subject accepts any valid schema.',
};

/** The form starts with the text and the references of `like`. */
export function Check({ like, level = '' }: { like: Version; level: string | undefined }) {
  const [draft, setDraft] = useState(() => ({
    schema: linesOf(like.schema).join('\n'),
    schemaType: typeOf(like),
    references: (like.references ?? []).map((next) => ({ ...next, version: `${next.version}` })),
  }));
  const [result, setResult] = useState<{ of: typeof draft } & ResponseOf<typeof checkSchema>>();
  const submit = async () => {
    const references = draft.references.map((next) => ({ ...next, version: Number(next.version) }));
    const body = { ...draft, references, subject: like.subject };
    setResult({
      ...(await post<ResponseOf<typeof checkSchema>>('/schemas/check', body)),
      of: draft,
    });
  };
  const setReferences = (references: typeof draft.references) => setDraft({ ...draft, references });
  const { references } = draft;
  return (
    <div class="stack">
      <Form submit="Check" onSubmit={submit}>
        <TextField
          label="New schema"
          rows={14}
          isRequired
          hint={`${MEANINGS[level] ?? ''} The check does not register the schema.`}
          value={draft.schema}
          onInput={(schema) => setDraft({ ...draft, schema })}
        />
        {references.map((reference, at) => {
          const field = (label: string, name: keyof typeof reference) => ({
            label,
            isRequired: true,
            value: reference[name],
            onInput: (text: string) =>
              setReferences(references.with(at, { ...reference, [name]: text })),
          });
          return (
            <div key={at} class="schema-reference">
              <TextField {...field(`Reference ${at + 1}`, 'name')} />
              <TextField {...field('Its subject', 'subject')} />
              <TextField {...field('Its version', 'version')} min={1} />
              <Button
                kind="quiet"
                icon="close"
                aria-label={`Remove reference ${at + 1}`}
                onClick={() => setReferences(references.toSpliced(at, 1))}
              />
            </div>
          );
        })}
        <div class="row">
          <Select
            label="Format"
            value={draft.schemaType}
            options={TYPE_TITLES}
            onChange={(schemaType) => setDraft({ ...draft, schemaType })}
          />
          <Button
            icon="plus"
            onClick={() => setReferences([...references, { name: '', subject: '', version: '1' }])}
          >
            Add reference
          </Button>
        </div>
      </Form>
      <div role="status">{result?.of === draft && <Verdict {...result} />}</div>
    </div>
  );
}

function Verdict({ is_compatible: isCompatible, messages = [] }: ResponseOf<typeof checkSchema>) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void box.current?.scrollIntoView({ block: 'nearest' }), []);
  const reasons = reasonsIn(messages);
  return (
    <div ref={box} class="schema-verdict">
      {isCompatible ? (
        <Notice tone="accent">
          <strong>Compatible.</strong> The subject would accept this schema as its next version.
        </Notice>
      ) : (
        <Notice tone="warning">
          <strong>Not compatible.</strong>
          <ul>
            {reasons.slice(0, MAX_REASONS).map((reason, at) => (
              <li key={at}>{visible(reason.slice(0, MAX_REASON_LENGTH))}</li>
            ))}
            {reasons.length > MAX_REASONS && <li>and {reasons.length - MAX_REASONS} more</li>}
          </ul>
        </Notice>
      )}
    </div>
  );
}
