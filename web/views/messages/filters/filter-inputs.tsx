/** The inputs in the toolbar that choose which records the list shows. They write to the URL. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { formatTimeParts, formatTimeZone } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import { getParam, type Params, setParams } from '../../../lib/route';
import { Search, Select } from '../../../ui';
import { getCursor, LIVE_POSITION, withPagingReset } from '../query';
import { TopicInput } from '../topic-input';

const DEBOUNCE_MS = 250;
/** The server rejects a longer search text. */
const MAX_SEARCH_LENGTH = 200;
/** Matches the offsets and timestamps that the server accepts in a cursor. */
const CURSOR_NUMBER = /^\d{1,15}$/;
/** "From time" initially goes back one hour. */
const DEFAULT_LOOKBACK_MS = 3_600_000;

/** The positions that the user can choose, by the kind of their cursor. */
const POSITION_TITLES = {
  live: 'Live',
  latest: 'Newest',
  earliest: 'Oldest',
  offset: 'From offset',
  time: 'From time',
};

/** `page` stands for any cursor that the buttons Older and Newer have set. */
type Position = keyof typeof POSITION_TITLES | 'page';

/** Shows the inputs for the search text, the topic, the partition and the position. */
export function FilterInputs() {
  const searchInput = useDebouncedInput(getParam('search') ?? '', (text) =>
    withPagingReset({ search: text || undefined }),
  );
  const topicInput = useDebouncedInput(getParam('topic') ?? '', (text) =>
    withPagingReset({ topic: text || undefined, partition: undefined }),
  );
  const partitionInput = useDebouncedInput(getParam('partition') ?? '', (text) =>
    withPagingReset({ partition: text || undefined }),
  );

  return (
    <>
      <Search
        label="Search keys, values, headers"
        value={searchInput.value}
        onInput={(text) => searchInput.onInput(text.slice(0, MAX_SEARCH_LENGTH))}
      />
      <TopicInput isFilter {...topicInput} />
      {getParam('topic') && (
        <NumberInput label="Filter by partition" placeholder="Partition" {...partitionInput} />
      )}
      <PositionInputs />
    </>
  );
}

function PositionInputs() {
  // A cursor is a kind with an optional argument, such as `earliest` or `offset:12`.
  const [kind = 'live', urlArgument = ''] = getCursor()?.split(':') ?? [];
  const argumentInput = useDebouncedInput(urlArgument, (text) =>
    CURSOR_NUMBER.test(text) ? { from: `${kind}:${text}` } : {},
  );
  const position = isSelectablePosition(kind) ? kind : 'page';

  return (
    <>
      <Select<Position>
        label="Position"
        value={position}
        options={position === 'page' ? { ...POSITION_TITLES, page: 'Other page' } : POSITION_TITLES}
        onChange={(choice) => setParams({ ...LIVE_POSITION, ...buildCursorParams(choice) })}
      />
      {position === 'offset' && <NumberInput label="Offset" {...argumentInput} />}
      {position === 'time' && <TimeInput {...argumentInput} />}
    </>
  );
}

function isSelectablePosition(kind: string): kind is keyof typeof POSITION_TITLES {
  return Object.hasOwn(POSITION_TITLES, kind);
}

function buildCursorParams(position: Position): Params {
  switch (position) {
    case 'latest':
      return { before: 'latest' };
    case 'earliest':
      return { from: 'earliest' };
    case 'offset':
      return { from: 'offset:0' };
    case 'time':
      return { from: `time:${getServerInfo().nowMs - DEFAULT_LOOKBACK_MS}` };
    case 'live':
    case 'page':
      return {};
  }
}

interface InputProps {
  value: string;
  onInput: (text: string) => void;
}

interface NumberInputProps extends InputProps {
  /** The accessible name. */
  label: string;
  placeholder?: string;
}

function NumberInput({ label, placeholder, value, onInput }: NumberInputProps) {
  return (
    <input
      class="number-input"
      type="number"
      min={0}
      aria-label={label}
      placeholder={placeholder}
      value={value}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  );
}

/** Edits milliseconds since the Unix epoch as a local date and time. */
function TimeInput({ value, onInput }: InputProps) {
  const localTime = formatTimeParts(Number(value));
  return (
    <span class="cell">
      <input
        type="datetime-local"
        step="0.001"
        aria-label="Time"
        value={localTime && `${localTime.date}T${localTime.time}`}
        onChange={({ currentTarget }) => {
          // An incomplete input gives NaN, which also fails the comparison.
          const timestampMs = new Date(currentTarget.value).getTime();
          if (timestampMs >= 0) onInput(String(timestampMs));
        }}
      />
      <span class="muted">{formatTimeZone(Number(value))}</span>
    </span>
  );
}

/** Binds an input to a value in the URL. When the user pauses, it applies `toChanges(text)`. */
function useDebouncedInput(urlValue: string, toChanges: (text: string) => Params): InputProps {
  const [text, setText] = useState(urlValue);
  // A plain effect runs later, and would overwrite what the user types in the meantime.
  useLayoutEffect(() => setText(urlValue), [urlValue]);

  // `toChanges` is new in each render. As a dependency, it would let live rows restart the timer.
  useEffect(() => {
    if (text === urlValue) return undefined;
    // Starting a filter adds a history entry, but refining it does not.
    const replace = urlValue !== '';
    const timer = setTimeout(() => setParams(toChanges(text), { replace }), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [text, urlValue]);

  return { value: text, onInput: setText };
}
