/** Shows a key, a value or the headers, and lets the user choose their formats. */
import { useMemo, useState } from 'preact/hooks';
import { type Field, fieldText } from '../../../src/base/record-filter';
import type { record } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';
import { formatBytes, visible } from '../../lib/format';
import { Badge, CopyButton, detailWidth, Notice, Section, Select } from '../../ui';
import { fromBase64, hexDump, toHex, toText } from './bytes';
import { Preview } from './cells';
import { conditionError, FieldActions, FilterButton } from './conditions';
import { Json, ShowMore } from './json';
import { treeOf } from './json-tree';
import { inHex, Marked } from './marks';
import { chosenFormat, setFormat } from './query';
import { SchemaLine } from './schema';

export type Found = ResponseOf<typeof record>;
export type RecordDetail = NonNullable<Found['detail']>;
export type Part = RecordDetail['value'];

interface PartProps {
  row: Found;
  field: Field;
  part: NonNullable<Part>;
}

/** How much is drawn at first. Each click on "Show more" makes it four times as much. */
const PAGE_SIZES = { lines: 400, text: 100_000, bytes: 4096, headers: 100 };
/** To reach the first match, it draws up to this much at once. */
const MAX_FIRST_PAGES = 4;
/** On each side of a match that is further away. */
const EXCERPT_CHARACTERS = 100;
/** A narrower pane has no room for 16 bytes in a line. */
const WIDE_DUMP_PIXELS = 595;
/** A longer header gets a box below its name. */
const SHORT_HEADER = { text: 200, bytes: 32 };
const MAX_HEADER_NAME = 1000;

function read({ base64, decoded, encoding, format }: NonNullable<Part>) {
  const bytes = fromBase64(base64);
  const text = decoded ?? (encoding === 'bytes' ? '' : toText(bytes));
  const tree = format === 'text' ? undefined : treeOf(text);
  // A number or a word is valid JSON too, but few would call it that.
  const isJson = tree?.isComplete && (encoding === 'json' || tree.tokens.length > 1);
  return { bytes, text, tree: isJson ? tree : undefined };
}

type Reading = ReturnType<typeof read>;

const useReading = (part: NonNullable<Part>): Reading =>
  useMemo(() => read(part), [part.base64, part.format, part.decoded]);

/** With `isRaw`, it shows the bytes, whatever the format is. */
export function Content(props: { row: Found; source: 'key' | 'value'; isRaw: boolean }) {
  const { row, source, isRaw } = props;
  const part = row.detail?.[source] ?? null;
  const title = source === 'key' ? 'Key' : 'Value';
  // With its schema in a header, a record without any bytes can have fields.
  if (part === null || (part.size === 0 && (isRaw || !part.schema))) {
    return (
      <Section title={title}>
        <p class="cell">
          <Preview of={part && { ...part, text: '' }} />
          {part === null && source === 'value' && (
            <span class="muted">A tombstone: compaction deletes the records with this key.</span>
          )}
        </p>
      </Section>
    );
  }
  const { base64, size, isText } = part;
  const marks = part.encoding === 'bytes' ? part.marks : [];
  const shown = isRaw ? { base64, size, isText, marks, encoding: 'bytes' as const } : part;
  const field = { source, path: [] };
  return <Filled key={isRaw} title={title} row={row} field={field} part={shown} isRaw={isRaw} />;
}

function Filled({ title, isRaw, ...props }: PartProps & { title: string; isRaw: boolean }) {
  const { field, part } = props;
  const reading = useReading(part);
  const isPlainKey = field.source === 'key' && part.encoding === 'text';
  const actions = (
    <>
      <span class="muted number">{formatBytes(part.size)}</span>
      {isPlainKey && (
        <FilterButton field={field} operand={JSON.stringify(reading.text)} label="Same key" />
      )}
      {!isRaw && <FormatSelect {...props} reading={reading} name={field.source} />}
      <Copy part={part} reading={reading} name={field.source} />
    </>
  );
  return (
    <Section title={title} actions={actions}>
      {part.schema && <SchemaLine schema={part.schema} />}
      <Box {...props} reading={reading} />
    </Section>
  );
}

function Copy(props: { part: NonNullable<Part>; reading: Reading; name: string }) {
  const isBytes = props.part.encoding === 'bytes';
  return (
    <CopyButton
      text={isBytes ? props.part.base64 : props.reading.text}
      label={`Copy the ${props.name}${isBytes ? ' in base64' : ''}`}
    />
  );
}

function FormatSelect(props: PartProps & { reading: Reading; name: string }) {
  const { row, field, part, reading } = props;
  const chosen = chosenFormat(row.topic, field);
  const found = part.format ?? (reading.tree ? 'json' : part.encoding);
  return (
    <Select<string>
      label={`Format of the ${props.name}`}
      value={chosen ?? 'auto'}
      options={{
        auto: chosen ? 'Automatic' : `${row.formats[found]} (automatic)`,
        ...row.formats,
      }}
      onChange={(format) => setFormat(row.topic, field, format === 'auto' ? undefined : format)}
    />
  );
}

function Box({ row, field, part, reading }: PartProps & { reading: Reading }) {
  const { bytes, text, tree } = reading;
  const { marks, decodeError, format = 'bytes' } = part;
  const isBytes = part.encoding === 'bytes';
  const [requested, setRequested] = useState(1);
  const [firstMark = 0] = marks[0] ?? [];
  const toFirstMark = tree
    ? tree.tokens.findLastIndex(({ at }) => at <= firstMark) / PAGE_SIZES.lines
    : firstMark / PAGE_SIZES[isBytes ? 'bytes' : 'text'];
  const isNear = toFirstMark < MAX_FIRST_PAGES;
  const pages = Math.max(requested, isNear ? Math.floor(toFirstMark) + 1 : 1);
  const from = Math.max(0, firstMark - EXCERPT_CHARACTERS);
  const excerpt = text.slice(from, firstMark + EXCERPT_CHARACTERS);
  const showMore = () => setRequested(4 * pages);
  const length = pages * PAGE_SIZES[isBytes ? 'bytes' : 'text'];
  return (
    <>
      {decodeError && (
        <Notice tone="warning">
          {part.schema
            ? `This cannot be decoded. ${visible(decodeError)}`
            : `This does not fit the format ${row.formats[format]}: ${visible(decodeError)}.`}
          {part.schema && !part.schema.type && ' If it has no schema, choose its format above.'}
        </Notice>
      )}
      {toFirstMark >= pages && (
        <Notice>
          The first match comes after what is shown below{isBytes ? '.' : ':'}
          {!isBytes && (
            <pre>
              …<Marked text={excerpt} marks={marks} at={from} />…
            </pre>
          )}
        </Notice>
      )}
      {tree ? (
        <Json
          source={text}
          tree={tree}
          marks={marks}
          field={field}
          maxLines={pages * PAGE_SIZES.lines}
          maxCharacters={length}
          onMore={showMore}
        />
      ) : isBytes ? (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
        <pre class="content dump" tabIndex={0}>
          <Marked
            {...hexDump(
              bytes.subarray(0, length),
              detailWidth() < WIDE_DUMP_PIXELS ? 8 : 16,
              marks,
            )}
            keepLines
          />
        </pre>
      ) : (
        <pre class="content">
          <Marked text={text.slice(0, length)} marks={marks} keepLines />
        </pre>
      )}
      {!tree && length < (isBytes ? bytes : text).length && <ShowMore onClick={showMore} />}
    </>
  );
}

type HeaderOf = RecordDetail['headers'][number];

export const isMatch = ({ marks, value }: HeaderOf): boolean =>
  marks.length > 0 || Boolean(value?.marks.length);

export function Headers({ row, headers }: { row: Found } & Pick<RecordDetail, 'headers'>) {
  const [requested, setRequested] = useState(PAGE_SIZES.headers);
  if (headers.length === 0) return <p class="muted">This record has no headers.</p>;
  const count = Math.max(requested, headers.findIndex(isMatch) + 1);
  return (
    <>
      <dl class="headers">
        {headers.slice(0, count).map((header, at) => (
          <Header key={at} row={row} header={header} />
        ))}
      </dl>
      {count < headers.length && <ShowMore onClick={() => setRequested(4 * count)} />}
    </>
  );
}

const NOTHING = { base64: '', size: 0, isText: true, marks: [], encoding: 'text' } as const;

function Header({ row, header }: { row: Found; header: HeaderOf }) {
  const { key: name, value } = header;
  const part: NonNullable<Part> = value ?? NOTHING;
  const [isOpen, setOpen] = useState(false);
  const reading = useReading(part);
  const { bytes, text } = reading;
  const field = { source: 'header', name, path: [] } as const;
  const props = { row, field, part, reading, name: `header ${name.slice(0, 100)}` };
  const isBytes = part.encoding === 'bytes';
  const isLong = isBytes
    ? part.size > SHORT_HEADER.bytes
    : text.length > SHORT_HEADER.text || text.includes('\n');
  const hasBox = isLong || part.decodeError !== undefined;
  const isUsable = !conditionError(`${fieldText(field)} exists`);
  const operand = value === null ? 'null' : isBytes ? undefined : JSON.stringify(text);
  return (
    <div>
      <dt class="mono">
        <button
          type="button"
          aria-expanded={isOpen}
          disabled={!isUsable}
          title="Use as a column or a filter"
          onClick={() => setOpen(!isOpen)}
        >
          {name === '' && <Badge>empty</Badge>}
          <Marked text={name.slice(0, MAX_HEADER_NAME)} marks={header.marks} />
        </button>
      </dt>
      <dd class="header-line">
        <span class="mono">
          {part.size === 0 ? (
            <Preview of={value && { ...value, text: '' }} />
          ) : hasBox ? (
            <span class="muted">{formatBytes(part.size)}</span>
          ) : isBytes ? (
            <Marked text={toHex(bytes)} marks={inHex(part.marks)} />
          ) : (
            <Marked text={text} marks={part.marks} />
          )}
        </span>
        {isUsable && (isOpen || !part.isText || part.format) && <FormatSelect {...props} />}
        {part.size > 0 && <Copy {...props} />}
      </dd>
      {isOpen && (
        <dd class="header-box">
          <FieldActions field={field} operand={part.encoding === 'json' ? undefined : operand} />
        </dd>
      )}
      {hasBox && (
        <dd class="header-box">
          <Box {...props} />
        </dd>
      )}
    </div>
  );
}
