/** Prints the figures of the rows, and compares them with their goals. */
import { median } from './median';
import type { Figure, Row } from './rows';

const PEAK_MEMORY = 'peak memory';

/** The values of one figure for each target, one per repetition. */
interface Series {
  readonly figure: Figure;
  readonly values: Map<string, number[]>;
}

/** The figures of one row. ottla must be the first target. */
export class Result {
  readonly #series = new Map<string, Series>();

  constructor(
    readonly row: Pick<Row, 'name' | 'goals' | 'memoryGoalMebibytes'>,
    readonly warmUps: string,
  ) {}

  record(target: string, figures: readonly Figure[]): void {
    for (const figure of figures) {
      const { values } = this.#series.get(figure.name) ?? { values: new Map<string, number[]>() };
      this.#series.set(figure.name, { figure, values });
      values.set(target, [...(values.get(target) ?? []), figure.value]);
    }
  }

  recordPeakMemory(target: string, mebibytes: number): void {
    this.record(target, [{ name: PEAK_MEMORY, unit: 'MiB', value: mebibytes }]);
  }

  print(): void {
    printLine(`${this.row.name}\n  ${'warm-up'.padEnd(12)} ${this.warmUps}`);
    for (const series of this.#series.values()) {
      const { name, unit, isBetterWhen } = series.figure;
      const texts = [...series.values].map(([who, all]) => `${who} ${short(median(all))} ${unit}`);
      let comparison = '';
      if (isBetterWhen !== undefined && series.values.size > 1) {
        const { ratio, range } = compare(series);
        comparison = `  ratio ${ratio.toFixed(2)} (${range}; better is ${isBetterWhen})`;
      }
      printLine(`  ${name.padEnd(12)} ${texts.join(', ')}${comparison}`);
    }
  }

  /** The cells of `GOAL_COLUMNS` for each goal. */
  goalCells(): string[][] {
    return [...this.#ratioGoalCells(), ...this.#memoryGoalCells()];
  }

  /** This goal is a limit for ottla alone, so it has no ratio. */
  #memoryGoalCells(): string[][] {
    const { name, memoryGoalMebibytes: goal } = this.row;
    if (goal === undefined) return [];
    const peaks = [...this.#findSeries(PEAK_MEMORY).values.values()].flat();
    const result = formatResult((peaks[0] ?? Number.NaN) <= goal);
    const figure = `${PEAK_MEMORY}, MiB`;
    return [[name, figure, ...peaks.map(short), '', '', `at most ${goal} MiB`, result, '']];
  }

  #ratioGoalCells(): string[][] {
    return Object.entries(this.row.goals ?? {}).map(([name, goal]) => {
      const series = this.#findSeries(name);
      const { unit, isBetterWhen } = series.figure;
      const { ratio, range } = compare(series);
      const isMet = isBetterWhen === 'more' ? ratio >= goal : ratio <= goal;
      return [
        ...[this.row.name, `${name}, ${unit}`],
        ...[...series.values.values()].map((all) => short(median(all))),
        ...[ratio.toFixed(2), range, `at ${isBetterWhen === 'more' ? 'least' : 'most'} ${goal}`],
        ...[formatResult(isMet), this.warmUps],
      ];
    });
  }

  #findSeries(name: string): Series {
    const series = this.#series.get(name);
    if (series === undefined) throw new Error(`"${this.row.name}" has no figure "${name}"`);
    return series;
  }
}

const formatResult = (isMet: boolean): string => (isMet ? 'met' : '**missed**');

const GOAL_COLUMNS = 'row,figure,ottla,Kafka,ratio,range of ratios,goal,result,warm-up'.split(',');

/** Prints a table in Markdown. */
export function printGoals(results: readonly Result[]): void {
  const lines = results.flatMap((result) => result.goalCells());
  printLine('');
  for (const cells of [GOAL_COLUMNS, GOAL_COLUMNS.map(() => '---'), ...lines]) {
    printLine(`| ${cells.join(' | ')} |`);
  }
}

/** The ratio of the medians, and the lowest and the highest ratio of two runs in the same turn. */
function compare({ values }: Series): { ratio: number; range: string } {
  const [ours = [], theirs = []] = values.values();
  const ratios = ours.map((value, turn) => value / (theirs[turn] ?? Number.NaN));
  return {
    ratio: median(ours) / median(theirs),
    range: `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`,
  };
}

const short = (value: number): string =>
  value >= 100 ? value.toFixed(0) : value >= 1 ? value.toFixed(2) : value.toFixed(4);

export function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
