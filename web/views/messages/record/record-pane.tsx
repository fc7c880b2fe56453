/** The pane with one record: its value, headers, bytes and batch, and which groups have read it. */
import { useLayoutEffect } from 'preact/hooks';
import { formatNumber } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import { buildHref, getParam, setParams } from '../../../lib/route';
import {
  Button,
  buildOttlaCommand,
  CopyCommand,
  Detail,
  Facts,
  IfWritable,
  Loaded,
  Notice,
  Num,
  Tabs,
  TopicLink,
} from '../../../ui';
import { RecordTime, StateBadge } from '../labels';
import { parseRecordId } from '../record-id';
import { mayReferToSchema } from '../schema-prefix';
import type { LoadedRecord, RecordDetail } from '../types';
import { useRecord } from '../use-record';
import { BatchFacts } from './batch-facts';
import { useCommitFacts } from './commit-facts';
import { HeaderList, isMatchingHeader } from './header-list';
import { PayloadSection } from './payload-section';

const TABS = ['value', 'headers', 'bytes', 'batch'] as const;
type Tab = (typeof TABS)[number];

/** Loads and shows the record with an id of the form `topic:partition:offset`. */
export function RecordPane({ recordId }: { recordId: string }) {
  const read = useRecord(recordId);
  return (
    <Detail
      label="Record"
      title={<TopicLink topic={parseRecordId(recordId).topic} />}
      actions={read.data?.kind === 'record' && <RecordActions record={read.data} />}
      onClose={() => setParams({ record: undefined })}
    >
      <Loaded read={read}>
        {/* The checksum changes if another record takes the same offset. */}
        {(record) => <RecordBody key={`${recordId}:${record.crc}`} record={record} />}
      </Loaded>
    </Detail>
  );
}

function RecordActions({ record }: { record: LoadedRecord }) {
  const { topic, partition, offset, detail } = record;
  const args = ['consume', topic, '-p', partition, '--from', offset, '-n', 1, '--json'];
  if (isUncommitted(record)) args.push('--uncommitted');
  return (
    <>
      <CopyCommand command={buildOttlaCommand(args)} />
      <IfWritable>
        <Button disabled={detail?.isCut} onClick={() => setParams({ pane: 'produce' })}>
          Produce again
        </Button>
      </IfWritable>
    </>
  );
}

function RecordBody({ record }: { record: LoadedRecord }) {
  const { detail, problem } = record;
  const commitFacts = useCommitFacts(record);
  const hasSpecialState = record.kind !== 'record' || isUncommitted(record);
  const facts = {
    Partition: <Num value={record.partition} />,
    Offset: <Num value={record.offset} />,
    Time: <RecordTime row={record} />,
    State: hasSpecialState && <StateBadge row={record} />,
    ...commitFacts,
  };

  return (
    <>
      <Facts facts={facts} />
      {problem && <Notice tone="danger">The console cannot read this batch: {problem}.</Notice>}
      {detail?.isCut && (
        <Notice>This record is too large to show completely. An export has all of it.</Notice>
      )}
      {detail && <RecordTabs record={record} detail={detail} />}
    </>
  );
}

interface RecordTabsProps {
  record: LoadedRecord;
  /** The content of `record`, which an unreadable batch lacks. */
  detail: RecordDetail;
}

function RecordTabs({ record, detail }: RecordTabsProps) {
  const tab = TABS.find((name) => name === getParam('tab')) ?? 'value';
  useLayoutEffect(scrollToFirstMatch, [tab]);

  const headersTitle = `Headers (${formatNumber(detail.headerCount)})`;
  const titles = {
    value: 'Value',
    headers: detail.headers.some(isMatchingHeader) ? <mark>{headersTitle}</mark> : headersTitle,
    bytes: 'Bytes',
    batch: 'Batch',
  };
  return (
    <>
      <Tabs<Tab>
        label="Parts of the record"
        tabs={titles}
        value={tab}
        onChange={(newTab) => setParams({ tab: newTab }, { replace: true })}
      />
      <TabContent tab={tab} record={record} detail={detail} />
      {tab === 'value' && !getServerInfo().hasRegistry && <RegistryHint detail={detail} />}
    </>
  );
}

function TabContent({ tab, record, detail }: RecordTabsProps & { tab: Tab }) {
  if (tab === 'headers') return <HeaderList record={record} headers={detail.headers} />;
  if (tab === 'batch') return <BatchFacts detail={detail} />;
  if (tab === 'value' && record.kind === 'marker') {
    return (
      <p>
        This marker ends a transaction of producer {record.transaction?.producerId}. It has an
        offset, but consumers never get it.
      </p>
    );
  }

  const isRaw = tab === 'bytes';
  return (
    <>
      <PayloadSection record={record} source="key" payload={detail.key} isRaw={isRaw} />
      <PayloadSection record={record} source="value" payload={detail.value} isRaw={isRaw} />
    </>
  );
}

function RegistryHint({ detail }: { detail: RecordDetail }) {
  if (!mayReferToSchema(detail, 'value') && !mayReferToSchema(detail, 'key')) return null;
  return (
    <Notice>
      These bytes may start with the id of a schema. To see their fields,{' '}
      <a href={buildHref('schemas')}>connect a schema registry</a>.
    </Notice>
  );
}

/** Tells whether the record is in a transaction that has aborted or is not known to have ended. */
function isUncommitted({ transaction }: LoadedRecord): boolean {
  return transaction !== undefined && transaction.outcome !== 'committed';
}

function scrollToFirstMatch(): void {
  // Only payloads (`.content`) and headers (`dl`) count, because a tab's title can be marked too.
  document.querySelector('.detail :is(.content, dl) mark')?.scrollIntoView({ block: 'nearest' });
}
