/**
 * The state of the key or the value in the produce form. It stores only the user's edits, and
 * derives the rest from the topic. If the registry has a subject for the topic, the default is that
 * subject's schema, with sample JSON as the text.
 */
import { useState } from 'preact/hooks';
import type { jsonSample } from '../../../../src/tools/console/schemas';
import type { ResponseOf } from '../../../lib/api';
import { isPending, NO_POLLING, type ReadState, useRead } from '../../../lib/hooks';
import { getServerInfo } from '../../../lib/info';
import { formatSchemaLines } from '../../schemas/text';
import type { KeyOrValue, RecordDetail } from '../types';
import { createDraft, type Draft, type DraftFormat } from './draft';
import {
  findSchemaChoice,
  type MessageSelection,
  type SchemaChoice,
  useMessageSelection,
} from './schema-choice';

export interface PayloadEditor {
  readonly source: KeyOrValue;
  readonly draft: Draft;
  /** The schema. It is present exactly if the format of the draft is `schema`. */
  readonly choice: SchemaChoice | undefined;
  /** The Protobuf message that `choice` refers to. */
  readonly message: MessageSelection;
  /** The subject that is named after the topic, if the registry has it. */
  readonly topicSubject: string | undefined;
  /** Why there is no valid sample of the schema. */
  readonly sampleProblem: string | undefined;
  /** Whether a pending response can still change the default format or text. */
  readonly isLoading: boolean;
  readonly updateDraft: (changes: Partial<Draft>) => void;
  readonly chooseSchema: (choice: SchemaChoice) => void;
}

interface EditorContext {
  /** The topic that the form currently writes to. */
  readonly topic: string;
  /** All subjects of the registry. */
  readonly subjects: ReadState<string[]>;
  readonly copiedRecord: RecordDetail | undefined;
}

/** What the user or the copied record has set. Everything else has a default. */
interface Edits extends Partial<Draft> {
  readonly choice?: SchemaChoice;
  /** If set, `choice` applies only while the form writes to this topic. */
  readonly choiceTopic?: string | undefined;
}

/** Combines the user's edits of the key or value with the defaults for the current topic. */
export function usePayloadEditor(
  source: KeyOrValue,
  { topic, subjects, copiedRecord }: EditorContext,
): PayloadEditor {
  const [edits, setEdits] = useState<Edits>(() =>
    copiedRecord ? copyFromRecord(copiedRecord, source) : {},
  );
  const isRegistered = (subject: string) => subjects.data?.includes(subject) ?? false;
  const defaultSubject = `${topic}-${source}`;
  const topicSubject = isRegistered(defaultSubject) ? defaultSubject : undefined;

  const format = resolveFormat(edits, source, topicSubject);
  const isFormatLoading =
    edits.format === undefined && getServerInfo().hasRegistry && isPending(subjects);
  const choice = format === 'schema' ? resolveChoice(edits, topic, defaultSubject) : undefined;
  const message = useMessageSelection(choice);

  const needsSample =
    edits.text === undefined && choice !== undefined && isRegistered(choice.subject);
  const sample = useSample(needsSample ? choice : undefined, message.name);
  const text = edits.text ?? formatJsonForInput(sample.json, source);

  // After any edit, the bytes of the copied record no longer match the draft.
  const applyEdits = (changes: Edits) =>
    setEdits((previous) => ({ ...previous, ...changes, originalBase64: undefined }));
  const chooseSchema = (newChoice: SchemaChoice) => {
    // A version or message of the topic's own subject means nothing in another topic.
    const isTiedToTopic = copiedRecord === undefined && newChoice.subject === defaultSubject;
    applyEdits({ choice: newChoice, choiceTopic: isTiedToTopic ? topic : undefined });
  };

  return {
    source,
    draft: { format, text, originalBase64: edits.originalBase64 },
    choice,
    message,
    topicSubject,
    sampleProblem: sample.problem,
    isLoading: isFormatLoading || sample.isLoading,
    updateDraft: applyEdits,
    chooseSchema,
  };
}

function copyFromRecord(record: RecordDetail, source: KeyOrValue): Edits {
  const payload = record[source];
  const choice = findSchemaChoice(record, source);
  if (choice === undefined || payload?.decoded === undefined) {
    return createDraft(payload, { isMultiline: source === 'value' });
  }
  const text = formatJsonForInput(payload.decoded, source);
  return { format: 'schema', text, choice, originalBase64: payload.base64 };
}

function resolveFormat(
  edits: Edits,
  source: KeyOrValue,
  topicSubject: string | undefined,
): DraftFormat {
  if (edits.format !== undefined) return edits.format;
  if (topicSubject !== undefined) return 'schema';
  // A record has no key until the user types one.
  return source === 'key' && edits.text === undefined ? 'null' : 'text';
}

function resolveChoice(
  { choice, choiceTopic }: Edits,
  topic: string,
  defaultSubject: string,
): SchemaChoice {
  const appliesToTopic = choiceTopic === undefined || choiceTopic === topic;
  return choice && appliesToTopic ? choice : { subject: defaultSubject };
}

/** Asks the server for JSON that fits a schema. Without a choice, the JSON is an empty string. */
function useSample(choice: SchemaChoice | undefined, messageName: string | undefined) {
  const path = choice ? '/schemas/sample' : undefined;
  const query = { subject: choice?.subject, version: choice?.version, message: messageName };
  const read = useRead<ResponseOf<typeof jsonSample>>(path, query, NO_POLLING);
  return {
    json: read.data?.json ?? '',
    problem: read.error?.message ?? read.data?.problem,
    isLoading: choice !== undefined && isPending(read),
  };
}

/** Pretty-prints the JSON of a value in the same layout as a schema. A key stays in one line. */
function formatJsonForInput(json: string, source: KeyOrValue): string {
  return source === 'key' ? json : formatSchemaLines(json).join('\n');
}
