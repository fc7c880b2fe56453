/**
 * The columns of the record list. Each is only as wide as its content needs, so that the value gets
 * as much space as possible. If space is short, the partition and offset disappear before the key.
 */
import { clamp } from '../../../lib/clamp';
import { escapeInvisible, formatNumber } from '../../../lib/format';
import { windowWidthPx } from '../../../lib/window';
import {
  type Column,
  getDetailWidthPx,
  getTimeColumnWidthPx,
  None,
  Num,
  TopicLink,
} from '../../../ui';
import { NO_TIMESTAMP, RecordTime } from '../labels';
import { getListParam } from '../query';
import type { Row } from '../types';
import { getRowSchema, KeyCell, SchemaCell, ValueCell } from './cells';

/** The width of a character in the monospace font. */
const CHARACTER_WIDTH_PX = 7.3;
const CELL_PADDING_PX = 24;
/** Widths grow in steps of this many characters, so that new rows seldom shift the columns. */
const WIDTH_STEP_CHARACTERS = 4;
/** The fraction of the list's width to which a column of text can grow. */
const MAX_TEXT_COLUMN_FRACTION = 0.2;
/** The limit for a column of text never falls below this, however narrow the list is. */
const MIN_TEXT_COLUMN_LIMIT_PX = 120;
/** Raises the limit for keys of internal topics, where the key is the most informative part. */
const FORMATTED_KEY_LIMIT_FACTOR = 2.5;
/** The room for a badge and the first few bytes in hexadecimal. */
const BINARY_KEY_CHARACTERS = 24;
const VERSION_BADGE_CHARACTERS = 4;
const MAX_OFFSET_WIDTH_PX = 230;

const PARTITION_COLUMN: Column<Row> = {
  title: 'Partition',
  width: 72,
  isNumber: true,
  isMinor: true,
  cell: (row) => <Num value={row.partition} />,
};

const VALUE_COLUMN: Column<Row> = {
  title: 'Value',
  minWidth: 200,
  cell: (row) => <ValueCell row={row} />,
};

export interface ColumnOptions {
  /** False if the list is limited to one topic, which makes that column redundant. */
  readonly showsTopic: boolean;
  /** Whether a pane beside the list takes part of the window. */
  readonly hasPane: boolean;
}

/** Builds the standard columns and those that the user has added. A hidden column is `false`. */
export function buildColumns(
  rows: readonly Row[],
  { showsTopic, hasPane }: ColumnOptions,
): (Column<Row> | false)[] {
  const listWidthPx = windowWidthPx.value - (hasPane ? getDetailWidthPx() : 0);
  const maxPx = Math.max(
    MIN_TEXT_COLUMN_LIMIT_PX,
    Math.round(MAX_TEXT_COLUMN_FRACTION * listWidthPx),
  );
  // A key has a format other than a schema if its topic is internal, or the user has chosen one.
  const hasFormattedKeys = rows.some(({ key }) => key?.isDecoded && !key.schema);
  const maxKeyPx = hasFormattedKeys && !hasPane ? FORMATTED_KEY_LIMIT_FACTOR * maxPx : maxPx;
  const showsSchema = !hasPane && rows.some((row) => getRowSchema(row) !== undefined);

  return [
    showsTopic && buildTopicColumn(rows, maxPx),
    buildTimeColumn(rows),
    PARTITION_COLUMN,
    buildOffsetColumn(rows),
    buildKeyColumn(rows, maxKeyPx),
    showsSchema && buildSchemaColumn(rows, maxPx),
    ...buildFieldColumns(rows, maxPx),
    VALUE_COLUMN,
  ];
}

function buildTopicColumn(rows: readonly Row[], maxPx: number): Column<Row> {
  const lengths = rows.map(({ topic }) => topic.length);
  return {
    title: 'Topic',
    width: fitWidth(lengths, { minPx: 96, maxPx }),
    cell: (row) => <TopicLink topic={row.topic} />,
  };
}

function buildTimeColumn(rows: readonly Row[]): Column<Row> {
  const timedRows = rows.filter(({ timestamp }) => timestamp !== NO_TIMESTAMP);
  return {
    title: 'Time',
    width: getTimeColumnWidthPx(timedRows.map(({ timestamp }) => Number(timestamp))),
    isOptional: true,
    cell: (row) => <RecordTime row={row} isShort />,
  };
}

function buildOffsetColumn(rows: readonly Row[]): Column<Row> {
  const lengths = rows.map(({ offset }) => formatNumber(offset).length);
  return {
    title: 'Offset',
    width: fitWidth(lengths, { minPx: 64, maxPx: MAX_OFFSET_WIDTH_PX }),
    isNumber: true,
    isMinor: true,
    cell: (row) => <Num value={row.offset} />,
  };
}

function buildKeyColumn(rows: readonly Row[], maxPx: number): Column<Row> {
  const lengths = rows.map(({ key }) => {
    if (key === null) return 0;
    return key.encoding === 'bytes' || key.decodeError ? BINARY_KEY_CHARACTERS : key.text.length;
  });
  return {
    title: 'Key',
    width: fitWidth(lengths, { minPx: 80, maxPx }),
    isOptional: true,
    cell: (row) => <KeyCell row={row} />,
  };
}

function buildSchemaColumn(rows: readonly Row[], maxPx: number): Column<Row> {
  const subjects = rows.map((row) => getRowSchema(row)?.subject ?? '');
  const lengths = subjects.map((subject) => subject.length + VERSION_BADGE_CHARACTERS);
  return {
    title: 'Schema',
    width: fitWidth(lengths, { minPx: 96, maxPx }),
    isOptional: true,
    cell: (row) => <SchemaCell row={row} />,
  };
}

function buildFieldColumns(rows: readonly Row[], maxPx: number): Column<Row>[] {
  return getListParam('columns').map((field, index) => {
    const shortName = field.replace(/^value\./, '');
    // Titles must be unique. The space keeps a field named `Key` apart from the built-in column.
    const title = `${escapeInvisible(shortName)} `;
    const lengths = rows.map((row) => row.fields?.[index]?.length ?? 0);
    return {
      title,
      width: fitWidth([title.length, ...lengths], { minPx: 64, maxPx }),
      cell(row) {
        const text = row.fields?.[index];
        return text ? <span class="preview">{escapeInvisible(text)}</span> : <None />;
      },
    };
  });
}

/** Returns the pixels that the longest of the texts needs, within the limits. */
function fitWidth(
  textLengths: readonly number[],
  limits: { minPx: number; maxPx: number },
): number {
  const steps = Math.ceil(Math.max(0, ...textLengths) / WIDTH_STEP_CHARACTERS);
  const textWidthPx = Math.ceil(steps * WIDTH_STEP_CHARACTERS * CHARACTER_WIDTH_PX);
  return clamp(textWidthPx + CELL_PADDING_PX, limits.minPx, limits.maxPx);
}
