/** The report of `ottla exec` when it cannot look up one of its sections. */
import { type RunningBroker, type StartBrokerOptions, startBroker } from '../../src';
import { buildFailureReport } from '../../src/cli/failure-report';

jest.setTimeout(120_000);

const HINT = "To get the broker's whole log, add --log-file FILE.";

/** As with a listener that a file secures, the report gets neither a login nor a certificate. */
const buildReport = (broker: RunningBroker, unusedFaults?: string): Promise<string> =>
  buildFailureReport({
    broker,
    unusedFaults,
    logLines: [],
    logFile: undefined,
    security: undefined,
  });

test.each<StartBrokerOptions>([
  { users: ['alice'] },
  { tls: true },
  { users: ['alice'], tls: true },
])(
  'with %j, the report leaves out the transactions, and keeps the other sections',
  async (options) => {
    await using broker = await startBroker(options);
    expect(await buildReport(broker, 'unused')).toBe(`Injected faults:\n  unused\n${HINT}`);
  },
);

test('the report leaves out the groups and transactions of a broker that is down', async () => {
  await using broker = await startBroker({ waitTimeout: 100 });
  await broker.kill();
  expect(await buildReport(broker)).toBe(HINT);
});

test('the report does not hide a bug in a query', async () => {
  await using broker = await startBroker();
  const groups = () => Promise.reject(new TypeError('a bug'));
  expect(await buildReport({ ...broker, groups })).toBe(`Lagging groups: unknown (a bug)\n${HINT}`);
});
