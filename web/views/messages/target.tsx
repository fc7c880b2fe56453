/** The topic that the produce and import forms write to: its controls, and the request. */
import type { produceAction } from '../../../src/tools/console/messages/produce';
import { post, type ResponseOf } from '../../lib/api';
import { Checkbox, Field } from '../../ui';
import { TopicInput } from './topic-input';

/** Where a form writes its records. */
export interface Target {
  readonly topic: string;
  /** Whether to create the topic if it does not exist. */
  readonly createsTopic: boolean;
}

export interface ProduceOptions extends Target {
  /** Whether to use the partition that a line names, instead of choosing one by its key. */
  readonly keepsPartitions: boolean;
}

/** What was `written` to each partition, the first `invalid` line, and any `failure` of Kafka. */
export type ProduceResult = ResponseOf<typeof produceAction>;

/**
 * Writes records, each given as a line of JSON in the export format, up to the first invalid line.
 * A partial write does not reject, so callers must check `invalid` and `failure`.
 */
export function produceLines(
  lines: readonly string[],
  options: ProduceOptions,
): Promise<ProduceResult> {
  return post('/messages/produce', { ...options, lines });
}

interface TargetControlProps {
  target: Target;
  onChange: (target: Target) => void;
}

export function TargetTopicField({ target, onChange }: TargetControlProps) {
  return (
    <Field label="Topic">
      <TopicInput value={target.topic} onInput={(topic) => onChange({ ...target, topic })} />
    </Field>
  );
}

export function CreateTopicCheckbox({ target, onChange }: TargetControlProps) {
  return (
    <Checkbox
      label="Create the topic if it does not exist"
      value={target.createsTopic}
      onChange={(createsTopic) => onChange({ ...target, createsTopic })}
    />
  );
}
