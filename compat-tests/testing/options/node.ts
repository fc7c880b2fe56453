/** The entry points of the npm package. */
import { join } from 'node:path';
import { toKebabCase } from '../../../src/base/kebab-case';
import { ROOT } from '../embed/project';
import {
  copyTestFiles,
  type EntryPoint,
  listItems,
  type Options,
  runInParallel,
} from './entry-point';

const NODE = process.execPath;
export const OTTLA = [NODE, join(ROOT, 'dist/ottla.js')];

const describeRefusal = (option: string): RegExp =>
  new RegExp(`the option '${option}' is only for|'${option}' is unknown`);

const describeUnknownFlag = (option: string): RegExp =>
  new RegExp(`^ottla: .*--${toKebabCase(option)}\\b`, 'm');

function toFlags(options: Options): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    const flag = `--${toKebabCase(name)}`;
    return value === true ? [flag] : listItems(value).map((item) => `${flag}=${item}`);
  });
}

const defineLibrary = (kind: 'startBroker' | 'startCluster'): EntryPoint => ({
  name: `${kind}()`,
  kind,
  baseOptions: { control: true },
  setUp: async ({ workers }) => runInParallel(workers, [NODE, 'library.js', kind]),
  describeRefusal,
});

export const library = defineLibrary('startBroker');

export const exec: EntryPoint = {
  name: 'ottla exec',
  kind: 'command',
  setUp: async ({ workers, options }) =>
    runInParallel(workers, [...OTTLA, 'exec', ...toFlags(options), '--', NODE, 'report.js']),
  describeRefusal: describeUnknownFlag,
};

export const startTest: EntryPoint = {
  name: 'ottla start --test',
  kind: 'command',
  async setUp({ workers, options }) {
    const command = [...OTTLA, 'start', '--test', ...toFlags(options)];
    return runInParallel(workers, [NODE, 'start-test.js', ...command]);
  },
  describeRefusal: describeUnknownFlag,
};

const jestPreset: EntryPoint = {
  name: 'Jest',
  kind: 'runner',
  oneWorkerFlag: '--runInBand',
  async setUp(project) {
    copyTestFiles(project, 'with-jest.js', '#.test.js');
    const flag = project.isSerial ? '--runInBand' : `--maxWorkers=${project.workers}`;
    return [NODE, join(ROOT, 'node_modules/jest/bin/jest.js'), flag];
  },
  describeRefusal,
};

const vitestPlugin: EntryPoint = {
  name: 'Vitest',
  kind: 'runner',
  oneWorkerFlag: '--no-file-parallelism',
  async setUp(project) {
    copyTestFiles(project, 'with-vitest.mjs', '#.test.mjs');
    const flags = [`--maxWorkers=${project.workers}`];
    if (project.isSerial) flags.push('--no-file-parallelism');
    return [NODE, join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', ...flags];
  },
  describeRefusal,
};

const nodeTest: EntryPoint = {
  name: 'node:test',
  kind: 'runner',
  oneWorkerFlag: '--test-concurrency=1',
  async setUp(project) {
    const files = copyTestFiles(project, 'with-node-test.mjs', '#.test.mjs');
    const concurrency = project.isSerial ? 1 : project.workers;
    return [NODE, '--test', `--test-concurrency=${concurrency}`, ...files];
  },
  describeRefusal,
};

export const NODE_ENTRY_POINTS: readonly EntryPoint[] = [
  library,
  {
    ...library,
    name: 'startBroker() with process',
    baseOptions: { control: true, process: true },
    lacks: ['onLog'],
    describeRefusal: (option) => new RegExp(`startBroker: .*'${option}'`),
  },
  defineLibrary('startCluster'),
  exec,
  startTest,
  // A cluster is planned with other code than a single node.
  {
    ...startTest,
    name: 'ottla start --test --nodes 2',
    baseOptions: { nodes: 2 },
    lacks: ['host', 'advertisedHost'],
    describeRefusal: (option) => new RegExp(`^ottla: .*(--${toKebabCase(option)}|'${option}')`),
  },
  jestPreset,
  vitestPlugin,
  nodeTest,
];
