/**
 * Writes series in the text format of Prometheus. The `*-series.ts` files add the values of a
 * scrape, and this file groups them by metric, escapes their labels and limits the total size.
 */
import { createHash } from 'node:crypto';
import { METRICS, type Metric, type MetricName } from './catalog';

type LabelValue = string | number;
type ValuesFor<Labels> = { [Index in keyof Labels]: LabelValue };
/** One value for each label that the catalog declares for the metric. */
type LabelValues<Name extends MetricName> = ValuesFor<(typeof METRICS)[Name]['labels']> &
  readonly LabelValue[];

/** The measurements behind a histogram. */
export interface Durations {
  readonly totalMs: number;
  /** The count for each bound, then that of the slower ones. Each duration is in one bucket. */
  readonly buckets: readonly number[];
}

/** The lines of one metric. The format requires that they stay together. */
interface Family {
  readonly labelNames: readonly string[];
  readonly chunks: Buffer[];
  /** The lines that have not been encoded into a chunk yet. */
  text: string;
}

/** A metric's pending text is encoded once it has this many characters. */
const CHUNK_LENGTH = 16 * 1024;
/** A group id can have 32,767 bytes, and is repeated for each partition. */
const MAX_LABEL_LENGTH = 1000;
const HASH_HEX_DIGITS = 32;
/** Matches the usual label values, which need no escaping. */
const PLAIN_LABEL = /^[\w.:-]*$/;
/** Lone surrogates have no UTF-8, parsers fail on NUL, and U+FFFD marks a changed value. */
const UNSAFE_CHARACTERS = /[\p{Surrogate}\0\uFFFD]/gu;

/** Builds the body of one scrape. Callers may add series in any order, but must not repeat one. */
export class Exposition {
  readonly #families = new Map<MetricName, Family>();
  /** Caches the last label that needed escaping. The series of a group follow each other. */
  #lastEscaped = { value: '', text: '' };
  #encodedBytes = 0;

  constructor(
    readonly options: {
      /** Whether to keep the series that have the label `partition`. */
      readonly includesPartitions: boolean;
      /**
       * Beyond this size, series with labels are left out. Only complete chunks count, so the body
       * can be larger by about one chunk for each metric.
       */
      readonly maxBytes: number;
    },
  ) {}

  /** Whether the size limit is reached, so that further series with labels are dropped. */
  get isFull(): boolean {
    return this.#encodedBytes >= this.options.maxBytes;
  }

  /** Adds a series, unless the value is undefined, which means unknown. Omits empty labels. */
  add<Name extends MetricName>(
    name: Name,
    value: number | boolean | undefined,
    ...labelValues: LabelValues<Name>
  ): void {
    if (value === undefined || this.#isDropped(name, labelValues)) return;
    const family = this.#getOrCreateFamily(name);
    this.#write(family, name, this.#formatLabels(family, labelValues), Number(value));
  }

  /** Adds the series of a histogram, in seconds and with cumulative buckets. */
  addHistogram<Name extends MetricName>(
    name: Name,
    boundsMs: readonly number[],
    { buckets, totalMs }: Durations,
    ...labelValues: LabelValues<Name>
  ): void {
    if (this.#isDropped(name, labelValues)) return;
    const family = this.#getOrCreateFamily(name);
    const labelText = this.#formatLabels(family, labelValues);
    const labelPrefix = labelText === '' ? '' : `${labelText},`;
    const upperBounds = [...boundsMs.map((boundMs) => boundMs / 1000), '+Inf'];

    let count = 0;
    for (const [index, upperBound] of upperBounds.entries()) {
      count += buckets[index] ?? 0;
      this.#write(family, `${name}_bucket`, `${labelPrefix}le="${upperBound}"`, count);
    }
    this.#write(family, `${name}_sum`, labelText, totalMs / 1000);
    this.#write(family, `${name}_count`, labelText, count);
  }

  /** Returns the whole body, in chunks. Call it once, after the last series. */
  finish(): Buffer[] {
    this.add('ottla_scrape_truncated', this.isFull);
    return [...this.#families.values()].flatMap(({ chunks, text }) =>
      text === '' ? chunks : [...chunks, Buffer.from(text)],
    );
  }

  #isDropped(name: MetricName, labelValues: readonly LabelValue[]): boolean {
    if (this.isFull && labelValues.length > 0) return true;
    const { labels }: Metric = METRICS[name];
    return !this.options.includesPartitions && labels.includes('partition');
  }

  #getOrCreateFamily(name: MetricName): Family {
    let family = this.#families.get(name);
    if (family === undefined) {
      const { type, help, labels }: Metric = METRICS[name];
      const header = `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
      family = { labelNames: labels, chunks: [], text: header };
      this.#families.set(name, family);
    }
    return family;
  }

  #formatLabels({ labelNames }: Family, values: readonly LabelValue[]): string {
    let labelText = '';
    for (let index = 0; index < labelNames.length; index++) {
      const value = values[index];
      if (value === undefined || value === '') continue;
      const text = typeof value === 'number' ? value : this.#escape(value);
      if (labelText !== '') labelText += ',';
      labelText += `${labelNames[index]}="${text}"`;
    }
    return labelText;
  }

  #escape(value: string): string {
    if (value.length <= MAX_LABEL_LENGTH && PLAIN_LABEL.test(value)) return value;
    if (this.#lastEscaped.value !== value) this.#lastEscaped = { value, text: escapeLabel(value) };
    return this.#lastEscaped.text;
  }

  #write(family: Family, name: string, labelText: string, value: number): void {
    family.text += labelText === '' ? `${name} ${value}\n` : `${name}{${labelText}} ${value}\n`;
    if (family.text.length < CHUNK_LENGTH) return;

    const chunk = Buffer.from(family.text);
    family.chunks.push(chunk);
    family.text = '';
    this.#encodedBytes += chunk.length;
  }
}

/**
 * Escapes a label value. Different values must give different labels, or a series would appear
 * twice. So a value that loses characters ends with U+FFFD and its hash. A value that already
 * contains U+FFFD gets a hash too, so that it cannot imitate such a label.
 */
function escapeLabel(value: string): string {
  let text = value;
  if (value.length > MAX_LABEL_LENGTH || value.search(UNSAFE_CHARACTERS) >= 0) {
    const hash = createHash('sha256')
      .update(value, 'utf16le')
      .digest('hex')
      .slice(0, HASH_HEX_DIGITS);
    const prefix = value.slice(0, MAX_LABEL_LENGTH).replace(UNSAFE_CHARACTERS, '\uFFFD');
    text = `${prefix}\uFFFD${hash}`;
  }
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
