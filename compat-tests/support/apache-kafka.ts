/**
 * Apache Kafka from Maven: its tools, clients and broker. The jars stay in the user's cache.
 */
import { hash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { delimiter, dirname, join, resolve } from 'node:path';
import { errorMessage } from '../../src/base/system-error';
import { cacheDir } from './cache';
import { freePort } from './free-port';
import { JavaTools } from './java-tools';
import { findMaven } from './maven';
import { temporaryDir } from './ottla';
import {
  describeExit,
  isInstalled,
  type RunOptions,
  requireSuccess,
  runOrThrow,
  Server,
} from './process';
import { TEST_TIMEOUT_MS } from './timeout';
import { until } from './until';

/** The release of Apache Kafka that all tests and benchmarks use. */
export const KAFKA_VERSION = '4.4.0';
const ARTIFACTS = [
  ['org.apache.kafka', 'kafka_2.13', KAFKA_VERSION],
  ['org.apache.kafka', 'kafka-tools', KAFKA_VERSION],
  ['org.apache.logging.log4j', 'log4j-core', '2.24.3'],
  ['org.apache.logging.log4j', 'log4j-slf4j-impl', '2.24.3'],
] as const;
/**
 * The JVMs of tests exit too soon to gain from the optimizing compiler, which costs much CPU time.
 */
export const QUICK_JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
const home = cacheDir(`kafka-${KAFKA_VERSION}`);
/** The directory with the jars of the broker and its tools. */
export const kafkaJars = join(home, 'libs');
const extra = join(home, 'extra');
const LOGGING_OPTION = `-Dlog4j2.configurationFile=${join(home, 'log4j2.xml')}`;
const STEPS_SOURCE = resolve(__dirname, '../clients/java/TransactionSteps.java');
/** Its compiled classes. The name changes with the source, so that the cache is never outdated. */
const classes = join(home, `classes-${hash('sha1', readFileSync(STEPS_SOURCE)).slice(0, 8)}`);

type JvmKind = 'broker' | 'client';
const archiveOf = (kind: JvmKind): string => join(home, `${kind}.jsa`);

/**
 * Options for a JVM whose class path starts with Kafka's jars. Class data sharing (JEP 350) halves
 * the CPU time of its start. The JVM ignores an archive that is missing or from another JDK.
 */
const quickKafkaJvm = (kind: JvmKind): string[] => [
  ...QUICK_JVM,
  `-XX:SharedArchiveFile=${archiveOf(kind)}`,
  '-Xlog:cds*=off',
];
export const BROKER_JVM = ['-Xmx512m', ...quickKafkaJvm('broker')];

/**
 * Returns why Apache Kafka is not available here. Returns undefined when its jars are downloaded.
 */
export async function missingKafkaJars(): Promise<string | undefined> {
  if (!(await isInstalled('java')) || !(await isInstalled('javac'))) {
    return 'no JDK (17 or newer) is installed';
  }
  return missingJars(home, ARTIFACTS);
}

/** Like `missingKafkaJars`, but also prepares what Kafka's broker and tools need to start. */
export async function missingKafka(): Promise<string | undefined> {
  const reason = await missingKafkaJars();
  // Suites run in parallel after `--prepare`, and must then only read the cache.
  if (reason !== undefined) return reason;
  if (!existsSync(join(classes, 'complete'))) {
    writeFileSync(join(home, 'log4j2.xml'), LOGGING);
    await compileWithKafka(STEPS_SOURCE, classes);
    writeFileSync(join(classes, 'complete'), '');
  }
  if (!existsSync(archiveOf('broker'))) await createArchives();
  return undefined;
}

/** Runs a broker and a tool once. Each JVM saves the classes that it has loaded when it exits. */
async function createArchives(): Promise<void> {
  const dir = temporaryDir();
  // An archive is valid for every class path that starts with this one.
  const saving = (kind: JvmKind, ...args: string[]) => [
    ...[...QUICK_JVM, `-XX:ArchiveClassesAtExit=${archiveOf(kind)}`],
    ...['-cp', join(kafkaJars, '*'), LOGGING_OPTION, ...args],
  ];
  const { file, port } = await formatNewKafka(dir.path, '');
  const server = new Server('java', saving('broker', 'kafka.Kafka', file));
  try {
    await waitForPort(port, server);
    const create = ['--bootstrap-server', `localhost:${port}`, '--create', '--topic', 'orders'];
    await runOrThrow('java', saving('client', 'org.apache.kafka.tools.TopicCommand', ...create));
  } finally {
    await server.stop();
    stopKafkaTools();
    dir.end();
  }
}

/** The same for Kafka Streams. RocksDB makes it a large download. */
export const missingExtraJars = (): Promise<string | undefined> =>
  missingJars(extra, [['org.apache.kafka', 'kafka-streams', KAFKA_VERSION]]);

/** Group, name, version and optionally the classifier of each. */
type Artifacts = readonly (readonly string[])[];

/**
 * Downloads the artifacts and what they need into `libs` in the directory, unless they are there.
 * Leaves out the dependencies with the `excluded` names.
 */
export async function missingJars(
  dir: string,
  artifacts: Artifacts,
  excluded: readonly string[] = [],
): Promise<string | undefined> {
  if (existsSync(join(dir, 'complete'))) return undefined;
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'pom.xml'), pom(artifacts, excluded));
  try {
    const args = ['-q', '-B', 'dependency:copy-dependencies', '-DoutputDirectory=libs'];
    await runOrThrow(await findMaven(), args, { cwd: dir, timeoutMs: 600_000 });
  } catch (error) {
    return `${artifacts[0]?.[1]} could not be fetched: ${errorMessage(error)}`;
  }
  writeFileSync(join(dir, 'complete'), '');
  return undefined;
}

export interface ToolOptions extends RunOptions {
  /** By default, a warning is a failure. */
  readonly toleratesWarnings?: boolean;
}

/**
 * As with Kafka, the one request with which a producer creates a topic gets this error. Its
 * correlation id depends on how far the producer's network thread has come before the first record.
 */
const CREATES_TOPIC = /\[Producer .* correlation id \d+ : \{[\w.-]+=UNKNOWN_TOPIC_OR_PARTITION\}$/;

/** Runs a class of Kafka and returns its output. Rejects if it fails. */
export async function kafkaTool(
  className: string,
  args: readonly string[],
  { toleratesWarnings = false, ...options }: ToolOptions = {},
): Promise<string> {
  const finished = await tools.run(className, args, options);
  const { stdout, stderr } = requireSuccess(finished, className, args);
  if (toleratesWarnings) return stdout;
  const warnings = stderr.split('\n').filter((line) => / (WARN|ERROR|FATAL) /.test(line));
  const expected = warnings.findIndex((line) => CREATES_TOPIC.test(line));
  const unexpected = warnings.filter((_, at) => at !== expected);
  if (unexpected.length > 0) throw new Error(`${className} warned:\n${unexpected.join('\n')}`);
  return stdout;
}

/** Runs a class of Kafka, and resolves even if it fails. */
export const finishedKafkaTool: JavaTools['run'] = (...args) => tools.run(...args);

const newTools = (): JavaTools =>
  new JavaTools(
    javaArguments(['-Xmx256m'], resolve(__dirname, '../clients/java/ToolRunner.java'), []),
  );

const tools = newTools();
const longLived = newTools();

/**
 * Some tools leave a client open. Once its broker is gone, its warnings would fail other tools,
 * and its attempts to connect would take CPU time from them.
 */
export function stopKafkaTools(): void {
  tools.stop();
  longLived.stop();
}

/**
 * Runs a class of Kafka or of `compat-tests/clients/java` in a separate process. Its clients stay
 * open
 * until the suite ends, and warnings are allowed. Returns the output.
 */
export async function runInLongLivedJvm(
  className: string,
  args: readonly string[],
): Promise<string> {
  return requireSuccess(await longLived.run(className, args, {}), className, args).stdout;
}

/** Formats the directories of these properties, by default for a new cluster. */
export async function formatKafka(
  propertiesFile: string,
  clusterId = randomBytes(16).toString('base64url').replace(/^-/, 'A'),
): Promise<void> {
  await kafkaTool('kafka.tools.StorageTool', ['format', '-t', clusterId, '-c', propertiesFile]);
}

/** Compiles a class with Kafka's clients on the class path, and returns how to run it. */
export async function compileWithKafka(source: string, dir: string): Promise<JavaClass> {
  const libs = [home, extra].map((path) => join(path, 'libs', '*')).join(delimiter);
  const paths = ['-cp', libs, '-sourcepath', dirname(source), '-d', dir];
  const options = [...QUICK_JVM.map((option) => `-J${option}`), '-proc:none'];
  await runOrThrow('javac', [...options, ...paths, source], { timeoutMs: 120_000 });
  return (className, args) => [
    ...['-Xmx128m', ...quickKafkaJvm('client')],
    ...['-cp', [libs, dir].join(delimiter), LOGGING_OPTION, className, ...args],
  ];
}

/** Returns the arguments of `java`. */
export type JavaClass = (className: string, args: readonly string[]) => string[];

/** Starts a node of Apache Kafka with these properties. Its directory must be formatted. */
export function startKafka(
  propertiesFile: string,
  jvmOptions: readonly string[] = BROKER_JVM,
): Server {
  return new Server('java', javaArguments(jvmOptions, 'kafka.Kafka', [propertiesFile]));
}

/** Runs `use` while a new single node runs. `settings` are more lines for its properties. */
export async function withNewKafka(
  settings: string,
  use: (address: string) => Promise<void>,
): Promise<void> {
  const dir = temporaryDir();
  const { file, port } = await formatNewKafka(dir.path, settings);
  const server = startKafka(file);
  try {
    await waitForPort(port, server);
    await use(`localhost:${port}`);
  } finally {
    await server.stop('SIGKILL');
    dir.end();
  }
}

async function formatNewKafka(dir: string, settings: string) {
  const file = join(dir, 'server.properties');
  const [port, controllerPort] = [await freePort(), await freePort()];
  const node = { dir: join(dir, 'data'), port, controllerPort, hasStaticVoters: true };
  writeFileSync(file, kafkaProperties(node) + settings);
  await formatKafka(file);
  return { file, port };
}

/** Resolves when the port accepts connections. Rejects if the server ends before that. */
export async function waitForPort(port: number, server: Server, intervalMs = 100): Promise<void> {
  const attempt = async (): Promise<boolean> => {
    const isOpen = await new Promise<boolean>((resolve) => {
      const socket = connect(port, '127.0.0.1');
      socket.once('connect', () => {
        socket.destroy();
        resolve(true);
      });
      socket.once('error', () => resolve(false));
    });
    if (!isOpen && server.hasEnded) {
      throw new Error(`the server ended with ${describeExit(server)}:\n${server.output}`);
    }
    return isOpen;
  };
  await until(attempt, { timeoutMs: TEST_TIMEOUT_MS, intervalMs });
}

/** Returns the properties of a single combined node. */
export function kafkaProperties(node: {
  readonly dir: string;
  readonly port: number;
  readonly controllerPort: number;
  /** With a dynamic quorum, the voters are in the directory instead. */
  readonly hasStaticVoters: boolean;
}): string {
  const { dir, port, controllerPort, hasStaticVoters } = node;
  const controller = `localhost:${controllerPort}`;
  return [
    'process.roles=broker,controller',
    'node.id=1',
    hasStaticVoters
      ? `controller.quorum.voters=1@${controller}`
      : `controller.quorum.bootstrap.servers=${controller}`,
    `listeners=PLAINTEXT://localhost:${port},CONTROLLER://${controller}`,
    `advertised.listeners=PLAINTEXT://localhost:${port},CONTROLLER://${controller}`,
    'controller.listener.names=CONTROLLER',
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    `log.dirs=${dir}`,
    'offsets.topic.replication.factor=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
    'share.coordinator.state.topic.replication.factor=1',
    'share.coordinator.state.topic.min.isr=1',
    'group.initial.rebalance.delay.ms=0',
    '',
  ].join('\n');
}

/** The arguments of `java` that run a class of Kafka. */
export function javaArguments(
  heap: readonly string[],
  className: string,
  args: readonly string[],
): string[] {
  const isServer = className === 'kafka.Kafka';
  return [
    ...heap,
    ...(isServer ? [] : quickKafkaJvm('client')),
    '-cp',
    `${join(home, 'libs', '*')}${delimiter}${classes}`,
    LOGGING_OPTION,
    className,
    ...args,
  ];
}

function pom(artifacts: Artifacts, excluded: readonly string[]): string {
  const exclusions = excluded.map(
    (name) => `<exclusion><groupId>*</groupId><artifactId>${name}</artifactId></exclusion>`,
  );
  const dependencies = artifacts.map(
    ([group, artifact, version, classifier = '']) =>
      `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId>` +
      `<version>${version}</version><classifier>${classifier}</classifier>` +
      `<exclusions>${exclusions.join('')}</exclusions></dependency>`,
  );
  return (
    '<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>' +
    '<groupId>ottla</groupId><artifactId>compat</artifactId><version>1</version>' +
    `<dependencies>${dependencies.join('')}</dependencies></project>\n`
  );
}

const LOGGING = `<Configuration><Appenders><Console name="C" target="SYSTEM_ERR" follow="true">
<PatternLayout pattern="%d %p %c - %m%n"/></Console></Appenders>
<Loggers><Root level="warn"><AppenderRef ref="C"/></Root></Loggers></Configuration>
`;
