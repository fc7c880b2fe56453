/** The pane that saves the selected records to a file, with one line of JSON for each. */
import { useState } from 'preact/hooks';
import type { messageExport } from '../../../../src/tools/console/messages';
import { type ResponseOf, streamLines } from '../../../lib/api';
import { formatBytes, pluralize } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import type { Params } from '../../../lib/route';
import { announce, buildOttlaCommand, Detail, Form } from '../../../ui';
import { closePane, isSearchActive, stripWildcard } from '../query';
import { useUnmountSignal } from './use-unmount-signal';

type ExportChunk = ResponseOf<typeof messageExport>;

/** Limits memory use, because the browser holds the whole file before saving it. */
const MAX_EXPORT_BYTES = 1024 ** 3;

interface ExportPaneProps {
  /** The URL parameters that select the records. They are strings, so partition 0 is truthy. */
  filter: Params;
  /** The topic, if the filter selects exactly one. */
  singleTopic: string | undefined;
}

/** Describes what the file will contain, and downloads it. Closing the pane aborts the download. */
export function ExportPane({ filter, singleTopic }: ExportPaneProps) {
  const unmountSignal = useUnmountSignal();
  const [status, setStatus] = useState('');

  const runExport = async () => {
    const { file, recordCount, undecodedCount } = await fetchExport(
      filter,
      unmountSignal,
      setStatus,
    );
    saveFile(file, `${singleTopic ?? 'messages'}.ndjson`);
    announce(`Exported ${pluralize(recordCount, 'record')}.`);
    if (undecodedCount === 0) {
      closePane();
      return;
    }
    // The pane stays open, so that the user sees that the file may be incomplete.
    const records = pluralize(undecodedCount, 'record');
    setStatus(`The filter could not check ${records}, because no schema decodes them.`);
  };

  return (
    <Detail label="Export" title="Export records" onClose={closePane}>
      <Form
        submitLabel="Save file"
        onSubmit={runExport}
        onCancel={closePane}
        command={buildCommand(filter, singleTopic)}
        effect={status}
      >
        <p class="wraps">
          Saves all {isSearchActive() && 'matching '}records of{' '}
          <strong>{describeSelection(filter, singleTopic)}</strong>, one line of JSON for each, with
          their exact bytes
          {getServerInfo().hasRegistry && ' and the fields that a schema decodes'}.
        </p>
        <p class="muted">
          The file has what a consumer with read_committed gets: no markers, no aborted records, and
          nothing from the first open transaction of a partition on.
        </p>
      </Form>
    </Detail>
  );
}

interface ExportResult {
  readonly file: Blob;
  readonly recordCount: number;
  /** How many records the filter could not check, because no schema decodes them. */
  readonly undecodedCount: number;
}

/** Downloads the records. Throws if the file gets too large, or if the stream ends early. */
async function fetchExport(
  filter: Params,
  abortSignal: AbortSignal,
  onProgress: (status: string) => void,
): Promise<ExportResult> {
  const blobs: Blob[] = [];
  let recordCount = 0;
  let undecodedCount = 0;
  let totalBytes = 0;
  let isComplete = false;

  for await (const chunks of streamLines<ExportChunk>('/messages/export', filter, abortSignal)) {
    const text = chunks.map((chunk) => chunk.lines).join('');
    const blob = new Blob([text]);
    blobs.push(blob);
    totalBytes += blob.size;
    if (totalBytes > MAX_EXPORT_BYTES) {
      const limit = formatBytes(MAX_EXPORT_BYTES);
      throw new Error(`The file would exceed ${limit}. Use a filter, or ottla consume.`);
    }

    // Every record ends with a newline.
    recordCount += text.split('\n').length - 1;
    for (const chunk of chunks) {
      undecodedCount += chunk.undecoded;
      if (chunk.isDone) isComplete = true;
    }
    onProgress(`Read ${pluralize(recordCount, 'record')} (${formatBytes(totalBytes)}).`);
  }

  if (!isComplete) throw new Error('The server stopped before the end. Try again.');
  return { file: new Blob(blobs, { type: 'application/x-ndjson' }), recordCount, undecodedCount };
}

function saveFile(file: Blob, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(file);
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

function describeSelection(filter: Params, singleTopic: string | undefined): string {
  const topics = singleTopic ?? describeTopicPrefix(filter);
  return filter.partition ? `${topics}, partition ${filter.partition}` : topics;
}

function describeTopicPrefix({ topic: prefix }: Params): string {
  return prefix ? `all topics that start with ${stripWildcard(String(prefix))}` : 'all topics';
}

/** Builds the equivalent command, which the pane offers only for one topic without a search. */
function buildCommand(filter: Params, singleTopic: string | undefined): string | undefined {
  if (!singleTopic || isSearchActive()) return undefined;
  const args = ['consume', singleTopic];
  if (filter.partition) args.push('-p', String(filter.partition));
  args.push('--json', '--encoding', 'base64');
  return buildOttlaCommand(args);
}
