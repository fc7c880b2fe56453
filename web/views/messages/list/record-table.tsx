/** The table of records in the Messages view. */
import { useRef } from 'preact/hooks';
import { formatNumber } from '../../../lib/format';
import { getParam, setParams } from '../../../lib/route';
import { Button, Table } from '../../../ui';
import { isOldestFirst } from '../query';
import { formatRecordId } from '../record-id';
import type { Row } from '../types';
import { buildColumns, type ColumnOptions } from './columns';
import type { FeedStream } from './use-feed';

interface RecordTableProps extends ColumnOptions {
  stream: FeedStream;
  /** Reports whether the user points at the rows or has scrolled, so that the list can pause. */
  onHold: (isHeld: boolean) => void;
}

/** Shows the rows, and a button that reveals those that have arrived while the list was paused. */
export function RecordTable({ stream, showsTopic, hasPane, onHold }: RecordTableProps) {
  const containerRef = useRef<HTMLDivElement>(null);
  const { rows, pendingCount } = stream.feed;
  const openRecordId = getParam('record');

  const jumpToNewRows = () => {
    // The button is about to disappear, so the table takes over the focus.
    containerRef.current?.querySelector('table')?.focus();
    containerRef.current?.querySelector('.table')?.scrollTo(0, 0);
    stream.showPendingRows();
  };

  const openRecord = (row: Row) => {
    // Stepping from record to record must not fill the history.
    const replace = openRecordId !== undefined;
    setParams({ record: formatRecordId(row), pane: undefined }, { replace });
  };

  return (
    <div ref={containerRef} class="records">
      {pendingCount > 0 && (
        <Button kind="primary" icon="up" onClick={jumpToNewRows}>
          {formatNumber(pendingCount)} new
        </Button>
      )}
      <Table
        label="Records"
        rows={isOldestFirst() ? rows.toReversed() : rows}
        columns={buildColumns(rows, { showsTopic, hasPane })}
        getKey={formatRecordId}
        selectedKey={openRecordId}
        onOpen={openRecord}
        onHold={onHold}
      />
    </div>
  );
}
