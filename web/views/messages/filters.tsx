/** The controls that choose which records the list shows. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { timeParts, zoneAt } from '../../lib/format';
import { info } from '../../lib/info';
import { type Params, param, setParams } from '../../lib/route';
import { Search, Select } from '../../ui';
import { LIVE, withoutPage } from './query';
import { TopicInput } from './topic-input';

const TYPING_MS = 250;
const MAX_SEARCH = 200;
const POSITIONS = {
  live: 'Live',
  latest: 'Newest',
  earliest: 'Oldest',
  offset: 'From offset',
  time: 'From time',
};

/** After a seek, the record that the user asked for is at the top. Later pages keep that order. */
export const isOldestFirst = (): boolean =>
  param('order') === 'oldest' || /^(earliest|offset:|time:)/.test(param('from') ?? '');

/** Null is the live list. */
export function turnPage(side: 'before' | 'from', cursor: string | null | undefined): void {
  const order = cursor && isOldestFirst() ? 'oldest' : undefined;
  setParams({ ...LIVE, [side]: cursor, order });
}

/** A URL parameter that follows what the user types, after a pause. */
function useTyped(
  value: string,
  apply: (typed: string) => Params,
): [string, (typed: string) => void] {
  const [typed, setTyped] = useState(value);
  // A later effect would overwrite what the user types in the meantime.
  useLayoutEffect(() => setTyped(value), [value]);
  useEffect(() => {
    if (typed === value) return undefined;
    const timer = setTimeout(() => setParams(apply(typed), { replace: value !== '' }), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed, value]);
  return [typed, setTyped];
}

export function Filters() {
  const [search, setSearch] = useTyped(param('search') ?? '', (typed) => ({
    ...withoutPage(),
    search: typed || undefined,
  }));
  const [topic, setTopic] = useTyped(param('topic') ?? '', (typed) => ({
    ...withoutPage(),
    topic: typed || undefined,
    partition: undefined,
  }));
  const [partition, setPartition] = useTyped(param('partition') ?? '', (typed) => ({
    ...withoutPage(),
    partition: typed || undefined,
  }));
  return (
    <>
      <Search
        label="Search keys, values, headers"
        value={search}
        onInput={(typed) => setSearch(typed.slice(0, MAX_SEARCH))}
      />
      <TopicInput placeholder="Topic or prefix" value={topic} onInput={setTopic} />
      {param('topic') && (
        <input
          class="number-input"
          type="number"
          min={0}
          aria-label="Filter by partition"
          placeholder="Partition"
          value={partition}
          onInput={(event) => setPartition(event.currentTarget.value)}
        />
      )}
      <Position />
    </>
  );
}

function Position() {
  const [kind = 'live', given = ''] = (param('from') ?? param('before'))?.split(':') ?? [];
  const [value, setValue] = useTyped(given, (typed) =>
    /^\d{1,15}$/.test(typed) ? { from: `${kind}:${typed}` } : {},
  );
  const choose = (chosen: string) => {
    const from = {
      earliest: 'earliest',
      offset: 'offset:0',
      time: `time:${info().nowMs - 3_600_000}`,
    }[chosen];
    setParams({ ...LIVE, from, before: chosen === 'latest' ? chosen : undefined });
  };
  const isPage = !Object.hasOwn(POSITIONS, kind);
  const time = timeParts(Number(value));
  return (
    <>
      <Select<string>
        label="Position"
        value={isPage ? 'page' : kind}
        options={isPage ? { ...POSITIONS, page: 'Other page' } : POSITIONS}
        onChange={choose}
      />
      {kind === 'offset' && (
        <input
          class="number-input"
          type="number"
          min={0}
          aria-label="Offset"
          value={value}
          onInput={(event) => setValue(event.currentTarget.value)}
        />
      )}
      {kind === 'time' && (
        <span class="cell">
          <input
            type="datetime-local"
            step="0.001"
            aria-label="Time"
            value={time && `${time.date}T${time.time}`}
            onChange={({ currentTarget }) => {
              const ms = new Date(currentTarget.value).getTime();
              if (ms >= 0) setValue(String(ms));
            }}
          />
          <span class="muted">{zoneAt(Number(value))}</span>
        </span>
      )}
    </>
  );
}
