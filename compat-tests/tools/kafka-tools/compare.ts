/** Runs command lines with Kafka's own tools and with ottla's on one cluster, and compares them. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { finishedKafkaTool, stopKafkaTools } from '../../support/apache-kafka';
import { LocalCluster } from '../../support/local-cluster';
import { COMMAND, temporaryDir } from '../../support/ottla';
import { describeExit, type Finished, run } from '../../support/process';

const CLASSES: Readonly<Record<string, string>> = {
  'kafka-acls': 'org.apache.kafka.tools.AclCommand',
  'kafka-broker-api-versions': 'org.apache.kafka.tools.BrokerApiVersionsCommand',
  'kafka-cluster': 'org.apache.kafka.tools.ClusterTool',
  'kafka-configs': 'org.apache.kafka.tools.ConfigCommand',
  'kafka-console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'kafka-console-producer': 'org.apache.kafka.tools.ConsoleProducer',
  'kafka-console-share-consumer': 'org.apache.kafka.tools.consumer.ConsoleShareConsumer',
  'kafka-consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  'kafka-features': 'org.apache.kafka.tools.FeatureCommand',
  'kafka-get-offsets': 'org.apache.kafka.tools.GetOffsetShell',
  'kafka-metadata-quorum': 'org.apache.kafka.tools.MetadataQuorumCommand',
  'kafka-share-groups': 'org.apache.kafka.tools.consumer.group.ShareGroupCommand',
  'kafka-storage': 'kafka.tools.StorageTool',
  'kafka-streams-groups': 'org.apache.kafka.tools.streams.StreamsGroupCommand',
  'kafka-topics': 'org.apache.kafka.tools.TopicCommand',
};

export interface Scenario {
  /** What must be true. */
  readonly name: string;
  readonly isLong?: boolean;
  /** 1 by default. */
  readonly nodes?: number;
  readonly settings?: Readonly<Record<string, string>>;
  /** By name. They are written into the directory `$DIR`, with the placeholders of `Row.line`. */
  readonly files?: Readonly<Record<string, string>>;
  /** A string is a row with only a `line`. A function prepares the following rows. */
  readonly steps: readonly (string | Row | ((cluster: LocalCluster) => Promise<unknown>))[];
}

export interface Row {
  /**
   * The tool and its arguments. Single quotes keep spaces. `$B` is `--bootstrap-server …`, and
   * `$DIR` is a temporary directory. `$WHO` is `apache` for Kafka's tool and `little` for ottla's,
   * so that each can change a topic, group or file of its own.
   */
  readonly line: string;
  readonly input?: string;
  /** What both must end with. The default is 0. */
  readonly exitCode?: number;
  /** Parts of the output that may differ: ids, times and ottla's own words. Needs the flag `g`. */
  readonly varies?: RegExp;
  /** The order of the lines may differ, and so may the spaces at their start. */
  readonly isUnordered?: boolean;
  /** Only Kafka's tool runs, to prepare the following rows. */
  readonly isGiven?: boolean;
}

export const given = (line: string, input = ''): Row => ({ line, input, isGiven: true });
export const fails = (line: string, input = ''): Row => ({ line, input, exitCode: 1 });
/** As `fails`. In ToolRunner.java, the original catches its own exit, and reports it. */
export const exitsLate = (line: string): Row => ({
  ...fails(line),
  varies: /^(\n.*due to null\n)?/g,
});

/** They have the same length, so that the columns of tables have the same width. */
const WHO = { kafka: 'apache', ottla: 'little' } as const;

/** Rejects with all differences in standard output and exit codes. */
export async function compare({ nodes = 1, settings = {}, files = {}, steps }: Scenario) {
  const dir = temporaryDir();
  const cluster = await LocalCluster.start(dir.path, { nodes, settings });
  const filled = (text: string, who: string): string =>
    text.replaceAll('$WHO', who).replaceAll('$DIR', dir.path);
  const differences: string[] = [];
  try {
    for (const who of Object.values(WHO)) {
      for (const [name, text] of Object.entries(files)) {
        writeFileSync(join(dir.path, filled(name, who)), filled(text, who));
      }
    }
    for (const step of steps) {
      if (typeof step === 'function') await step(cluster);
      else {
        const row = typeof step === 'string' ? { line: step } : step;
        const line = row.line.replace('$B', `--bootstrap-server localhost:${cluster.node(1).port}`);
        differences.push(...(await differencesIn(row, (who) => wordsOf(filled(line, who)))));
      }
    }
  } finally {
    stopKafkaTools();
    await cluster.stop();
    dir.end();
  }
  assert(differences.length === 0, differences.join('\n\n'));
}

async function differencesIn(row: Row, wordsFor: (who: string) => string[]): Promise<string[]> {
  const { line, input = '', exitCode = 0, varies, isUnordered, isGiven } = row;
  const [tool = '', ...args] = wordsFor(WHO.kafka);
  const kafka = await finishedKafkaTool(CLASSES[tool] ?? tool, args, { input });
  if (kafka.exitCode !== exitCode) {
    return [`${line}\nThe row expects the exit code ${exitCode}.\n${report('Kafka', kafka)}`];
  }
  if (isGiven) return [];
  const env = { NODE_EXTRA_CA_CERTS: '' };
  const ottla = await run(process.execPath, [COMMAND, ...wordsFor(WHO.ottla)], { input, env });
  const linesOf = ({ stdout }: Finished, who: string): string[] => {
    const own = new RegExp(`(?<!org\\.)${who}`, 'g');
    const text = line.includes('$WHO') ? stdout.replace(own, '$WHO') : stdout;
    const lines = (varies ? text.replace(varies, '…') : text).split(/(?<=\n)/);
    return isUnordered ? lines.map((one) => one.replace(/^ +/, '')).sort() : lines;
  };
  const [expected, found] = [linesOf(kafka, WHO.kafka), linesOf(ottla, WHO.ottla)];
  const at = [...expected, undefined].findIndex((one, index) => one !== found[index]);
  if (at < 0 && ottla.exitCode === exitCode) return [];
  return [`${line}\n${report('Kafka', kafka, at)}\n${report('ottla', ottla, at)}`];
}

/** `at` is the first line that differs. */
function report(who: string, finished: Finished, at = 0): string {
  const { stdout, stderr } = finished;
  const first = Math.max(at, 0);
  const lines = JSON.stringify(stdout.split('\n').slice(first, first + 4));
  return (
    `${who} ended with ${describeExit(finished)}.\n` +
    `  It printed from line ${first + 1} on: ${lines}\n` +
    `  Standard error: ${JSON.stringify(stderr)}`
  );
}

const wordsOf = (line: string): string[] =>
  (line.match(/(?:'[^']*'|[^ '])+/g) ?? []).map((word) => word.replaceAll("'", ''));
