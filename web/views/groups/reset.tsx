/** Resets the offsets of a group. It commits exactly the offsets that its preview shows. */
import { useId, useState } from 'preact/hooks';
import type { ResetPreview } from '../../../src/tools/console/groups/actions';
import { type Json, post } from '../../lib/api';
import { formatNumber, plural, timeParts, zoneAt } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import {
  announce,
  type Column,
  ErrorBox,
  Field,
  Form,
  None,
  Notice,
  Num,
  Select,
  Table,
  TextField,
} from '../../ui';
import { type Group, groupCommand, PartitionName } from './labels';

type Move = Json<ResetPreview>['moves'][number];

const TARGETS = {
  earliest: 'The earliest offset',
  latest: 'The latest offset',
  timestampMs: 'A time',
  offset: 'An offset',
  relative: 'A shift',
};
type Target = keyof typeof TARGETS;

const COLUMNS: Column<Move>[] = [
  { title: 'Partition', cell: PartitionName },
  {
    title: 'From',
    width: 90,
    isNumber: true,
    cell: ({ committed }) => (committed === null ? <None /> : <Num value={committed} />),
  },
  { title: 'To', width: 90, isNumber: true, cell: ({ newOffset }) => <Num value={newOffset} /> },
  {
    title: 'New lag',
    width: 90,
    isNumber: true,
    isOptional: true,
    cell: ({ newLag }) => <Num value={newLag} />,
  },
];

export function ResetForm({ group, onClose }: { group: Group; onClose: () => void }) {
  const topicsId = useId();
  const [to, setTo] = useState<Target>('earliest');
  const [text, setText] = useState('');
  const [topic, setTopic] = useState('');
  const [only, setOnly] = useState('');
  const hasValue = to !== 'earliest' && to !== 'latest';
  const value = to === 'timestampMs' ? Date.parse(text) : text === '' ? Number.NaN : Number(text);
  const isComplete = !hasValue || Number.isSafeInteger(value);
  const partitions = topic === '' ? '' : only.replace(/\s/g, '').replace(/,$/, '');
  const { data: preview, error } = useRead<Json<ResetPreview>>(
    isComplete ? '/groups/reset-preview' : undefined,
    {
      group: group.group,
      to,
      value: hasValue && value,
      topic: topic || undefined,
      partitions: partitions || undefined,
    },
  );
  const moves = (error === undefined && preview?.moves) || [];
  const members = preview?.members ?? group.summary.members;
  const isMoving = moves.some((move) => distanceOf(move) !== 0n);
  const apply = async () => {
    const { moved } = await post<{ moved: number }>('/groups/reset', { group: group.group, moves });
    announce(`Moved ${plural(moved, 'partition')}.`);
    onClose();
  };
  const choose = (next: Target) => {
    const now = timeParts(group.nowMs);
    setTo(next);
    setText(next === 'timestampMs' ? `${now?.date}T${now?.time.slice(0, 8)}` : '');
  };
  const uncommitted = group.partitions.filter(({ committed }) => committed === null).length;
  const scope = topic === '' ? [] : [`--topic=${topic}${partitions && `:${partitions}`}`];
  return (
    <Form
      submit="Commit the new offsets"
      isDestructive={isMoving}
      isDisabled={members > 0 || !isMoving}
      effect={error === undefined && preview && effectOf(moves)}
      command={
        isMoving
          ? groupCommand('reset', group.group, `--to=${toOption(to, value)}`, ...scope, '--execute')
          : undefined
      }
      onSubmit={apply}
      onCancel={onClose}
    >
      {members > 0 && (
        <Notice tone="warning">
          <strong>The group has {plural(members, 'member')}.</strong> Kafka accepts a reset only
          while it has none, so stop the consumers first.
        </Notice>
      )}
      {group.type === 'share' && (
        <p class="muted">
          In each partition that moves, the group loses its acknowledgements and delivery counts.
        </p>
      )}
      <div class="row">
        <Field label="Move to">
          <Select value={to} options={TARGETS} onChange={choose} />
        </Field>
        {to === 'offset' && (
          <TextField label="Offset" value={text} onInput={setText} min={0} isRequired />
        )}
        {to === 'relative' && (
          <TextField
            label="Shift"
            value={text}
            onInput={setText}
            placeholder="-10 goes back"
            isRequired
          />
        )}
        {to === 'timestampMs' && (
          <Field label={`Time (${zoneAt(isComplete ? value : group.nowMs)})`}>
            <input
              type="datetime-local"
              step="0.001"
              required
              value={text}
              onInput={(event) => setText(event.currentTarget.value)}
            />
          </Field>
        )}
      </div>
      <div class="row">
        <Field label="Topic">
          <input
            list={topicsId}
            placeholder="the group's topics"
            spellcheck={false}
            value={topic}
            onInput={(event) => setTopic(event.currentTarget.value.trim())}
          />
        </Field>
        <datalist id={topicsId}>
          {[...new Set(group.partitions.map((one) => one.topic))].map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
        {topic !== '' && (
          <TextField label="Partitions" value={only} onInput={setOnly} placeholder="all, or 0, 2" />
        )}
      </div>
      {to === 'relative' && topic === '' && uncommitted > 0 && (
        <Notice>
          A shift does not move the {plural(uncommitted, 'partition')} without an offset.
        </Notice>
      )}
      <ErrorBox error={error} />
      {moves.length > 0 && (
        <Table
          label="Preview"
          rows={moves}
          columns={COLUMNS}
          keyOf={({ topic, partition }) => `${partition} ${topic}`}
          maxRows={6}
        />
      )}
    </Form>
  );
}

/** Null if the group has no offset there yet. */
const distanceOf = ({ committed, newOffset }: Move): bigint | null =>
  committed === null ? null : BigInt(newOffset) - BigInt(committed);

function effectOf(moves: readonly Move[]): string {
  if (moves.length === 0) return 'The group has no offsets. Choose a topic.';
  const distances = moves.map(distanceOf);
  const sentence = (direction: string, sign: bigint, result: string) => {
    const some = distances.flatMap((one) => (one !== null && one * sign > 0n ? one * sign : []));
    const sum = some.reduce((all, one) => all + one, 0n);
    const partitions = plural(some.length, 'partition');
    const offsets = `${formatNumber(String(sum))} ${sum === 1n ? 'offset' : 'offsets'}`;
    return (
      some.length > 0 && `Moves ${partitions} ${direction} by ${offsets}. The group ${result}.`
    );
  };
  const added = distances.filter((one) => one === null).length;
  const sentences = [
    sentence('back', -1n, 'reads their records again'),
    sentence('forward', 1n, 'skips their records'),
    added > 0 && `Commits an offset in ${plural(added, 'partition')} that had none.`,
  ];
  return sentences.filter(Boolean).join(' ') || 'Nothing would move: the group is already there.';
}

/** The value of `--to`. */
function toOption(to: Target, value: number): string {
  if (to === 'timestampMs') return new Date(value).toISOString();
  if (to === 'relative') return value < 0 ? String(value) : `+${value}`;
  return to === 'offset' ? String(value) : to;
}
