/** Draws a curve as SVG with Apache ECharts: the maximum load on the left, latencies on the right. */
import type { Percentiles } from '../job';
import type { WarmUp } from '../warm-up';
import type { Curve } from './curves';

export interface Measurement {
  readonly broker: string;
  readonly point: number;
  /** In the unit of the curve. */
  readonly maximum: number;
  /** At half of `maximum`. */
  readonly latency: Percentiles;
  readonly warmedUp: WarmUp;
}

/** Readers with red-green colour blindness can tell these apart. */
const COLORS = ['#0072b2', '#d55e00'];

export function drawChart(
  { title, axis, unit }: Curve,
  measurements: readonly Measurement[],
): string {
  const brokers = [...new Set(measurements.map(({ broker }) => broker))];
  const series = brokers.flatMap((broker, index) => {
    const line = (panel: number, type: string, value: (one: Measurement) => number) => ({
      type: 'line',
      name: broker,
      color: COLORS[index],
      lineStyle: { type },
      xAxisIndex: panel,
      yAxisIndex: panel,
      data: measurements
        .filter((one) => one.broker === broker)
        .map((one) => [one.point, value(one)]),
    });
    return [
      line(0, 'solid', ({ maximum }) => maximum),
      line(1, 'solid', ({ latency }) => latency.p50),
      line(1, 'dashed', ({ latency }) => latency.p99),
    ];
  });
  const echarts: typeof import('echarts') = require('echarts');
  const chart = echarts.init(null, null, { renderer: 'svg', ssr: true, width: 900, height: 360 });
  const unsteady = measurements
    .filter(({ warmedUp }) => warmedUp.problem !== undefined)
    .map(({ broker, point }) => `${broker} at ${point}`);
  const subtext = unsteady.length === 0 ? '' : `not steady: ${unsteady.join(', ')}`;
  const nameTextStyle = { align: 'left' };
  chart.setOption({
    animation: false,
    backgroundColor: 'white',
    title: {
      text: title,
      subtext,
      itemGap: 2,
      left: 'center',
      top: 5,
      textStyle: { fontSize: 14 },
    },
    legend: { bottom: 5 },
    grid: [70, 520].map((left) => ({ left, width: 340, top: 70, bottom: 70 })),
    xAxis: [0, 1].map((gridIndex) => ({
      gridIndex,
      type: 'log',
      name: axis,
      nameLocation: 'middle',
      nameGap: 28,
    })),
    yAxis: [
      { gridIndex: 0, type: 'value', name: `maximum, ${unit}`, nameTextStyle },
      {
        gridIndex: 1,
        type: 'log',
        name: 'ms at half of its own maximum: p50, p99 (dashed)',
        nameTextStyle,
      },
    ],
    series,
  });
  const svg = chart.renderToSVGString();
  chart.dispose();
  return `${svg}\n`;
}
