/** The forms that create a topic, add partitions, and empty or delete a topic. */
import { useState } from 'preact/hooks';
import type { topicSettings } from '../../../src/tools/console/topics/detail';
import { post, type ResponseOf } from '../../lib/api';
import { formatBytes, formatNumber, plural } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { info } from '../../lib/info';
import { announce, Detail, Form, ottlaCommand, TextField } from '../../ui';
import type { Readers, Topic } from './data';

export function CreateTopic(props: { onClose: () => void; onCreated: (topic: string) => void }) {
  const [name, setName] = useState('');
  const [partitions, setPartitions] = useState('');
  const [replicas, setReplicas] = useState('');
  const [settings, setSettings] = useState('');
  const topic = name.trim();
  const lines = settings.split('\n').flatMap((line) => line.trim() || []);
  const create = async () => {
    await post('/topics/create', {
      topic,
      partitions: partitions || undefined,
      replicas: replicas || undefined,
      settings: lines.map(settingOf),
    });
    announce(`Created the topic ${topic}.`);
    props.onCreated(topic);
  };
  const command = ottlaCommand([
    ...['topics', 'create', topic],
    ...(partitions ? ['--partitions', partitions] : []),
    ...(replicas ? ['--replication-factor', replicas] : []),
    ...lines.flatMap((line) => ['--set', line.replace(/\s*=\s*/, '=')]),
  ]);
  return (
    <Detail label="New topic" title="New topic" onClose={props.onClose}>
      <Form
        submit="Create topic"
        onSubmit={create}
        onCancel={props.onClose}
        command={topic && command}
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
          value={settings}
          onInput={setSettings}
          rows={3}
          placeholder="cleanup.policy=compact"
          hint="One name=value on each line. You can change them later."
        />
      </Form>
    </Detail>
  );
}

function settingOf(line: string) {
  const [, name, value] = line.match(/^(.+?)\s*=\s*(.*)$/) ?? [];
  if (name === undefined) throw new Error(`Write the setting "${line}" as name=value.`);
  return { name, value };
}

export function AddPartitions(props: { topic: string; current: number; onClose: () => void }) {
  const { topic, current, onClose } = props;
  const [partitions, setPartitions] = useState(String(current + 1));
  const added = Number(partitions) - current;
  const grow = async () => {
    await post('/topics/add-partitions', { topic, partitions });
    announce(`The topic ${topic} now has ${partitions} partitions.`);
    onClose();
  };
  return (
    <Form
      submit={added > 0 ? `Add ${plural(added, 'partition')}` : 'Add partitions'}
      onSubmit={grow}
      onCancel={onClose}
      effect={
        'Partitions cannot be removed later. New messages may go to a different partition than ' +
        'older ones with the same key, so their order is no longer guaranteed.'
      }
      command={ottlaCommand(['topics', 'alter', topic, '--partitions', partitions])}
    >
      <TextField
        label="New number of partitions"
        value={partitions}
        onInput={setPartitions}
        min={current + 1}
        isRequired
      />
    </Form>
  );
}

type Counts = Pick<Topic, 'messages' | 'offsets'>;
const UNKNOWN: Counts = { messages: null, offsets: null };

function amountOf({ messages, offsets }: Counts): string {
  if (messages !== null) return messages === 0 ? 'no messages' : plural(messages, 'message');
  return offsets === null ? 'an unknown number of messages' : `up to ${plural(offsets, 'message')}`;
}

interface EmptyProps {
  topic: string;
  summary: Counts & Pick<Topic, 'partitions'>;
  partitions: readonly Counts[];
  onClose: () => void;
}

export function EmptyTopic({ topic, summary, partitions, onClose }: EmptyProps) {
  const [only, setOnly] = useState('');
  const settings = useRead<ResponseOf<typeof topicSettings>>(
    info().isInBroker ? undefined : '/topics/settings',
    { topic },
  );
  const policy = settings.data?.find(({ name }) => name === 'cleanup.policy')?.value ?? 'delete';
  const subject = only === '' ? `the topic ${topic}` : `partition ${only} of ${topic}`;
  const counts = only === '' ? summary : partitions[Number(only)];
  const exists = Number(only) < summary.partitions;
  const empty = async () => {
    await post('/topics/empty', { topic, partition: only || undefined });
    announce(`Emptied ${subject}.`);
    onClose();
  };
  const effect = (
    <>
      <strong>
        This empties {subject}, which now has {amountOf(counts ?? UNKNOWN)}.
      </strong>{' '}
      This cannot be undone. The settings and the groups stay, and new messages get the next
      offsets.
      {!policy.includes('delete') &&
        ' Kafka rejects this for a compacted topic, so its cleanup.policy briefly includes ' +
          'delete, with unlimited retention.'}
    </>
  );
  return (
    <Form
      submit={only === '' ? 'Empty topic' : 'Empty partition'}
      onSubmit={empty}
      onCancel={onClose}
      effect={exists ? effect : `The last partition is ${summary.partitions - 1}.`}
      isDestructive
      isDisabled={!exists}
      command={ottlaCommand(['topics', 'empty', topic, ...(only ? ['--partition', only] : [])])}
    >
      {summary.partitions > 1 && (
        <TextField label="Partition" value={only} onInput={setOnly} min={0} placeholder="all" />
      )}
    </Form>
  );
}

interface DeleteProps {
  topic: string;
  summary: Pick<Topic, 'partitions' | 'messages' | 'offsets' | 'bytes'>;
  readers: Readers | undefined;
  onCancel: () => void;
  onDeleted: () => void;
}

export function DeleteTopic({ topic, summary, readers, onCancel, onDeleted }: DeleteProps) {
  const { partitions, bytes } = summary;
  const size = bytes ? ` (${formatBytes(bytes)})` : '';
  const groups = readers?.byTopic.get(topic)?.length ?? 0;
  const remove = async () => {
    await post('/topics/delete', { topic });
    announce(`Deleted the topic ${topic}.`);
    onDeleted();
  };
  const effect = (
    <>
      <strong>
        This deletes {plural(partitions, 'partition')} with {amountOf(summary)}
        {size}.
      </strong>{' '}
      {groups === 1 && '1 group reads this topic, and loses its offsets in it. '}
      {groups > 1 &&
        `${formatNumber(groups)} groups read this topic, and lose their offsets in it. `}
      This cannot be undone.
    </>
  );
  return (
    <Form
      submit="Delete topic"
      onSubmit={remove}
      onCancel={onCancel}
      effect={effect}
      isDestructive
      command={ottlaCommand(['topics', 'delete', topic])}
    />
  );
}
