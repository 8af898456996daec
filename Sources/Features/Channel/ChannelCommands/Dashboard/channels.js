// The Channels view: the channel graph with its balances, and payments as they run.

import { actionButton, commandAction } from "./actions.js";
import { card, columns, el, heading, hint, svg, table } from "./dom.js";
import { afterEachPoll } from "./events.js";
import { register } from "./extensions.js";
import { grouped, klay, now } from "./format.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

/** @typedef {{name: string, role: string, url: string | null, status: any}} ChannelNode */
/** @typedef {import("./extensions.js").Entry} Entry */

const [width, height, radius] = [640, 340, 27];
const paymentsMax = 12;
/** Without channel nodes, the page asks for them only this often. */
const idleSeconds = 3;

/** @type {ChannelNode[]} */
let nodes = [];
let readAt = 0;
/**
 * By channel: the sum of its nonces, and when that last rose.
 * @type {Map<string, {nonces: number, time: number}>}
 */
let activity = new Map();

/** Each channel once, as the first of its two nodes that responds reports it. */
function channels() {
  const all = nodes.flatMap(({ name, status }) =>
    (status?.channels ?? []).map((/** @type {any} */ channel) => ({ ...channel, owner: name })),
  );
  return all.filter(({ id }, index) => all.findIndex((other) => other.id === id) === index);
}

/** @param {ChannelNode[]} latest */
function update(latest) {
  nodes = latest;
  activity = new Map(
    channels().map(({ id, nonce, partnerNonce }) => {
      const [nonces, before] = [nonce + partnerNonce, activity.get(id)];
      return [id, { nonces, time: before && nonces > before.nonces ? now() : (before?.time ?? 0) }];
    }),
  );
}

afterEachPoll(async () => {
  if (!("channel" in network.modules) || (!nodes.length && now() - readAt < idleSeconds)) return;
  readAt = now();
  update(await call("channel_nodes"));
});

/** Hubs are in the middle column, users at the sides, and watchtowers in a corner. */
function positions() {
  /** @param {string} role */
  const named = (role) => nodes.filter((node) => node.role === role).map(({ name }) => name);
  const users = named("user");
  const groups = [users.filter((_, index) => index % 2 === 0), named("hub"), users.filter((_, index) => index % 2)];
  /** @type {Map<string, number[]>} */
  const places = new Map(named("watchtower").map((name, index) => [name, [width - 45 - 75 * index, 32]]));
  groups.forEach((names, column) =>
    names.forEach((name, row) => places.set(name, [70 + 250 * column, (height * (row + 0.5)) / names.length])),
  );
  return places;
}

/** @param {any} channel @param {Map<string, number[]>} places */
function drawEdge({ id, owner, partner, state, spendable, receivable }, places) {
  const [from, to] = [places.get(owner), places.get(partner)];
  if (!from || !to || state === "settled") return null;
  /** @param {number} share */
  const at = (share) => ({ x: from[0] + (to[0] - from[0]) * share, y: from[1] + (to[1] - from[1]) * share });
  const isBusy = now() - (activity.get(id)?.time ?? 0) < 2;
  /** @param {number} share @param {string} text */
  const label = (share, text) => svg("text", { ...at(share), class: "amount" }, text);
  return svg(
    "g",
    { class: `channel ${state} ${isBusy ? "busy" : ""}`, "data-ends": `${owner} ${partner}`, "data-state": state },
    svg("line", { x1: from[0], y1: from[1], x2: to[0], y2: to[1] }),
    state === "open" ? [label(0.29, klay(spendable, 2)), label(0.71, klay(receivable, 2))] : label(0.5, state),
  );
}

function drawGraph() {
  const places = positions();
  return svg(
    "svg",
    { class: "channel-graph", viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": "The channel graph" },
    channels().map((channel) => drawEdge(channel, places)),
    nodes.map(({ name, role, status }) => {
      const [x, y] = places.get(name) ?? [0, 0];
      return svg(
        "g",
        { class: `channel-node ${role} ${status ? "" : "down"}`, "data-name": name },
        svg("circle", { cx: x, cy: y, r: radius }),
        svg("text", { x, y }, name),
        svg("text", { x, y: y + radius + 11, class: "caption" }, status ? role : `${role}, down`),
      );
    }),
  );
}

function drawPayments() {
  const payments = nodes
    .flatMap(({ name, status }) => (status?.payments ?? []).map((/** @type {any} */ one) => ({ ...one, name })))
    .sort((one, other) => other.id - one.id);
  const total = nodes.reduce((sum, { status }) => sum + (status?.counts.paymentSucceeded ?? 0), 0);
  return card(
    "channel-payments",
    ["Latest payments", el("small", {}, `${grouped(total)} since the nodes started`)],
    table(
      ["From", "To", "Amount", "Fee"],
      payments.slice(0, paymentsMax).map(({ name, peer, amount, fee }) => [name, peer, klay(amount), klay(fee)]),
      "No payments yet.",
    ),
  );
}

const drawChannels = () => [
  heading(
    "Channels",
    "Two parties lock KLAY in a contract, and pay each other off chain with signed balances. Hubs forward payments " +
      "under hash locks, and a watchtower defends those who are offline.",
  ),
  columns(
    card("channel-graph", "Channel graph", drawGraph(), hint("An amount is what the node at that end can send.")),
    drawPayments(),
  ),
  card(
    "channel-list",
    "Channels",
    table(
      ["Channel", "State", "Can send", "Can receive", "Open locks", "Balance proofs"],
      channels().map((one) => [
        `${one.owner} – ${one.partner}`,
        one.state,
        klay(one.spendable),
        klay(one.receivable),
        grouped(one.locks),
        grouped(one.nonce + one.partnerNonce),
      ]),
    ),
  ),
];

/**
 * By kind of event: what it means for the nodes, if it is an incident.
 * @type {Record<string, string>}
 */
const consequences = {
  closeAnswered: "The channel will be settled with its newest balance.",
  secretRegistered: "The lock can now be claimed on chain, even if the partner never pays it.",
  hopFailed: "The payment looks for another route. Nobody can claim the abandoned locks.",
  quotaReached: "The hub keeps the rest of its locks for its other neighbors.",
};
const listed = ["channelOpened", "channelSettled", "paymentFailed", "channelRolledBack", ...Object.keys(consequences)];

/** @returns {Entry[]} */
const entries = () =>
  nodes.flatMap(({ name, status }) =>
    /** @type {any[]} */ (status?.events ?? [])
      // Both ends report an opening.
      .filter(({ kind, peer }) => listed.includes(kind) && (kind !== "channelOpened" || name < peer))
      .map(({ id, kind, time, message }) => ({
        id: `channel ${name} ${id}`,
        kind: `channel-${kind}`,
        time: time / 1000,
        title: message,
        href: "#/channels",
        ...(kind in consequences && { state: /** @type {const} */ ("harmless"), detail: consequences[kind] }),
      })),
  );

const start = () => commandAction("Start channel nodes", "channel", "up");
const pay = () => commandAction("Pay Bob 1 KLAY", "channel", "pay", "alice", "bob", "1");
/** @param {string} label @param {string} fault */
const inject = (label, fault) => commandAction(label, "channel", "inject", fault);
const isAvailable = () => "channel" in network.modules;

register({
  views: [{ path: "channels", title: "Channels", draw: drawChannels, isAvailable: () => nodes.length > 0 }],
  entries,
  accounts: () =>
    nodes
      .filter(({ status }) => status)
      .flatMap(({ name, status }) => [
        { address: status.account, name: `${name} (channels)` },
        { address: status.tokenNetwork, name: "TokenNetwork" },
      ]),
  controls: () =>
    isAvailable() &&
    card(
      "channel-controls",
      "Payment channels",
      [
        start(),
        ...(nodes.length
          ? [
              pay(),
              inject("Let a hub withhold a secret", "withhold-secret"),
              inject("Let a hub disappear", "disappear"),
              inject("Jam a hub", "jam"),
              inject("Close with an old balance", "old-balance"),
            ]
          : []),
      ].map((action) => actionButton(action)),
    ),
  demo: {
    name: "channels",
    title: "Channels: a payment, a hub that dies, and a cheat that a watchtower answers",
    isAvailable,
    steps: [
      { text: "Alice and Bob each open channels with two hubs.", href: "#/", action: start },
      { text: "Alice pays Bob over the cheaper hub, without a transaction.", href: "#/channels", action: pay },
      {
        text: "That hub dies in the middle of a payment, which then takes the other route.",
        href: "#/channels",
        action: () => inject("Let it disappear", "disappear"),
      },
      { text: "The hub comes back.", href: "#/channels", action: start },
      {
        text: "Alice closes her channel while the hub is offline. Its watchtower submits her newest balance.",
        href: "#/",
        action: () => inject("Cheat", "old-balance"),
      },
    ],
  },
});
