/** Small line charts of one value over time. Their vertical axis always starts at 0. */
import { useState } from 'preact/hooks';
import { formatRounded, formatTimeParts } from '../lib/format';

/** A value at a time, in the compact form that the server sends. A null value leaves a gap. */
export type Point = readonly [timeMs: number, value: number | null];

/** A `Point` with its position in the chart. */
interface Sample {
  readonly timeMs: number;
  /** The position on the time axis, from 0 for the first sample to 1 for the last. */
  readonly timeFraction: number;
  /** Undefined for a gap. */
  readonly value: number | undefined;
}

/** The width and height of the SVG coordinate system, which the styles stretch to fit. */
const PLOT_SIZE = 100;
const MIN_SAMPLES_FOR_LINE = 2;

interface ChartProps {
  /** The name of the value, for example `Unread`. */
  label: string;
  /** The points must be in order, oldest first. */
  points: readonly Point[];
}

/** A chart with axes. Its caption shows the first value from the pointer on, or the latest. */
export function Chart({ label, points }: ChartProps) {
  // The pointer's position in the plot, from 0 at the left edge to 1 at the right.
  const [pointerFraction, setPointerFraction] = useState<number>();
  const samples = toSamples(points);
  const maxValue = findMaxValue(samples);
  const axisMax = roundUpForAxis(maxValue);
  const hoveredSample =
    pointerFraction === undefined
      ? undefined
      : samples.find(({ timeFraction }) => timeFraction >= pointerFraction);
  const captionValue = (hoveredSample ?? samples.at(-1))?.value;

  return (
    <figure class="chart">
      <figcaption>
        <span class="muted">{label}</span>
        <strong class="number">
          {captionValue === undefined ? 'unknown' : formatRounded(captionValue)}
        </strong>
        {hoveredSample && <span class="muted">at {formatSampleTime(hoveredSample)}</span>}
      </figcaption>
      <div class="chart-scale">
        <span>{formatRounded(axisMax)}</span>
        <span>0</span>
      </div>
      <div
        class="chart-plot"
        role="img"
        aria-label={`${label} over time, at most ${formatRounded(maxValue)}`}
        onPointerMove={({ clientX, currentTarget }) => {
          const { left, width } = currentTarget.getBoundingClientRect();
          setPointerFraction((clientX - left) / width);
        }}
        onPointerLeave={() => setPointerFraction(undefined)}
      >
        <Plot samples={samples} axisMax={axisMax} />
        {samples.length < MIN_SAMPLES_FOR_LINE && (
          <small>The chart grows over the next minutes.</small>
        )}
        {/* The styles draw this element as a vertical line. */}
        {hoveredSample && <i style={{ left: `${100 * hoveredSample.timeFraction}%` }} />}
      </div>
      <div class="chart-times">
        <span>{formatSampleTime(samples[0])}</span>
        <span>{formatSampleTime(samples.at(-1))}</span>
      </div>
    </figure>
  );
}

/** A trend that fits into a table row. It omits a flat line at 0, which would only be noise. */
export function Sparkline({ points = [] }: { points: readonly Point[] | undefined }) {
  const samples = toSamples(points);
  const maxValue = findMaxValue(samples);
  if (samples.length < MIN_SAMPLES_FOR_LINE || maxValue === 0) return null;
  return (
    <span class="sparkline">
      <Plot samples={samples} axisMax={maxValue} />
    </span>
  );
}

function toSamples(points: readonly Point[]): Sample[] {
  const timesMs = points.map(([timeMs]) => timeMs);
  const startMs = Math.min(...timesMs);
  const spanMs = Math.max(...timesMs) - startMs;
  return points.map(([timeMs, value]) => {
    const timeFraction = spanMs === 0 ? 1 : (timeMs - startMs) / spanMs;
    return { timeMs, timeFraction, value: value ?? undefined };
  });
}

interface PlotProps {
  samples: readonly Sample[];
  /** The value at the top edge. */
  axisMax: number;
}

/** Draws a line, and fills the area below it, for each run of samples between gaps. */
function Plot({ samples, axisMax }: PlotProps) {
  let linePath = '';
  let areaPath = '';
  for (const run of toCoordinateRuns(samples, axisMax)) {
    const [start] = run;
    if (start === undefined) continue;
    const polyline = run.map(({ x, y }) => `${x},${y}`).join('L');
    // The empty segment `h0` makes a single sample visible as a dot.
    linePath += `M${polyline}h0`;
    areaPath += `M${polyline}V${PLOT_SIZE}H${start.x}z`;
  }

  return (
    <svg viewBox={`0 0 ${PLOT_SIZE} ${PLOT_SIZE}`} preserveAspectRatio="none" aria-hidden="true">
      <path class="plot-area" d={areaPath} />
      <path class="plot-line" d={linePath} />
    </svg>
  );
}

interface Coordinates {
  readonly x: number;
  readonly y: number;
}

/** Converts samples to SVG coordinates. Each gap starts a new run, so a run can be empty. */
function toCoordinateRuns(samples: readonly Sample[], axisMax: number): Coordinates[][] {
  let run: Coordinates[] = [];
  const runs = [run];
  for (const { timeFraction, value } of samples) {
    if (value === undefined) {
      run = [];
      runs.push(run);
    } else {
      run.push({ x: PLOT_SIZE * timeFraction, y: PLOT_SIZE - (PLOT_SIZE * value) / axisMax });
    }
  }
  return runs;
}

function findMaxValue(samples: readonly Sample[]): number {
  return samples.reduce((max, { value }) => Math.max(max, value ?? 0), 0);
}

/** Rounds up to one significant digit, and to at least 1. For example, 342 becomes 400. */
function roundUpForAxis(value: number): number {
  if (value <= 1) return 1;
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return Math.ceil(value / magnitude) * magnitude;
}

function formatSampleTime(sample: Sample | undefined): string | undefined {
  const parts = sample && formatTimeParts(sample.timeMs);
  if (parts === undefined) return undefined;
  return `${parts.time.slice(0, 'hh:mm:ss'.length)} ${parts.zone}`;
}
