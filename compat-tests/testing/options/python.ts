/** The entry points of the wheel. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toKebabCase } from '../../../src/base/kebab-case';
import { python } from '../../distribution/packages/python';
import {
  copyTestFiles,
  type EntryPoint,
  findType,
  listItems,
  type Options,
  type Project,
  runInParallel,
} from './entry-point';

const toSnakeCase = (name: string): string => toKebabCase(name).replaceAll('-', '_');

/** Returns the options with the names and units of Python, and writes them for report.py. */
function writeOptions({ dir, options }: Project): Options {
  const translated: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(options)) {
    translated[toSnakeCase(name)] = findType(name) === 'duration' ? Number(value) / 1000 : value;
  }
  writeFileSync(join(dir, 'options.json'), JSON.stringify(translated));
  return translated;
}

async function setUpPytest(project: Project, adapter: string): Promise<string[]> {
  const files = copyTestFiles(project, adapter, 'test_#.py');
  const flags = ['-p', 'no:asyncio', '--verbose'];
  if (project.workers > 1) flags.push('-n', `${project.workers}`, '--dist=loadfile');
  if (project.isSerial) flags.push('-n', '0');
  return [await python(), '-m', 'pytest', ...flags, ...files];
}

function describeRefusal(option: string): RegExp {
  const name = toSnakeCase(option);
  return new RegExp(`ottla has no option (ottla_)?${name}\\.|The option ${name} is only for`);
}

const RUNNER = {
  kind: 'runner',
  oneWorkerFlag: '-n 0',
  describeRefusal,
} as const;

export const PYTHON_ENTRY_POINTS: readonly EntryPoint[] = [
  {
    name: 'Broker.start()',
    kind: 'command',
    async setUp(project) {
      writeOptions(project);
      return runInParallel(project.workers, [await python(), 'library.py']);
    },
    describeRefusal,
  },
  {
    ...RUNNER,
    name: 'pytest.ini',
    setUp(project) {
      const lines = Object.entries(writeOptions(project)).map(
        ([name, value]) => `ottla_${name} = ${listItems(value).join('\n  ')}`,
      );
      writeFileSync(join(project.dir, 'pytest.ini'), ['[pytest]', ...lines].join('\n'));
      return setUpPytest(project, 'with_pytest.py');
    },
  },
  {
    ...RUNNER,
    name: 'pytest with ottla_options',
    setUp(project) {
      writeOptions(project);
      copyFileSync(join(project.dir, 'options_fixture.py'), join(project.dir, 'conftest.py'));
      return setUpPytest(project, 'with_pytest.py');
    },
  },
  {
    ...RUNNER,
    name: 'unittest',
    async setUp(project) {
      writeOptions(project);
      // unittest has no workers, so projects run its classes with pytest-xdist.
      if (project.workers > 1) return setUpPytest(project, 'with_unittest.py');
      return [await python(), '-m', 'unittest', 'with_unittest'];
    },
  },
];
