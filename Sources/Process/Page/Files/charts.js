// Small charts, and the metrics that are shown with them.

import { blocks } from "./blocks.js";
import { el, svg } from "./dom.js";
import { afterEachPoll } from "./events.js";
import { grouped, hex, now, number } from "./format.js";
import { network } from "./network.js";
import { callAt, connection, surveyTimeout, tryCall } from "./rpc.js";

const [width, height] = [300, 40];
/** Timestamps are whole seconds, so rates are averaged over this many blocks. */
const windowBlocks = 8;
const idleSeconds = 10;
const finalitySamplesMax = 30;
/** Seconds between two requests for times, each of which asks every node. */
const finalityPeriod = 3;

/**
 * A line from the oldest value to the newest, on a scale from 0 to `top`.
 * @param {number[]} values
 */
export function sparkline(values, top = Math.max(...values)) {
  const shown = values.length === 1 ? [values[0], values[0]] : values;
  const points = shown.map((value, index) =>
    [(index * width) / (shown.length - 1), height - 2 - (value / (top || 1)) * (height - 6)]
      .map((part) => part.toFixed(1))
      .join(),
  );
  const attributes = { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" };
  return svg(
    "svg",
    { class: "sparkline", "data-samples": values.length, ...attributes },
    points.length > 0 && [
      svg("path", { class: "area", d: `M${points.join("L")}V${height}H0Z` }),
      svg("path", { class: "line", d: `M${points.join("L")}` }),
    ],
  );
}

/**
 * A figure with its name.
 * @param {string} id @param {string} title @param {string} value @param {string} note @param {number[]} [history]
 */
export const tile = (id, title, value, note, history) =>
  el(
    "figure",
    { id, class: "tile" },
    el("figcaption", {}, title),
    el("p", {}, el("strong", {}, value), el("small", {}, note)),
    history && sparkline(history),
  );

let pendingCount = 0;
afterEachPoll(async () => {
  pendingCount = number((await tryCall("txpool_status"))?.pending);
});

/** @type {number[]} */
let finalityTimes = [];
let finalityAskedAt = 0;
afterEachPoll(async () => {
  if (network.isExternal || now() - finalityAskedAt < finalityPeriod) return;
  finalityAskedAt = now();
  const timings = await callAt(connection.url, ["testnet_timings", hex(finalitySamplesMax)], surveyTimeout);
  finalityTimes = timings.flatMap((/** @type {any} */ { finalityMs }) => finalityMs ?? []);
});

/** Seconds per block and transactions per second, for each block but the first. */
const rates = () =>
  blocks.slice(1).map((_, index) => {
    const start = Math.max(0, index + 1 - windowBlocks);
    const window = blocks.slice(start, start + windowBlocks + 1);
    const last = window[window.length - 1];
    const interval = Math.max(1, last.timestamp - window[0].timestamp) / (last.height - window[0].height);
    const count = window.slice(1).reduce((sum, block) => sum + block.count, 0) / (window.length - 1);
    return { interval, throughput: count / interval };
  });

export function drawMetrics() {
  const history = rates();
  const isIdle = now() - network.latest.seenAt > idleSeconds;
  const throughputs = [...history.map(({ throughput }) => throughput), ...(isIdle ? [0] : [])];
  const [intervals, loads] = [history.map(({ interval }) => interval), blocks.map(({ load }) => 100 * load)];
  /** @param {number[]} values @param {string} unit */
  const latest = (values, unit) => {
    const value = values.at(-1);
    return value === undefined ? "–" : `${value < 10 ? value.toFixed(1) : grouped(Math.round(value))}${unit}`;
  };
  const lowerHalf = [...finalityTimes].sort((one, other) => one - other).slice(0, Math.ceil(finalityTimes.length / 2));
  const span = `last ${blocks.length} blocks`;
  return el(
    "div",
    { class: "tiles" },
    tile(
      "throughput",
      "Transactions per second",
      latest(throughputs, ""),
      "txpool" in network.modules ? `${grouped(pendingCount)} pending` : span,
      throughputs,
    ),
    tile("interval", "Block time", latest(intervals, " s"), span, intervals),
    tile("load", "Gas used", latest(loads, "%"), "of the block gas limit", loads),
    !network.isExternal &&
      tile("finality", "Time to finality", latest(lowerHalf, " ms"), "median, proposal to a quorum's seal", finalityTimes),
  );
}
