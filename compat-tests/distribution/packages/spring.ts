/** Runs examples/spring-boot and the tests in spring/ with several versions of Spring Boot. */
import { equal, match } from 'node:assert';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../support/free-port';
import { variants } from '../../support/suite';
import { BATCH, passed, WITH_NODE } from './java';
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
  replaceIn,
} from './support';

export const EXAMPLE = 'examples/spring-boot';
export const OTHER_SETUPS = 'other setups of Spring Boot and Quarkus';
const CHECKS = 'src/test/java/checks';
const MOVED_TEST = 'src/test/java/com/example/billing/MovedTest.java';
const RECIPES = 'src/test/java/com/example/billing/fromtestcontainers';
/** java.ts tests how the jar finds Node.js. */
const env = WITH_NODE;

/** Maven's own repository would keep an older build of the same version. */
export async function useBuiltJar(dir: string): Promise<void> {
  const path = `<scope>system</scope><systemPath>${await built('jar')}</systemPath>`;
  const pom = join(dir, 'pom.xml');
  replaceIn(pom, /(<artifactId>ottla<.*?)<scope>test<\/scope>/s, `$1${path}`);
}

const dependency = (group: string, name: string): string =>
  `<groupId>${group}</groupId><artifactId>${name}</artifactId>`;

function useOlderBoot({ dir }: Project, version: string): void {
  const pom = join(dir, 'pom.xml');
  replaceIn(pom, /<version>4[^<]*/, `<version>${version}`);
  const kafka = dependency('org.springframework.kafka', 'spring-kafka');
  const starter = /-kafka<\/artifactId>/;
  replaceIn(pom, starter, `</artifactId></dependency><dependency>${kafka}`);
  const configuration = join(dir, RECIPES, 'TestcontainersConfiguration.java');
  replaceIn(configuration, 'kafka.autoconfigure', 'autoconfigure.kafka');
  if (version < '3.1') {
    // Service connections came with Spring Boot 3.1.
    for (const file of [configuration, join(dir, RECIPES, 'BeanTest.java')]) fs.rmSync(file);
  }
  if (version >= '3.2') return;
  replaceIn(join(dir, CHECKS, 'KafkaBrokerClassTest.java'), /KraftBroker/g, 'Broker');
}

function withoutServer({ dir }: Project): void {
  const groups = ['org.apache.kafka', 'org.scala-lang'];
  const all = groups.map((group) => `<exclusion>${dependency(group, '*')}</exclusion>`).join('');
  const name = '<artifactId>spring-kafka-test</artifactId>';
  replaceIn(join(dir, 'pom.xml'), name, `${name}<exclusions>${all}</exclusions>`);
  fs.rmSync(join(dir, CHECKS, 'KafkaBrokerClassTest.java'));
}

function withoutKafkaTest({ dir }: Project): void {
  replaceIn(join(dir, 'pom.xml'), /<!-- Only MovedTest.*?<\/dependency>/s, '');
  const checks = ['KafkaBrokerTest', 'KafkaBrokerClassTest', 'UnderExecCheck'].map(
    (name) => `${CHECKS}/${name}.java`,
  );
  for (const file of [MOVED_TEST, ...checks]) fs.rmSync(join(dir, file));
}

function withJUnit4(project: Project): void {
  useOlderBoot(project, '2.7.18');
  const engine = dependency('org.junit.vintage', 'junit-vintage-engine');
  const pom = join(project.dir, 'pom.xml');
  replaceIn(pom, '</dependencies>', `<dependency>${engine}</dependency></dependencies>`);
  const test = join(project.dir, MOVED_TEST);
  const runner = 'org.springframework.test.context.junit4.SpringRunner.class';
  replaceIn(test, 'org.junit.jupiter.api.Test', 'org.junit.Test');
  replaceIn(test, 'class MovedTest', `@org.junit.runner.RunWith(${runner}) public class MovedTest`);
  replaceIn(test, 'void ', 'public void ');
}

/** An annotation takes only constants. */
async function writeFreePorts(dir: string): Promise<void> {
  const constants = `int FIRST = ${await freePort()}, SECOND = ${await freePort()};`;
  const source = `package checks; interface FreePorts { ${constants} }`;
  fs.writeFileSync(join(dir, CHECKS, 'FreePorts.java'), source);
}

function addIsolationTest(dir: string): void {
  const file = 'IsolationTest.java';
  fs.cpSync(join(__dirname, 'isolation', file), join(dir, 'src/test/java', file));
  const launcher = dependency('org.junit.platform', 'junit-platform-launcher');
  const pom = join(dir, 'pom.xml');
  replaceIn(pom, '</dependencies>', `<dependency>${launcher}</dependency></dependencies>`);
}

/** Both share a run of Maven, because its start takes long. */
const example: Case = {
  name: 'the example for Spring Boot passes, as do the tests of isolation in JUnit and Spring',
  run: () =>
    inProject(EXAMPLE, async ({ dir, runOrThrow }) => {
      await useBuiltJar(dir);
      addIsolationTest(dir);
      const args = [...BATCH, '-Dtest=BillingTest,IsolationTest', 'test'];
      const { stdout, stderr } = await runOrThrow('mvn', args, { env });
      match(stdout, passed('9'));
      // JUnit and both forms of Spring each have one nested class that misses a seed.
      equal((stdout + stderr).match(/^ottla: A setup reads orders/gm)?.length, 3);
    }),
};

const withMaven = (name: string, tests: number, change?: (project: Project) => void): Case => ({
  name: `@EmbeddedOttla works ${name}`,
  run: () =>
    inProject(EXAMPLE, async (project) => {
      const { dir } = project;
      fs.cpSync(join(__dirname, 'spring'), join(dir, CHECKS), { recursive: true });
      const resources = join(dir, 'src/test/resources');
      fs.cpSync(join(dir, CHECKS, 'broker.properties'), join(resources, 'broker.properties'));
      await writeFreePorts(dir);
      await useBuiltJar(dir);
      change?.(project);
      const { stdout } = await project.runOrThrow('mvn', [...BATCH, 'test'], { env });
      const recipes = fs.readdirSync(join(dir, RECIPES)).filter((file) => /Test\.java$/.test(file));
      match(stdout, passed(`${tests + recipes.length}`));
    }),
});

const underExec: Case = {
  name: '@EmbeddedOttla follows ottla exec, and the service logs in over TLS',
  run: () =>
    inProject(EXAMPLE, async ({ dir, runOrThrow }) => {
      const check = 'UnderExecCheck.java';
      fs.cpSync(join(__dirname, 'spring', check), join(dir, CHECKS, check));
      await useBuiltJar(dir);
      const flags = ['--nodes=2', '--set=num.partitions=3', '--users=billing', '--tls'];
      const maven = ['mvn', ...BATCH, '-Dtest=BillingTest,UnderExecCheck*', 'test'];
      const args = [join(ROOT, 'dist/ottla.js'), 'exec', ...flags, '--', ...maven];
      match((await runOrThrow(process.execPath, args, { env })).stdout, passed('8'));
    }),
};

const underExecWithFile: Case = {
  name: '@EmbeddedOttla refuses to lose its brokerProperties to the file of ottla exec',
  run: () =>
    inProject(EXAMPLE, async ({ dir, runOrThrow }) => {
      const check = 'FileOfExecCheck.java';
      fs.cpSync(join(__dirname, 'spring', check), join(dir, CHECKS, check));
      await useBuiltJar(dir);
      fs.writeFileSync(join(dir, 'server.properties'), 'num.partitions=3');
      const flags = ['server.properties', '--port=0'];
      const maven = ['mvn', ...BATCH, '-Dtest=FileOfExecCheck', 'test'];
      const args = [join(ROOT, 'dist/ottla.js'), 'exec', ...flags, '--', ...maven];
      match((await runOrThrow(process.execPath, args, { env })).stdout, passed('2'));
    }),
};

const withRetryTopics: Case = {
  name: '@EmbeddedOttla waits for the groups of @RetryableTopic',
  run: () =>
    inProject(EXAMPLE, async ({ dir, runOrThrow }) => {
      const check = 'RetryCheck.java';
      fs.cpSync(join(__dirname, 'spring', check), join(dir, CHECKS, check));
      await useBuiltJar(dir);
      const { stdout } = await runOrThrow('mvn', [...BATCH, '-Dtest=RetryCheck', 'test'], { env });
      match(stdout, passed('2'));
    }),
};

const withGradle: Case = {
  name: '@EmbeddedOttla works with Gradle',
  run: () =>
    inProject(EXAMPLE, async ({ dir, runOrThrow }) => {
      const jar = JSON.stringify(await built('jar'));
      replaceIn(join(dir, 'build.gradle'), /'[\w.-]+:ottla:[^']+'/, `files(${jar})`);
      await runOrThrow(GRADLE, ['--no-daemon', 'test'], { env });
      const results = fs.readdirSync(join(dir, 'build/test-results/test'));
      equal(results.filter((name) => name.endsWith('.xml')).length, 5);
    }),
};

export const parts = [
  part(
    needs('mvn'),
    example,
    ...variants('versions of Spring Boot', [
      withMaven('with Spring Boot 4', 28),
      withMaven('with Spring Boot 3.5', 28, (project) => useOlderBoot(project, '3.5.16')),
      withMaven('with Spring Boot 3.1', 28, (project) => useOlderBoot(project, '3.1.12')),
      withMaven('with Spring Boot 2.7 and JUnit 4', 28, withJUnit4),
      withMaven("without Kafka's server and Scala", 27, withoutServer),
      withMaven('without spring-kafka-test', 18, withoutKafkaTest),
    ]),
    ...variants(OTHER_SETUPS, [underExec, underExecWithFile, withRetryTopics]),
  ),
  part(missingGradle, ...variants(OTHER_SETUPS, [withGradle])),
];
