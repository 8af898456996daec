// The Plasma view: the wallets' coins, the history of one, and the open exits.

import { actionButton, commandAction } from "./actions.js";
import { card, chip, columns, el, facts, heading, hint, link, table } from "./dom.js";
import { afterEachPoll } from "./events.js";
import { register } from "./extensions.js";
import { grouped, klay, messageOf, now, plural } from "./format.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

/** @typedef {{name: string, role: string, status: any}} PlasmaNode */
/** @typedef {import("./extensions.js").Entry} Entry */

/** Without Plasma nodes, the page asks for them only this often. */
const idleSeconds = 3;

/** @type {PlasmaNode[]} */
let nodes = [];
let readAt = 0;
/**
 * The wallet and the coin that the view shows.
 * @type {string[]}
 */
let chosen = [];
/** @type {{key: string, coin?: any, problem?: string}} */
let history = { key: "" };

const isAvailable = () => "plasma" in network.modules;
const coins = () =>
  nodes.flatMap(({ name, role, status }) =>
    role === "wallet" ? (status?.coins ?? []).map((/** @type {any} */ coin) => ({ ...coin, wallet: name })) : [],
  );
/** @param {string} address */
const nameOf = (address) => nodes.find(({ status }) => status?.account === address)?.name;

/** @param {PlasmaNode[]} latest */
function update(latest) {
  nodes = latest;
}

/** @param {string[]} selection */
async function readHistory(selection) {
  const key = selection.join("/");
  const result = await call("plasma_history", ...selection).then(
    (coin) => ({ coin }),
    (error) => ({ problem: messageOf(error) }),
  );
  history = { key, ...result };
}

afterEachPoll(async () => {
  if (!isAvailable() || (!nodes.length && now() - readAt < idleSeconds)) return;
  readAt = now();
  update(await call("plasma_nodes"));
  if (chosen.length && location.hash.startsWith("#/plasma")) await readHistory(chosen);
});

/** @param {any} coin */
const coinLink = ({ wallet, id }) => link(`#/plasma/${wallet}/${id}`, id);

/** @param {any} coin */
function historyRows({ owners = [], skipped = [] }) {
  /** @type {{block: number, owner: string, how: any}[]} */
  const rows = [
    ...owners.map((/** @type {any} */ { owner, block, verified }, /** @type {number} */ index) => ({
      block,
      owner,
      how: block === 0 ? "deposit" : index === 0 ? "truncation" : verified ? "transfer" : "transfer after a gap",
    })),
    ...skipped.map((/** @type {any} */ one) => ({ ...one, how: chip("warning", "skipped: not the owner's") })),
  ];
  return rows.sort((one, other) => one.block - other.block).map(({ block, owner, how }) => [block || "–", owner, how]);
}

function drawHistory() {
  const { coin, problem } = history.key === chosen.join("/") ? history : { coin: null, problem: null };
  return card(
    "plasma-history",
    ["History", el("small", {}, chosen[1] ?? "")],
    coin?.owners
      ? [
          table(["Plasma block", "Owner", "By"], historyRows(coin)),
          hint(
            `${chosen[0]} keeps ${plural(coin.proofBytes, "byte")} of proofs for ${plural(coin.historyBlocks, "block")}.`,
            coin.missingBlock ? ` Block ${coin.missingBlock} is missing.` : "",
          ),
        ]
      : hint(problem ?? (coin ? `The coin is ${coin.status}.` : chosen.length ? "Loading…" : "No coins yet.")),
  );
}

/** Wallets know the details of their coins' exits, and the operator knows of all. */
function exitRows() {
  const watched = coins().filter(({ exit }) => exit);
  const others = (nodes.find(({ role }) => role === "operator")?.status?.exits ?? []).filter(
    (/** @type {any} */ { coin }) => !watched.some(({ id }) => id === coin),
  );
  return [
    ...watched.map((coin) => [
      coinLink(coin),
      coin.exit.claimant,
      coin.exit.challenger ? chip("warning", `challenged by ${coin.exit.challenger}`) : "none",
      `block ${grouped(coin.exit.deadlineBlock)}`,
    ]),
    ...others.map((/** @type {any} */ { coin, claimant }) => [coin, nameOf(claimant) ?? claimant, "", ""]),
  ];
}

/** @param {string[]} parts */
function drawPlasma(parts) {
  const [first] = coins();
  chosen = parts.length === 2 ? parts : first ? [first.wallet, first.id] : [];
  const operator = nodes.find(({ role }) => role === "operator")?.status;
  return [
    heading(
      "Plasma Cash",
      "An operator orders transfers of indivisible coins, and puts one root per block on chain. Each wallet verifies " +
        "the history of its own coins, and challenges false exits.",
    ),
    card(
      "plasma-operator",
      "Operator",
      operator
        ? facts([
            ["Roots on chain", grouped(operator.submitted)],
            ["Coins", grouped(operator.coins)],
            ["Transfers since it started", grouped(operator.transfers)],
          ])
        : hint("The operator is not responding. Coins can still exit."),
    ),
    card("plasma-exits", "Open exits", table(["Coin", "Claimant", "Challenge", "Open until"], exitRows())),
    columns(
      card(
        "plasma-coins",
        "Coins",
        table(
          ["Wallet", "Coin", "Amount", "Status"],
          coins().map((coin) => [coin.wallet, coinLink(coin), klay(coin.amount), coin.status]),
          "No coins yet.",
        ),
      ),
      drawHistory(),
    ),
  ];
}

/**
 * By kind of event: what it means for the wallet, if it is an incident that it survives.
 * @type {Record<string, string>}
 */
const consequences = {
  falseExit: "The exit fails, and its claimant loses the bond.",
  blockWithheld: "The wallet can still exit its coins, after the challenge period.",
  offerRefused: "The wallet does not count the coin as its own.",
};

/** @returns {Entry[]} */
const entries = () =>
  nodes.flatMap(({ name, status }) =>
    /** @type {any[]} */ (status?.events ?? []).map(({ id, kind, time, message, coin }) => ({
      id: `plasma ${name} ${id}`,
      kind: `plasma-${kind}`,
      time: time / 1000,
      title: message,
      href: `#/plasma/${name}/${coin}`,
      ...(kind in consequences && { state: /** @type {const} */ ("harmless"), detail: consequences[kind] }),
    })),
  );

const start = () => commandAction("Start Plasma Cash", "plasma", "up");
const deposit = () => commandAction("Deposit a coin for Alice", "plasma", "deposit", "alice", "1");
const pay = () => commandAction("Pay Bob that coin", "plasma", "pay", "alice", "bob", "1");
/** @param {string} label @param {string} fault */
const inject = (label, fault) => commandAction(label, "plasma", "inject", fault);

register({
  views: [{ path: "plasma", title: "Plasma", draw: drawPlasma, isAvailable: () => nodes.length > 0 }],
  entries,
  accounts: () =>
    nodes
      .filter(({ status }) => status)
      .flatMap(({ name, status }) => [
        { address: status.account, name: `${name} (Plasma)` },
        { address: status.contract, name: "PlasmaCash" },
      ]),
  controls: () =>
    isAvailable() &&
    card(
      "plasma-controls",
      "Plasma Cash",
      [
        start(),
        ...(nodes.length
          ? [
              deposit(),
              pay(),
              inject("Exit a spent coin", "spent-exit"),
              inject("Spend a coin twice", "double-spend"),
              inject("Forge a history", "forged-history"),
            ]
          : []),
      ].map((action) => actionButton(action)),
    ),
});
