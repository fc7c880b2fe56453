/**
 * `npm run bench -- --curves` measures ottla and Apache Kafka at each point of each curve, prints
 * the results and draws a chart for each curve.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Job, JobReport } from '../job';
import { LoadProcess } from '../load';
import { median } from '../median';
import type { CurvesCommand } from '../options';
import { measureRound } from '../resource-usage';
import { KAFKA, OTTLA, type Target } from '../targets';
import { formatWarmUp, warmUp } from '../warm-up';
import { drawChart, type Measurement } from './chart';
import { CURVES, type Curve, type PointLoad } from './curves';

const CHARTS = join(__dirname, '../../docs/charts');
const SECONDS = 1;
const WARM_UP_PERIOD_SECONDS = 3;

export async function measureCurves(command: CurvesCommand): Promise<void> {
  const selected = command.select(CURVES.map(({ name }) => name));
  const curves = CURVES.filter(({ name }) => selected.has(name));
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
          const measurement = await measurePoint(curve, point, target, load, command);
          print(curve, measurement);
          measurements.push(measurement);
        }
      }
      const file = join(CHARTS, `${curve.name}.svg`);
      writeFileSync(file, drawChart(curve, measurements));
      process.stdout.write(`  chart: ${file}\n`);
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
  { repetitions, maxWarmUpSeconds }: CurvesCommand,
): Promise<Measurement> {
  let prepared = await curve.prepare(point, target, load);
  const deleteTopic = async ({ topic }: PointLoad): Promise<void> => {
    if (topic !== undefined) await target.admin.deleteTopics({ topics: [topic], timeout: 30_000 });
  };
  const run = async (job: Pick<Job, 'seconds' | 'rate'>): Promise<JobReport> => {
    if (curve.fillsDisk) {
      await deleteTopic(prepared);
      prepared = await curve.prepare(point, target, load);
      // The first request for a partition has to open files.
      const requests = prepared.job.frames.length;
      await load.run({ ...prepared.job, port: target.port, requests, seconds: 10 });
    }
    return load.run({ ...prepared.job, port: target.port, ...job });
  };
  const maximum = async (): Promise<number> => {
    const { requests, seconds } = await run({ seconds: SECONDS });
    return requests / seconds;
  };
  const limits = { periodSeconds: WARM_UP_PERIOD_SECONDS, maxSeconds: maxWarmUpSeconds };
  const warmedUp = await warmUp(() => measureRound(target.pids, maximum), limits);
  const rates: number[] = [];
  while (rates.length < repetitions) rates.push(await maximum());
  const rate = median(rates);
  const { latency } = await run({ rate: rate / 2, seconds: 2 * SECONDS });
  await deleteTopic(prepared);
  const units = rate * (prepared.unitsPerRequest ?? 1);
  return { broker: target.name, point, maximum: units, latency, warmedUp };
}

function print(
  { axis, unit }: Curve,
  { broker, point, maximum, latency, warmedUp }: Measurement,
): void {
  const [p50, p99, p999] = [latency.p50, latency.p99, latency.p999].map((ms) => ms.toFixed(2));
  const parts = [
    `${point} ${axis}: ${broker} ${maximum.toFixed(1)} ${unit}`,
    `at half of that p50 ${p50} ms, p99 ${p99} ms, p99.9 ${p999} ms`,
    formatWarmUp('warm-up', warmedUp),
  ];
  process.stdout.write(`  ${parts.join('; ')}\n`);
}
