// SPDX-License-Identifier: Apache-2.0
// Draws each .chart from the points in the hidden element that it names.

const HEIGHT = 150;
const LEAST_SECONDS = 60;
const colour = (name) => getComputedStyle(document.body).getPropertyValue(name);
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });
const clock = (seconds) => new Date(seconds * 1000).toISOString().slice(11, 19);

function short(value, unit) {
  if (!unit) return compact.format(value);
  const step = Math.max(0, Math.min(4, Math.floor(Math.log10(value) / 3)));
  return `${Number((value / 1000 ** step).toFixed(1))} ${["", "k", "M", "G", "T"][step]}${unit}`;
}

function draw(element) {
  const { points, series, unit = "" } = element.dataset;
  const data = () => JSON.parse(document.getElementById(points).textContent);
  const axis = {
    stroke: () => colour("--muted"),
    grid: { stroke: () => colour("--line"), width: 1 },
    ticks: { show: false },
    font: `11px ${getComputedStyle(element).fontFamily}`,
  };
  const now = () => Date.now() / 1000;
  const plot = new uPlot(
    {
      width: element.clientWidth,
      height: HEIGHT,
      padding: [8, 24, 0, 0],
      cursor: { y: false, drag: { x: false } },
      scales: {
        x: { range: (_, min, max) => [Math.min(min ?? now(), (max ?? now()) - LEAST_SECONDS), max ?? now()] },
        y: { range: (_, min, max) => [0, Math.max(4, (max ?? 0) * 1.15)] },
      },
      axes: [
        { ...axis, size: 26, space: 90, values: (_, times) => times.map(clock) },
        { ...axis, size: 56, values: (_, values) => values.map((value) => short(value, unit)) },
      ],
      series: [
        { label: "UTC", value: (_, time) => (time == null ? "" : clock(time)) },
        ...series.split(",").map((label, index) => ({
          label,
          width: 2,
          points: { show: false },
          stroke: () => colour(`--series-${index}`),
          fill: () => `${colour(`--series-${index}`)}1c`,
          value: (_, value) => (value == null ? "" : short(value, unit)),
        })),
      ],
    },
    data(),
    element,
  );
  new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height: HEIGHT })).observe(element);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => plot.redraw(true, true));
  new MutationObserver(() => plot.setData(data())).observe(element.parentElement, { childList: true });
}

document.querySelectorAll(".chart").forEach(draw);
