// Draws the chain tree, with each child's checkpoints and the messages in flight.

import { inFlight } from "./chain-tree.js";
import { el, svg } from "./dom.js";
import { grouped, klay, number, plural, truncated } from "./format.js";
import { network } from "./network.js";

/** @typedef {import("./chain-tree.js").Chain} Chain */

const [boxWidth, boxHeight, rootHeight, gapX, gapY] = [330, 146, 58, 30, 104];

/** @param {Chain} chain @returns {number} */
const leafCount = (chain) =>
  Math.max(
    1,
    chain.children.reduce((sum, child) => sum + leafCount(child), 0),
  );

/** @param {Chain} chain @returns {number} */
const depthOf = (chain) => Math.max(0, ...chain.children.map((child) => 1 + depthOf(child)));

/** @param {Chain} chain */
function condition({ record, own, height, omitted }) {
  if (record?.frozen) return number(record.held) || number(record.bond) ? "! frozen" : "closed";
  if (height === null) return "! not responding";
  if (own?.trouble) return "! problem with its parent";
  const era = number(record?.era);
  return era
    ? `rolled back ${era === 1 ? "once" : `${era} times`}`
    : omitted
      ? `${plural(omitted, "child", "children")} not shown`
      : "";
}

/**
 * The child's blocks as a bar: finalized, checkpointed, and the rest.
 * @param {Chain} chain
 */
function drawFinality({ record, height }) {
  const [final, committed] = [number(record.final), number(record.committed)];
  const scale = (boxWidth - 32) / Math.max(1, height ?? 0, committed);
  /** @param {string} name @param {number} width */
  const bar = (name, width) => svg("rect", { class: name, x: 16, y: 58, width, height: 14, rx: 4 });
  return [
    bar("unconfirmed", boxWidth - 32),
    bar("checkpointed", committed * scale),
    bar("finalized", final * scale),
    svg("text", { x: 16, y: 90 }, `finalized ${grouped(final)} · checkpointed ${grouped(committed)}`),
    svg("text", { class: "muted", x: 16, y: 110 }, `Deposits ${klay(record.held, 0)}`),
    svg("text", { class: "muted", x: 16, y: 128 }, `Council stake ${klay(record.bond, 0)}`),
  ];
}

/** @param {Chain} chain @param {number} x The center. @param {number} y */
function drawBox(chain, x, y) {
  const isOwn = chain.id === network.chainId;
  const note = [chain.record?.name && `chain ${chain.id}`, isOwn && "this chain", condition(chain)]
    .filter(Boolean)
    .join(" · ");
  return svg(
    "a",
    {
      href: isOwn || !chain.url ? "#/" : `${chain.url}/`,
      class: `chain ${isOwn ? "own" : ""}`,
      "data-chain": chain.id,
    },
    svg(
      "g",
      { transform: `translate(${x - boxWidth / 2} ${y})` },
      svg("title", {}, chain.own?.trouble ?? `Open the dashboard of ${chain.name}`),
      svg("rect", { class: "box", width: boxWidth, height: chain.record ? boxHeight : rootHeight, rx: 10 }),
      svg("text", { class: "name", x: 16, y: 20 }, truncated(chain.name, 16)),
      svg("text", { class: "end", x: boxWidth - 16, y: 20 }, chain.height !== null && `block ${grouped(chain.height)}`),
      svg("text", { class: "muted", x: 16, y: 40 }, note),
      chain.record && drawFinality(chain),
    ),
  );
}

/**
 * The two directions between a parent and a child.
 * @param {Chain} child @param {number[]} from @param {number[]} to
 */
function drawEdge(child, [fromX, fromY], [x, y]) {
  const [counts, bend] = [inFlight(child), fromY + 22];
  /** @param {number} side @param {string} arrow @param {unknown} total @param {number} [flying] */
  const lane = (side, arrow, total, flying) =>
    svg(
      "g",
      { class: `lane ${flying ? "busy" : ""} ${side < 0 ? "down" : "up"}` },
      svg("rect", { x: x + (side < 0 ? -152 : 10), y: bend + 16, width: 142, height: 48, rx: 8 }),
      svg("text", { x: x + side * 81, y: bend + 31 }, `${arrow} ${plural(number(total), "message")}`),
      svg(
        "text",
        { class: "flying", x: x + side * 81, y: bend + 50 },
        counts && `${flying ? `✉ ${grouped(flying)}` : "none"} in flight`,
      ),
    );
  return svg(
    "g",
    { class: "edge", "data-child": child.id, "data-in-flight": counts && `${counts.down} ${counts.up}` },
    svg("path", { d: `M${fromX} ${fromY}V${bend}H${x}V${y}` }),
    lane(-1, "↓", child.record.sent, counts?.down),
    lane(1, "↑", child.own?.sent ?? child.record.received, counts?.up),
  );
}

/**
 * @param {Chain} chain @param {number} column The first of those that it and its descendants take. @param {number} y
 * @param {number[]} [parent] The bottom center of its parent. @returns {import("./dom.js").Child}
 */
function drawSubtree(chain, column, y, parent) {
  const x = (column + leafCount(chain) / 2) * (boxWidth + gapX);
  const bottom = y + (chain.record ? boxHeight : rootHeight);
  return [
    parent && drawEdge(chain, parent, [x, y]),
    drawBox(chain, x, y),
    chain.children.map((child, index) =>
      drawSubtree(
        child,
        column + chain.children.slice(0, index).reduce((sum, one) => sum + leafCount(one), 0),
        bottom + gapY,
        [x, bottom],
      ),
    ),
  ];
}

/** @param {Chain} root */
export function drawChainTree(root) {
  const [width, height] = [leafCount(root) * (boxWidth + gapX), rootHeight + 4 + depthOf(root) * (boxHeight + gapY)];
  return [
    el(
      "div",
      { class: "scroll" },
      svg("svg", { class: "tree", width, height, viewBox: `0 0 ${width} ${height}` }, drawSubtree(root, 0, 2)),
    ),
    el(
      "ul",
      { class: "legend" },
      [
        ["finalized", "finalized: can no longer be refuted"],
        ["checkpointed", "checkpointed: in its challenge period"],
        ["unconfirmed", "not yet checkpointed"],
      ].map(([name, text]) => el("li", {}, el("i", { class: `key ${name}` }), text)),
    ),
  ];
}
