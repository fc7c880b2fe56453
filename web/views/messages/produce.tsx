/** The form that writes one record. */
import { useState } from 'preact/hooks';
import { compactJson } from '../../../src/base/json-tokens';
import type { produce } from '../../../src/tools/console/messages';
import type { encodeJson, sampleJson } from '../../../src/tools/console/schemas';
import { post, RequestError, type ResponseOf } from '../../lib/api';
import { shellCommand, visible } from '../../lib/format';
import { type Read, useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { useRegistry } from '../../lib/registry';
import { param, setParams } from '../../lib/route';
import {
  announce,
  Button,
  Checkbox,
  Detail,
  Field,
  Form,
  Loaded,
  Name,
  Notice,
  ottlaCommand,
  Select,
  TextField,
} from '../../ui';
import { linesOf } from '../schemas/text';
import { fromBase64, fromHex, toBase64, toHex, toText } from './bytes';
import type { Part, RecordDetail } from './content';
import { useRecord } from './record';
import { type Choice, choiceOf, SchemaFields, schemaHeader, useChoice } from './schema';
import { TopicInput } from './topic-input';

interface Draft {
  readonly format: 'text' | 'hex' | 'base64' | 'null' | 'schema';
  readonly text: string;
  /** For the format `schema`. By default, it is the subject that has the name of the topic. */
  readonly choice?: Choice;
  /** The choice applies only to this topic. */
  readonly choiceTopic?: string | undefined;
  /** The bytes of the record that this copies, in base64, until the user changes anything. */
  readonly original?: string | undefined;
}

const FORMATS = { text: 'Text', hex: 'Hex', base64: 'Base64', null: 'Null' };
const BLANK: Draft = { format: 'text', text: '' };
const MAX_HEX_BYTES = 1024;

export const closePane = (): void => setParams({ pane: undefined });

/** The topic of a form, and whether to create it. */
export function useTarget(initial: string) {
  const [topic, setTopic] = useState(initial);
  const [createsTopic, setCreates] = useState(false);
  return {
    topic,
    send: (lines: readonly string[], keepsPartitions: boolean) =>
      post<ResponseOf<typeof produce>>('/messages/produce', {
        topic,
        lines,
        keepsPartitions,
        createsTopic,
      }),
    field: (
      <Field label="Topic">
        <TopicInput value={topic} onInput={setTopic} />
      </Field>
    ),
    checkbox: (
      <Checkbox
        label="Create the topic if it does not exist"
        value={createsTopic}
        onChange={setCreates}
      />
    ),
  };
}

/** With a record in the URL, the form starts as a copy of it. */
export function ProducePane(props: { topic: string | undefined }) {
  const id = param('record');
  const { topic, partition, read } = useRecord(id);
  return (
    <Detail label="Produce" title="Produce a record" onClose={closePane}>
      {id === undefined ? (
        <ProduceForm topic={props.topic ?? ''} partition={param('partition') ?? ''} />
      ) : (
        <Loaded read={read}>
          {({ detail }) => <ProduceForm topic={topic} partition={partition} like={detail} />}
        </Loaded>
      )}
    </Detail>
  );
}

/** Use text only if the input would preserve it: inputs normalize line endings. */
function draftOf(part: Part, changed: RegExp): Draft {
  if (part === null) return { format: 'null', text: '' };
  const bytes = fromBase64(part.base64);
  const text = toText(bytes);
  if (part.isText && !changed.test(text)) return { format: 'text', text };
  return bytes.length > MAX_HEX_BYTES
    ? { format: 'base64', text: part.base64 }
    : { format: 'hex', text: toHex(bytes) };
}

const needsEncoding = ({ format, original }: Draft): boolean =>
  format === 'schema' && original === undefined;

const layoutOf = (source: 'key' | 'value', json: string): string =>
  source === 'key' ? json : linesOf(json).join('\n');

function copyOf(like: RecordDetail, source: 'key' | 'value'): Draft {
  const choice = choiceOf(like, source);
  if (choice === undefined) return draftOf(like[source], source === 'key' ? /[\r\n]/ : /\r/);
  const { decoded = '', base64: original } = like[source] ?? {};
  return { format: 'schema', text: layoutOf(source, decoded), choice, original };
}

/**
 * The key or the value of the form. Until the user sets them, its format follows the topic, and its
 * text is a sample of the schema.
 */
function usePart(
  source: 'key' | 'value',
  topic: string,
  subjects: Read<string[]>,
  like: RecordDetail | undefined,
) {
  const [edits, setEdits] = useState<Partial<Draft>>(() => (like ? copyOf(like, source) : {}));
  const ownSubject = `${topic}-${source}`;
  const hasSubject = subjects.data?.includes(ownSubject) === true;
  const plainFormat = source === 'key' && edits.text === undefined ? 'null' : 'text';
  const format = edits.format ?? (hasSubject ? 'schema' : plainFormat);
  // A version or a message of the topic's own subject means nothing in another topic.
  const kept = (edits.choiceTopic ?? topic) === topic ? edits.choice : undefined;
  const choice = format === 'schema' ? (kept ?? { subject: ownSubject }) : undefined;
  const chosen = useChoice(choice);
  const needsSample =
    edits.text === undefined && choice !== undefined && subjects.data?.includes(choice.subject);
  const sample = useRead<ResponseOf<typeof sampleJson>>(
    needsSample ? '/schemas/sample' : undefined,
    { subject: choice?.subject, version: choice?.version, message: chosen.message },
    0,
  );
  const draft = { ...edits, format, text: edits.text ?? layoutOf(source, sample.data?.json ?? '') };
  const change = (next: Partial<Draft>) => setEdits({ ...edits, ...next, original: undefined });
  const problem = sample.error?.message ?? sample.data?.problem;
  const isLoading = (read: Read<unknown>) => read.data === undefined && read.error === undefined;
  // An early click must not write plain text to a topic that has a subject.
  const isWaiting =
    (edits.format === undefined && info().hasRegistry && isLoading(subjects)) ||
    (needsSample === true && isLoading(sample));
  const flag = source === 'key' ? '--key-' : '--';
  const flags = [
    `${flag}subject`,
    [choice?.subject, choice?.version].filter(Boolean).join(':'),
    ...(chosen.message === undefined ? [] : [`${flag}message`, chosen.message]),
  ];
  async function encoded(): Promise<Draft> {
    if (!needsEncoding(draft)) return draft;
    const { message, isUnclear } = chosen.isUnclear ? await chosen.load() : chosen;
    if (isUnclear) throw new Error(`Choose the message of the ${source}.`);
    const body = { ...choice, message, json: draft.text };
    const { base64 } = await post<ResponseOf<typeof encodeJson>>('/schemas/encode', body).catch(
      (cause: Error) => {
        throw new Error(`The ${source} cannot be encoded. ${cause.message}`, { cause });
      },
    );
    return { format: 'base64', text: base64 };
  }
  const fields = (
    <>
      <DraftField
        label={source === 'key' ? 'Key' : 'Value'}
        draft={draft}
        onChange={change}
        hasSchemas={info().hasRegistry}
        {...(source === 'value' && { rows: 10, nullText: 'Null (tombstone)' })}
      />
      {choice && (
        <SchemaFields
          source={source}
          choice={choice}
          chosen={chosen}
          onChange={(next) =>
            change({
              choice: next,
              choiceTopic: !like && next.subject === ownSubject ? topic : undefined,
            })
          }
        />
      )}
      {problem !== undefined && (
        <Notice tone="warning">
          ottla found no valid sample of the {source}. {visible(problem)}
        </Notice>
      )}
      {hasSubject && format === 'text' && (
        <Notice tone="warning">
          The topic has the subject <Name text={ownSubject} />. Its consumers may fail on plain
          text.
        </Notice>
      )}
    </>
  );
  return { source, draft, flags, encoded, fields, isWaiting, isUnclear: chosen.isUnclear };
}

function base64Of(name: string, { format, text, original }: Draft): string | null {
  if (format === 'null') return null;
  if (original !== undefined) return original;
  if (format === 'text') return toBase64(new TextEncoder().encode(text));
  try {
    return toBase64(format === 'hex' ? fromHex(text) : fromBase64(text));
  } catch (cause) {
    throw new Error(`The ${name} is not valid ${format}.`, { cause });
  }
}

function ProduceForm(props: { topic: string; partition: string; like?: RecordDetail | undefined }) {
  const { like } = props;
  const target = useTarget(props.topic);
  const [typedPartition, setPartition] = useState<string>();
  // The number of a partition means nothing in another topic. There, partition by key.
  const partition = typedPartition ?? (target.topic === props.topic ? props.partition : '');
  const subjects = useRegistry('subjects');
  const keyPart = usePart('key', target.topic, subjects, like);
  const valuePart = usePart('value', target.topic, subjects, like);
  const encodedParts = [keyPart, valuePart].filter(({ draft }) => needsEncoding(draft));
  const [headers, setHeaders] = useState(() =>
    (like?.headers ?? []).map((one) => ({ name: one.key, ...draftOf(one.value, /[\r\n]/) })),
  );
  /** A line of an export. Throws if a field is not valid. */
  const line = (key: Draft, value: Draft): string => {
    // What the form encodes starts with the id of its schema. A header would overrule that.
    const sent = headers.filter(({ name }) =>
      encodedParts.every(({ source }) => name !== schemaHeader(source)),
    );
    const drafts = [key, value, ...sent];
    const isPlain = drafts.every(
      (draft) => draft.format === 'text' || draft.format === 'null' || needsEncoding(draft),
    );
    if (!isPlain && drafts.some(needsEncoding))
      throw new Error('One line cannot mix schema fields and raw bytes.');
    const textOf = (name: string, draft: Draft) =>
      isPlain && draft.format === 'text' ? draft.text : base64Of(name, draft);
    const jsonOf = (name: string, draft: Draft) =>
      needsEncoding(draft) ? compactJson(draft.text) : JSON.stringify(textOf(name, draft));
    const parts = `"key":${jsonOf('key', key)},"value":${jsonOf('value', value)}`;
    const rest = JSON.stringify({
      partition: partition === '' ? undefined : Number(partition),
      headers: sent.length === 0 ? undefined : sent.map((one) => [one.name, textOf('header', one)]),
      encoding: isPlain ? undefined : 'base64',
    });
    return rest === '{}' ? `{${parts}}` : `{${parts},${rest.slice(1)}`;
  };
  const command = (): string | undefined => {
    // Without its flag, the command would write the first message of the schema.
    if (encodedParts.some(({ isUnclear }) => isUnclear)) return undefined;
    const args = [
      'produce',
      target.topic,
      '--input',
      'json',
      ...(partition ? ['-p', partition] : []),
      ...encodedParts.flatMap(({ flags }) => flags),
    ];
    try {
      const input = line(keyPart.draft, valuePart.draft);
      return `${shellCommand(['printf', '%s', input])} | ${ottlaCommand(args)}`;
    } catch {
      // The form says what is wrong when the user submits it.
      return undefined;
    }
  };
  const submit = async () => {
    const lines = [line(await keyPart.encoded(), await valuePart.encoded())];
    const { written, invalid, failure } = await target.send(lines, true);
    if (failure) throw new RequestError(failure.error, 200, failure.kafkaError);
    if (invalid) throw new Error(`The record was not written: ${invalid.why}.`);
    const [place] = written;
    const where = `${target.topic}, partition ${place?.partition}`;
    announce(`Wrote offset ${place?.firstOffset} of ${where}.`);
  };
  return (
    <Form
      submit="Produce"
      isDisabled={keyPart.isWaiting || valuePart.isWaiting}
      onSubmit={submit}
      onCancel={closePane}
      command={command()}
    >
      <div class="row">
        {target.field}
        <TextField
          label="Partition"
          min={0}
          placeholder={keyPart.draft.format === 'null' ? '0, without a key' : 'chosen by the key'}
          value={partition}
          onInput={setPartition}
        />
      </div>
      {subjects.data === undefined && subjects.error && (
        <Notice tone="warning">
          The topic may have a schema, but the registry cannot be read. {subjects.error.message}
        </Notice>
      )}
      {keyPart.fields}
      {valuePart.fields}
      {headers.map((header, at) => (
        <div key={at} class="draft">
          <TextField
            label={`Header ${at + 1}`}
            placeholder="name"
            value={header.name}
            onInput={(name) => setHeaders(headers.with(at, { ...header, name }))}
          />
          <DraftField
            label={`Header value ${at + 1}`}
            draft={header}
            onChange={(draft) => setHeaders(headers.with(at, { ...header, ...draft }))}
          />
          <Button
            kind="quiet"
            icon="close"
            aria-label={`Remove header ${at + 1}`}
            onClick={() => setHeaders(headers.toSpliced(at, 1))}
          />
        </div>
      ))}
      <div class="row">
        <Button icon="plus" onClick={() => setHeaders([...headers, { name: '', ...BLANK }])}>
          Add header
        </Button>
        <span class="spacer" />
        {target.checkbox}
      </div>
    </Form>
  );
}

interface DraftFieldProps {
  label: string;
  draft: Draft;
  onChange: (changes: Partial<Draft>) => void;
  rows?: number;
  nullText?: string;
  hasSchemas?: boolean;
}

function DraftField({
  label,
  draft,
  onChange,
  nullText = 'Null',
  hasSchemas,
  ...size
}: DraftFieldProps) {
  const isNull = draft.format === 'null';
  return (
    <div class="draft">
      <TextField
        label={label}
        placeholder={isNull ? 'null' : draft.format === 'schema' ? 'its fields as JSON' : ''}
        value={isNull ? '' : draft.text}
        onInput={(text) => onChange(isNull ? { format: 'text', text } : { text })}
        {...size}
      />
      <Select<string>
        label={`Format of the ${label.toLowerCase()}`}
        value={draft.format}
        options={{ ...FORMATS, null: nullText, ...(hasSchemas && { schema: 'Schema' }) }}
        onChange={(format) => onChange({ format: format as Draft['format'] })}
      />
    </div>
  );
}
