/** A notice below every view that leads to the consumers that have a problem. */
import { useState } from 'preact/hooks';
import type { problems } from '../../src/tools/console/explain';
import type { ResponseOf } from '../lib/api';
import { plural } from '../lib/format';
import { useRead } from '../lib/hooks';
import { info } from '../lib/info';
import { param, route } from '../lib/route';
import { Button, GroupLink, Sentence } from '../ui';

export function Problems() {
  // A search sends many requests, which go over the network to an external cluster.
  const everyMs = info().isInBroker ? 3000 : 30_000;
  const { data, error } = useRead<ResponseOf<typeof problems>>('/groups/problems', {}, everyMs);
  const [isOpen, setOpen] = useState(false);
  const [dismissed, setDismissed] = useState<readonly string[]>([]);
  // The views show why the cluster does not respond, and the open group has its own explanation.
  if (data === undefined || error !== undefined) return null;
  const openGroup = route.value.view === 'groups' ? param('group') : undefined;
  const keyOf = (one: (typeof data.problems)[number]) =>
    `${one.cause} ${one.group ?? one.sentence}`;
  const all = data.problems.filter(
    (one) => one.group !== openGroup && !dismissed.includes(keyOf(one)),
  );
  if (all.length === 0) return null;
  const others = openGroup !== undefined;
  const shown = isOpen ? all : all.slice(0, others ? 0 : 1);
  const other = others ? 'other ' : '';
  // A client that has named no group can also be a producer or a tool.
  const who = all.some(({ group }) => group === null) ? 'client' : 'consumer';
  return (
    <section class="problems" aria-label="Clients with a problem">
      <div class="row">
        <strong>{`${plural(all.length, other + who)} may have a problem`}</strong>
        {(isOpen || all.length > shown.length) && (
          <Button kind="quiet" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Show less' : 'Show all'}
          </Button>
        )}
        <span class="spacer" />
        <Button
          kind="quiet"
          icon="close"
          aria-label="Hide this notice"
          title="Hide this notice"
          onClick={() => setDismissed(data.problems.map(keyOf))}
        />
      </div>
      {shown.length > 0 && (
        <ul>
          {shown.map((one) => (
            <li key={keyOf(one)} class="sentence">
              <Sentence parts={one.parts} />
              {one.group !== null && !one.parts.some(isGroup) && (
                <>
                  {' '}
                  Group: <GroupLink group={one.group} />
                </>
              )}
            </li>
          ))}
          {isOpen && data.unchecked > 0 && (
            <li>Not checked: {plural(data.unchecked, 'group')}. Open a group to check it.</li>
          )}
        </ul>
      )}
    </section>
  );
}

const isGroup = (part: string | { kind: string }) =>
  typeof part !== 'string' && part.kind === 'group';
