/** Runs the commands of docs/guides/moving-to-kafka.md, exactly as a reader would copy them. */
import { ok } from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { BROKER_JVM, javaArguments } from '../../support/apache-kafka';
import { readCodeBlocks } from '../../support/code-blocks';
import { COMMAND, watchForCrash } from '../../support/ottla';
import { runOrThrow, Server } from '../../support/process';

/** The blocks of the page, in their order. */
const STEPS = [
  'start a single Kafka',
  'start a single ottla',
  'check',
  'stop',
  'start Kafka',
  'start ottla',
  'catch up',
  'show controllers',
] as const;
type Step = (typeof STEPS)[number];
type Variables = Readonly<Record<string, string>>;

/** Maven has Kafka's classes, but not the scripts that start them. */
const SCRIPTS = {
  'kafka-server-start.sh': 'kafka.Kafka',
  'kafka-topics.sh': 'org.apache.kafka.tools.TopicCommand',
  'kafka-leader-election.sh': 'org.apache.kafka.tools.LeaderElectionCommand',
  'kafka-metadata-quorum.sh': 'org.apache.kafka.tools.MetadataQuorumCommand',
};

export class Guide {
  readonly #blocks: readonly string[];
  readonly #path: string;

  /** The commands run in `dir`. `ports` replaces the ports of the page with free ones. */
  constructor(
    private readonly dir: string,
    ports: Readonly<Record<string, number>> = {},
  ) {
    this.#blocks = readCodeBlocks('docs/guides/moving-to-kafka.md', 'sh').map((block) =>
      block.trimEnd().replace(/\b909\d\b/g, (port) => `${ports[port] ?? port}`),
    );
    ok(this.#blocks.length === STEPS.length, 'each block of the page needs a row in STEPS');

    const bin = join(dir, 'bin');
    mkdirSync(bin);
    const write = (name: string, command: readonly string[]): void => {
      const quoted = command.map((word) => `'${word}'`).join(' ');
      writeFileSync(join(bin, name), `#!/bin/sh\nexec ${quoted} "$@"\n`, { mode: 0o755 });
    };
    write('ottla', [process.execPath, COMMAND]);
    for (const [name, className] of Object.entries(SCRIPTS)) {
      const options = className === 'kafka.Kafka' ? BROKER_JVM : [];
      write(name, ['java', ...javaArguments(options, className, [])]);
    }
    this.#path = [bin, process.env.PATH].join(delimiter);
  }

  /** Returns the standard output. Rejects if one of the commands fails. */
  async run(step: Step, variables: Variables): Promise<string> {
    const env = { ...variables, PATH: this.#path };
    const options = { env, cwd: this.dir, timeoutMs: 300_000 };
    return (await runOrThrow('sh', ['-ec', this.#block(step)], options)).stdout;
  }

  /** The last command of the step takes the place of the shell, so it has the pid of the result. */
  start(step: Step, variables: Variables): Server {
    const script = this.#block(step).replace(/.*$/, 'exec $&');
    const env = { ...variables, PATH: this.#path };
    return watchForCrash(new Server('sh', ['-ec', script], env, this.dir));
  }

  #block(step: Step): string {
    return this.#blocks[STEPS.indexOf(step)] as string;
  }
}
