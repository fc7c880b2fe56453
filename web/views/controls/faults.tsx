/** Injects faults, and lists them with their hits. */
import { useState } from 'preact/hooks';
import type { ControlStatus } from '../../../src/tools/console/controls';
import { plural, visible } from '../../lib/format';
import { useAction } from '../../lib/hooks';
import { announce, Badge, Button, ErrorBox, Field, IfWritable, Select, TextField } from '../../ui';
import { ControlForm, run } from './control-form';

type Injected = ControlStatus['faults'][number];

/** For each effect: its title, its sentence, and the label and first value of its argument. */
const EFFECTS = {
  error: ['Error', 'Responds to % with the error $.', 'Error name', 'NOT_LEADER_OR_FOLLOWER'],
  latency: ['Latency', 'Delays the response to % by $ ms.', 'Milliseconds', '500'],
  throttle: ['Throttle', 'Throttles the client for $ ms after %.', 'Milliseconds', '500'],
  loseResponse: ['Lose the response', 'Handles %, and closes the connection without a response.'],
  truncateResponse: ['Truncate the response', 'Handles %, and closes the connection mid-response.'],
  resetConnection: ['Reset the connection', 'Resets the connection instead of handling %.'],
  staleMetadata: [
    'Stale metadata',
    'Responds to % with the metadata from the time of the injection.',
  ],
} as const;
type Effect = keyof typeof EFFECTS;
const NAMES = Object.keys(EFFECTS) as Effect[];

/** Also for the faults of tests, which can have fields that the form lacks. */
function sentenceOf({ api, times, ...fault }: Injected['fault']): string {
  if (fault.duplicate) return visible(`Appends each record of ${fault.topic} twice.`);
  const effect = NAMES.find((name) => fault[name] !== undefined) ?? 'hold';
  const kind = api === undefined ? 'request' : `${api} request`;
  const most = times ?? (fault.nth === undefined ? undefined : 1);
  const filters = Object.entries(fault)
    .filter(([name, value]) => name !== effect && value !== undefined)
    .map(([name, value]) => `${name}: ${value}`);
  const count = most === undefined ? `every ${kind}` : plural(Number(most), kind);
  const requests = filters.length === 0 ? count : `${count} (${filters.join(', ')})`;
  const fill = (mark: string) => (mark === '%' ? requests : String(fault[effect]));
  const sentence = effect === 'hold' ? 'Holds %.' : EFFECTS[effect][1];
  return visible(sentence.replace(/[%$]/g, fill).slice(0, 600));
}

export function NewFault() {
  const [effect, setEffect] = useState<Effect>('error');
  const [fields, setFields] = useState<Record<string, string>>({ api: 'Produce' });
  const [, , label, usual = ''] = EFFECTS[effect];
  const field = (name: string, fallback = '') => ({
    value: fields[name] ?? fallback,
    onInput: (value: string) => setFields({ ...fields, [name]: value }),
  });
  const given = (name: string) => fields[name] || undefined;
  const { value } = field(effect, usual);
  const fault = {
    [effect]: label === undefined ? true : effect === 'error' ? value : Number(value),
    api: effect === 'staleMetadata' ? 'Metadata' : given('api'),
    topic: given('topic'),
    group: given('group'),
    clientId: given('clientId'),
    times: given('times') && Number(fields.times),
  };
  const titles = Object.fromEntries(NAMES.map((name) => [name, EFFECTS[name][0]]));
  return (
    <ControlForm
      method="inject"
      args={fault}
      submit="Inject fault"
      effect={sentenceOf(fault)}
      done={() => 'Injected the fault.'}
    >
      <div class="row">
        <Field label="Effect">
          <Select<string>
            value={effect}
            options={titles}
            onChange={(next) => setEffect(next as Effect)}
          />
        </Field>
        {label && (
          <TextField
            label={label}
            isRequired
            {...field(effect, usual)}
            {...(effect !== 'error' && { min: 0 })}
          />
        )}
        {effect !== 'staleMetadata' && (
          <TextField label="API" placeholder="all" {...field('api')} />
        )}
      </div>
      <div class="row">
        <TextField label="Topic" placeholder="all" {...field('topic')} />
        <TextField label="Group" placeholder="all" {...field('group')} />
        <TextField label="Client id" placeholder="all" {...field('clientId')} />
        <TextField label="Times" placeholder="always" min={1} {...field('times')} />
      </div>
    </ControlForm>
  );
}

export function FaultList({ faults }: Pick<ControlStatus, 'faults'>) {
  const remove = useAction(async (id: number) => {
    await run('removeFaults', { id });
    announce(`Removed fault ${id}.`);
  });
  if (faults.length === 0) return <p class="muted">No fault is injected.</p>;
  return (
    <>
      <ErrorBox error={remove.error} />
      <ul class="controls-list" aria-label="Injected faults">
        {faults.map(({ id, fault, hits, isOver }) => (
          <li key={id} class="controls-line">
            <span class="spacer">{sentenceOf(fault)}</span>
            <Badge tone={isOver ? 'neutral' : 'accent'}>
              {plural(hits, 'hit')}
              {isOver && ', over'}
            </Badge>
            <IfWritable>
              <Button aria-label={`Remove fault ${id}`} onClick={() => remove.run(id)}>
                Remove
              </Button>
            </IfWritable>
          </li>
        ))}
      </ul>
    </>
  );
}
