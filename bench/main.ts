/**
 * `npm run bench` measures ottla and, on request, Apache Kafka. `options.ts` describes the options.
 * Measurements of the two alternate. The output contains the medians and the ratio of ottla to
 * Kafka.
 */

import { execFileSync } from 'node:child_process';
import { kafkaJars } from '../compat-tests/support/apache-kafka';
import { commandLine } from '../compat-tests/support/command-line';
import { measureFloor } from './against-floor';
import { KAFKA_CLUSTER, OTTLA_CLUSTER } from './clusters';
import { measureCurves } from './curves/measure';
import { measureEmbedded } from './embedded';
import { measureFailover } from './failover';
import { groupRows } from './groups';
import { hostileRows, measureHostile } from './hostile/measure';
import { folderMebibytes, installedPackageMebibytes } from './install-size';
import { LoadProcess } from './load';
import { median } from './median';
import { parseOptions, type RowsCommand, USAGE } from './options';
import { type Figure, type Row, replicatedRows, rows, tlsRows } from './rows';
import { startAndMeasure } from './start';
import { measureStorage } from './storage';
import { KAFKA, OTTLA, type Target, type TargetKind } from './targets';
import { withTls } from './tls';
import { measureValidation } from './validation';

/** The values of one figure for each target, one per repetition. */
interface Series {
  readonly figure: Figure;
  readonly values: Map<string, number[]>;
}

const START_ROW = 'footprint: start on an empty folder';

void main();

async function main(): Promise<void> {
  const command = commandLine(USAGE, parseOptions);
  execFileSync(process.execPath, ['scripts/build.js'], { stdio: 'inherit' });
  switch (command.measures) {
    case 'curves':
      return measureCurves(command);
    case 'embedded':
      return measureEmbedded(command);
    case 'failover':
      return measureFailover(command);
    case 'floor':
      return measureFloor(command.repetitions);
    case 'hostile':
      return measureHostile(command.only);
    case 'storage':
      return measureStorage(command);
    case 'groups':
    case 'rows':
      return measureRows(command);
  }
}

async function measureRows({
  measures,
  isBesideKafka,
  repetitions,
  only,
}: RowsCommand): Promise<void> {
  const kinds = [OTTLA, ...(isBesideKafka ? [KAFKA] : [])];
  const clusters = [OTTLA_CLUSTER, ...(isBesideKafka ? [KAFKA_CLUSTER] : [])];
  for (const kind of kinds) {
    const reason = await kind.missing();
    if (reason !== undefined) throw new Error(`${kind.name} cannot be measured: ${reason}`);
  }
  const load = new LoadProcess();
  const second = new LoadProcess();
  try {
    const named = ({ name }: Row): boolean => only === undefined || name.includes(only);
    const encrypted = tlsRows().filter(named);
    if (measures === 'groups') {
      return await measureAll(kinds, groupRows().filter(named), repetitions, load);
    }
    const alone = rows(second).filter(named);
    const replicated = replicatedRows().filter(named);
    const measuresStart = START_ROW.includes(only ?? '');
    // Only ottla gets the hostile requests, so they are no part of a comparison.
    const hostile = isBesideKafka ? [] : hostileRows(only);
    if ([...alone, ...encrypted, ...replicated, ...hostile].length === 0 && !measuresStart) {
      throw new Error(`no row's name has '${only}'`);
    }
    if (measuresStart) await measureStarts(kinds, repetitions, load);
    await measureAll(kinds, alone, repetitions, load);
    await measureAll(kinds.map(withTls), encrypted, repetitions, load);
    await measureAll(clusters, replicated, repetitions, load);
    if (only === undefined) for (const line of measureValidation()) say(line);
    if (hostile.length > 0) await measureHostile(only);
  } finally {
    load.stop();
    second.stop();
  }
}

async function measureAll(
  kinds: readonly TargetKind[],
  wanted: readonly Row[],
  repetitions: number,
  load: LoadProcess,
): Promise<void> {
  if (wanted.length === 0) return;
  const targets: Target[] = [];
  try {
    for (const kind of kinds) targets.push(await (await kind.prepare())());
    for (const row of wanted) {
      const series = new Map<string, Series>();
      for (let round = 0; round < repetitions; round++) {
        for (const target of targets) note(series, target.name, await row.run(target, load));
      }
      print(row.name, series);
    }
  } finally {
    for (const target of targets) await target.stop();
  }
}

async function measureStarts(
  kinds: readonly TargetKind[],
  repetitions: number,
  load: LoadProcess,
): Promise<void> {
  const series = new Map<string, Series>();
  for (let round = 0; round < repetitions; round++) {
    for (const kind of kinds) {
      const { target, figures } = await startAndMeasure(kind, load);
      await target.stop();
      note(series, kind.name, figures);
    }
  }
  for (const kind of kinds) {
    const value = kind === KAFKA ? folderMebibytes(kafkaJars) : await installedPackageMebibytes();
    note(series, kind.name, [{ name: 'install size', unit: 'MiB', value, isBetterWhen: 'less' }]);
  }
  print(START_ROW, series);
}

function note(series: Map<string, Series>, target: string, figures: readonly Figure[]): void {
  for (const figure of figures) {
    const { values } = series.get(figure.name) ?? { values: new Map<string, number[]>() };
    series.set(figure.name, { figure, values });
    values.set(target, [...(values.get(target) ?? []), figure.value]);
  }
}

function print(row: string, series: Map<string, Series>): void {
  say(row);
  for (const { figure, values } of series.values()) {
    const medians = [...values].map(([target, all]) => [target, median(all)] as const);
    const texts = medians.map(([target, value]) => `${target} ${short(value)} ${figure.unit}`);
    const [ours, theirs] = medians.map(([, value]) => value);
    const ratio =
      ours === undefined || theirs === undefined ? '' : `  ratio ${(ours / theirs).toFixed(2)}`;
    const better = ratio === '' ? '' : ` (better is ${figure.isBetterWhen})`;
    say(`  ${figure.name.padEnd(12)} ${texts.join(', ')}${ratio}${better}`);
  }
}

const short = (value: number): string =>
  value >= 100 ? value.toFixed(0) : value >= 1 ? value.toFixed(2) : value.toFixed(4);

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
