/**
 * `npm run bench -- --curves` measures ottla and Apache Kafka at each point of each curve, prints
 * the results and draws the charts of docs/performance.md.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LoadProcess } from '../load';
import { median } from '../median';
import type { CurvesCommand } from '../options';
import { KAFKA, OTTLA, type Target } from '../targets';
import { drawChart, type Measurement } from './chart';
import { CURVES, type Curve } from './curves';

const CHARTS = join(__dirname, '../../docs/performance');
const SECONDS = 1;
/** At the first point of a curve, both brokers still compile the code for its requests. */
const FIRST_WARM_UP_SECONDS = 10;

export async function measureCurves({ repetitions, only }: CurvesCommand): Promise<void> {
  const curves = CURVES.filter(({ name }) => name.includes(only ?? ''));
  if (curves.length === 0)
    throw new Error(`the curves are ${CURVES.map(({ name }) => name).join(', ')}`);
  const reason = await KAFKA.missing();
  if (reason !== undefined) process.stdout.write(`Apache Kafka is skipped, since ${reason}\n`);
  const load = new LoadProcess();
  const targets: Target[] = [];
  try {
    for (const kind of reason === undefined ? [OTTLA, KAFKA] : [OTTLA])
      targets.push(await (await kind.prepare())());
    for (const { admin } of targets) await admin.connect();
    mkdirSync(CHARTS, { recursive: true });
    for (const curve of curves) {
      process.stdout.write(`${curve.title}\n`);
      const measurements: Measurement[] = [];
      for (const point of curve.points) {
        for (const target of targets) {
          const measurement = await measurePoint(curve, point, target, load, repetitions);
          print(curve, measurement);
          measurements.push(measurement);
        }
      }
      writeFileSync(join(CHARTS, `${curve.name}.svg`), drawChart(curve, measurements));
    }
  } finally {
    load.stop();
    for (const target of targets) await target.stop();
  }
}

/** Finds the maximum load of this broker, then measures the latency at half of it. */
async function measurePoint(
  curve: Curve,
  point: number,
  target: Target,
  load: LoadProcess,
  repetitions: number,
): Promise<Measurement> {
  const prepared = await curve.prepare(point, target, load);
  const job = { ...prepared.job, port: target.port, seconds: SECONDS };
  if (point === curve.points[0]) {
    const seconds = curve.warmUpSeconds ?? FIRST_WARM_UP_SECONDS;
    await load.run({ ...job, depth: 8, seconds });
  }
  // The first request for a partition or a segment may have to open files.
  await load.run({ ...job, requests: job.frames.length * 2, seconds: FIRST_WARM_UP_SECONDS });
  const rates: number[] = [];
  for (let round = 0; round < repetitions; round++) {
    const { requests, seconds } = await load.run(job);
    rates.push(requests / seconds);
  }
  const rate = median(rates);
  const { latency } = await load.run({ ...job, rate: rate / 2, seconds: 2 * SECONDS });
  if (prepared.topic !== undefined)
    await target.admin.deleteTopics({ topics: [prepared.topic], timeout: 30_000 });
  return { broker: target.name, point, maximum: rate * (prepared.unitsPerRequest ?? 1), latency };
}

function print({ axis, unit }: Curve, { broker, point, maximum, latency }: Measurement): void {
  const [p50, p99, p999] = [latency.p50, latency.p99, latency.p999].map((ms) => ms.toFixed(2));
  const atHalf = `at half of that p50 ${p50} ms, p99 ${p99} ms, p99.9 ${p999} ms`;
  process.stdout.write(`  ${point} ${axis}: ${broker} ${maximum.toFixed(1)} ${unit}; ${atHalf}\n`);
}
