/** What `ottla exec` prints about the broker if its command fails. */
import { errorMessage } from '../base/system-error';
import { keepProcessAlive } from '../platform/keep-alive';
import type { Properties } from '../settings/settings';
import type { TestHelpers } from '../testing/helpers/types';
import { table } from './admin/command';
import { openTransactions, transactionTable } from './admin/transactions';
import { clientOf } from './shared/connect';

type Broker = TestHelpers & { readonly bootstrapServers: string };

const MAX_FAULTS = 20;

/**
 * `log` contains JSON lines, and `security` what a client needs to connect. Never rejects:
 * the command may have left the broker in any state.
 */
export async function failureReport(
  broker: Broker,
  log: readonly string[],
  security: Properties = new Map(),
): Promise<string> {
  const sections = await keepProcessAlive(() =>
    Promise.all([
      section("End of the broker's log", async () => log.map(readable).join('\n')),
      section('Last injected faults', () => faults(broker)),
      section('Lagging groups', () => laggingGroups(broker)),
      section('Open transactions', () => transactions(broker, security)),
    ]),
  );
  return sections.join('\n');
}

async function section(title: string, describe: () => Promise<string>): Promise<string> {
  try {
    const text = await describe();
    return text === '' ? `${title}: none` : `${title}:\n${text.replace(/^/gm, '  ')}`;
  } catch (error) {
    return `${title}: unknown (${errorMessage(error)})`;
  }
}

function readable(line: string): string {
  const { time, level, event, ...fields } = JSON.parse(line) as Record<string, unknown>;
  return `${time} ${String(level).toUpperCase()} ${event} ${JSON.stringify(fields)}`;
}

async function faults(broker: Broker): Promise<string> {
  const events = (await broker.faults()).slice(-MAX_FAULTS);
  return events.map(({ description }) => description).join('\n');
}

async function laggingGroups(broker: Broker): Promise<string> {
  const rows = (await broker.groups()).flatMap(({ groupId, state, partitions }) =>
    partitions
      .filter(({ unread, endOffset }) => (unread ?? endOffset) > 0)
      .map((partition) => ({ group: groupId, state, ...partition })),
  );
  if (rows.length === 0) return '';
  return table(rows, [
    'group',
    'state',
    'topic',
    'partition',
    'committedOffset',
    'endOffset',
    'lag',
    'unread',
  ]);
}

async function transactions(broker: Broker, security: Properties): Promise<string> {
  await broker.removeFaults();
  const client = clientOf({ bootstrapServer: broker.bootstrapServers, timeout: '3' }, security);
  try {
    const open = await openTransactions(client);
    return open.length === 0 ? '' : transactionTable(open);
  } finally {
    client.close();
  }
}
