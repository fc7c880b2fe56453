/** The pane with the form that writes one record. */
import { useState } from 'preact/hooks';
import { useRegistry } from '../../../lib/registry';
import { getParam } from '../../../lib/route';
import { Button, Detail, Form, Loaded, Notice, TextField } from '../../../ui';
import { closePane } from '../query';
import { CreateTopicCheckbox, type Target, TargetTopicField } from '../target';
import type { RecordDetail, RecordHeader } from '../types';
import { useRecord } from '../use-record';
import { createDraft, type HeaderDraft } from './draft';
import { HeaderFields, PayloadFields } from './draft-fields';
import { buildProduceCommand, produceRecord } from './submit';
import { usePayloadEditor } from './use-payload-editor';

const BLANK_HEADER: HeaderDraft = { name: '', format: 'text', text: '' };

interface ProducePaneProps {
  /** The record to produce again, or undefined for a blank form. */
  copiedRecordId: string | undefined;
  /** The topic with which a blank form starts, or the empty string. */
  initialTopic: string;
}

/** Shows a blank form, or one that starts as a copy of an existing record. */
export function ProducePane({ copiedRecordId, initialTopic }: ProducePaneProps) {
  return (
    <Detail label="Produce" title="Produce a record" onClose={closePane}>
      {copiedRecordId ? (
        <CopiedRecordForm recordId={copiedRecordId} />
      ) : (
        <ProduceForm initialTopic={initialTopic} initialPartition={getParam('partition') ?? ''} />
      )}
    </Detail>
  );
}

function CopiedRecordForm({ recordId }: { recordId: string }) {
  const read = useRecord(recordId);
  return (
    <Loaded read={read}>
      {({ topic, partition, detail }) => (
        <ProduceForm
          initialTopic={topic}
          initialPartition={String(partition)}
          copiedRecord={detail}
        />
      )}
    </Loaded>
  );
}

interface ProduceFormProps {
  initialTopic: string;
  /** A partition of `initialTopic`, or the empty string to let the key choose one. */
  initialPartition: string;
  /** Provides the initial key, value and headers. */
  copiedRecord?: RecordDetail | undefined;
}

function ProduceForm({ initialTopic, initialPartition, copiedRecord }: ProduceFormProps) {
  const [target, setTarget] = useState<Target>({ topic: initialTopic, createsTopic: false });
  const [typedPartition, setTypedPartition] = useState<string>();
  const [headers, setHeaders] = useState(() => copiedRecord?.headers.map(copyHeader) ?? []);
  const subjects = useRegistry('subjects');
  const editorContext = { topic: target.topic, subjects, copiedRecord };
  const keyEditor = usePayloadEditor('key', editorContext);
  const valueEditor = usePayloadEditor('value', editorContext);

  // The initial partition means nothing in another topic.
  const defaultPartition = target.topic === initialTopic ? initialPartition : '';
  const partition = typedPartition ?? defaultPartition;
  const formContent = { target, partition, keyEditor, valueEditor, headers };
  // An early click must not write plain text to a topic that turns out to have a schema.
  const isLoading = keyEditor.isLoading || valueEditor.isLoading;

  return (
    <Form
      submitLabel="Produce"
      isDisabled={isLoading}
      onSubmit={() => produceRecord(formContent)}
      onCancel={closePane}
      command={buildProduceCommand(formContent)}
    >
      <div class="row">
        <TargetTopicField target={target} onChange={setTarget} />
        <TextField
          label="Partition"
          min={0}
          placeholder={keyEditor.draft.format === 'null' ? '0, without a key' : 'chosen by the key'}
          value={partition}
          onInput={setTypedPartition}
        />
      </div>
      {subjects.data === undefined && subjects.error && (
        <Notice tone="warning">
          The topic may have a schema, but the registry cannot be read. {subjects.error.message}
        </Notice>
      )}
      <PayloadFields editor={keyEditor} />
      <PayloadFields editor={valueEditor} />
      {headers.map((header, index) => (
        <HeaderFields
          key={index}
          position={index + 1}
          header={header}
          onChange={(newHeader) => setHeaders(headers.with(index, newHeader))}
          onRemove={() => setHeaders(headers.toSpliced(index, 1))}
        />
      ))}
      <div class="row">
        <Button icon="plus" onClick={() => setHeaders([...headers, BLANK_HEADER])}>
          Add header
        </Button>
        <span class="spacer" />
        <CreateTopicCheckbox target={target} onChange={setTarget} />
      </div>
    </Form>
  );
}

function copyHeader({ key, value }: RecordHeader): HeaderDraft {
  return { name: key, ...createDraft(value, { isMultiline: false }) };
}
