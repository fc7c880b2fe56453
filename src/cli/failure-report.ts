/**
 * Describes the state of the broker after the command of `ottla exec` has failed: its last
 * warnings, the injected faults, lagging groups, open transactions and nodes that are down.
 */
import { LocalizedError } from '../base/localized-error';
import { errorMessage } from '../base/system-error';
import { keepProcessAlive } from '../platform/clock/keep-alive';
import type { Properties } from '../settings/settings';
import type { TestHelpers } from '../testing/helpers/types';
import type { ClusterNode } from '../testing/types';
import { isRequestError } from '../tools/admin/cluster-client';
import { formatTable } from './admin/command';
import { describeOpenTransactions, formatTransactionTable } from './admin/transactions';
import { createClusterClient } from './shared/connect';

type Broker = TestHelpers & { readonly bootstrapServers: string };

interface FailedRun {
  readonly broker: Broker;
  readonly nodes?: readonly ClusterNode[] | undefined;
  /** The last warnings and errors of the broker's log, as JSON lines. */
  readonly logLines: readonly string[];
  /** One line for each fault that never hit a request. */
  readonly unusedFaults: string | undefined;
  /** The value of `--log-file`. */
  readonly logFile: string | undefined;
  /** The properties that a client needs to connect. */
  readonly security: Properties | undefined;
}

/** The report must not push the command's own failures off the screen. `exec` adds two lines. */
const MAX_LINES = 18;
const MAX_ROWS_PER_SECTION = 3;
const QUERY_TIMEOUT_SECONDS = 3;
const LAG_COLUMNS = [
  'group',
  'state',
  'topic',
  'partition',
  'committedOffset',
  'endOffset',
  'lag',
  'unread',
] as const;

/**
 * Queries the broker and returns the report. The command may have left the broker in any state, so
 * the report leaves out what it cannot look up. This removes all injected faults.
 */
export async function buildFailureReport(run: FailedRun): Promise<string> {
  const { broker, logLines, logFile, security } = run;
  const sections = await keepProcessAlive(() =>
    Promise.all([
      buildSection('Injected faults', listFaults(run), (faults) => faults.join('\n')),
      buildSection('Lagging groups', findLaggingPartitions(run), (rows) =>
        formatTable(rows, LAG_COLUMNS),
      ),
      buildSection(
        'Open transactions',
        removeFaultsAndListTransactions(broker, security),
        formatTransactionTable,
      ),
    ]),
  );

  const hint =
    logFile === undefined
      ? "To get the broker's whole log, add --log-file FILE."
      : `The broker's whole log is in ${logFile} (--log-file).`;
  const lines = [...sections.flat(), ...describeOutages(run), hint];
  return [...formatLog(logLines, MAX_LINES - lines.length), ...lines].join('\n');
}

/** Returns the lines of a title and of the last rows, or nothing if there are no rows. */
async function buildSection<Row>(
  title: string,
  query: Promise<readonly Row[]>,
  formatRows: (rows: Row[]) => string,
): Promise<string[]> {
  try {
    const rows = await query;
    if (rows.length === 0) return [];

    const shownRows = rows.slice(-MAX_ROWS_PER_SECTION);
    const count = shownRows.length < rows.length ? ` (${shownRows.length} of ${rows.length})` : '';
    const lines = formatRows(shownRows).split('\n');
    return [`${title}${count}:`, ...lines.map((line) => `  ${line}`)];
  } catch (error) {
    // A request or a helper fails if the tests have stopped the broker, or if a file has secured
    // its listener. That would look like a crash. Any other error is a bug, so the user sees it.
    if (isRequestError(error) || error instanceof LocalizedError) return [];
    return [`${title}: unknown (${errorMessage(error).split('\n')[0]})`];
  }
}

function formatLog(logLines: readonly string[], maxLines: number): string[] {
  if (logLines.length === 0) return [];

  const linesBelowTitle = Math.max(maxLines - 1, 1);
  const lines = logLines.slice(-linesBelowTitle).map((line) => {
    const { time, level, event, ...fields }: Record<string, unknown> = JSON.parse(line);
    return `  ${time} ${String(level).toUpperCase()} ${event} ${JSON.stringify(fields)}`;
  });
  return ["The broker's last warnings and errors:", ...lines];
}

/** A failed request is no proof of an outage, because it may only have lacked a login. */
function describeOutages({ nodes = [] }: FailedRun): string[] {
  const outages = nodes
    .filter(({ state }) => state !== 'running')
    .map(({ nodeId, state }) => `node ${nodeId} was ${state}`);
  return outages.length === 0 ? [] : [`When the command ended, ${outages.join(' and ')}.`];
}

async function listFaults({ broker, unusedFaults }: FailedRun): Promise<string[]> {
  const events = await broker.faults();
  const unusedFaultLines = unusedFaults?.split('\n') ?? [];
  return [...events.map(({ description }) => description), ...unusedFaultLines];
}

/** If the number of unread records is unknown, a partition lags unless it was never written to. */
async function findLaggingPartitions({ broker, nodes }: FailedRun) {
  // The helper would wait for a node until its timeout.
  if (nodes?.every(({ state }) => state !== 'running')) return [];
  const groups = await broker.groups();
  return groups.flatMap(({ groupId, state, partitions }) =>
    partitions
      .filter(({ unread, endOffset }) => (unread ?? endOffset) > 0)
      .map((partition) => ({ group: groupId, state, ...partition })),
  );
}

async function removeFaultsAndListTransactions(broker: Broker, security: Properties = new Map()) {
  // The query uses an ordinary client, which the faults of the tests would hit too. Their
  // history remains, so `listFaults` can run at the same time.
  await broker.removeFaults();
  const args = { bootstrapServer: broker.bootstrapServers, timeout: String(QUERY_TIMEOUT_SECONDS) };
  const client = createClusterClient(args, security);
  try {
    return await describeOpenTransactions(client);
  } finally {
    client.close();
  }
}
