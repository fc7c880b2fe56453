/** Shows binary data in the record pane, in lines such as `000010  48 69 00  Hi.`. */
import { getDetailWidthPx } from '../../../ui';
import { toHex } from '../bytes';
import { HEX_CHARACTERS_PER_BYTE, type Mark, MarkedText, sliceMarks, toHexMarks } from '../marks';

const BYTES_PER_LINE = { narrow: 8, wide: 16 };
/** The pane width from which the wide layout fits. */
const MIN_WIDE_PANE_PX = 595;
const OFFSET_DIGITS = 6;
const COLUMN_GAP = '  ';
const UNPRINTABLE = /[^\x20-\x7e]/g;

interface HexDumpProps {
  bytes: Uint8Array;
  /** The ranges of bytes to highlight, in both the hexadecimal and the ASCII column. */
  marks: readonly Mark[];
}

/** Shows a dump whose lines fit the width of the pane. */
export function HexDump({ bytes, marks }: HexDumpProps) {
  const layout = getDetailWidthPx() < MIN_WIDE_PANE_PX ? 'narrow' : 'wide';
  const dump = formatDump(bytes, marks, BYTES_PER_LINE[layout]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <pre class="content dump" tabIndex={0}>
      <MarkedText text={dump.text} marks={dump.marks} keepLines />
    </pre>
  );
}

/** Returns the text of the dump, and the marks translated to positions in that text. */
function formatDump(bytes: Uint8Array, byteMarks: readonly Mark[], bytesPerLine: number) {
  let text = '';
  const marks: Mark[] = [];
  const append = (column: string, columnMarks: readonly Mark[] = []) => {
    for (const { start, end } of columnMarks) {
      marks.push({ start: text.length + start, end: text.length + end });
    }
    text += column;
  };

  // The last byte of a line has no space after it.
  const hexColumnWidth = HEX_CHARACTERS_PER_BYTE * bytesPerLine - 1;
  for (let offset = 0; offset < bytes.length; offset += bytesPerLine) {
    const lineBytes = bytes.subarray(offset, offset + bytesPerLine);
    const lineMarks = sliceMarks(byteMarks, offset, lineBytes.length);
    if (offset > 0) append('\n');
    append(offset.toString(16).padStart(OFFSET_DIGITS, '0') + COLUMN_GAP);
    append(toHex(lineBytes).padEnd(hexColumnWidth) + COLUMN_GAP, toHexMarks(lineMarks));
    append(String.fromCharCode(...lineBytes).replace(UNPRINTABLE, '.'), lineMarks);
  }
  return { text, marks };
}
