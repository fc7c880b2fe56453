/**
 * The forms that create a topic, add partitions, and empty or delete a topic. Each also offers the
 * equivalent `ottla` command for copying.
 */
import { useState } from 'preact/hooks';
import type { topicSettings } from '../../../src/tools/console/topics/detail';
import { post, type ResponseOf } from '../../lib/api';
import { formatBytes, formatNumber, pluralize } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { getServerInfo } from '../../lib/info';
import { announce, buildOttlaCommand, Detail, Form, TextField } from '../../ui';
import type { Readers, TopicRow } from './data';
import type { MessageCounts } from './stats';

/** Matches `name=value`, with optional spaces around the equals sign. */
const SETTING_LINE = /^(?<name>.+?)\s*=\s*(?<value>.*)$/;
const UNKNOWN_COUNTS: MessageCounts = { messages: null, offsets: null };

/** A new topic as the user typed it. An empty count leaves the choice to the broker. */
interface TopicDraft {
  readonly topic: string;
  readonly partitions: string;
  readonly replicas: string;
  readonly settingLines: readonly string[];
}

interface CreateTopicPaneProps {
  onClose: () => void;
  onCreated: (topic: string) => void;
}

/** The pane with the form for a new topic. Only the name is required. */
export function CreateTopicPane({ onClose, onCreated }: CreateTopicPaneProps) {
  const [name, setName] = useState('');
  const [partitions, setPartitions] = useState('');
  const [replicas, setReplicas] = useState('');
  const [settingsText, setSettingsText] = useState('');

  const topic = name.trim();
  const draft: TopicDraft = {
    topic,
    partitions,
    replicas,
    settingLines: splitNonEmptyLines(settingsText),
  };
  const submit = async () => {
    await createTopic(draft);
    announce(`Created the topic ${topic}.`);
    onCreated(topic);
  };

  return (
    <Detail label="New topic" title="New topic" onClose={onClose}>
      <Form
        submitLabel="Create topic"
        onSubmit={submit}
        onCancel={onClose}
        command={buildCreateCommand(draft)}
      >
        <TextField
          label="Name"
          value={name}
          onInput={setName}
          isRequired
          hint="Letters, digits, dots, underscores and hyphens."
        />
        <div class="row">
          <TextField
            label="Partitions"
            value={partitions}
            onInput={setPartitions}
            min={1}
            placeholder="default"
          />
          <TextField
            label="Replicas"
            value={replicas}
            onInput={setReplicas}
            min={1}
            placeholder="default"
          />
        </div>
        <TextField
          label="Settings"
          value={settingsText}
          onInput={setSettingsText}
          rows={3}
          placeholder="cleanup.policy=compact"
          hint="One name=value on each line. You can change them later."
        />
      </Form>
    </Detail>
  );
}

function splitNonEmptyLines(text: string): string[] {
  const lines = text.split('\n').map((line) => line.trim());
  return lines.filter((line) => line !== '');
}

async function createTopic({
  topic,
  partitions,
  replicas,
  settingLines,
}: TopicDraft): Promise<void> {
  await post('/topics/create', {
    topic,
    partitions: partitions || undefined,
    replicas: replicas || undefined,
    settings: settingLines.map(parseSetting),
  });
}

/** Throws if the line is malformed. The form shows the message of the error. */
function parseSetting(line: string): { name: string; value: string } {
  const { name, value } = SETTING_LINE.exec(line)?.groups ?? {};
  if (name === undefined || value === undefined) {
    throw new Error(`Write the setting "${line}" as name=value.`);
  }
  return { name, value };
}

function buildCreateCommand(draft: TopicDraft): string | undefined {
  if (draft.topic === '') return undefined;

  const args = ['topics', 'create', draft.topic];
  if (draft.partitions !== '') args.push('--partitions', draft.partitions);
  if (draft.replicas !== '') args.push('--replication-factor', draft.replicas);
  for (const line of draft.settingLines) {
    // This removes the spaces around `=`. A line that the user is still typing stays as it is.
    args.push('--set', line.replace(SETTING_LINE, '$<name>=$<value>'));
  }
  return buildOttlaCommand(args);
}

interface AddPartitionsFormProps {
  topic: string;
  currentCount: number;
  /** Runs when the user cancels, and after success. */
  onClose: () => void;
}

/** Raises the partition count of a topic, and warns that this affects the order of messages. */
export function AddPartitionsForm({ topic, currentCount, onClose }: AddPartitionsFormProps) {
  const [partitions, setPartitions] = useState(String(currentCount + 1));
  const addedCount = Number(partitions) - currentCount;
  const addPartitions = async () => {
    await post('/topics/add-partitions', { topic, partitions });
    announce(`The topic ${topic} now has ${partitions} partitions.`);
    onClose();
  };

  return (
    <Form
      submitLabel={addedCount > 0 ? `Add ${pluralize(addedCount, 'partition')}` : 'Add partitions'}
      onSubmit={addPartitions}
      onCancel={onClose}
      effect={
        'Partitions cannot be removed later. New messages may go to a different partition than ' +
        'older ones with the same key, so their order is no longer guaranteed.'
      }
      command={buildOttlaCommand(['topics', 'alter', topic, '--partitions', partitions])}
    >
      <TextField
        label="New number of partitions"
        value={partitions}
        onInput={setPartitions}
        min={currentCount + 1}
        isRequired
      />
    </Form>
  );
}

interface EmptyTopicFormProps {
  topic: string;
  summary: MessageCounts & Pick<TopicRow, 'partitions'>;
  /** The index is the partition. The server truncates this list for a very large topic. */
  countsByPartition: readonly MessageCounts[];
  /** Runs when the user cancels, and after success. */
  onClose: () => void;
}

/** Deletes all messages of a topic, or of one of its partitions. */
export function EmptyTopicForm({
  topic,
  summary,
  countsByPartition,
  onClose,
}: EmptyTopicFormProps) {
  const [partition, setPartition] = useState('');
  const needsPolicyChange = useNeedsPolicyChange(topic);

  const isWholeTopic = partition === '';
  const targetName = isWholeTopic ? `the topic ${topic}` : `partition ${partition} of ${topic}`;
  // The input itself rejects a negative or fractional partition when the user submits the form.
  const isBeyondLastPartition = !isWholeTopic && Number(partition) >= summary.partitions;
  const counts = isWholeTopic ? summary : (countsByPartition[Number(partition)] ?? UNKNOWN_COUNTS);
  const commandArgs = ['topics', 'empty', topic];
  if (!isWholeTopic) commandArgs.push('--partition', partition);

  const deleteMessages = async () => {
    await post('/topics/empty', { topic, partition: partition || undefined });
    announce(`Emptied ${targetName}.`);
    onClose();
  };

  const effect = (
    <>
      <strong>
        This empties {targetName}, which now has {formatMessageCount(counts)}.
      </strong>{' '}
      This cannot be undone. The settings and the groups stay, and new messages get the next
      offsets.
      {needsPolicyChange &&
        ' Kafka rejects this for a compacted topic, so its cleanup.policy briefly includes ' +
          'delete, with unlimited retention.'}
    </>
  );

  return (
    <Form
      submitLabel={isWholeTopic ? 'Empty topic' : 'Empty partition'}
      onSubmit={deleteMessages}
      onCancel={onClose}
      effect={isBeyondLastPartition ? `The last partition is ${summary.partitions - 1}.` : effect}
      isDestructive
      isDisabled={isBeyondLastPartition}
      command={buildOttlaCommand(commandArgs)}
    >
      {summary.partitions > 1 && (
        <TextField
          label="Partition"
          value={partition}
          onInput={setPartition}
          min={0}
          placeholder="all"
        />
      )}
    </Form>
  );
}

/**
 * Tells whether emptying the topic requires a temporary change of its `cleanup.policy`. A console
 * that runs inside the broker never needs one.
 */
function useNeedsPolicyChange(topic: string): boolean {
  const path = getServerInfo().isInBroker ? undefined : '/topics/settings';
  const { data: settings } = useRead<ResponseOf<typeof topicSettings>>(path, { topic });
  const policy = settings?.find(({ name }) => name === 'cleanup.policy')?.value;
  return typeof policy === 'string' && !policy.includes('delete');
}

interface DeleteTopicFormProps {
  topic: string;
  summary: MessageCounts & Pick<TopicRow, 'partitions' | 'bytes'>;
  /** The groups that read the topic. Undefined until they have loaded. */
  readers: Readers | undefined;
  onCancel: () => void;
  onDeleted: () => void;
}

/** Deletes a topic, after it has shown how many messages and groups this affects. */
export function DeleteTopicForm({
  topic,
  summary,
  readers,
  onCancel,
  onDeleted,
}: DeleteTopicFormProps) {
  const deleteTopic = async () => {
    await post('/topics/delete', { topic });
    announce(`Deleted the topic ${topic}.`);
    onDeleted();
  };

  const messages = formatMessageCount(summary);
  const contents = summary.bytes ? `${messages} (${formatBytes(summary.bytes)})` : messages;
  const groupCount = readers?.byTopic.get(topic)?.length ?? 0;
  const effect = (
    <>
      <strong>
        This deletes {pluralize(summary.partitions, 'partition')} with {contents}.
      </strong>{' '}
      {groupCount === 1 && '1 group reads this topic, and loses its offsets in it. '}
      {groupCount > 1 &&
        `${formatNumber(groupCount)} groups read this topic, and lose their offsets in it. `}
      This cannot be undone.
    </>
  );

  return (
    <Form
      submitLabel="Delete topic"
      onSubmit={deleteTopic}
      onCancel={onCancel}
      effect={effect}
      isDestructive
      command={buildOttlaCommand(['topics', 'delete', topic])}
    />
  );
}

function formatMessageCount({ messages, offsets }: MessageCounts): string {
  if (messages === 0) return 'no messages';
  if (messages !== null) return pluralize(messages, 'message');
  if (offsets !== null) return `up to ${pluralize(offsets, 'message')}`;
  return 'an unknown number of messages';
}
