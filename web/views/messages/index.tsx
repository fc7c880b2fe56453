/** The Messages view, with which the console opens: the latest records of all topics, live. */
import { useState } from 'preact/hooks';
import { getServerInfo } from '../../lib/info';
import { formatQuery, getParam, type Params } from '../../lib/route';
import { Button, IfWritable, Page } from '../../ui';
import { ExportPane } from './files/export-pane';
import { ImportPane } from './files/import-pane';
import { Chips } from './filters/chips';
import { NEW_CONDITION } from './filters/condition';
import { ConditionForm } from './filters/condition-form';
import { FilterInputs } from './filters/filter-inputs';
import { EmptyList } from './list/empty-list';
import { ListFooter } from './list/footer';
import { ListNotices } from './list/notices';
import { RecordTable } from './list/record-table';
import { useFeed } from './list/use-feed';
import { ProducePane } from './produce/produce-pane';
import { getLiteralTopic, openPane, pickParams } from './query';
import { RecordPane } from './record/record-pane';
import type { Row } from './types';
import './messages.css';

/** Shows the records that the URL selects, and beside them the open record or form. */
export default function Messages() {
  // The table is held while the user points at its rows or has scrolled it.
  const [isTableHeld, setTableHeld] = useState(false);
  // The condition in the filter form, or undefined while that form is closed.
  const [editedCondition, setEditedCondition] = useState<string>();

  const filter = pickParams('topic', 'partition', 'internal', 'search', 'where', 'formats');
  const query = { ...filter, ...pickParams('before', 'from', 'columns') };
  // New records would push away the row that the user is pointing at or reading.
  const isReadingRecord = getParam('record') !== undefined && getParam('pane') === undefined;
  const stream = useFeed(query, { isPaused: isTableHeld || isReadingRecord });

  const { rows } = stream.feed;
  const singleTopic = findSingleTopic(rows);
  const pane = renderPane(filter, singleTopic);
  return (
    <Page
      title="Messages"
      toolbar={<Toolbar onAddFilter={() => setEditedCondition(NEW_CONDITION)} />}
      detail={pane}
      footer={<ListFooter stream={stream} />}
    >
      <Chips onEditCondition={setEditedCondition} />
      {editedCondition !== undefined && (
        <ConditionForm
          key={editedCondition}
          condition={editedCondition}
          rows={rows}
          onClose={() => setEditedCondition(undefined)}
        />
      )}
      <ListNotices stream={stream} />
      {rows.length > 0 ? (
        <RecordTable
          key={formatQuery(query)}
          stream={stream}
          showsTopic={singleTopic === undefined}
          hasPane={pane !== undefined}
          onHold={setTableHeld}
        />
      ) : (
        <EmptyList stream={stream} />
      )}
    </Page>
  );
}

function Toolbar({ onAddFilter }: { onAddFilter: () => void }) {
  return (
    <>
      <FilterInputs />
      <Button icon="filter" onClick={onAddFilter}>
        Add filter
      </Button>
      <span class="spacer" />
      <div class="row">
        <Button onClick={() => openPane('export')}>Export</Button>
        <IfWritable>
          <Button onClick={() => openPane('import')}>Import</Button>
          <Button kind="primary" icon="plus" onClick={() => openPane('produce')}>
            Produce
          </Button>
        </IfWritable>
      </div>
    </>
  );
}

/**
 * Returns the one topic that the list is limited to, or undefined. If no topic has the exact name
 * in the filter, the server treats it as a prefix, which only the rows reveal. While there are no
 * rows, the name is assumed to be exact.
 */
function findSingleTopic(rows: readonly Row[]): string | undefined {
  const topic = getLiteralTopic();
  return rows.every((row) => row.topic === topic) ? topic : undefined;
}

/** Renders the pane that the URL selects. Returns undefined if the list gets the full width. */
function renderPane(filter: Params, singleTopic: string | undefined) {
  const pane = getParam('pane');
  const recordId = getParam('record');
  const initialTopic = singleTopic ?? '';

  if (pane === 'export') return <ExportPane filter={filter} singleTopic={singleTopic} />;
  if (pane === 'import' && !getServerInfo().isReadOnly) {
    return <ImportPane initialTopic={initialTopic} />;
  }
  if (pane === 'produce' && !getServerInfo().isReadOnly) {
    return <ProducePane key={recordId} copiedRecordId={recordId} initialTopic={initialTopic} />;
  }
  return recordId ? <RecordPane recordId={recordId} /> : undefined;
}
