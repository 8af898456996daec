// The council at work: a ring of validators, whose turn it is, and their votes as they arrive; around them the rangers
// with the block up to which each has checked the chain.

import { byAddress, named, network, on } from "./nodes.js";
import { ago, el, list, number, plural, put, set, svg, table } from "./text.js";

// Votes come within milliseconds. Each step is shown at least so long that one can follow, if blocks leave the time.
const stepShown = 0.14;

/** One height in one round, as far as it has come. */
const begin = (height, round) => ({
  height, round, proposer: null, prepares: new Set(), commits: new Set(), changes: new Set(), isSealed: false,
});

let stage = begin(0, 0);
let coming = []; // [time to show it, change of the stage]
let lostRound = null; // the latest one, in words
const parts = { members: new Map(), rangers: new Map() };

on("votes", (vote) => {
  const [height, round] = [number(vote.height), number(vote.round)];
  soon({ proposal: 0, prepare: 1, commit: 2, roundChange: 0 }[vote.kind], () => {
    if (height < stage.height || (height === stage.height && round < stage.round)) return;
    if (height > stage.height || round > stage.round) stage = begin(height, round);
    if (vote.kind === "proposal") stage.proposer = vote.validator;
    if (vote.kind === "prepare") stage.prepares.add(vote.validator);
    if (vote.kind === "commit") stage.commits.add(vote.validator);
    if (vote.kind === "roundChange") stage.changes.add(vote.validator);
  });
});

on("rounds", (round) => {
  const height = number(round.height);
  if (round.sealed) {
    return soon(3, () => {
      if (height < stage.height) return;
      if (height > stage.height) stage = begin(height, number(round.round));
      stage.isSealed = true;
      stage.proposer = round.proposer;
      for (const validator of round.commitsFrom) stage.commits.add(validator);
    });
  }
  const why = named(round.verdict);
  lostRound = `Block ${height}, round ${number(round.round)} failed: ${why}.`;
});

// The chain has gone back: what was voted on above is no more.
on("head", (head) => { if (head.number + 1 < stage.height) [stage, coming, lostRound] = [begin(head.number, 0), [], null]; });

let stepAt = 0;
let lastStep = 0;

/** Shows a change as soon as the step before it was to be seen. */
function soon(step, change) {
  const now = performance.now() / 1000;
  if (step !== lastStep) stepAt = Math.max(now, stepAt + stepShown);
  lastStep = step;
  // Whoever looks away, or has blocks faster than that, sees the latest and no more.
  if (document.hidden || coming.length > 200 || stepAt > now + 0.7) {
    for (const [, due] of coming) due();
    [coming, stepAt] = [[], now];
    return change();
  }
  coming.push([stepAt, change]);
}

// MARK: Drawing

export function drawCouncil(place) {
  const now = performance.now() / 1000;
  while (coming.length && coming[0][0] <= now) coming.shift()[1]();
  const isInRing = (node) => node.role === "council" || network.seats.has(node.address);
  const council = network.nodes.filter(isInRing);
  const rangers = network.nodes.filter((node) => !isInRing(node));
  const key = [...council, "", ...rangers].map((node) => node.address).join();
  if (parts.key !== key) build(place, key, council, rangers);
  for (const node of council) drawMember(node);
  for (const ranger of rangers) drawRanger(ranger);
  drawCentre();
  drawWords(rangers);
}

const hubRadius = 90;
const [rangerWidth, rangerHeight] = [92, 52];
const fullTurn = 2 * Math.PI;

const spot = (turns, radius) => [radius * Math.sin(turns * fullTurn), -radius * Math.cos(turns * fullTurn)];

/** Where rangers stand, as parts of a turn: in the gaps of the council where it has enough. */
const gaps = (council, rangers) => rangers.map((_, index) =>
  (rangers.length > council.length ? index / rangers.length : Math.round((index * council.length) / rangers.length) / council.length) + 0.5 / council.length);

function build(place, key, council, rangers) {
  parts.key = key;
  const councilRadius = council.length > 8 ? 206 : 178;
  const radius = Math.max(5, Math.min(40, (Math.PI * councilRadius) / Math.max(4, council.length) - 3));
  const rangerRadius = councilRadius + radius + 52;
  const spots = [...council.map((_, index) => spot(index / council.length, councilRadius)),
    ...gaps(council, rangers).map((turns) => spot(turns, rangerRadius))];
  const letters = Math.max(...council.map(({ name }) => name.length));
  const members = council.map((node, index) => member(node, spots[index], radius, letters));
  const room = Math.min(1, (fullTurn * rangerRadius) / rangers.length / (rangerWidth + 4));
  const watchers = rangers.map((node, index) => ranger(node, spots[council.length + index], room));
  parts.step = svg("text", { class: "step", y: -34 });
  parts.height = svg("text", { class: "height", y: 9 });
  parts.age = svg("text", { class: "age", y: 37 });
  const reach = [0, 1].map((axis) => Math.max(...spots.map((at, index) => Math.abs(at[axis])
    + (index < council.length ? radius + 14 : [rangerWidth, rangerHeight][axis] / 2 + 3))));
  place.replaceChildren(
    svg("svg", { viewBox: `${-reach[0]} ${-reach[1]} ${2 * reach[0]} ${2 * reach[1]}`, role: "img", "aria-label": "Validators in a ring, with rangers around it. The node table has the same information." },
      members.map(({ spoke }) => spoke), svg("circle", { class: "hub", r: hubRadius }), parts.step, parts.height, parts.age,
      members.map(({ disc }) => disc), watchers),
    words([...council, ...rangers]));
}

function member(node, [x, y], radius, letters) {
  const spoke = svg("line", { class: "spoke", x2: x, y2: y });
  const disc = svg("g", { class: "member", transform: `translate(${x} ${y})` },
    svg("circle", { class: "halo", r: radius + 6 }), svg("circle", { class: "disc", r: radius }),
    svg("text", { class: "name", dy: "0.35em", "font-size": Math.max(8, Math.min(23, (radius * 2.6) / letters)) }, radius < 9 ? "" : node.name),
    svg("text", { class: "seat", y: radius * 0.56, "font-size": radius * 0.3 }), svg("text", { class: "badge", x: radius * 0.75, y: -radius * 0.65, "font-size": Math.max(18, radius * 0.75) }),
    svg("title", {}, node.name));
  parts.members.set(node.address, { disc, spoke });
  return { disc, spoke };
}

function ranger(node, [x, y], scale) {
  const group = svg("g", { class: "ranger", transform: `translate(${x} ${y}) scale(${scale})` },
    svg("rect", { x: -rangerWidth / 2, y: -rangerHeight / 2, width: rangerWidth, height: rangerHeight, rx: 10 }),
    svg("text", { class: "name", y: -4 }, node.name), svg("text", { class: "checked", y: 17 }), svg("title", {}, node.name));
  parts.rangers.set(node.address, group);
  return group;
}

const legend = [
  ["turn", "proposer of the next block"], ["prepared", "prepared: has validated the block"], ["committed", "committed: a quorum of commits finalizes the block"],
  ["bad", "proven faulty"], ["good", "detected a fault and stopped"], ["off", "not responding"],
];

/** What the ring shows, for those who cannot see it or do not know it yet. */
function words(nodes) {
  [parts.words, parts.lost] = [el("p"), el("p", { class: "lost" })];
  parts.seats = el("p", { class: "seats" });
  parts.rows = nodes.map((node) => ({ node, state: el("span"), seat: el("span"), head: el("span"), vote: el("span") }));
  return el("div", {}, parts.words, parts.seats, parts.lost,
    el("details", { open: matchMedia("(min-width: 1500px)").matches }, el("summary", {}, "Legend"),
      el("ul", { class: "legend" }, legend.map(([key, meaning]) => el("li", {}, el("i", { class: `key ${key}` }), meaning)))),
    el("details", {}, el("summary", {}, "Node table"),
      table(["Node", "State", "In council", "Block", "Vote"], parts.rows.map(({ node, state, seat, head, vote }) =>
        [node.url ? el("a", { href: node.url }, node.name) : node.name, state, seat, head, vote]))));
}

/** What a node is right now, beyond its vote: the words of the table and the colours of the ring. */
function condition(node) {
  if (network.guilty.has(node.address)) return "bad";
  if (node.isReached === false || node.process === "stopped" || node.process === "paused") return "off";
  return node.status?.stopped ? "good" : "";
}

const conditionWords = (node) => ({
  bad: "proven faulty", good: `stopped after block ${number(node.status?.stopped?.lastGoodHeight)}`,
  off: node.process === "paused" ? "paused" : node.process === "stopped" ? "offline" : "not responding",
  "": node.status?.halted ? "halted by a local error" : node.status?.silentThrough ? "temporarily not voting" : "running",
}[condition(node)]);

function drawMember(node) {
  const { disc, spoke } = parts.members.get(node.address);
  const turn = stage.isSealed || !stage.proposer ? network.proposer?.proposer.address : stage.proposer;
  const vote = stage.commits.has(node.address) ? "committed" : stage.prepares.has(node.address) ? "prepared" : "";
  const hasSeat = network.seats.has(node.address);
  const isOutside = !network.committee.members.includes(node.address);
  set(disc, "class", `member ${condition(node)} ${vote} ${turn === node.address ? "turn" : ""} ${hasSeat ? (isOutside ? "outside" : "") : "seatless"}`);
  set(spoke, "class", `spoke ${!hasSeat ? "none" : vote || (stage.changes.has(node.address) ? "change" : "")}`);
  put(disc.querySelector(".badge"), { bad: "✗", good: "✓", off: node.process === "paused" ? "⏸" : "∅" }[condition(node)] ?? "");
  put(disc.querySelector(".seat"), hasSeat ? "" : "inactive"); // In a large council only the dots are to be seen.
  put(disc.querySelector("title"), `${node.name}: ${conditionWords(node)}${hasSeat ? "" : ", not in the council"}`);
}

function drawRanger(node) {
  const group = parts.rangers.get(node.address);
  const state = condition(node);
  const checked = node.status?.stopped ? number(node.status.stopped.lastGoodHeight) : node.head;
  set(group, "class", `ranger ${state}`);
  put(group.querySelector(".checked"), state === "off" ? "offline" : node.head === null ? "…" : `✓ ${checked}`);
  put(group.querySelector("title"), `${node.name} has validated all blocks up to ${checked}`);
}

function drawCentre() {
  if (!network.head) return;
  const isFinal = stage.isSealed || stage.height < network.latest.number;
  const of = (votes) => `${votes.size} of ${network.committee.members.length}`;
  const progress = stage.commits.size ? `${of(stage.commits)} commits` : stage.prepares.size ? `${of(stage.prepares)} prepares`
    : stage.proposer || !stage.round ? "proposed" : `round ${stage.round}`;
  const height = Math.max(stage.height, isFinal ? network.latest.number : 0);
  // What the honest refuse may have all signatures, and is final only to those who did not check it.
  const isDisputed = network.nodes.some(({ status }) => status?.stopped && number(status.stopped.lastGoodHeight) < height);
  put(parts.step, !isFinal ? "next block" : isDisputed ? "disputed block" : "final block");
  put(parts.height, String(height));
  // Whole seconds: each change makes the browser draw the ring again.
  put(parts.age, isFinal ? ago(Date.now() / 1000 - network.latest.seen) : progress);
}

let wordsAt = 0;

function drawWords(rangers) {
  if (performance.now() - wordsAt < 500) return;
  wordsAt = performance.now();
  const { quorum, members } = network.committee;
  const turns = members.length === 1 ? "A single validator proposes and signs every block."
    : `${members.length} validators take turns proposing blocks. A block is final once it has ${plural(quorum, "signature")}.`;
  put(parts.words, turns
    + (rangers.length ? ` ${plural(rangers.length, "ranger re-executes", "rangers re-execute")} every block.` : ""));
  const seatless = network.nodes.filter((node) => node.role === "council" && !network.seats.has(node.address)).map(({ name }) => name);
  put(parts.seats, seatless.length ? `${list(seatless)} ${seatless.length > 1 ? "are" : "is"} not in the council and only ${seatless.length > 1 ? "follow" : "follows"} the chain.` : "");
  put(parts.lost, lostRound ?? "No failed rounds so far.");
  for (const { node: { address }, state, seat, head, vote } of parts.rows) {
    const node = byAddress(address);
    put(state, conditionWords(node));
    put(seat, network.seats.has(address) ? "yes" : "no");
    put(head, node.head === null ? "…" : String(node.head));
    put(vote, stage.commits.has(address) ? "commit" : stage.prepares.has(address) ? "prepare" : "");
  }
}
