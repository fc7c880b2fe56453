/**
 * Compares ottla with Apache Avro for Java, which Confluent's registry uses, on generated schemas,
 * pairs of schemas, and records. `--rounds N` tries N times as many seeds.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { join } from 'node:path';
import { parseAvro } from '../../../src/tools/schemas/formats/avro';
import { type Schema, SchemaError } from '../../../src/tools/schemas/formats/format';
import {
  isObject,
  type Json,
  JsonNumber,
  parseJson,
} from '../../../src/tools/schemas/formats/json';
import { missingJars } from '../../support/apache-kafka';
import { cacheDir } from '../../support/cache';
import { isInstalled, runOrThrow } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';
import { Samples, textOf } from './avro-samples';

const VERSION = '1.12.1';
const SEEDS = 300;
const home = cacheDir(`avro-${VERSION}`);

/** AvroJudge.java answers with `error` if Avro throws. */
interface Answer {
  readonly error?: string;
  readonly stored?: string;
  readonly resolved?: string;
  readonly problems?: readonly [errorType: string, path: string][];
  readonly json?: string;
  readonly bytes?: string;
}

interface Trial {
  readonly question: object;
  /** Throws if ottla disagrees. Returns the kind of the verdict. */
  check(answer: Answer): string;
}

const parse = (text: string, references: readonly string[] = []): Schema =>
  parseAvro({ type: 'AVRO', text, references: references.map((text) => ({ name: '', text })) });

function printed(text: string, references: readonly string[] = []): Answer {
  try {
    const schema = parse(text, references);
    return { stored: schema.print('stored'), resolved: schema.print('resolved') };
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    return { error: error.message };
  }
}

function* schemaTrials(seed: number): Generator<Trial> {
  const samples = new Samples(seed);
  const references = Array.from({ length: samples.below(3) }, () => samples.record(1).schema);
  const { schema } = samples.type(3);
  const changes = Array.from({ length: 5 }, () => samples.changed(schema, true));
  for (const text of [schema, ...changes].map(textOf)) {
    const question = { text, references: references.map(textOf) };
    const check = (answer: Answer): string => {
      const own = printed(text, question.references);
      if (answer.error !== undefined && own.error !== undefined) return 'invalid';
      deepStrictEqual(own, answer);
      return 'valid';
    };
    yield { question, check };
  }
}

function* pairTrials(seed: number): Generator<Trial> {
  const samples = new Samples(seed);
  const { schema } = samples.record(3);
  let changed = schema;
  for (let step = 0; step < 6; step++) {
    const next = samples.changed(changed, false);
    if (printed(textOf(next)).error !== undefined) continue;
    changed = next;
    yield pairTrial(textOf(schema), textOf(changed));
    yield pairTrial(textOf(changed), textOf(schema));
  }
}

function pairTrial(text: string, writer: string): Trial {
  const check = ({ problems, error }: Answer): string => {
    const own = parse(text).findIncompatibilities(parse(writer), { reader: 'new', writer: 'old' });
    if (error?.includes('matches multiple fields') && own.length > 0) return 'incompatible';
    ok(problems, error);
    // For a type that is used twice, Java repeats the path of its first use.
    const names = text.match(/T\d+/g) ?? [];
    const compared = new Set(names).size === names.length ? 2 : 1;
    deepStrictEqual(
      own.map(({ errorType, path }) => [errorType, path].slice(0, compared)),
      problems.map((problem) => problem.slice(0, compared)),
    );
    return own.length === 0 ? 'compatible' : 'incompatible';
  };
  return { question: { text, writer }, check };
}

/** Java reads what ottla has written and writes it again, and ottla reads that. */
function* recordTrials(seed: number): Generator<Trial> {
  const samples = new Samples(seed);
  const sample = samples.record(3);
  const text = textOf(sample.schema);
  for (let count = 0; count < 3; count++) {
    const value = textOf(sample.value(0));
    const bytes = parse(text).encode(parseJson(value)).toString('base64');
    const check = (answer: Answer): string => {
      ok(answer.json !== undefined && answer.bytes !== undefined, answer.error);
      const decoded = parse(text).decode(Buffer.from(answer.bytes, 'base64'));
      deepStrictEqual(comparable(parseJson(answer.json)), comparable(parseJson(value)));
      deepStrictEqual(comparable(parseJson(decoded)), comparable(parseJson(value)));
      return 'record';
    };
    yield { question: { text, bytes, value }, check };
  }
}

function* defaultTrials(seed: number): Generator<Trial> {
  const { schema, fallback } = new Samples(seed, false).type(3);
  const fields = [{ name: 'a', type: schema, default: fallback() }];
  const text = textOf({ type: 'record', name: 'R', fields });
  const bytes = parse(text).encode(new Map()).toString('base64');
  const check = (answer: Answer): string => {
    deepStrictEqual(answer, { isDefault: true });
    return 'default';
  };
  yield { question: { text, bytes, isDefault: true }, check };
}

/** Integers keep all digits. Java spells other numbers differently. */
function comparable(json: Json): unknown {
  if (Array.isArray(json)) return json.map(comparable);
  if (isObject(json)) return new Map([...json].map(([key, value]) => [key, comparable(value)]));
  if (!(json instanceof JsonNumber)) return json;
  return /^-?\d{16,}$/.test(json.text) ? BigInt(json.text) : Number(json.text);
}

export const suite: OwnBrokersSuite = {
  name: 'registry-avro',
  broker: 'own',
  async missing() {
    if (!(await isInstalled('javac'))) return 'no JDK (17 or newer) is installed';
    return missingJars(home, [['org.apache.avro', 'avro', VERSION]]);
  },
  cases: [
    {
      name: `Apache Avro ${VERSION} agrees about generated schemas, pairs and records`,
      async run({ rounds }) {
        const trials = Array.from({ length: SEEDS * rounds }, (_, seed) =>
          [schemaTrials, pairTrials, recordTrials, defaultTrials].flatMap((trialsOf) => [
            ...trialsOf(seed),
          ]),
        ).flat();
        const input = trials.map(({ question }) => `${JSON.stringify(question)}\n`).join('');
        const args = [
          '-XX:TieredStopAtLevel=1',
          '-XX:+UseSerialGC',
          '-cp',
          join(home, 'libs', '*'),
        ];
        const judge = join(__dirname, 'AvroJudge.java');
        const { stdout } = await runOrThrow('java', [...args, judge], {
          input,
          timeoutMs: 600_000,
        });
        const answers = stdout.split('\n');
        const verdicts = new Map<string, number>();
        for (const [index, { question, check }] of trials.entries()) {
          try {
            const verdict = check(JSON.parse(answers[index] ?? ''));
            verdicts.set(verdict, (verdicts.get(verdict) ?? 0) + 1);
          } catch (error) {
            throw new Error(`${JSON.stringify(question)}\n${error}`);
          }
        }
        // A generator whose schemas are nearly all invalid would prove little.
        for (const verdict of ['valid', 'invalid', 'compatible', 'incompatible', 'record']) {
          ok((verdicts.get(verdict) ?? 0) > SEEDS / 2, `too few trials were ${verdict}`);
        }
      },
    },
  ],
};
