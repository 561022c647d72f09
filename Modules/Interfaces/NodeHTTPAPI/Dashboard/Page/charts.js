// Requests and latency over time. A series is a list of { time, value }, in which a value may be unknown.

import { sum } from "./cluster.js";
import { byId, dot, empty, html, render, svg } from "./dom.js";
import * as format from "./format.js";

/** Samples that are further apart are not joined by a line, in milliseconds. */
const gapLimit = 10_000;

export function renderCharts(cluster) {
  const combined = (name, combine) => cluster.samples.map(({ time, loads }) => {
    const values = [...loads.values()].map((load) => load[name]).filter(Number.isFinite);
    return { time, value: values.length > 0 ? combine(values) : undefined };
  });
  const total = (name) => combined(name, (values) => sum(values, (value) => value));
  const highest = (name) => combined(name, (values) => Math.max(...values));
  const isReported = cluster.samples.at(-1).loads.size > 0;
  const absence = (text) => (isReported ? text : "The members do not report their load.");

  renderChart("requests", format.rate, linearScale, absence("Measuring…"), [
    { title: "gets", color: "color-0", series: total("gets") },
    { title: "puts and deletes", color: "color-1", series: total("puts") },
    { title: "failed", color: "bad", series: total("failures"), hidesZero: true },
  ]);
  // On a linear scale, the median would lie flat below a 99th percentile that is a hundred times as high.
  renderChart("latency", format.latency, logarithmicScale, absence("No recent requests."), [
    { title: "median", color: "color-4", series: highest("p50") },
    { title: "p99", color: "color-2", series: highest("p99") },
  ]);
}

/** Returns a small line without axes, followed by the latest value. */
export function trend(series, color, formatValue) {
  const top = peak(series) || 1;
  const d = segments(series, timeSpan(series), (value) => value / top).map(line).join("");
  return [
    svg("svg", { ...canvas, class: `sparkline ${color}`, "aria-hidden": true }, svg("path", { class: "line", d })),
    html("span", { class: "trend" }, formatValue(series.at(-1).value)),
  ];
}

const canvas = { viewBox: "0 0 100 100", preserveAspectRatio: "none" };

function renderChart(id, formatValue, scale, absence, lines) {
  const values = lines.flatMap(({ series }) => series.map(({ value }) => value)).filter(Number.isFinite);
  const hasValues = values.length > 0;
  render(byId(`${id}-legend`), hasValues && lines.map(({ title, color, series }) =>
    html("li", {}, dot(color), `${title} `, html("b", {}, formatValue(series.at(-1).value)))));
  if (!hasValues) return render(byId(id), empty(absence));

  const span = timeSpan(lines[0].series);
  const highest = Math.max(...values);
  const { ticks, height } = scale(highest, Math.min(...values));
  const paths = lines.map(({ color, series, hidesZero }) => {
    const parts = segments(hidesZero ? withoutZeros(series) : series, span, height);
    return svg("g", { class: color },
      svg("path", { class: "area", d: parts.map((part) => `${line(part)}V100H${part[0][0]}Z`).join("") }),
      svg("path", { class: "line", d: parts.map(line).join("") }));
  });
  const grid = ticks.map((tick) => `M0,${100 - height(tick) * 100}H100`).join("");
  const axis = (style, labels) =>
    html("div", { class: `axis ${style}`, "aria-hidden": true }, labels.map((label) => html("span", {}, label)));
  const description = `The highest value of the last ${format.duration(span / 1000)} is ${formatValue(highest)}`;
  render(byId(id),
    axis("values-axis", ticks.map((tick) => (tick > 0 ? formatValue(tick) : "0"))),
    html("div", { class: "plot" }, svg("svg", { ...canvas, role: "img", "aria-label": description },
      svg("path", { class: "grid", d: grid }), paths)),
    axis("time-axis", [`${format.duration(span / 1000)} ago`, "now"]));
}

/** Returns how much time a chart shows: a minute at first, and more as the page stays open. */
const timeSpan = (series) => Math.max(series.at(-1).time - series[0].time, 60_000);

const peak = (series) => Math.max(0, ...series.map(({ value }) => value).filter(Number.isFinite));

/** Returns a series without its zeros, except those from which the line rises, or to which it falls. */
const withoutZeros = (series) => series.map((sample, index) =>
  peak(series.slice(Math.max(index - 1, 0), index + 2)) > 0 ? sample : { time: sample.time });

// A scale has evenly spaced `ticks`, from the top down, and gives each value a `height` from 0 to 1.

/** Ends at the next round number whose half is round too. */
function linearScale(highest) {
  const power = 10 ** Math.floor(Math.log10(Math.max(highest, 1)));
  const top = [1, 2, 4, 6, 8, 10].map((step) => step * power).find((step) => step >= highest);
  return { ticks: [top, top / 2, 0], height: (value) => value / top };
}

/** Begins and ends at a power of ten. */
function logarithmicScale(highest, lowest) {
  const exponent = (value) => Math.log10(Math.max(value, 1));
  const bottom = Math.floor(exponent(lowest));
  const steps = Math.max(Math.ceil(exponent(highest)) - bottom, 1);
  return {
    ticks: Array.from({ length: steps + 1 }, (_, index) => 10 ** (bottom + steps - index)),
    height: (value) => (exponent(value) - bottom) / steps,
  };
}

/** Returns the unbroken parts of a series, as lists of points on the canvas. */
function segments(series, span, height) {
  const end = series.at(-1).time;
  const parts = [];
  series.forEach(({ time, value }, index) => {
    if (!Number.isFinite(value)) return;
    const before = series[index - 1];
    if (!Number.isFinite(before?.value) || time - before.time > gapLimit) parts.push([]);
    parts.at(-1).push([100 - ((end - time) / span) * 100, 100 - height(value) * 100].map((each) => each.toFixed(1)));
  });
  return parts;
}

// The first point is repeated, so that a single one is drawn as a dot.
const line = (points) => `M${points[0]}L${points.join(" ")}`;
