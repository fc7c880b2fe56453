/** The section of the Controls view that empties the cluster and reverts what tests changed. */
import { useState } from 'preact/hooks';
import { Button, Checkbox, Section } from '../../ui';
import { ControlForm } from './control-form';

const RESET_EFFECT =
  'Deletes all records, committed offsets and faults. Settings, ACLs, quotas and the ' +
  'clock are then as they were at startup. All nodes run again, and clients continue.';

/** Shows the reset button. A reset cannot be undone, so the button first asks for confirmation. */
export function ResetSection() {
  const [isConfirming, setConfirming] = useState(false);
  const [deleteTopics, setDeleteTopics] = useState(false);

  return (
    <Section title="Reset" actions={<Button onClick={() => setConfirming(true)}>Reset…</Button>}>
      {isConfirming ? (
        <ControlForm
          method="reset"
          args={{ deleteTopics }}
          submitLabel="Reset everything"
          isDestructive
          effect={RESET_EFFECT}
          formatConfirmation={() => 'Reset everything.'}
          onClose={() => setConfirming(false)}
        >
          <Checkbox
            label="Also delete the topics that were created later, unless a client reads them"
            value={deleteTopics}
            onChange={setDeleteTopics}
          />
        </ControlForm>
      ) : (
        <p class="muted">Empties all topics, and reverts what tests have changed.</p>
      )}
    </Section>
  );
}
