/** Turns the content of the produce form into a request, or into the equivalent command line. */
import { invariant } from '../../../../src/base/invariant';
import { errorMessage } from '../../../../src/base/system-error';
import type { jsonEncoding } from '../../../../src/tools/console/schemas';
import { post, RequestError, type ResponseOf } from '../../../lib/api';
import { shellCommand } from '../../../lib/format';
import { announce, buildOttlaCommand } from '../../../ui';
import { getSchemaHeaderName } from '../schema-prefix';
import { produceLines, type Target } from '../target';
import { type Draft, formatRecordLine, needsSchemaEncoding, type RecordDraft } from './draft';
import { fetchMessageSelection, type SchemaChoice } from './schema-choice';
import type { PayloadEditor } from './use-payload-editor';

interface FormContent extends Pick<RecordDraft, 'partition' | 'headers'> {
  readonly target: Target;
  readonly keyEditor: PayloadEditor;
  readonly valueEditor: PayloadEditor;
}

const SCHEMA_FLAGS = {
  key: { subject: '--key-subject', message: '--key-message' },
  value: { subject: '--subject', message: '--message' },
};

/** Writes the record and announces its offset. Rejects with an error for the form to show. */
export async function produceRecord(form: FormContent): Promise<void> {
  const key = await encodeWithSchema(form.keyEditor);
  const value = await encodeWithSchema(form.valueEditor);
  const line = formatRecordLine({ ...toRecordDraft(form), key, value });

  const options = { ...form.target, keepsPartitions: true };
  const { written, invalid, failure } = await produceLines([line], options);
  if (failure) throw RequestError.fromFailure(failure);
  if (invalid) throw new Error(`The record was not written: ${invalid.why}.`);

  const [result] = written;
  invariant(result !== undefined, 'the server writes a valid line or reports a failure');
  announce(
    `Wrote offset ${result.firstOffset} of ${options.topic}, partition ${result.partition}.`,
  );
}

/**
 * Builds a shell command that writes the same record. Returns undefined if a draft is invalid, or
 * if no single command can express the record.
 */
export function buildProduceCommand(form: FormContent): string | undefined {
  const schemaEditors = listEditorsToEncode(form);
  // Without the name of the message, the command would use the first one of the schema.
  if (schemaEditors.some(({ message }) => message.isUnresolved)) return undefined;

  const args = ['produce', form.target.topic, '--input', 'json'];
  if (form.partition !== '') args.push('-p', form.partition);
  args.push(...schemaEditors.flatMap(buildSchemaFlags));

  let line: string;
  try {
    line = formatRecordLine(toRecordDraft(form));
  } catch {
    // Either the record mixes schema fields with raw bytes, which one line cannot express, or a
    // draft is invalid, which submitting the form reports.
    return undefined;
  }
  return `${shellCommand(['printf', '%s', line])} | ${buildOttlaCommand(args)}`;
}

function toRecordDraft(form: FormContent): RecordDraft {
  // A newly encoded payload starts with its schema id, which a copied header would override.
  const obsoleteHeaders = listEditorsToEncode(form).map(({ source }) =>
    getSchemaHeaderName(source),
  );
  return {
    key: form.keyEditor.draft,
    value: form.valueEditor.draft,
    headers: form.headers.filter(({ name }) => !obsoleteHeaders.includes(name)),
    partition: form.partition,
  };
}

function listEditorsToEncode({ keyEditor, valueEditor }: FormContent): PayloadEditor[] {
  return [keyEditor, valueEditor].filter(({ draft }) => needsSchemaEncoding(draft));
}

/** Has the server encode a draft that needs a schema. Returns any other draft as it is. */
async function encodeWithSchema(editor: PayloadEditor): Promise<Draft> {
  const { source, draft } = editor;
  if (!needsSchemaEncoding(draft)) return draft;

  const choice = requireSchemaChoice(editor);
  // The user can submit the form before the schema has loaded.
  const message = editor.message.isUnresolved
    ? await fetchMessageSelection(choice)
    : editor.message;
  if (message.isUnresolved) throw new Error(`Choose the message of the ${source}.`);

  const { subject, version } = choice;
  const body = { subject, version, message: message.name, json: draft.text };
  try {
    const { base64 } = await post<ResponseOf<typeof jsonEncoding>>('/schemas/encode', body);
    return { format: 'base64', text: base64 };
  } catch (cause) {
    throw new Error(`The ${source} cannot be encoded. ${errorMessage(cause)}`, { cause });
  }
}

function buildSchemaFlags(editor: PayloadEditor): string[] {
  const flags = SCHEMA_FLAGS[editor.source];
  const { subject, version } = requireSchemaChoice(editor);
  const args = [flags.subject, version === undefined ? subject : `${subject}:${version}`];
  if (editor.message.name !== undefined) args.push(flags.message, editor.message.name);
  return args;
}

function requireSchemaChoice({ choice }: PayloadEditor): SchemaChoice {
  invariant(choice !== undefined, 'an editor with the format "schema" has a choice of schema');
  return choice;
}
