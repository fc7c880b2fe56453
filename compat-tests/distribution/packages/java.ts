/** Runs the tests of packages/java, and examples/junit with the jar of release/. */
import { doesNotMatch, equal, match } from 'node:assert';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { QUICK_JVM } from '../../support/apache-kafka';
import { findCodeBlocks } from '../../support/code-blocks';
import { runOrThrow } from '../../support/process';
import { long, variants } from '../../support/suite';
import {
  addGuideTests,
  built,
  type Case,
  GRADLE,
  inProject,
  missingGradle,
  needs,
  type Project,
  part,
  ROOT,
  replaceIn,
  VERSION,
} from './support';

const EXAMPLE = 'examples/junit';
const JUNIT_SETUPS = 'setups of JUnit';
/** In Maven's local repository, the real version would hide the one of Maven Central. */
const TEST_VERSION = `${VERSION}-compat`;
const WITH_JAR = `-Dottla.version=${TEST_VERSION}`;
export const BATCH = ['-B', '-ntp'];
/** The long timeout is for busy machines. */
const QUICK = { JAVA_TOOL_OPTIONS: QUICK_JVM.join(' '), OTTLA_WAIT_TIMEOUT: '60000' };
export const WITH_NODE = { ...QUICK, OTTLA_NODE: process.execPath };
export const passed = (count: string): RegExp =>
  new RegExp(`Tests run: ${count}, Failures: 0, Errors: 0, Skipped: 0$`, 'm');

/** As docs/guides/junit.md says. */
async function installJar(project: Project): Promise<void> {
  const jar = await built('jar');
  const text = fs.readFileSync(jar.replace(/jar$/, 'pom'), 'utf8');
  const pom = join(project.dir, 'ottla.pom');
  fs.writeFileSync(pom, text.replace(`<version>${VERSION}<`, `<version>${TEST_VERSION}<`));
  const files = [`-Dfile=${jar}`, `-DpomFile=${pom}`];
  await project.runOrThrow('mvn', [...BATCH, 'install:install-file', ...files], { env: QUICK });
}

const TEST_CLASSES = fs
  .readdirSync(join(ROOT, 'packages/java/src/test/java/dev/ottla'))
  .flatMap((file) => /^\w+Test(?=\.java$)/.exec(file) ?? []);
/** The others start many processes, to test how the package finds, unpacks and runs ottla. */
const HELPER_CLASSES = ['ScenariosTest', 'MessageTest', 'PredicateTest'];
const OTHER_CLASSES = TEST_CLASSES.filter((name) => !HELPER_CLASSES.includes(name));

const ownTests = (name: string, classes: readonly string[]): Case => ({
  name,
  run: () =>
    inProject(undefined, async (project) => {
      await built('jar');
      const cwd = join(ROOT, 'packages/java');
      const args = [...BATCH, `-Dtest=${classes.join(',')}`, 'test'];
      const { stdout } = await project.runOrThrow('mvn', args, { cwd, env: WITH_NODE });
      match(stdout, passed('([2-9]|[1-9]\\d+)'));
    }),
});

/** A test that passes, but gets a line of advice from the broker. */
const ADVICE_TEST = `import dev.ottla.*;
@OttlaTest(topics = {"orders:2", "invoices"})
class AdviceTest {
  @org.junit.jupiter.api.Test void passes(Ottla kafka) {
    kafka.produce("orders", NewMessage.of(java.util.Map.of("orderId", 1)));
    kafka.messages("orders", new Where().value(java.util.Map.of("order_id", 1)));
  }
}`;
const ADVICE = /^ottla: No message of orders matches/m;
const addAdviceTest = ({ dir }: Project): void =>
  fs.writeFileSync(join(dir, 'src/test/java/AdviceTest.java'), ADVICE_TEST);

const withDownload: Case = {
  name: 'the example for JUnit 6 downloads Node.js, and passes with Maven, as do the guides',
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      const registry = await runOrThrow('npm', ['config', 'get', 'registry'], { cwd: ROOT });
      const OTTLA_CACHE = join(project.dir, 'cache');
      const env = { ...QUICK, OTTLA_CACHE, OTTLA_MIRROR: registry.stdout.trim() };
      addAdviceTest(project);
      addGuideTests('GuidesTest.java', join(project.dir, 'src/test/java'));
      const args = [...BATCH, WITH_JAR, 'test'];
      const { stdout, stderr } = await project.runOrThrow('mvn', args, { env });
      match(stdout, passed('10'));
      match(stdout + stderr, ADVICE);
      match(fs.readdirSync(OTTLA_CACHE).sort().join(' '), /^node-[\w.-]+ ottla-[0-9a-f]{16}$/);
    }),
};

const withOnlyMaven: Case = {
  name: 'the example passes with JUnit 5.8, and offline with Node.js from a Maven repository',
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      const [dependency] = findCodeBlocks('docs/reference/java.md', '<artifactId>driver-bundle<');
      replaceIn(join(project.dir, 'pom.xml'), '</dependencies>', `${dependency}</dependencies>`);
      // This run also fills Maven's local repository.
      const args = [...BATCH, WITH_JAR, '-Djunit.version=5.8.2', 'test'];
      match((await project.runOrThrow('mvn', args, { env: WITH_NODE })).stdout, passed('3'));

      const env = { ...QUICK, OTTLA_MIRROR: 'http://unreachable.invalid' };
      const { stdout, stderr } = await project.runOrThrow('mvn', ['--offline', ...args], { env });
      match(stdout, passed('3'));
      doesNotMatch(stdout + stderr, /Downloading/);
    }),
};

const withDuplicates: Case = {
  name: 'under ottla exec, Maven duplicates records and shows how many',
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      const options = { env: WITH_NODE };
      const test = (name: string) => [...BATCH, WITH_JAR, `-Dtest=BillingTest#${name}*`, 'test'];
      const exec = [join(ROOT, 'dist/ottla.js'), 'exec', '--duplicate', 'orders', '--', 'mvn'];
      const failed = await project.run(
        process.execPath,
        [...exec, ...test('aLostResponse')],
        options,
      );
      match(failed.stdout, /aLostResponseCausesNoSecondInvoice.*FAILURE/);
      match(failed.stdout + failed.stderr, /ottla: duplicated 1 record/);
      equal(failed.exitCode, 1);

      const underExec = [...exec, ...test('aBrokenOrder')];
      const { stderr } = await project.runOrThrow(process.execPath, underExec, options);
      match(stderr, /ottla: duplicated 1 record/);
    }),
};

const withGradle: Case = {
  name: 'the example for JUnit also passes with Gradle',
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      replaceIn(join(project.dir, 'build.gradle.kts'), `ottla:${VERSION}`, `ottla:${TEST_VERSION}`);
      const args = ['--no-daemon', 'test'];
      addAdviceTest(project);
      const { stdout, stderr } = await project.runOrThrow(GRADLE, args, { env: WITH_NODE });
      match(stdout + stderr, ADVICE);
      const report = join(project.dir, 'build/test-results/test/TEST-shop.BillingTest.xml');
      match(fs.readFileSync(report, 'utf8'), /tests="3" skipped="0" failures="0" errors="0"/);
    }),
};

export const parts = [
  part(
    needs('mvn'),
    ownTests('the helpers for Java pass their tests and the scenarios', HELPER_CLASSES),
    long(ownTests('the Java package passes its other tests', OTHER_CLASSES)),
    ...variants('guarantees', [
      ownTests('Java checks a guarantee', ['DeliveryCheck', 'SinkCheck']),
    ]),
    withDownload,
    ...variants(JUNIT_SETUPS, [withOnlyMaven, withDuplicates]),
  ),
  part(missingGradle, ...variants(JUNIT_SETUPS, [withGradle])),
];
