/**
 * The processes in which the services run: one for each language. Such a host reads the lines
 * `ID start CLIENT VARIANT SERVERS PROTOCOL INTERVALS` and `ID stop`. It answers each with
 * `ID done`, and prints what a service logs as `ID TEXT`.
 */
import { spawn } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { missingJars } from '../support/apache-kafka';
import { cacheDir } from '../support/cache';
import { confluentPython, missingConfluentKafka } from '../support/confluent-kafka';
import { endsWithUs, isInstalled, runWell } from '../support/process';
import type { Client } from './services';

const [KAFKA, SPRING] = ['4.4.0', '4.2.0'];
const jars = cacheDir(`kafka-streams-${KAFKA}-spring-kafka-${SPRING}`);
const ANSWER_MS = 180_000;

export async function missingClients(): Promise<string | undefined> {
  if (!(await isInstalled('javac'))) return 'no JDK (17 or newer) is installed';
  const artifacts = [
    ['org.apache.kafka', 'kafka-clients', KAFKA],
    ['org.apache.kafka', 'kafka-streams', KAFKA],
    ['org.springframework.kafka', 'spring-kafka', SPRING],
  ];
  return (await missingConfluentKafka()) ?? missingJars(jars, artifacts);
}

export class Host {
  readonly #child;
  /** Emits each line under its first word. */
  readonly #lines = new EventEmitter();
  readonly #ended: Promise<string>;

  constructor(program: string, args: readonly string[]) {
    this.#child = spawn(program, args);
    endsWithUs(this.#child);
    createInterface(this.#child.stdout).on('line', (line) => {
      const space = line.indexOf(' ');
      this.#lines.emit(line.slice(0, space), line.slice(space + 1));
    });
    let complaints = '';
    this.#child.stderr.on('data', (chunk: Buffer) => {
      complaints = `${complaints}${chunk}`.slice(-3_000);
    });
    // A write fails if the process has ended, and `command` reports that.
    this.#child.stdin.on('error', () => undefined);
    this.#ended = new Promise((resolve) => {
      this.#child.on('close', () => resolve(`${program} has ended:\n${complaints}`));
    });
  }

  /** Returns an array that gets all that the service logs from now on. */
  logOf(id: string): string[] {
    const log: string[] = [];
    this.#lines.on(id, (text: string) => text !== 'done' && log.push(text));
    return log;
  }

  command(id: string, ...words: string[]): Promise<void> {
    this.#child.stdin.write(`${id} ${words.join(' ')}\n`);
    return new Promise((resolve, reject) => {
      this.#lines.on(id, (text: string) => text === 'done' && resolve());
      const fail = (reason: string) => reject(new Error(reason));
      setTimeout(fail, ANSWER_MS, `The service did not ${words[0]}.`).unref();
      void this.#ended.then(fail);
    });
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }
}

async function startJava(dir: string): Promise<Host> {
  const classPath = ['-cp', [dir, join(jars, 'libs', '*')].join(delimiter)];
  const source = ['-sourcepath', __dirname, join(__dirname, 'Host.java')];
  await runWell('javac', ['-J-XX:TieredStopAtLevel=1', ...classPath, '-d', dir, ...source]);
  const small = ['-Xmx2g', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
  return new Host('java', [...small, ...classPath, 'Host', dir]);
}

/** Starts each host when it is first needed. */
export class Hosts {
  readonly #started = new Map<string, Promise<Host>>();

  /** `dir` is for Java's classes and the state of Kafka Streams. */
  constructor(private readonly dir: string) {}

  of(client: Client): Promise<Host> {
    const kind = client === 'kafkajs' || client === 'librdkafka' ? client : 'Java';
    const host = this.#started.get(kind) ?? this.#start(kind);
    this.#started.set(kind, host);
    return host;
  }

  async stop(): Promise<void> {
    for (const host of this.#started.values()) await (await host).stop();
  }

  async #start(kind: Client): Promise<Host> {
    if (kind === 'kafkajs') return new Host(process.execPath, [join(__dirname, 'kafkajs.mjs')]);
    if (kind === 'librdkafka') return new Host(confluentPython, [join(__dirname, 'librdkafka.py')]);
    return startJava(this.dir);
  }
}
