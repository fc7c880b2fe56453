/** The pane with one record: its value, headers, bytes and batch, and who has read it. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { commits } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';
import { formatNumber, plural } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { param, setParams } from '../../lib/route';
import {
  Button,
  Bytes,
  CopyCommand,
  Detail,
  Facts,
  GroupLink,
  IfWritable,
  Loaded,
  None,
  Notice,
  Num,
  ottlaCommand,
  Tabs,
  TopicLink,
  Unknown,
} from '../../ui';
import { State, Timestamp } from './cells';
import { Content, type Found, Headers, isMatch, type RecordDetail } from './content';
import { paramsOf } from './query';
import { RegistryHint } from './schema';

const MAX_GROUPS_SHOWN = 20;

/** Reads the record with this id of `idOf`, or nothing. */
export function useRecord(id: string | undefined) {
  const [topic = '', partition = '', offset = ''] = id?.split(':') ?? [];
  const place = { topic, partition, offset };
  const query = { ...place, ...paramsOf('search', 'where', 'formats') };
  const { data, error } = useRead<Found>(id && '/messages/record', query, 5000);
  // While the record is read in another format, it stays, and so do the focus and the folds.
  const last = useRef({ id, data });
  if (data || error || last.current.id !== id) last.current = { id, data };
  return { ...place, read: { data: last.current.data, error } };
}

export function RecordPane({ id }: { id: string }) {
  const { topic, partition, offset, read } = useRecord(id);
  const { data } = read;
  const isUnstable = (data?.transaction?.outcome ?? 'committed') !== 'committed';
  const args = ['consume', topic, '-p', partition, '--from', offset, '-n', 1, '--json'];
  const actions = data?.kind === 'record' && (
    <>
      <CopyCommand command={ottlaCommand(isUnstable ? [...args, '--uncommitted'] : args)} />
      <IfWritable>
        <Button disabled={data.detail?.isCut} onClick={() => setParams({ pane: 'produce' })}>
          Produce again
        </Button>
      </IfWritable>
    </>
  );
  return (
    <Detail
      label="Record"
      title={<TopicLink topic={topic} />}
      actions={actions}
      onClose={() => setParams({ record: undefined })}
    >
      <Loaded read={read}>{(row) => <Body key={`${id}:${row.crc}`} row={row} />}</Loaded>
    </Detail>
  );
}

function Body({ row }: { row: Found }) {
  const { detail, kind, transaction } = row;
  const tab = param('tab') ?? 'value';
  const isSpecial = kind !== 'record' || (transaction && transaction.outcome !== 'committed');
  const facts = {
    Partition: <Num value={row.partition} />,
    Offset: <Num value={row.offset} />,
    Time: <Timestamp ms={row.timestamp} />,
    State: isSpecial && <State row={row} />,
    ...useCommits(row),
  };
  useLayoutEffect(() => {
    document.querySelector('.detail :is(.content, dl) mark')?.scrollIntoView({ block: 'nearest' });
  }, [tab]);
  const headers = `Headers (${formatNumber(detail?.headerCount ?? 0)})`;
  const tabs = {
    value: 'Value',
    headers: detail?.headers.some(isMatch) ? <mark>{headers}</mark> : headers,
    bytes: 'Bytes',
    batch: 'Batch',
  };
  return (
    <>
      <Facts facts={facts} />
      {row.problem && (
        <Notice tone="danger">The console cannot read this batch: {row.problem}.</Notice>
      )}
      {detail?.isCut && (
        <Notice>This record is too large to show completely. An export has all of it.</Notice>
      )}
      {detail && (
        <>
          <Tabs
            label="Parts of the record"
            tabs={tabs}
            value={tab as keyof typeof tabs}
            onChange={(tab) => setParams({ tab }, { replace: true })}
          />
          {tab === 'headers' ? (
            <Headers row={row} headers={detail.headers} />
          ) : tab === 'batch' ? (
            <Batch detail={detail} />
          ) : tab === 'value' && kind === 'marker' ? (
            <p>
              This marker ends a transaction of producer {transaction?.producerId}. It has an
              offset, but consumers never get it.
            </p>
          ) : (
            (['key', 'value'] as const).map((source) => (
              <Content key={source} row={row} source={source} isRaw={tab === 'bytes'} />
            ))
          )}
          {tab === 'value' && !info().hasRegistry && <RegistryHint detail={detail} />}
        </>
      )}
    </>
  );
}

function useCommits({ topic, partition, offset }: Found) {
  const { data, error } = useRead<ResponseOf<typeof commits>>(
    '/messages/commits',
    { topic, partition },
    5000,
  );
  const names = (hasPassed: boolean) => {
    const groups = data?.groups.filter(({ committed }) => committed > offset === hasPassed) ?? [];
    const more = groups.length - MAX_GROUPS_SHOWN;
    return (
      groups.length > 0 && (
        <span class="row">
          {groups.slice(0, MAX_GROUPS_SHOWN).map(({ group }) => (
            <GroupLink key={group} group={group} />
          ))}
          {more > 0 && `and ${formatNumber(more)} more`}
        </span>
      )
    );
  };
  const none =
    error || data?.unknown ? (
      <Unknown why={error?.message} />
    ) : (
      <span class="muted">{data ? 'no group' : '…'}</span>
    );
  return {
    'Committed by': (!error && names(true)) || none,
    'Not committed by': !error && names(false),
    'Not checked': Boolean(data?.unknown) && plural(data?.unknown ?? 0, 'group'),
  };
}

function Batch({ detail: { batch, sequence } }: { detail: RecordDetail }) {
  const id = (value: number | string) =>
    Number(value) < 0 ? <None /> : <span class="number">{value}</span>;
  const facts = {
    Offsets: `${formatNumber(batch.baseOffset)} to ${formatNumber(batch.lastOffset)}`,
    Records: <Num value={batch.recordCount} />,
    Size: <Bytes value={batch.sizeInBytes} />,
    Compression: batch.compression,
    'Producer id': id(batch.producerId),
    'Producer epoch': id(batch.producerEpoch),
    'Sequence of this record': id(sequence),
    Transactional: batch.isTransactional ? 'yes' : 'no',
    'Timestamp type': batch.timestampType,
    'Leader epoch': id(batch.leaderEpoch),
    CRC: <span class="mono">{(batch.crc >>> 0).toString(16).padStart(8, '0')}</span>,
  };
  return (
    <div class="batch">
      <Facts facts={facts} />
    </div>
  );
}
