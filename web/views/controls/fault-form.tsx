/** The form of the Controls view that makes the broker fail or delay selected requests. */
import { useState } from 'preact/hooks';
import { Field, Select, TextField } from '../../ui';
import { ControlForm } from './control-form';
import { describeFault, type Fault, type FaultEffect } from './describe-fault';

const EFFECT_TITLES: Record<FaultEffect, string> = {
  error: 'Error',
  latency: 'Latency',
  throttle: 'Throttle',
  loseResponse: 'Lose the response',
  truncateResponse: 'Truncate the response',
  resetConnection: 'Reset the connection',
  staleMetadata: 'Stale metadata',
};

/** The text of the inputs. No two effects share an argument, so switching loses nothing. */
interface FaultDraft {
  /** Kafka's name for the error. */
  readonly error: string;
  /** The delay in milliseconds. */
  readonly latency: string;
  /** The throttle time in milliseconds. */
  readonly throttle: string;
  readonly api: string;
  readonly topic: string;
  readonly group: string;
  readonly clientId: string;
  /** How many requests the fault affects. */
  readonly times: string;
}

const INITIAL_DRAFT: FaultDraft = {
  error: 'NOT_LEADER_OR_FOLLOWER',
  latency: '500',
  throttle: '500',
  api: 'Produce',
  topic: '',
  group: '',
  clientId: '',
  times: '',
};

/** Lets the user compose a fault, describes it while they type, and injects it. */
export function FaultForm() {
  const [effect, setEffect] = useState<FaultEffect>('error');
  const [draft, setDraft] = useState(INITIAL_DRAFT);
  const fault = buildFault(effect, draft);

  const bindField = (name: keyof FaultDraft) => ({
    value: draft[name],
    onInput: (text: string) => setDraft({ ...draft, [name]: text }),
  });

  return (
    <ControlForm
      method="inject"
      args={fault}
      submitLabel="Inject fault"
      effect={describeFault(fault)}
      formatConfirmation={() => 'Injected the fault.'}
    >
      <div class="row">
        <Field label="Effect">
          <Select value={effect} options={EFFECT_TITLES} onChange={setEffect} />
        </Field>
        {effect === 'error' && <TextField label="Error name" isRequired {...bindField('error')} />}
        {takesDuration(effect) && (
          <TextField label="Milliseconds" min={0} isRequired {...bindField(effect)} />
        )}
        {effect !== 'staleMetadata' && (
          <TextField label="API" placeholder="all" {...bindField('api')} />
        )}
      </div>
      <div class="row">
        <TextField label="Topic" placeholder="all" {...bindField('topic')} />
        <TextField label="Group" placeholder="all" {...bindField('group')} />
        <TextField label="Client id" placeholder="all" {...bindField('clientId')} />
        <TextField label="Times" placeholder="always" min={1} {...bindField('times')} />
      </div>
    </ControlForm>
  );
}

/** Converts the inputs to a fault. Empty filters become undefined, so that they match anything. */
function buildFault(effect: FaultEffect, draft: FaultDraft): Fault {
  // Only a Metadata response can be stale, so the form offers no choice of API for that effect.
  const api = effect === 'staleMetadata' ? 'Metadata' : draft.api;
  return {
    [effect]: parseEffectValue(effect, draft),
    api: api || undefined,
    topic: draft.topic || undefined,
    group: draft.group || undefined,
    clientId: draft.clientId || undefined,
    times: draft.times === '' ? undefined : Number(draft.times),
  };
}

/** Returns the argument of the effect, or `true` to switch on an effect that takes none. */
function parseEffectValue(effect: FaultEffect, draft: FaultDraft): string | number | true {
  if (effect === 'error') return draft.error;
  if (takesDuration(effect)) return Number(draft[effect]);
  return true;
}

function takesDuration(effect: FaultEffect): effect is 'latency' | 'throttle' {
  return effect === 'latency' || effect === 'throttle';
}
