// A diagram of the shards: the router above them, the root below, and the messages between them as arrows.

import { svg } from "./dom.js";
import { grouped, plural } from "./format.js";

/** @typedef {{name: string, url: string, note: string}} Box */
/** @typedef {Box & {load: number, problem?: string}} ShardBox */

const [width, boxWidth, boxHeight, rowHeight, left] = [380, 232, 52, 66, 28];
/** With more shards, the arrows have no room for their counts. */
const labelledMax = 3;

/** @param {number} row */
const top = (row) => 2 + row * rowHeight;

/** @param {Box} box @param {number} row @param {string} tone @param {import("./dom.js").Child[]} children */
const drawBox = ({ name, url, note }, row, tone, ...children) =>
  svg(
    "a",
    { href: `${url}/#/explorer`, class: tone, "data-name": name, transform: `translate(${left} ${top(row)})` },
    svg("path", { class: "bus", d: `M0 ${boxHeight / 2}H${8 - left}` }),
    svg("rect", { class: "box", width: boxWidth, height: boxHeight, rx: 8 }),
    svg("text", { class: "name", x: 12, y: 15 }, name),
    svg("text", { x: 12, y: 33 }, note),
    children,
  );

/** @param {ShardBox} shard @param {number} row @param {number} loadMax */
const drawShard = (shard, row, loadMax) =>
  drawBox(
    shard,
    row,
    shard.problem ? "warning" : "shard",
    svg("text", { class: "end", x: boxWidth - 12, y: 15 }, shard.problem ?? `load ${grouped(shard.load)}`),
    svg("rect", { class: "load", x: 12, y: 43, width: ((boxWidth - 24) * shard.load) / loadMax, height: 4, rx: 2 }),
  );

/** @param {number[][]} traffic @param {number} from @param {number} to */
function drawArrow(traffic, from, to) {
  const count = traffic[from][to];
  if (!count || from === to) return null;
  // An arrow that points up lies outside the opposite one.
  const [x, inset, span] = [left + boxWidth, from < to ? 18 : 6, Math.abs(from - to) - (from < to ? 0.5 : 0)];
  const reach = 12 + ((width - x - 36) * span) / (traffic.length - 1);
  const start = top(from + 1) + boxHeight / 2 + Math.sign(to - from) * inset;
  const end = top(to + 1) + boxHeight / 2 - Math.sign(to - from) * inset;
  const curve = `M${x} ${start}C${x + reach / 0.75} ${start} ${x + reach / 0.75} ${end} ${x + 8} ${end}`;
  return svg(
    "g",
    { class: "flow", "data-lane": `${from + 1} ${to + 1}`, "data-count": count },
    svg("title", {}, `${plural(count, "message")} from shard ${from + 1} to shard ${to + 1}`),
    svg("path", { d: curve, "stroke-width": 1 + (2 * count) / Math.max(...traffic.flat()) }),
    svg("polygon", { points: `${x + 1},${end} ${x + 10},${end - 5} ${x + 10},${end + 5}` }),
    traffic.length <= labelledMax && svg("text", { x: x + reach, y: (start + end) / 2 }, grouped(count)),
  );
}

/** @param {Box} router @param {ShardBox[]} shards @param {Box} root @param {number[][]} traffic */
export function drawShardDiagram(router, shards, root, traffic) {
  const [last, loadMax] = [shards.length + 1, Math.max(1, ...shards.map(({ load }) => load))];
  const viewBox = `0 0 ${width} ${top(last) + boxHeight + 2}`;
  return svg(
    "svg",
    { class: "shard-diagram", viewBox, role: "group", "aria-label": "The shards and their messages" },
    svg("path", { class: "bus", d: `M8 ${top(0) + boxHeight / 2}V${top(last) + boxHeight / 2}` }),
    drawBox(router, 0, ""),
    shards.map((shard, index) => drawShard(shard, index + 1, loadMax)),
    drawBox(root, last, ""),
    traffic.map((row, from) => row.map((_, to) => drawArrow(traffic, from, to))),
  );
}
