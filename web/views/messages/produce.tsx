/** The form that writes one record. */
import { useState } from 'preact/hooks';
import { compactJson } from '../../../src/base/json-tokens';
import type { produce } from '../../../src/console/messages';
import type { encodeJson } from '../../../src/console/schemas';
import { type Answer, post, RequestError } from '../../lib/api';
import { shellCommand } from '../../lib/format';
import { info } from '../../lib/info';
import { param, setParams } from '../../lib/route';
import {
  announce,
  Button,
  Checkbox,
  Detail,
  Field,
  Form,
  Loaded,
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
      post<Answer<typeof produce>>('/messages/produce', {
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

/** Text only if the field keeps it as it is: fields change line ends. */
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

/** The key or the value of the form. */
function usePart(source: 'key' | 'value', topic: string, like: RecordDetail | undefined) {
  const [draft, setDraft] = useState((): Draft => {
    if (like === undefined) return source === 'key' ? { ...BLANK, format: 'null' } : BLANK;
    const choice = choiceOf(like, source);
    if (choice === undefined) return draftOf(like[source], source === 'key' ? /[\r\n]/ : /\r/);
    const { decoded = '', base64: original } = like[source] ?? {};
    const text = source === 'key' ? decoded : linesOf(decoded).join('\n');
    return { format: 'schema', text, choice, original };
  });
  const choice =
    draft.format === 'schema' ? (draft.choice ?? { subject: `${topic}-${source}` }) : undefined;
  const chosen = useChoice(choice);
  const change = (next: Draft) => setDraft({ ...next, original: undefined });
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
    const { base64 } = await post<Answer<typeof encodeJson>>('/schemas/encode', body).catch(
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
          onChange={(next) => change({ ...draft, choice: next })}
        />
      )}
    </>
  );
  return { source, draft, flags, encoded, fields, isUnclear: chosen.isUnclear };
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
  // The number of a partition means nothing in another topic. There, the key chooses.
  const partition = typedPartition ?? (target.topic === props.topic ? props.partition : '');
  const keyPart = usePart('key', target.topic, like);
  const valuePart = usePart('value', target.topic, like);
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
    if (!isPlain && drafts.some(needsEncoding)) throw new Error('A line has fields or bytes.');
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
    const words = [
      'produce',
      target.topic,
      '--input',
      'json',
      ...(partition ? ['-p', partition] : []),
      ...encodedParts.flatMap(({ flags }) => flags),
    ];
    try {
      const input = line(keyPart.draft, valuePart.draft);
      return `${shellCommand(['printf', '%s', input])} | ${ottlaCommand(words)}`;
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
    <Form submit="Produce" onSubmit={submit} onCancel={closePane} command={command()}>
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
  onChange: (draft: Draft) => void;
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
        onInput={(text) => onChange({ ...draft, format: isNull ? 'text' : draft.format, text })}
        {...size}
      />
      <Select<string>
        label={`Format of the ${label.toLowerCase()}`}
        value={draft.format}
        options={{ ...FORMATS, null: nullText, ...(hasSchemas && { schema: 'Schema' }) }}
        onChange={(format) => onChange({ ...draft, format: format as Draft['format'] })}
      />
    </div>
  );
}
