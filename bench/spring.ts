/**
 * Runs one test of examples/spring-boot with @EmbeddedOttla and with @EmbeddedKafka, alternately.
 * README.md defines the figures.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { EXAMPLE, useBuiltJar } from '../compat-tests/distribution/packages/spring';
import {
  inProject,
  type Project,
  ROOT,
  replaceIn,
} from '../compat-tests/distribution/packages/support';
import { median } from './median';
import { printLine } from './report';
import { peakMebibytes } from './resource-usage';

const TESTS = 'src/test/java/com/example/billing';
const NO_BROKER = 'no broker, empty test';
const RUNNING = 'broker already running';
const KAFKA = '@EmbeddedKafka';
const FIRST = '@EmbeddedOttla, first start';
const LATER = '@EmbeddedOttla, later start';

interface Figures {
  readonly ms: number;
  readonly mebibytes: number;
}

export const measureSpring = (repetitions: number): Promise<void> =>
  inProject(EXAMPLE, async (project) => {
    await compile(project);
    const ottla = (cache: string) =>
      runTest(project, 'MovedTest', `-Dottla.node=${process.execPath}`, `-Dottla.cache=${cache}`);
    const variants: Record<string, (round: number) => Promise<Figures>> = {
      [NO_BROKER]: () => runTest(project, 'Empty', '-Dspring.kafka.listener.auto-startup=false'),
      [RUNNING]: () => withRunningBroker(project),
      [KAFKA]: () => runTest(project, 'WithKafka'),
      [FIRST]: (round) => ottla(`cache-${round}`),
      [LATER]: () => ottla('cache-0'),
    };
    const rounds: Record<string, Figures>[] = [];
    for (let round = 0; round <= repetitions; round++) {
      const figures: Record<string, Figures> = {};
      for (const [name, run] of Object.entries(variants)) figures[name] = await run(round);
      // The first round brings the jars into the page cache.
      if (round > 0) rounds.push(figures);
    }
    report(Object.keys(variants), rounds);
  });

function report(names: readonly string[], rounds: readonly Record<string, Figures>[]): void {
  const all = (name: string, figure: keyof Figures): number[] =>
    rounds.map((round) => round[name]?.[figure] ?? Number.NaN);
  const range = (values: number[], digits: number): string =>
    `${Math.min(...values).toFixed(digits)} to ${Math.max(...values).toFixed(digits)}`;
  printLine(
    'from the start of the JVM to the first passing test; peak memory with child processes',
  );
  for (const name of names) {
    const [ms, memory] = [all(name, 'ms'), median(all(name, 'mebibytes'))];
    printLine(`  ${name}: ${median(ms).toFixed(0)} ms (${range(ms, 0)}), ${memory.toFixed(0)} MiB`);
  }
  for (const baseline of [NO_BROKER, RUNNING]) {
    const without = all(baseline, 'ms');
    const added = (name: string) => all(name, 'ms').map((ms, i) => ms - Number(without[i]));
    const ofKafka = added(KAFKA);
    printLine(`added to "${baseline}"\n  ${KAFKA}: ${median(ofKafka).toFixed(0)} ms`);
    for (const name of [FIRST, LATER]) {
      const ms = median(added(name));
      const ratios = added(name).map((one, i) => one / Number(ofKafka[i]));
      const ratio = `${(ms / median(ofKafka)).toFixed(2)} of that (${range(ratios, 2)})`;
      printLine(`  ${name}: ${ms.toFixed(0)} ms, ${ratio}; the target is 0.20`);
    }
  }
}

/** Derives the other test classes from MovedTest, so that they differ only in the broker. */
async function compile({ dir, runOrThrow }: Project): Promise<void> {
  const derive = (name: string, ...changes: (readonly [RegExp, string])[]): void => {
    const file = join(dir, TESTS, `${name}.java`);
    fs.copyFileSync(join(dir, TESTS, 'MovedTest.java'), file);
    replaceIn(file, 'MovedTest', name);
    for (const [old, text] of changes) replaceIn(file, old, text);
  };
  const unannotated = [/@EmbeddedOttla.*/, ''] as const;
  const field = /@Autowired EmbeddedKafkaBroker broker;/;
  derive('WithKafka', [/@EmbeddedOttla/, '@org.springframework.kafka.test.context.EmbeddedKafka']);
  derive('Empty', unannotated, [field, ''], [/\(\) \{.*/s, '() {}}']);
  derive(
    'WithRunning',
    unannotated,
    [field, 'String servers = System.getProperty("spring.kafka.bootstrap-servers");'],
    [/"test", "false", broker/, 'servers, "test", "false"'],
    [
      /broker\.consumeFrom.*/,
      `consumer.subscribe(java.util.List.of("invoices"));
      while (consumer.assignment().isEmpty()) consumer.poll(java.time.Duration.ofMillis(100));`,
    ],
  );
  fs.copyFileSync(join(__dirname, 'FirstTest.java'), join(dir, 'src/test/java/FirstTest.java'));
  await useBuiltJar(dir);
  const launcher =
    '<groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId>';
  const pom = join(dir, 'pom.xml');
  replaceIn(pom, '</dependencies>', `<dependency>${launcher}</dependency></dependencies>`);
  const goals = ['test-compile', 'dependency:build-classpath', '-Dmdep.outputFile=jars.txt'];
  await runOrThrow('mvn', ['-B', '-q', ...goals]);
}

/** Each run gets a new broker, so that it finds no old messages. Its memory does not count. */
async function withRunningBroker(project: Project): Promise<Figures> {
  const args = [join(ROOT, 'dist/ottla.js'), 'start', '--test', '--topics', 'orders,invoices'];
  const broker = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  try {
    for await (const line of createInterface(broker.stdout)) {
      const { bootstrapServers } = JSON.parse(line);
      const address = `-Dspring.kafka.bootstrap-servers=${bootstrapServers}`;
      return await runTest(project, 'WithRunning', address);
    }
    throw new Error('The broker exited before it was ready.');
  } finally {
    broker.stdin.end();
  }
}

async function runTest({ dir }: Project, name: string, ...flags: string[]): Promise<Figures> {
  const jars = fs.readFileSync(join(dir, 'jars.txt'), 'utf8');
  const path = `target/test-classes:target/classes:${jars}`;
  // Kafka's broker logs much more than ottla, which would count against it.
  const options = ['-cp', path, '-Dlogging.level.root=warn', ...flags];
  const start = performance.now();
  const jvm = spawn('java', [...options, 'FirstTest', `com.example.billing.${name}`], {
    cwd: dir,
  });
  const closed = once(jvm, 'close');
  let output = '';
  let figures: Figures | undefined;
  jvm.stderr.on('data', (text) => {
    output += text;
  });
  for await (const line of createInterface(jvm.stdout)) {
    output += `${line}\n`;
    if (line !== 'The test has passed.') continue;
    const ms = performance.now() - start;
    const peaks = withChildren(Number(jvm.pid)).map(peakMebibytes);
    figures = { ms, mebibytes: peaks.reduce((sum, peak) => sum + peak) };
    jvm.stdin.end();
  }
  await closed;
  if (figures === undefined) throw new Error(`${name} has not passed:\n${output}`);
  return figures;
}

function withChildren(pid: number): number[] {
  const { stdout, error } = spawnSync('pgrep', ['-P', `${pid}`], { encoding: 'utf8' });
  if (error !== undefined) throw error;
  return [pid, ...stdout.split('\n').filter(Boolean).map(Number)];
}
