/** Reads metrics as strictly as Prometheus does. */
import { ok } from 'node:assert';

export interface Series {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

const LABEL = /(\w+)="((?:[^"\\\n]|\\[\\"n])*)"/g;
const SERIES = new RegExp(`^(\\w+)(?:\\{((?:${LABEL.source},?)+)\\})? (?<value>[-+\\d.e]+)$`);

/** Throws for a wrong line, a series that comes twice, or one that is away from its `# TYPE`. */
export function parse(text: string): Series[] {
  ok(text.endsWith('\n'), 'the text ends with a newline');
  const seen = new Set<string>();
  let family = '';
  return text
    .slice(0, -1)
    .split('\n')
    .flatMap((line) => {
      const key = line.slice(0, line.lastIndexOf(' '));
      ok(!seen.has(key), `twice: ${line}`);
      seen.add(key);
      family = /^# TYPE (\w+) /.exec(line)?.[1] ?? family;
      if (line.startsWith('# ')) return [];
      const match = SERIES.exec(line);
      const [, name = '', pairs = ''] = match ?? [];
      ok([name, name.replace(/_(bucket|sum|count)$/, '')].includes(family), `wrong: ${line}`);
      const labels = [...pairs.matchAll(LABEL)].map(([, label, value = '']) => [
        label,
        value.replace(/\\(.)/g, (_, escaped) => (escaped === 'n' ? '\n' : escaped)),
      ]);
      return { name, labels: Object.fromEntries(labels), value: Number(match?.groups?.value) };
    });
}

/** The series of all these nodes together. */
export async function scrape(
  ...nodes: readonly { readonly httpUrl?: string | undefined }[]
): Promise<Series[]> {
  const texts = nodes.map(async ({ httpUrl }) => {
    const response = await fetch(`${httpUrl}/metrics`);
    const text = await response.text();
    ok(response.ok, text);
    return text;
  });
  return (await Promise.all(texts)).flatMap(parse);
}

/** The values of the series that have this name and at least these labels. */
export const valuesOf = (
  all: readonly Series[],
  name: string,
  labels: Readonly<Record<string, string | undefined>> = {},
): number[] =>
  all
    .filter((one) => one.name === name)
    .filter((one) => Object.entries(labels).every(([key, value]) => one.labels[key] === value))
    .map(({ value }) => value);
