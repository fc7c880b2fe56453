/**
 * The section of the Controls view that moves the brokers' clock forward, so that a user can try
 * out retention and timeouts without waiting for them.
 */
import { useState } from 'preact/hooks';
import { formatDuration } from '../../lib/format';
import { info } from '../../lib/info';
import { Field, Section, Select, TextField, Time } from '../../ui';
import { ControlForm } from './control-form';

const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

const UNIT_NAMES_BY_MS: Record<string, string> = {
  [SECOND_MS]: 'seconds',
  [MINUTE_MS]: 'minutes',
  [HOUR_MS]: 'hours',
  [DAY_MS]: 'days',
};

/** Shows the current time of the brokers, and a form that advances it. */
export function TimeSection() {
  const [amount, setAmount] = useState('1');
  const [unitMs, setUnitMs] = useState(String(HOUR_MS));
  const durationMs = Number(amount) * Number(unitMs);
  const { nowMs } = info();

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
        submit="Advance time"
        effect={effect}
        formatConfirmation={() => `Advanced the time by ${formatDuration(durationMs)}.`}
      >
        <div class="row">
          <TextField label="Advance by" min={1} value={amount} onInput={setAmount} isRequired />
          <Field label="Unit">
            <Select value={unitMs} options={UNIT_NAMES_BY_MS} onChange={setUnitMs} />
          </Field>
        </div>
      </ControlForm>
    </Section>
  );
}
