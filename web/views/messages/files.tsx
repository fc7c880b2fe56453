/** Exports records to a file with one line of JSON for each, and imports such a file. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { exportMessages } from '../../../src/tools/console/messages';
import { lines, RequestError, type ResponseOf } from '../../lib/api';
import { formatBytes, formatNumber, plural, shellCommand } from '../../lib/format';
import { info } from '../../lib/info';
import type { Params } from '../../lib/route';
import { announce, Checkbox, Detail, Field, Form, ottlaCommand } from '../../ui';
import { closePane, useTarget } from './produce';
import { isSearch } from './query';

/** The browser holds the whole file until it saves it. */
const MAX_EXPORT_BYTES = 1024 ** 3;
/** One request of an import. A longer line goes alone. */
const REQUEST_LINES = 1000;
const REQUEST_CHARACTERS = 200_000;
const MAX_LINE_BYTES = 3 * 1024 * 1024;

/** Aborted when the pane closes. */
function useClosing(): AbortSignal {
  const closing = useMemo(() => new AbortController(), []);
  useEffect(() => () => closing.abort(), []);
  return closing.signal;
}

export function ExportPane({ filter, topic }: { filter: Params; topic: string | undefined }) {
  const { partition, topic: prefix } = filter;
  const closing = useClosing();
  const [progress, setProgress] = useState('');
  const save = async () => {
    const parts: Blob[] = [];
    let [count, undecoded, size, isComplete] = [0, 0, 0, false];
    for await (const some of lines<ResponseOf<typeof exportMessages>>(
      '/messages/export',
      filter,
      closing,
    )) {
      const text = some.map((one) => one.lines).join('');
      const part = new Blob([text]);
      parts.push(part);
      count += text.split('\n').length - 1;
      size += part.size;
      for (const chunk of some) undecoded += chunk.undecoded;
      isComplete = some.some(({ isDone }) => isDone);
      if (size > MAX_EXPORT_BYTES)
        throw new Error('The file would exceed 1 GiB. Use a filter, or ottla consume.');
      setProgress(`Read ${plural(count, 'record')} (${formatBytes(size)}).`);
    }
    if (!isComplete) throw new Error('The server stopped before the end. Try again.');
    const link = document.createElement('a');
    link.href = URL.createObjectURL(new Blob(parts, { type: 'application/x-ndjson' }));
    link.download = `${topic ?? 'messages'}.ndjson`;
    link.click();
    URL.revokeObjectURL(link.href);
    announce(`Exported ${plural(count, 'record')}.`);
    if (undecoded === 0) closePane();
    else {
      const missed = `The filter could not check ${plural(undecoded, 'record')}`;
      setProgress(`${missed}, because no schema decodes them.`);
    }
  };
  const isFiltered = isSearch();
  const start = prefix ? ` that start with ${String(prefix).replace(/\*$/, '')}` : '';
  const place = `${topic ?? `all topics${start}`}${partition ? `, partition ${partition}` : ''}`;
  const args = ['consume', `${topic}`, ...(partition ? ['-p', `${partition}`] : []), '--json'];
  const command =
    topic && !isFiltered ? ottlaCommand([...args, '--encoding', 'base64']) : undefined;
  return (
    <Detail label="Export" title="Export records" onClose={closePane}>
      <Form
        submit="Save file"
        onSubmit={save}
        onCancel={closePane}
        command={command}
        effect={progress}
      >
        <p class="wraps">
          Saves all {isFiltered && 'matching '}records of <strong>{place}</strong>, one line of JSON
          for each, with their exact bytes
          {info().hasRegistry && ' and the fields that a schema decodes'}.
        </p>
        <p class="muted">
          The file has what a consumer with read_committed gets: no markers, no aborted records, and
          nothing from the first open transaction of a partition on.
        </p>
      </Form>
    </Detail>
  );
}

/** The lines of a file, in batches of one request each. Throws at a line that cannot be sent. */
async function* batchesOf(file: File): AsyncGenerator<string[]> {
  // Without `fatal`, invalid bytes would silently become other bytes.
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let batch: string[] = [];
  let characters = 0;
  let number = 0;
  for (let at = 0; at < file.size; ) {
    const bytes = new Uint8Array(await file.slice(at, at + MAX_LINE_BYTES).arrayBuffer());
    const isLast = at + bytes.length === file.size;
    let start = 0;
    while (start < bytes.length) {
      const found = bytes.indexOf(0x0a, start);
      if (found < 0 && !isLast && start > 0) break;
      const end = found < 0 ? bytes.length : found;
      number += 1;
      let line: string;
      try {
        if (found < 0 && !isLast) throw new RangeError();
        line = decoder.decode(bytes.subarray(start, end));
      } catch (cause) {
        yield batch;
        const why = cause instanceof RangeError ? 'longer than 3 MiB' : 'not UTF-8';
        throw new Error(`Line ${formatNumber(number)} is invalid: it is ${why}.`, { cause });
      }
      if (batch.length === REQUEST_LINES || characters + line.length > REQUEST_CHARACTERS) {
        yield batch;
        [batch, characters] = [[], 0];
      }
      batch.push(line);
      characters += line.length;
      start = end + 1;
    }
    at += start;
  }
  yield batch;
}

export function ImportPane({ topic = '' }: { topic: string | undefined }) {
  const target = useTarget(topic);
  const closing = useClosing();
  const [file, setFile] = useState<File>();
  const [keepsPartitions, setKeeps] = useState(false);
  const [progress, setProgress] = useState('');
  const send = async () => {
    let [count, done] = [0, 0];
    const report = () => `Wrote ${plural(count, 'record')} to ${target.topic}`;
    setProgress('');
    for await (const batch of batchesOf(file as File)) {
      if (closing.aborted) return announce(`Stopped the import. ${report()}.`);
      const range = `lines ${formatNumber(done + 1)} to ${formatNumber(done + batch.length)}`;
      const { written, invalid, failure } = await target
        .send(batch, keepsPartitions)
        .catch((error: RequestError) => {
          if (error.status === 0)
            setProgress(`${report()}. The server may also have written ${range}.`);
          throw error;
        });
      count += written.reduce((sum, { messages }) => sum + messages, 0);
      if (failure) {
        const parts = written.map(
          (one) => `the first ${formatNumber(one.messages)} of partition ${one.partition}`,
        );
        setProgress(`${report()}. Of ${range}, that includes ${parts.join(', ') || 'none'}.`);
        throw new RequestError(failure.error, 200, failure.kafkaError);
      }
      done += invalid?.line ?? batch.length;
      setProgress(`${report()}, from the first ${plural(done, 'line')}.`);
      if (invalid) throw new Error(`Line ${formatNumber(done + 1)} is invalid: ${invalid.why}.`);
    }
    announce(`${report()}.`);
    closePane();
  };
  const producer = ottlaCommand(['produce', target.topic, '--input', 'json']);
  const command = `${producer} < ${shellCommand([file?.name ?? 'messages.ndjson'])}`;
  return (
    <Detail label="Import" title="Import records" onClose={closePane}>
      <Form
        submit="Import"
        onSubmit={send}
        onCancel={closePane}
        effect={progress}
        command={keepsPartitions ? undefined : command}
      >
        <p class="muted">
          Writes the lines of an export, or of <code>ottla consume --json</code>, to one topic. The
          records keep their keys, values, headers and timestamps, and the key chooses the
          partition.
        </p>
        {target.field}
        <Field label="File">
          <input
            type="file"
            required
            onChange={(event) => setFile(event.currentTarget.files?.[0])}
          />
        </Field>
        <div>
          <div>
            <Checkbox
              label="Keep the partitions of the file"
              value={keepsPartitions}
              onChange={setKeeps}
            />
          </div>
          {target.checkbox}
        </div>
      </Form>
    </Detail>
  );
}
