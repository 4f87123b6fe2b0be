// The live charts. The console's process keeps their history, so a reload loses nothing.
import {bytes, el, number} from './text.js';

const millis = load => load.meanLatencyMicros === undefined ? null : load.meanLatencyMicros / 1000;

const CHARTS = [
  {title: 'Throughput', format: v => `${bytes(v)}/s`, least: 1 << 20, steps: Array.from({length: 40}, (_, i) => 2 ** (i + 10)),
    series: {read: s => s.data.readBytesPerSecond, written: s => s.data.writtenBytesPerSecond}},
  {title: 'Operations per second', format: number, least: 10,
    series: {metadata: s => s.metadata.operationsPerSecond, data: s => s.data.operationsPerSecond}},
  {title: 'Mean latency in the servers', format: v => `${Number(v.toPrecision(2))} ms`, least: 1,
    series: {metadata: s => millis(s.metadata), data: s => millis(s.data)}},
];

/** No line is drawn across a longer time without samples. */
const MAX_GAP_MILLIS = 15_000;
const HEIGHT = 140;

const color = name => () => getComputedStyle(document.documentElement).getPropertyValue(name);
const clock = seconds => new Date(seconds * 1000).toLocaleTimeString('en-GB');

function create(chart, parent) {
  const body = el('div');
  parent.append(el('div', {class: 'card'}, el('h3', {}, chart.title), body));
  const axis = {stroke: color('--muted'), grid: {stroke: color('--line'), width: 1}, ticks: {show: false}};
  const plot = new uPlot({
    width: 100,
    height: HEIGHT,
    cursor: {drag: {x: false}},
    scales: {y: {range: (_, min, max) => [0, Math.max(chart.least, 1.1 * max)]}},
    axes: [
      {...axis, size: 24, space: 80, values: (_, ticks) => ticks.map(clock)},
      {...axis, size: 80, ...(chart.steps && {incrs: chart.steps}), values: (_, ticks) => ticks.map(chart.format)}],
    series: [{class: 'time', label: 'at', value: (plot, v) => clock(v ?? plot.data[0].at(-1) ?? Date.now() / 1000)},
      ...Object.keys(chart.series).map((label, i) => ({
        label, width: 2, dash: i ? [5, 3] : undefined, stroke: color(i ? '--second' : '--accent'), points: {show: false},
        // Without a cursor, the legend shows the newest value.
        value: (plot, v, series, index) => {
          const shown = index == null ? plot.data[series].at(-1) : v;
          return shown == null ? '–' : chart.format(shown);
        }}))],
  }, [[], [], []], body);
  new ResizeObserver(() => plot.setSize({width: body.clientWidth, height: HEIGHT})).observe(body);
  return plot;
}

/** Creates the charts, and returns the function that gives them the history. */
export function charts(parent) {
  const plots = CHARTS.map(chart => create(chart, parent));
  return history => {
    const samples = history.flatMap((s, i) => i > 0 && s.time - history[i - 1].time > MAX_GAP_MILLIS ? [{time: s.time - 1}, s] : [s]);
    CHARTS.forEach((chart, i) => plots[i].setData([samples.map(s => s.time / 1000),
      ...Object.values(chart.series).map(value => samples.map(s => s.data ? value(s) : null))]));
  };
}
