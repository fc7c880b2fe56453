/**
 * The form that resets a group's offsets. The server previews the new offsets while the user types.
 * The form submits these offsets instead of its fields, so it commits exactly what the user saw.
 */
import { useId, useState } from 'preact/hooks';
import type { offsetReset, ResetPreview } from '../../../src/tools/console/groups/actions';
import { type Json, post, type ResponseOf } from '../../lib/api';
import {
  formatNumber,
  formatPartition,
  formatTimeParts,
  formatTimeZone,
  pluralize,
} from '../../lib/format';
import { type ReadState, useRead } from '../../lib/hooks';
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
  Suggestions,
  Table,
  TextField,
} from '../../ui';
import { buildGroupCommand, type Group, PartitionName } from './common';

type Preview = Json<ResetPreview>;
/** The old and the new offset of one partition. */
type Move = Preview['moves'][number];

/** The keys are the values that the preview accepts for its parameter `to`. */
const TARGET_TITLES = {
  earliest: 'The earliest offset',
  latest: 'The latest offset',
  timestampMs: 'A time',
  offset: 'An offset',
  relative: 'A shift',
};
type Target = keyof typeof TARGET_TITLES;

/** The fields of the form, as the user typed them. */
interface Draft {
  readonly target: Target;
  /** The time, offset or shift, if the target needs one. */
  readonly value: string;
  /** The empty string selects all topics of the group. */
  readonly topic: string;
  /** A comma-separated list. The empty string selects all partitions of the topic. */
  readonly partitions: string;
}

const INITIAL_DRAFT: Draft = { target: 'earliest', value: '', topic: '', partitions: '' };
const MAX_VISIBLE_ROWS = 6;

const PREVIEW_COLUMNS: Column<Move>[] = [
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

interface ResetFormProps {
  group: Group;
  /** Runs when the user cancels, and after a successful reset. */
  onClose: () => void;
}

/** The form with its preview. The form cannot be submitted while the group has members. */
export function ResetForm({ group, onClose }: ResetFormProps) {
  const groupId = group.group;
  const [draft, setDraft] = useState(INITIAL_DRAFT);
  const updateDraft = (changes: Partial<Draft>) =>
    setDraft((previous) => ({ ...previous, ...changes }));

  const { data: preview, error } = usePreview(groupId, draft);
  // After a failed poll, `preview` is the previous response, which must not be submitted.
  const isPreviewCurrent = preview !== undefined && error === undefined;
  const moves = isPreviewCurrent ? preview.moves : [];
  const hasChanges = moves.some((move) => isFirstCommit(move) || getDistance(move) !== 0n);
  const memberCount = preview?.members ?? group.summary.members;

  const commitOffsets = async () => {
    const { moved: movedCount } = await post<ResponseOf<typeof offsetReset>>('/groups/reset', {
      group: groupId,
      moves,
    });
    announce(`Moved ${pluralize(movedCount, 'partition')}.`);
    onClose();
  };

  return (
    <Form
      submitLabel="Commit the new offsets"
      isDestructive={hasChanges}
      isDisabled={memberCount > 0 || !hasChanges}
      effect={isPreviewCurrent && describeMoves(moves)}
      command={hasChanges ? buildResetCommand(groupId, draft) : undefined}
      onSubmit={commitOffsets}
      onCancel={onClose}
    >
      {memberCount > 0 && (
        <Notice tone="warning">
          <strong>The group has {pluralize(memberCount, 'member')}.</strong> Kafka accepts a reset
          only while it has none, so stop the consumers first.
        </Notice>
      )}
      {group.type === 'share' && (
        <p class="muted">
          In each partition that moves, the group loses its acknowledgements and delivery counts.
        </p>
      )}
      <TargetFields group={group} draft={draft} onChange={updateDraft} />
      <ScopeFields group={group} draft={draft} onChange={updateDraft} />
      {draft.target === 'relative' && draft.topic === '' && <ShiftNotice group={group} />}
      <ErrorBox error={error} />
      {moves.length > 0 && (
        <Table
          label="Preview"
          rows={moves}
          columns={PREVIEW_COLUMNS}
          getKey={formatPartition}
          maxRows={MAX_VISIBLE_ROWS}
        />
      )}
    </Form>
  );
}

/** Polls the preview. Reads nothing while the draft lacks a valid value. */
function usePreview(groupId: string, draft: Draft): ReadState<Preview> {
  const value = parseTargetValue(draft);
  const isComplete = !needsValue(draft.target) || value !== undefined;
  return useRead<Preview>(isComplete ? '/groups/reset-preview' : undefined, {
    group: groupId,
    to: draft.target,
    value,
    topic: draft.topic || undefined,
    partitions: normalizePartitions(draft),
  });
}

interface FieldsProps {
  group: Group;
  draft: Draft;
  onChange: (changes: Partial<Draft>) => void;
}

function TargetFields({ group, draft, onChange }: FieldsProps) {
  const { target, value } = draft;
  const setValue = (text: string) => onChange({ value: text });
  const setTarget = (newTarget: Target) => {
    const initialValue = newTarget === 'timestampMs' ? formatDateTimeInput(group.nowMs) : '';
    onChange({ target: newTarget, value: initialValue });
  };

  return (
    <div class="row">
      <Field label="Move to">
        <Select value={target} options={TARGET_TITLES} onChange={setTarget} />
      </Field>
      {target === 'offset' && (
        <TextField label="Offset" value={value} onInput={setValue} min={0} isRequired />
      )}
      {target === 'relative' && (
        <TextField
          label="Shift"
          value={value}
          onInput={setValue}
          placeholder="-10 goes back"
          isRequired
        />
      )}
      {target === 'timestampMs' && (
        <Field label={`Time (${formatTimeZone(parseTargetValue(draft) ?? group.nowMs)})`}>
          <input
            type="datetime-local"
            step="0.001"
            required
            value={value}
            onInput={(event) => setValue(event.currentTarget.value)}
          />
        </Field>
      )}
    </div>
  );
}

function ScopeFields({ group, draft, onChange }: FieldsProps) {
  const suggestionsId = useId();
  const topics = new Set(group.partitions.map(({ topic }) => topic));
  return (
    <div class="row">
      <Field label="Topic">
        <input
          list={suggestionsId}
          placeholder="the group's topics"
          spellcheck={false}
          value={draft.topic}
          onInput={(event) => onChange({ topic: event.currentTarget.value.trim() })}
        />
      </Field>
      <Suggestions id={suggestionsId} values={[...topics]} />
      {draft.topic !== '' && (
        <TextField
          label="Partitions"
          value={draft.partitions}
          onInput={(partitions) => onChange({ partitions })}
          placeholder="all, or 0, 2"
        />
      )}
    </div>
  );
}

/** Counts only the listed partitions, so the number can be too low for a very large group. */
function ShiftNotice({ group }: { group: Group }) {
  const uncommittedCount = group.partitions.filter(({ committed }) => committed === null).length;
  if (uncommittedCount === 0) return null;
  return (
    <Notice>
      A shift does not move the {pluralize(uncommittedCount, 'partition')} without an offset.
    </Notice>
  );
}

/** Formats a time for a `datetime-local` input, in whole seconds. */
function formatDateTimeInput(timestampMs: number): string {
  const parts = formatTimeParts(timestampMs);
  if (parts === undefined) return '';
  return `${parts.date}T${parts.time.slice(0, 'hh:mm:ss'.length)}`;
}

function needsValue(target: Target): boolean {
  return target !== 'earliest' && target !== 'latest';
}

/** Returns the timestamp, offset or shift, or undefined if the draft has no valid one. */
function parseTargetValue({ target, value }: Draft): number | undefined {
  if (!needsValue(target) || value === '') return undefined;
  const parsedValue = target === 'timestampMs' ? Date.parse(value) : Number(value);
  return Number.isSafeInteger(parsedValue) ? parsedValue : undefined;
}

/** Removes whitespace and a trailing comma. Returns undefined if all partitions are selected. */
function normalizePartitions({ topic, partitions }: Draft): string | undefined {
  if (topic === '') return undefined;
  return partitions.replace(/\s/g, '').replace(/,$/, '') || undefined;
}

function buildResetCommand(groupId: string, draft: Draft): string | undefined {
  const options = [`--to=${formatTargetOption(draft)}`];
  const partitions = normalizePartitions(draft);
  if (partitions !== undefined) options.push(`--topic=${draft.topic}:${partitions}`);
  else if (draft.topic !== '') options.push(`--topic=${draft.topic}`);
  return buildGroupCommand('reset', groupId, [...options, '--execute']);
}

/** Formats the argument of `--to`. Expects a valid value if the target needs one. */
function formatTargetOption(draft: Draft): string {
  const value = parseTargetValue(draft);
  if (value === undefined) return draft.target;
  if (draft.target === 'timestampMs') return new Date(value).toISOString();
  // The sign distinguishes a shift from an offset.
  if (draft.target === 'relative' && value >= 0) return `+${value}`;
  return String(value);
}

function isFirstCommit({ committed }: Move): boolean {
  return committed === null;
}

/** Returns the signed number of offsets to move. A first commit counts as 0. */
function getDistance({ committed, newOffset }: Move): bigint {
  return committed === null ? 0n : BigInt(newOffset) - BigInt(committed);
}

function describeMoves(moves: readonly Move[]): string {
  if (moves.length === 0) return 'The group has no offsets. Choose a topic.';

  const distances = moves.map(getDistance);
  const rewinds = distances.filter((distance) => distance < 0n).map((distance) => -distance);
  const skips = distances.filter((distance) => distance > 0n);
  const firstCommitCount = moves.filter(isFirstCommit).length;

  const sentences: string[] = [];
  if (rewinds.length > 0) {
    sentences.push(
      `Moves ${pluralize(rewinds.length, 'partition')} back by ${formatTotalDistance(rewinds)}.`,
      'The group reads their records again.',
    );
  }
  if (skips.length > 0) {
    sentences.push(
      `Moves ${pluralize(skips.length, 'partition')} forward by ${formatTotalDistance(skips)}.`,
      'The group skips their records.',
    );
  }
  if (firstCommitCount > 0) {
    sentences.push(
      `Commits an offset in ${pluralize(firstCommitCount, 'partition')} that had none.`,
    );
  }
  if (sentences.length === 0) return 'Nothing would move: the group is already there.';
  return sentences.join(' ');
}

function formatTotalDistance(distances: readonly bigint[]): string {
  const total = distances.reduce((sum, distance) => sum + distance, 0n);
  return total === 1n ? '1 offset' : `${formatNumber(String(total))} offsets`;
}
