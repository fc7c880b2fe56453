/** The list of injected faults in the Controls view, whether a user or a test injected them. */
import type { ControlStatus } from '../../../src/tools/console/controls';
import { pluralize } from '../../lib/format';
import { useAction } from '../../lib/hooks';
import { announce, Badge, Button, ErrorBox, IfWritable } from '../../ui';
import { callControl } from './control-form';
import { describeFault } from './describe-fault';

/** Shows each fault with the number of requests that it has hit, and a button to remove it. */
export function FaultList({ faults }: Pick<ControlStatus, 'faults'>) {
  const removal = useAction(removeFault);
  if (faults.length === 0) return <p class="muted">No fault is injected.</p>;

  return (
    <>
      <ErrorBox error={removal.error} />
      <ul class="controls-list" aria-label="Injected faults">
        {faults.map(({ id, fault, hits, isOver }) => (
          <li key={id} class="controls-line">
            <span class="spacer">{describeFault(fault)}</span>
            <Badge tone={isOver ? 'neutral' : 'accent'}>
              {pluralize(hits, 'hit')}
              {isOver && ', over'}
            </Badge>
            <IfWritable>
              <Button aria-label={`Remove fault ${id}`} onClick={() => removal.run(id)}>
                Remove
              </Button>
            </IfWritable>
          </li>
        ))}
      </ul>
    </>
  );
}

async function removeFault(id: number): Promise<void> {
  await callControl('removeFaults', { id });
  announce(`Removed fault ${id}.`);
}
