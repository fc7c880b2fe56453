/** Runs the tests of packages/java, and examples/junit with the jar of release/. */
import { equal, match } from 'node:assert';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { QUICK_JVM } from '../support/apache-kafka';
import { runOrThrow } from '../support/process';
import { long } from '../support/suite';
import {
  built,
  type Case,
  GRADLE,
  inProject,
  missingGradle,
  needs,
  type Project,
  part,
  ROOT,
  VERSION,
} from './support';

const EXAMPLE = 'examples/junit';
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

const ownTests = (name: string, ...options: string[]): Case => ({
  name,
  run: () =>
    inProject(undefined, async (project) => {
      await built('jar');
      const cwd = join(ROOT, 'packages/java');
      const args = [...BATCH, ...options, 'test'];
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
  name: 'the example for JUnit 6 downloads Node.js, and passes with Maven',
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      const registry = await runOrThrow('npm', ['config', 'get', 'registry'], { cwd: ROOT });
      const OTTLA_CACHE = join(project.dir, 'cache');
      const env = { ...QUICK, OTTLA_CACHE, OTTLA_MIRROR: registry.stdout.trim() };
      addAdviceTest(project);
      const args = [...BATCH, WITH_JAR, 'test'];
      const { stdout, stderr } = await project.runOrThrow('mvn', args, { env });
      match(stdout, passed('4'));
      match(stdout + stderr, ADVICE);
      match(fs.readdirSync(OTTLA_CACHE).sort().join(' '), /^node-[\w.-]+ ottla-[0-9a-f]{16}$/);
    }),
};

const withOldJUnit: Case = {
  name: 'the example for JUnit also passes with JUnit 5.8',
  isLong: true,
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      const args = [...BATCH, WITH_JAR, '-Djunit.version=5.8.2', 'test'];
      match((await project.runOrThrow('mvn', args, { env: WITH_NODE })).stdout, passed('3'));
    }),
};

const NEVER_CLOSED = `import dev.ottla.*;
import org.junit.jupiter.api.Test;
class NeverClosedTest {
  final Ottla kafka = Ottla.builder().topics("orders").start();
  @Test void idle() {}
  @Test void stuck() {
    var secondCommit = kafka.hold(new HoldFilter().api("OffsetCommit").nth(2).times(100));
    kafka.produce("orders", NewMessage.of("tea"));
    new shop.Billing(kafka.bootstrapServers());
    secondCommit.waitForRequests(1);
  }
}`;

const withRedelivery: Case = {
  name: 'Maven shows the result and has the right exit code if it delivers records twice',
  isLong: true,
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      fs.writeFileSync(join(project.dir, 'src/test/java/NeverClosedTest.java'), NEVER_CLOSED);
      const runs = [
        ['BillingTest#aBrokenOrder*', 'true', 0, /delivered 1 record twice: billing 1\./],
        ['BillingTest#aLostResponse*', 'true', 1, /aLostResponseCausesNoSecondInvoice.*FAILURE/],
        ['BillingTest#aBrokenOrder*', 'typo', 1, /No record was redelivered to typo\./],
        ['NeverClosedTest#idle', 'true', 1, /delivered no record twice\./],
        ['NeverClosedTest#stuck', 'true', 1, /cannot count what came twice within 25 seconds/],
      ] as const;
      for (const [test, groups, exitCode, text] of runs) {
        const args = [...BATCH, WITH_JAR, `-Dtest=${test}`, `-Dottla.redeliver=${groups}`, 'test'];
        const result = await project.run('mvn', args, { env: WITH_NODE });
        match(result.stdout + result.stderr, text);
        equal(result.exitCode, exitCode);
      }
    }),
};

const withGradle: Case = {
  name: 'the example for JUnit also passes with Gradle',
  isLong: true,
  run: () =>
    inProject(EXAMPLE, async (project) => {
      await installJar(project);
      const args = ['--no-daemon', `-Pottla.version=${TEST_VERSION}`, 'test'];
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
    ownTests('the Java package passes its own tests and the shared scenarios'),
    long(ownTests('Java checks a guarantee and delivers records twice', '-Dtest=DeliveryCheck')),
    withDownload,
    withOldJUnit,
    withRedelivery,
  ),
  part(missingGradle, withGradle),
];
