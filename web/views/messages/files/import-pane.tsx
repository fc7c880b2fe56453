/** The pane that writes the records of an exported file to a topic. */
import { useState } from 'preact/hooks';
import { invariant } from '../../../../src/base/invariant';
import { shellCommand } from '../../../lib/format';
import { announce, buildOttlaCommand, Checkbox, Detail, Field, Form } from '../../../ui';
import { closePane } from '../query';
import { CreateTopicCheckbox, type Target, TargetTopicField } from '../target';
import { Importer } from './importer';
import { readLineBatches } from './line-batches';
import { useUnmountSignal } from './use-unmount-signal';

/** Asks for a topic and a file, and imports it. Closing the pane stops after the current batch. */
export function ImportPane({ initialTopic }: { initialTopic: string }) {
  const unmountSignal = useUnmountSignal();
  const [target, setTarget] = useState<Target>({ topic: initialTopic, createsTopic: false });
  const [file, setFile] = useState<File>();
  const [keepsPartitions, setKeepsPartitions] = useState(false);
  const [status, setStatus] = useState('');

  const runImport = async () => {
    invariant(file !== undefined, 'the browser submits the form only with its required file');
    setStatus('');
    const importer = new Importer({ ...target, keepsPartitions }, setStatus);
    for await (const lines of readLineBatches(file)) {
      if (unmountSignal.aborted) {
        announce(`Stopped the import. ${importer.summary}`);
        return;
      }
      await importer.writeBatch(lines);
    }
    announce(importer.summary);
    closePane();
  };

  // The command would not keep the partitions of the file.
  const command = keepsPartitions ? undefined : buildCommand(target.topic, file?.name);
  return (
    <Detail label="Import" title="Import records" onClose={closePane}>
      <Form
        submitLabel="Import"
        onSubmit={runImport}
        onCancel={closePane}
        effect={status}
        command={command}
      >
        <p class="muted">
          Writes the lines of an export, or of <code>ottla consume --json</code>, to one topic. The
          records keep their keys, values, headers and timestamps, and the key chooses the
          partition.
        </p>
        <TargetTopicField target={target} onChange={setTarget} />
        <Field label="File">
          <input
            type="file"
            required
            onChange={(event) => setFile(event.currentTarget.files?.[0])}
          />
        </Field>
        <div>
          <div>
            <Checkbox
              label="Keep the partitions of the file"
              value={keepsPartitions}
              onChange={setKeepsPartitions}
            />
          </div>
          <CreateTopicCheckbox target={target} onChange={setTarget} />
        </div>
      </Form>
    </Detail>
  );
}

/** Builds the equivalent command, with an example file name until the user has chosen a file. */
function buildCommand(topic: string, fileName = 'messages.ndjson'): string {
  const produceCommand = buildOttlaCommand(['produce', topic, '--input', 'json']);
  return `${produceCommand} < ${shellCommand([fileName])}`;
}
