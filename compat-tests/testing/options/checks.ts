/** The tests of one entry point. */
import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict';
import { errorMessage } from '../../../src/base/system-error';
import type { Case } from '../../distribution/packages/support';
import { BATCHES, choosePort, type OptionCase, RESET } from './cases';
import { type EntryPoint, hasOption, type Options } from './entry-point';
import { OTTLA } from './node';
import * as observe from './observe';
import { expectFailure, expectSuccess, type Report, type Setup } from './test-run';

export const WORKERS = 4;
const AUTO_CREATE = 'auto.create.topics.enable';

/** How the tests run. */
type Mode = Pick<Setup, 'entryPoint' | 'workers' | 'isSerial'>;

function describeMode({ entryPoint, workers, isSerial }: Mode): string {
  if (isSerial) return `${entryPoint.name}, ${workers} files with ${entryPoint.oneWorkerFlag}`;
  return `${entryPoint.name}, ${workers === 1 ? '1 worker' : `${workers} workers`}`;
}

const listNames = (cases: readonly Pick<OptionCase, 'option'>[]): string =>
  cases.map(({ option }) => option).join(', ');

export const selectCases = (entryPoint: EntryPoint, cases: readonly OptionCase[]): OptionCase[] =>
  cases.filter(({ option }) => hasOption(entryPoint, option));

async function chooseOptions(
  entryPoint: EntryPoint,
  cases: readonly Omit<OptionCase, 'probe'>[],
): Promise<Options> {
  const options = { ...entryPoint.baseOptions };
  for (const { option, value, needs } of cases) {
    Object.assign(options, needs);
    options[option] = typeof value === 'function' ? await value(entryPoint) : value;
  }
  return options;
}

async function prepareBroker(cases: readonly OptionCase[], report: Report): Promise<void> {
  for (const { prepare } of cases) await prepare?.(await observe.connect(report));
}

/** Runs each probe on the broker of each worker, and rejects with all failures. */
async function runProbes(
  cases: readonly OptionCase[],
  options: Options,
  reports: readonly Report[],
) {
  const failures = new Set<string>();
  const probeWorker = async (report: Report): Promise<void> => {
    const broker = await observe.connect(report);
    for (const { option, probe } of cases) {
      await probe({ ...report, broker, reports, value: options[option] }).catch((error) =>
        failures.add(`The probe of ${option} failed: ${errorMessage(error)}`),
      );
    }
  };
  await Promise.all(reports.map(probeWorker));
  if (failures.size > 0) throw new Error([...failures].join('\n'));
}

export function testEffects(mode: Mode, cases: readonly OptionCase[]): Case {
  return {
    name: `${describeMode(mode)}: applies ${listNames(cases)}`,
    async run() {
      const options = await chooseOptions(mode.entryPoint, cases);
      await expectSuccess(
        { ...mode, options },
        {
          prepare: (report) => prepareBroker(cases, report),
          async probe(reports) {
            if (!options.shared) equal(observe.countBrokers(reports), reports.length);
            await runProbes(cases, options, reports);
          },
        },
      );
    },
  };
}

/** The broker gets the rest of the batch, which shows that no other option satisfies the probe. */
export function testProbe(entryPoint: EntryPoint, omitted: OptionCase): Case {
  const { option } = omitted;
  const mode = { entryPoint, workers: option === 'shared' ? WORKERS : 1 };
  const batch = BATCHES.find((cases) => cases.includes(omitted)) ?? [];
  const cases = selectCases(entryPoint, batch).filter(({ needs = {} }) => !(option in needs));
  return {
    name: `${describeMode(mode)}: the probe of ${option} fails without the option`,
    async run() {
      const { [option]: value, ...options } = await chooseOptions(entryPoint, cases);
      await expectSuccess(
        { ...mode, options },
        {
          prepare: (report) => prepareBroker([omitted], report),
          probe: (reports) =>
            rejects(
              runProbes([omitted], { [option]: value }, reports),
              /The probe|no control port/,
            ),
        },
      );
    },
  };
}

export function testResetWithDataDir(entryPoint: EntryPoint, resetBeforeEach?: true): Case {
  const mode = { entryPoint, workers: 1 };
  const options = { dataDir: 'broker-data', ...(resetBeforeEach && { resetBeforeEach }) };
  const outcome = resetBeforeEach ? 'resets on request' : 'does not reset by default';
  return {
    name: `${describeMode(mode)}: with dataDir, ${outcome}`,
    run: () =>
      expectSuccess(
        { ...mode, options },
        {
          prepare: (report) => prepareBroker([RESET], report),
          probe: (reports) => runProbes([RESET], options, reports),
        },
      ),
  };
}

export function testRefusal(mode: Mode, refused: Pick<OptionCase, 'option' | 'value'>): Case {
  const { option, value } = refused;
  return {
    name: `${describeMode(mode)}: refuses ${option} by name`,
    async run() {
      const options = await chooseOptions(mode.entryPoint, [{ option, value }]);
      match(await expectFailure({ ...mode, options }), mode.entryPoint.describeRefusal(option));
    },
  };
}

export function testCollision(entryPoint: EntryPoint, exclusive: OptionCase): Case {
  const mode = { entryPoint, workers: WORKERS };
  return {
    name: `${describeMode(mode)}: explains that they collide on ${exclusive.option}`,
    async run() {
      const options = await chooseOptions(entryPoint, [exclusive]);
      const output = await expectFailure({ ...mode, options });
      const value = options[exclusive.option];
      // A cluster may fail at the port of any node.
      const resource = typeof value === 'number' ? `(${value}|${value + 1}|${value + 2})` : value;
      if (entryPoint.kind !== 'runner') return match(output, new RegExp(`${resource}.* us(e|ing)`));
      const shared = hasOption(entryPoint, 'shared') ? 'shared.*' : '';
      match(output, new RegExp(`${resource}.*${shared}${entryPoint.oneWorkerFlag}`));
      doesNotMatch(output, /stop the other/i);
    },
  };
}

/** Passes the reports to `probe`, with the number of those that have the broker of `exec`. */
async function runUnderExec(
  setup: Setup,
  probe: (reports: readonly Report[], execCount: number) => Promise<void>,
): Promise<void> {
  const port = await choosePort();
  const flags = [
    ...['--nodes', '3', '--strict', '--set', `${AUTO_CREATE}=false`],
    // A broker that inherits one of these cannot start.
    ...[`--port=${port}`, `--http-port=${await choosePort()}`, '--data-dir=data-of-exec'],
  ];
  const usesExec = ({ env }: Report) => env.KAFKA_BOOTSTRAP_SERVERS?.includes(`:${port}`);
  await expectSuccess(
    { ...setup, wrapper: [...OTTLA, 'exec', ...flags, '--'] },
    { probe: (reports) => probe(reports, reports.filter(usesExec).length) },
  );
}

async function describeBroker(report: Report) {
  const broker = await observe.connect(report);
  return {
    nodes: (await observe.listNodes(broker)).length,
    isStrict: await observe.isStrict(broker),
    autoCreate: await observe.readSetting(broker, AUTO_CREATE),
  };
}

const BROKER_OF_EXEC = { nodes: 3, isStrict: true, autoCreate: 'false' };

export function testExecBroker(mode: Mode, options: Options): Case {
  return {
    name: `${describeMode(mode)}: with ${JSON.stringify(options)}, uses the broker of exec`,
    run: () =>
      runUnderExec({ ...mode, options }, async (reports, execCount) => {
        equal(execCount, reports.length, 'A worker has started its own broker.');
        for (const report of reports) deepEqual(await describeBroker(report), BROKER_OF_EXEC);
      }),
  };
}

export function testInheritance(mode: Mode): Case {
  return {
    name: `${describeMode(mode)}: without options, each has a broker like that of exec`,
    run: () =>
      runUnderExec({ ...mode, options: {} }, async (reports, execCount) => {
        equal(observe.countBrokers(reports), mode.workers);
        equal(execCount, 0);
        for (const report of reports) deepEqual(await describeBroker(report), BROKER_OF_EXEC);
      }),
  };
}

export function testMerge(mode: Mode): Case {
  const settings = { [AUTO_CREATE]: true, 'num.partitions': 5 };
  const options = { nodes: 2, strict: false, topics: ['orders'], settings };
  return {
    name: `${describeMode(mode)}: merges its options with those of exec, which win`,
    run: () =>
      runUnderExec({ ...mode, options }, async (reports, execCount) => {
        equal(observe.countBrokers(reports), mode.workers);
        equal(execCount, 0);
        for (const report of reports) {
          deepEqual(await describeBroker(report), BROKER_OF_EXEC);
          equal(await observe.countPartitions(await observe.connect(report), 'orders'), 5);
        }
      }),
  };
}

export function testIndependence(entryPoint: EntryPoint): Case {
  const options = entryPoint.baseOptions ?? {};
  const nodes = options.nodes ?? (entryPoint.kind === 'startCluster' ? 3 : 1);
  const mode = { entryPoint, workers: 1 };
  return {
    name: `${describeMode(mode)}: inherits nothing from exec`,
    run: () =>
      runUnderExec({ ...mode, options }, async ([report]) => {
        ok(report);
        deepEqual(await describeBroker(report), { nodes, isStrict: false, autoCreate: 'true' });
      }),
  };
}
