/** Shows a key or a value as JSON, text or bytes. */
import { useMemo, useState } from 'preact/hooks';
import { type JsonToken, jsonTokens, NotJsonError, unquoted } from '../../../src/base/json-tokens';
import type { record } from '../../../src/console/messages';
import type { Answer } from '../../lib/api';
import { formatBytes, visible } from '../../lib/format';
import { windowWidth } from '../../lib/hooks';
import { param, setParams } from '../../lib/route';
import { Button, CopyButton, Notice, Section, Select } from '../../ui';
import { fromBase64, hexDump, toText } from './bytes';
import { Preview } from './cells';

export type RecordDetail = NonNullable<Answer<typeof record>['detail']>;
export type Part = RecordDetail['value'];
type Format = 'json' | 'text' | 'bytes';

/** How much is drawn at first. Each click on "Show more" makes it four times as much. */
const PORTIONS = { json: 400, text: 20_000, bytes: 4096 };
const SCHEMA_PREFIX_BYTES = 5;
/** In a narrower window, the pane has no room for 16 bytes in a line. */
const WIDE_DUMP_PIXELS = 1150;
const MAX_INDENT = 24;
/** The limits of the server. */
const MAX_FIELD = 1000;
const MAX_COLUMNS = 8;

export const columnsInUrl = (): string[] => param('columns')?.split('\n', MAX_COLUMNS) ?? [];
export const setColumns = (columns: readonly string[]): void =>
  setParams({ columns: [...new Set(columns)].slice(-MAX_COLUMNS).join('\n') || undefined });

interface ContentProps {
  title: 'Key' | 'Value';
  part: Part;
  /** Without it, the format is guessed, and the user can correct it. */
  format?: Format;
}

export function Content({ title, part, format }: ContentProps) {
  if (part !== null && part.size > 0) return <Filled title={title} part={part} only={format} />;
  return (
    <Section title={title}>
      <p class="cell">
        <Preview of={part} />
        {part === null && title === 'Value' && (
          <span class="muted">A tombstone: compaction deletes the records with this key.</span>
        )}
      </p>
    </Section>
  );
}

function decode({ base64, schemaId }: NonNullable<Part>) {
  const bytes = fromBase64(base64);
  const text = toText(bytes);
  try {
    const source = schemaId === undefined ? text : toText(bytes.subarray(SCHEMA_PREFIX_BYTES));
    return { bytes, text, tokens: [...jsonTokens(source)] };
  } catch (error) {
    if (!(error instanceof NotJsonError)) throw error;
    return { bytes, text, tokens: [], notJson: error.message };
  }
}

function Filled(props: { title: string; part: NonNullable<Part>; only: Format | undefined }) {
  const { title, part, only } = props;
  const { bytes, text, tokens, notJson } = useMemo(() => decode(part), [part.base64]);
  const [chosen, setChosen] = useState<Format>();
  const [portions, setPortions] = useState(1);
  const hasSchema = part.schemaId !== undefined;
  // A number or a word is valid JSON too, but few would call it that.
  const guess =
    tokens.length > 1 && (part.encoding === 'text' || hasSchema) ? 'json' : part.encoding;
  const format = only ?? chosen ?? guess;
  const options = { json: 'JSON', text: 'Text', bytes: 'Bytes' };
  options[guess] += `${hasSchema ? ` with schema id ${part.schemaId}` : ''} (guessed)`;
  const shown = portions * PORTIONS[format];
  const actions = (
    <>
      <span class="muted number">{formatBytes(part.size)}</span>
      {!only && (
        <Select
          label={`Format of the ${title.toLowerCase()}`}
          value={format}
          options={options}
          onChange={setChosen}
        />
      )}
      <CopyButton
        text={format === 'bytes' ? part.base64 : text}
        label={`Copy the ${title.toLowerCase()}${format === 'bytes' ? ' in base64' : ''}`}
      />
    </>
  );
  return (
    <Section title={title} actions={actions}>
      {format === 'json' && notJson && <Notice>This cannot be shown as JSON: {notJson}.</Notice>}
      {format === 'json' && !notJson && (
        <Json tokens={tokens.slice(0, shown)} portions={portions} hasFields={title === 'Value'} />
      )}
      {format === 'text' && (
        <pre class="content">{visible(text.slice(0, shown), { keepLines: true })}</pre>
      )}
      {format === 'bytes' && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
        <pre class="content dump" tabIndex={0}>
          {hexDump(bytes.subarray(0, shown), windowWidth.value < WIDE_DUMP_PIXELS ? 8 : 16)}
        </pre>
      )}
      {(shown < { json: tokens, text, bytes }[format].length ||
        (format === 'json' &&
          tokens.some((one) => one.text.length > portions * PORTIONS.text))) && (
        <div>
          <Button onClick={() => setPortions(4 * portions)}>Show more</Button>
        </div>
      )}
    </Section>
  );
}

function Json(props: { tokens: readonly JsonToken[]; portions: number; hasFields: boolean }) {
  const [open, setOpen] = useState<number>();
  const most = props.portions * PORTIONS.text;
  const cut = (text: string) => visible(text.length > most ? `${text.slice(0, most)}…` : text);
  return (
    <div class="content json">
      {props.tokens.map((token, at) => {
        const { key, text, pointer, depth, hasComma } = token;
        const isField =
          props.hasFields &&
          key !== undefined &&
          pointer.length <= MAX_FIELD &&
          !pointer.includes('\n');
        return (
          <div key={at} style={{ paddingLeft: `${2 * Math.min(depth, MAX_INDENT)}ch` }}>
            {isField ? (
              <button
                type="button"
                aria-expanded={at === open}
                title="Use as a column or a filter"
                onClick={() => setOpen(at === open ? undefined : at)}
              >
                {cut(key)}
              </button>
            ) : (
              key && cut(key)
            )}
            {key && ': '}
            <span class={/^[[\]{}]/.test(text) ? undefined : 'json-value'}>{cut(text)}</span>
            {hasComma && ','}
            {at === open && <FieldActions token={token} />}
          </div>
        );
      })}
    </div>
  );
}

function FieldActions({ token: { pointer, text } }: { token: JsonToken }) {
  const equals = unquoted(text);
  const filter = { field: pointer, equals, before: undefined, from: undefined, order: undefined };
  return (
    <div class="row field-actions">
      <Button icon="plus" onClick={() => setColumns([...columnsInUrl(), pointer])}>
        Show as column
      </Button>
      {!/^[[{]/.test(text) && equals.length <= MAX_FIELD && (
        <Button icon="search" onClick={() => setParams(filter)}>
          Filter by this value
        </Button>
      )}
    </div>
  );
}
