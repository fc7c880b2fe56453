/** The entry points of the jar. Their options are source code, so each run compiles a file. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { BATCH } from '../../distribution/packages/java';
import { useBuiltJar } from '../../distribution/packages/spring';
import { built, needs, ROOT } from '../../distribution/packages/support';
import { missingJars } from '../../support/apache-kafka';
import { cacheDir } from '../../support/cache';
import { type EntryPoint, findType, listItems, type Project, runInParallel } from './entry-point';

const JUNIT_VERSION = '6.1.3';
const SPRING_VERSION = '7.1.0';
const jarsDir = cacheDir(`junit-${JUNIT_VERSION}-spring-${SPRING_VERSION}`);
const OTTLA_TEST = '@dev.ottla.OttlaTest';
const EMBEDDED_OTTLA =
  '@org.springframework.test.context.junit.jupiter.SpringJUnitConfig(Object.class) ' +
  '@dev.ottla.spring.EmbeddedOttla';

export const missingJava = async (): Promise<string | undefined> =>
  (await needs('mvn', 'javac')()) ??
  missingJars(jarsDir, [
    ['org.junit.jupiter', 'junit-jupiter', JUNIT_VERSION],
    ['org.junit.platform', 'junit-platform-launcher', JUNIT_VERSION],
    ['org.springframework', 'spring-context', SPRING_VERSION],
    ['org.springframework', 'spring-test', SPRING_VERSION],
  ]);

const toLiterals = (items: unknown[]): string => items.map((item) => JSON.stringify(item)).join();

function toArguments(option: string, value: unknown): string {
  switch (findType(option)) {
    case 'duration':
      return `java.time.Duration.ofMillis(${value})`;
    case 'path':
      return `java.nio.file.Path.of(${toLiterals([value])})`;
    case 'settings':
      return `java.util.Map.of(${toLiterals(Object.entries(value as object).flat())})`;
    default:
      return toLiterals(listItems(value));
  }
}

/** Writes a test class for each worker, and returns their names. */
function writeTestClasses({ dir, options, workers }: Project, annotation: string): string[] {
  const attributes = Object.entries(options).map(([name, value]) => {
    const literals = toLiterals(listItems(value));
    return typeof value === 'object' ? `${name} = {${literals}}` : `${name} = ${literals}`;
  });
  const classes = Array.from({ length: workers }, (_, worker) => `Worker${worker}Test`);
  for (const name of classes) {
    const source = `${annotation}(${attributes.join()}) class ${name} extends Steps {}`;
    writeFileSync(join(dir, `${name}.java`), source);
  }
  return classes;
}

/** The compiler is part of the command, because it is what refuses an option. */
async function compileAndRun(forks: number, args: string[]): Promise<string[]> {
  const classPath = ['.', await built('jar'), join(jarsDir, 'libs/*')].join(delimiter);
  const java = runInParallel(forks, ['java', '-cp', classPath, ...args]);
  return ['sh', '-c', 'javac -proc:none -cp "$0" *.java && exec "$@"', classPath, ...java];
}

function setUpLauncher(project: Project, annotation: string): Promise<string[]> {
  const classes = writeTestClasses(project, annotation);
  if (project.isSerial) return compileAndRun(1, ['Launch', ...classes]);
  return compileAndRun(project.workers, ['Launch', ...classes.slice(0, 1)]);
}

const describeRefusal = (option: string): RegExp => new RegExp(`symbol: +method ${option}\\(`);

const builder: EntryPoint = {
  name: 'Ottla.builder()',
  kind: 'command',
  setUp({ dir, options, workers }) {
    const calls = Object.entries(options).map(
      ([name, value]) => `.${name}(${toArguments(name, value)})`,
    );
    const source = `class Main {
      public static void main(String[] args) throws Exception {
        try (var broker = dev.ottla.Ottla.builder()${calls.join('')}.start()) {
          Steps.report("probe", broker);
        }
      }
    }`;
    writeFileSync(join(dir, 'Main.java'), source);
    return compileAndRun(workers, ['Main']);
  },
  describeRefusal,
};

const junit: EntryPoint = {
  name: '@OttlaTest',
  kind: 'runner',
  lacks: ['shared'],
  oneWorkerFlag: '-DforkCount=1',
  setUp: (project) => setUpLauncher(project, OTTLA_TEST),
  describeRefusal,
};

const spring: EntryPoint = {
  ...junit,
  name: '@EmbeddedOttla',
  keepsDataByDefault: true,
  setUp: (project) => setUpLauncher(project, EMBEDDED_OTTLA),
};

export const JAVA_ENTRY_POINTS: readonly EntryPoint[] = [builder, junit, spring];

export const mavenForks: EntryPoint = {
  ...junit,
  name: '@OttlaTest in Maven',
  async setUp(project) {
    const { dir, workers, isSerial } = project;
    const sources = join(dir, 'src/test/java');
    mkdirSync(sources, { recursive: true });
    copyFileSync(join(dir, 'Steps.java'), join(sources, 'Steps.java'));
    writeTestClasses({ ...project, dir: sources }, OTTLA_TEST);
    copyFileSync(join(ROOT, 'examples/spring-boot/pom.xml'), join(dir, 'pom.xml'));
    await useBuiltJar(dir);
    return ['mvn', ...BATCH, `-DforkCount=${isSerial ? 1 : workers}`, 'test'];
  },
};
