// The picture of the network: validators in a ring, rangers around it, and their links.

import { twinOf } from "./colluders.js";
import { el, svg } from "./dom.js";
import { ago, grouped, number, plural } from "./format.js";
import { observations, outage } from "./health.js";
import { isInPresentEra, network } from "./network.js";
import { faultKinds } from "./timeline.js";
import { latestSeal } from "./votes.js";

/** @typedef {import("./network.js").NetworkNode} NetworkNode */
/** @typedef {import("./extensions.js").Situation} Situation */
/** @typedef {{node: NetworkNode, x: number, y: number, radius: number, isRanger: boolean}} Spot */

/** With more nodes of a role than this, there is no room for captions. */
const captionedMax = 6;
const narrowWidth = 700;

/** Each state has its own symbol, so that color is never the only difference. */
const states = {
  running: { symbol: "", legend: "running" },
  faulty: { symbol: "✕", legend: "proven faulty" },
  halted: { symbol: "■", legend: "rejected an invalid block and halted" },
  impaired: { symbol: "!", legend: "cut off, banned or lagging" },
  twinned: { symbol: "⇄", legend: "votes on both sides, with a twin" },
  convicted: { symbol: "§", legend: "convicted by a proof, and still in the council" },
  observed: { symbol: "?", legend: "misconduct observed, but not proven" },
  down: { symbol: "–", legend: "down" },
  observer: { symbol: "○", legend: "not in the council" },
};

/** @type {Record<string, string>} */
const captions = {
  banned: "banned",
  cutOff: "cut off",
  missedRollback: "missed a rollback",
  lagging: "lagging",
  notVoting: "not voting",
  halted: "local error",
};

/** A ranger that is at most this many blocks behind is shown as up to date. */
const lagBlocksMax = 2;

/** @param {NetworkNode} node */
export const isUpToDate = (node) =>
  network.nodes.every(({ isReached, height }) => !isReached || height - node.height <= lagBlocksMax);

/**
 * Whether either node lists the other as a peer.
 * @param {NetworkNode} one @param {NetworkNode} other
 */
function areLinked(one, other) {
  const [forward, backward] = [
    [one, other],
    [other, one],
  ].map(([from, to]) => (from.isReached ? from.status?.peers.includes(to.address) : undefined));
  return Boolean(forward || backward || (forward === undefined && backward === undefined));
}

/** @param {import("./health.js").Health} health */
const isStalled = ({ findings }) => findings.some(({ code }) => code === "chain.stalled" || code === "chain.down");

/** @param {NetworkNode} node @param {import("./health.js").Health} health */
const isProposer = (node, health) => latestSeal.proposer === node.address && !isStalled(health) && !network.fault;

/**
 * The one state of a node that all views show.
 * @param {NetworkNode} node @param {Situation} situation @returns {{state: keyof states, caption: string}}
 */
export function nodeState(node, { health, entries }) {
  const isAccused = entries.some(
    ({ state, kind, chain, parties }) =>
      state === "active" && !chain && faultKinds.includes(kind) && parties?.[0].names.includes(node.name),
  );
  if (isAccused) return { state: "faulty", caption: outage(node) ? `faulty, ${outage(node)}` : "faulty" };
  if (outage(node)) return { state: "down", caption: outage(node) ?? "" };
  if (node.status?.stopped && isInPresentEra(node)) {
    return { state: "halted", caption: `halted at ${number(node.status.stopped.lastGoodHeight)}` };
  }
  if (twinOf(node.name)) return { state: "twinned", caption: "has a twin" };
  const codes = health.findings.filter(({ subject }) => subject === node.name).map(({ code }) => code);
  const problem = Object.keys(captions).find((name) => codes.some((code) => code.endsWith(`.${name}`)));
  if (problem) return { state: "impaired", caption: captions[problem] };
  if (node.role === "council" && !network.council.has(node.address)) {
    return { state: "observer", caption: "not in council" };
  }
  if (codes.includes("validator.convicted")) return { state: "convicted", caption: "convicted" };
  if (codes.includes("node.elsewhere")) return { state: "running", caption: "runs elsewhere" };
  const observed = Object.keys(observations).find((code) => codes.includes(code));
  if (observed) return { state: "observed", caption: observations[observed] };
  if (isRanger(node)) {
    return {
      state: "running",
      caption: !node.isReached ? "" : isUpToDate(node) ? "up to date" : `at block ${grouped(node.height)}`,
    };
  }
  return { state: "running", caption: isProposer(node, health) ? "proposer" : "" };
}

/** @param {NetworkNode} node */
export const isRanger = (node) => node.role === "ranger" && !network.council.has(node.address);

/** @param {NetworkNode[]} validators @param {number} rx @param {number} ry @returns {Spot[]} */
function ring(validators, rx, ry) {
  const radius = Math.max(6, Math.min(32, (Math.PI * Math.min(rx, ry)) / validators.length - 1));
  return validators.map((node, index) => {
    // The first half is on the left, so that the usual partition divides the picture in the middle.
    const turn = (-2 * Math.PI * (index + 0.5)) / validators.length;
    // On an ellipse, equal angles would crowd many nodes together at its ends.
    const angle = validators.length > captionedMax ? turn - ((rx - ry) / (2 * (rx + ry))) * Math.sin(2 * turn) : turn;
    const [x, y] = [rx * Math.sin(angle), -ry * Math.cos(angle)];
    return { node, radius, isRanger: false, x: Math.round(x), y: Math.round(y) };
  });
}

function layout() {
  const [validators, rangers] = [network.nodes.filter((node) => !isRanger(node)), network.nodes.filter(isRanger)];
  const isLarge = validators.length > captionedMax;
  if (innerWidth < narrowWidth) {
    const [perRow, top] = [Math.min(5, rangers.length), isLarge ? 215 : 170];
    const spots = rangers.map((node, index) => ({
      node,
      radius: 20,
      isRanger: true,
      x: ((index % perRow) + 0.5) * (380 / perRow) - 190,
      y: top + 64 * Math.floor(index / perRow),
    }));
    const [above, below] = [isLarge ? 180 : 150, (spots.at(-1)?.y ?? top - 40) + 44];
    return {
      box: `-190 ${-above} 380 ${above + below}`,
      spots: [...ring(validators, 150, isLarge ? 155 : 115), ...spots],
    };
  }
  const perSide = Math.ceil(rangers.length / 2);
  const step = Math.min(110, 340 / perSide);
  const spots = rangers.map((node, index) => ({
    node,
    radius: Math.min(26, step / 2 - 10),
    isRanger: true,
    x: index < perSide ? -365 : 365,
    y: Math.round(((index % perSide) - (perSide - 1) / 2) * step),
  }));
  return { box: "-430 -178 860 356", spots: [...ring(validators, isLarge ? 265 : 235, isLarge ? 150 : 135), ...spots] };
}

/** @param {NetworkNode} one @param {NetworkNode} other */
function linkState(one, other) {
  const injected = network.links.find(({ between }) => between.includes(one.name) && between.includes(other.name));
  if (injected?.cut) return "cut";
  if (outage(one) || outage(other) || !areLinked(one, other)) return null;
  return injected ? "delayed" : isRanger(one) || isRanger(other) ? "gossip" : "voting";
}

/**
 * One path for each kind of link.
 * @param {Spot[]} spots
 */
function drawLinks(spots) {
  /** @type {Record<string, string[]>} */
  const segments = { gossip: [], voting: [], delayed: [], cut: [] };
  spots.forEach((one, index) =>
    spots.slice(index + 1).forEach((other) => {
      const state = linkState(one.node, other.node);
      if (state) segments[state].push(`M${one.x} ${one.y}L${other.x} ${other.y}`);
    }),
  );
  return Object.entries(segments).map(([state, paths]) =>
    svg("path", { class: `link ${state}`, d: paths.join(""), "data-count": paths.length }),
  );
}

/** @param {Spot} spot @param {Situation} situation @param {{selected?: string, involved: string[]}} marks */
function drawNode({ node, x, y, radius, isRanger: isBox }, situation, { selected, involved }) {
  const { state, caption } = nodeState(node, situation);
  const hasCaption = network.nodes.filter((one) => isRanger(one) === isBox).length <= captionedMax;
  const { groups } = situation.health;
  const group = groups.length > 1 ? groups.findIndex((members) => members.includes(node.name)) + 1 : 0;
  const symbol = states[state].symbol || (group ? String(group) : "");
  /** @param {string} name @param {number} margin */
  const shape = (name, margin) =>
    isBox
      ? svg("rect", {
          class: name,
          x: -1.4 * radius - margin,
          y: -0.8 * radius - margin,
          width: 2.8 * radius + 2 * margin,
          height: 1.6 * radius + 2 * margin,
          rx: 7 + margin,
        })
      : svg("circle", { class: name, r: radius + margin });
  const corner = isBox ? `${1.3 * radius} ${-0.75 * radius}` : `${0.75 * radius} ${-0.75 * radius}`;
  const description = `${node.name}, ${isBox ? "ranger" : "validator"}: ${caption || states[state].legend}`;
  const classes = [
    isBox && "ranger",
    state,
    selected === node.name && "selected",
    involved.includes(node.name) && "involved",
  ];
  return svg(
    "a",
    {
      href: `#/node/${node.name}`,
      class: ["node", ...classes.filter(Boolean)].join(" "),
      "aria-label": description,
      "data-name": node.name,
      "data-state": state,
      "data-proposer": isProposer(node, situation.health),
    },
    svg(
      "g",
      { transform: `translate(${x} ${y})` },
      svg("title", {}, description),
      shape("halo", Math.min(6, radius / 5)),
      shape("body", 0),
      svg(
        "text",
        { class: "name", "font-size": Math.min(18, (2.6 * radius) / node.name.length + (isBox ? 1 : 0)) },
        node.name,
      ),
      hasCaption &&
        svg("text", { class: "caption", y: isBox ? 0.8 * radius + 17 : y < 0 ? -radius - 17 : radius + 18 }, caption),
      symbol &&
        svg(
          "g",
          { class: "mark", transform: `translate(${corner}) scale(${Math.min(1, radius / 26)})` },
          svg("circle", { r: 11 }),
          svg("text", {}, symbol),
        ),
    ),
  );
}

/** @param {Situation} situation */
function drawHub({ health }) {
  const halt = network.fault;
  const height = halt ? number(halt.lastGoodHeight) : network.latest.height;
  const discarded = network.latest.height - height;
  const note = discarded > 0 ? `${plural(discarded, "block")} rejected` : ago(network.latest.seenAt);
  return svg(
    "g",
    { class: "hub" },
    svg("circle", { r: 68 }),
    svg("text", { y: -31 }, halt ? "last valid block" : isStalled(health) ? "stalled at block" : "latest block"),
    svg("text", { class: "height", "font-size": height < 1e5 ? 34 : 20 }, grouped(height)),
    svg("text", { y: 30 }, note),
  );
}

/** @param {Situation} situation @param {string[]} involved */
function drawLegend(situation, involved) {
  /** @param {NetworkNode} node */
  const isOnlyInvolved = (node) => involved.includes(node.name) && nodeState(node, situation).state === "running";
  /** @type {Set<string>} */
  const used = new Set(network.nodes.map((node) => nodeState(node, situation).state));
  /** @param {string} name @param {string} text */
  const item = (name, text, symbol = "") =>
    el("li", {}, el("i", { class: `key ${name}`, "aria-hidden": "true" }, symbol), text);
  const [count, quorum] = [network.committee.length, network.quorum];
  const explained = Object.entries(states).filter(([name]) => used.has(name) && name !== "running");
  return [
    el(
      "ul",
      { class: "legend roles" },
      item(
        "validator",
        `Validators propose and vote on blocks. A block needs ${quorum} of ${plural(count, "signature")}.`,
      ),
      item(
        "ranger",
        network.nodes.some(isRanger)
          ? "Rangers re-execute every block and prove faults."
          : "This network has no ranger to re-execute its blocks.",
      ),
    ),
    el(
      "ul",
      { class: "legend" },
      !isStalled(situation.health) && !network.fault && item("proposer", "proposed the latest block"),
      network.nodes.some(isOnlyInvolved) && item("involved", "named in the incident"),
      explained.map(([name, { symbol, legend }]) => item(name, legend, symbol)),
      situation.health.groups.length > 1 && item("proposer", "group of validators that reach each other", "1"),
      item("line", "link between validators"),
      item("line gossip", "link to a ranger"),
      network.links.some(({ cut }) => cut) && item("line cut", "cut link"),
      network.links.some(({ cut }) => !cut) && item("line delayed", "delayed link"),
    ),
  ];
}

/** @param {Situation} situation @param {{selected?: string, involved: string[]}} marks */
export function drawTopology(situation, marks) {
  const { box, spots } = layout();
  const attributes = { viewBox: box, role: "group", "aria-label": "The nodes and their links" };
  return [
    svg(
      "svg",
      { class: `topology ${spots.length > 16 ? "dense" : ""}`, ...attributes },
      drawLinks(spots),
      drawHub(situation),
      spots.map((spot) => drawNode(spot, situation, marks)),
    ),
    drawLegend(situation, marks.involved),
  ];
}
