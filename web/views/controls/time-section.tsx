/**
 * The section of the Controls view that moves the brokers' clock forward, so that a user can try
 * out retention and timeouts without waiting for them.
 */
import { useState } from 'preact/hooks';
import { UNITS_MS } from '../../../src/base/times';
import { formatDuration } from '../../lib/format';
import { getServerInfo } from '../../lib/info';
import { Field, Section, Select, TextField, Time } from '../../ui';
import { ControlForm } from './control-form';

const UNIT_LABELS = { s: 'seconds', m: 'minutes', h: 'hours', d: 'days' };
type Unit = keyof typeof UNIT_LABELS;

/** Shows the current time of the brokers, and a form that advances it. */
export function TimeSection() {
  const [amount, setAmount] = useState('1');
  const [unit, setUnit] = useState<Unit>('h');
  const durationMs = Number(amount) * UNITS_MS[unit];
  const { nowMs } = getServerInfo();

  const effect = (
    <>
      Moves the clock of the brokers to <Time ms={nowMs + durationMs} />. Transactions time out,
      logs are compacted, and retention deletes the records and offsets that are then too old.
    </>
  );

  return (
    <Section title="Time" actions={<Time ms={nowMs} />}>
      <ControlForm
        method="advanceTime"
        args={{ duration: durationMs }}
        submitLabel="Advance time"
        effect={effect}
        formatConfirmation={() => `Advanced the time by ${formatDuration(durationMs)}.`}
      >
        <div class="row">
          <TextField label="Advance by" min={1} value={amount} onInput={setAmount} isRequired />
          <Field label="Unit">
            <Select value={unit} options={UNIT_LABELS} onChange={setUnit} />
          </Field>
        </div>
      </ControlForm>
    </Section>
  );
}
