/** Writes series in the text format of Prometheus. */
import { createHash } from 'node:crypto';
import { METRICS, type Metric, type MetricName } from './catalog';

type LabelValue = string | number;
type ValuesFor<Labels> = { [At in keyof Labels]: LabelValue };
type LabelValues<Name extends MetricName> = ValuesFor<(typeof METRICS)[Name]['labels']> &
  readonly LabelValue[];

export interface Durations {
  readonly totalMs: number;
  /** The count for each bound, then that of the slower ones. Each duration is in one bucket. */
  readonly buckets: readonly number[];
}

/** The lines of one metric. The format requires that they stay together. */
interface Family {
  readonly labels: readonly string[];
  readonly chunks: Buffer[];
  text: string;
}

const CHUNK_LENGTH = 16 * 1024;

/** Takes series in any order. The caller adds each only once. */
export class Exposition {
  readonly #families = new Map<MetricName, Family>();
  /** Caches the last label that needed escaping. The series of a group follow each other. */
  #escaped = { value: '', text: '' };
  #bytes = 0;

  constructor(
    private readonly options: {
      /** Whether to keep the series that have the label `partition`. */
      readonly hasPartitions: boolean;
      /** Beyond this size, series with labels are left out. */
      readonly maxBytes: number;
    },
  ) {}

  get isFull(): boolean {
    return this.#bytes >= this.options.maxBytes;
  }

  /** An undefined value is unknown, and gives no series. An empty label is left out. */
  add<Name extends MetricName>(
    name: Name,
    value: number | boolean | undefined,
    ...labels: LabelValues<Name>
  ): void {
    const family = value === undefined ? undefined : this.#familyOf(name, labels);
    if (family !== undefined) this.#write(family, name, this.#pairs(family, labels), Number(value));
  }

  addHistogram<Name extends MetricName>(
    name: Name,
    boundsMs: readonly number[],
    { buckets, totalMs }: Durations,
    ...labels: LabelValues<Name>
  ): void {
    const family = this.#familyOf(name, labels);
    if (family === undefined) return;
    const pairs = this.#pairs(family, labels);
    let count = 0;
    for (const [at, boundMs] of [...boundsMs, undefined].entries()) {
      count += buckets[at] ?? 0;
      const bound = `le="${boundMs === undefined ? '+Inf' : boundMs / 1000}"`;
      this.#write(family, `${name}_bucket`, pairs === '' ? bound : `${pairs},${bound}`, count);
    }
    this.#write(family, `${name}_sum`, pairs, totalMs / 1000);
    this.#write(family, `${name}_count`, pairs, count);
  }

  /** The whole text, in chunks of about 16 KiB. */
  finish(): Buffer[] {
    this.add('ottla_scrape_truncated', this.isFull);
    return [...this.#families.values()].flatMap(({ chunks, text }) =>
      text === '' ? chunks : [...chunks, Buffer.from(text)],
    );
  }

  #familyOf(name: MetricName, values: readonly LabelValue[]): Family | undefined {
    const { type, help, labels }: Metric = METRICS[name];
    if (this.isFull && values.length > 0) return undefined;
    if (!this.options.hasPartitions && labels.includes('partition')) return undefined;
    let family = this.#families.get(name);
    if (family === undefined) {
      family = { labels, chunks: [], text: `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n` };
      this.#families.set(name, family);
    }
    return family;
  }

  #pairs({ labels }: Family, values: readonly LabelValue[]): string {
    let pairs = '';
    for (let at = 0; at < values.length; at++) {
      const value = values[at] as LabelValue;
      if (value === '') continue;
      const text = typeof value === 'number' ? value : this.#escape(value);
      pairs += `${pairs === '' ? '' : ','}${labels[at]}="${text}"`;
    }
    return pairs;
  }

  #escape(value: string): string {
    if (value.length <= MAX_LABEL_LENGTH && PLAIN.test(value)) return value;
    if (this.#escaped.value !== value) this.#escaped = { value, text: labelText(value) };
    return this.#escaped.text;
  }

  #write(family: Family, name: string, pairs: string, value: number): void {
    family.text += pairs === '' ? `${name} ${value}\n` : `${name}{${pairs}} ${value}\n`;
    if (family.text.length < CHUNK_LENGTH) return;
    const chunk = Buffer.from(family.text);
    family.chunks.push(chunk);
    family.text = '';
    this.#bytes += chunk.length;
  }
}

/** A group id can have 32,767 bytes, and is repeated for each partition. */
const MAX_LABEL_LENGTH = 1000;
const PLAIN = /^[\w.:-]*$/;
/** Lone surrogates have no UTF-8, and parsers trip over NUL. */
const UNSAFE = /[\p{Surrogate}\0\uFFFD]/gu;

/**
 * Different values must give different labels, or a series would appear twice. So a value that must
 * be changed ends with U+FFFD and its hash, and no value with that character stays as it is.
 */
function labelText(value: string): string {
  let text = value;
  if (value.length > MAX_LABEL_LENGTH || value.search(UNSAFE) >= 0) {
    const hash = createHash('sha256').update(value, 'utf16le').digest('hex').slice(0, 32);
    text = `${value.slice(0, MAX_LABEL_LENGTH).replace(UNSAFE, '\uFFFD')}\uFFFD${hash}`;
  }
  return text.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');
}
