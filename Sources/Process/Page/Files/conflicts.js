// The branches of a fork, as testnet_conflicts compares them, and the recovery that keeps one of them.

import { actionButton, commandAction, commandOutput } from "./actions.js";
import { load, whenLoaded } from "./cache.js";
import { copyable, el, hint, table } from "./dom.js";
import { exactKlay, grouped, list, plural, sentence } from "./format.js";
import { accountLink } from "./names.js";
import { network } from "./network.js";
import { callAt, connection, surveyTimeout } from "./rpc.js";

/** @typedef {{nodes: string[], block: string, head: number, transactions: string[]}} Branch */
/**
 * @typedef {object} Conflicts
 * @property {boolean} forked
 * @property {number} height
 * @property {string[]} signedBoth
 * @property {Branch[]} branches
 * @property {{from: string, nonce: number, transactions: (string | null)[]}[]} doubleSpends
 * @property {{account: string, values: string[]}[]} balances
 * @property {string[]} unchecked
 * @property {boolean} complete
 */

const rowsMax = 10;
/** The node reads both branches for each request. */
const refreshSeconds = 2;

/** @returns {{value?: Conflicts, error?: string}} */
export function loadConflicts() {
  const heads = JSON.stringify(network.nodes.map(({ isReached, height, status }) => [isReached, height, status?.stopped]));
  return load("conflicts", () => callAt(connection.url, ["testnet_conflicts"], surveyTimeout), heads, refreshSeconds);
}

/** @param {Branch} branch @param {number} index @param {string[]} signedBoth @returns {import("./actions.js").Action} */
function keepAction({ nodes }, index, signedBoth) {
  const node = nodes.find((name) => !signedBoth.includes(name)) ?? nodes[0];
  const words = ["recover", "--prefer", node, ...(network.fault?.canRemoveSigners ? [] : ["--keep-validators"])];
  return {
    ...commandAction(`Keep branch ${index + 1}`, ...words),
    async run() {
      const lines = (await commandOutput(words))?.trim().split("\n") ?? ["the command is still running"];
      // Lines with a backtick suggest other commands.
      return lines.filter((line) => !line.includes("`")).map(sentence).join(" ");
    },
  };
}

/** @param {Conflicts} conflicts */
const drawBranches = ({ branches, signedBoth }) =>
  el(
    "div",
    { id: "branches", class: "branches" },
    branches.map((branch, index) =>
      el(
        "div",
        { "data-nodes": branch.nodes.join(" ") },
        el("h2", {}, `Branch ${index + 1}: ${list(branch.nodes)}`),
        el("p", {}, `Up to block ${grouped(branch.head)}, with ${plural(branch.transactions.length, "transaction")} of its own.`),
        // Only a node that has halted at the proven fork can keep its branch.
        network.fault?.cause === "fork" && actionButton(keepAction(branch, index, signedBoth)),
      ),
    ),
  );

/**
 * A table with a column for each branch.
 * @param {string} id @param {string} title @param {string[]} titles @param {import("./dom.js").Child[][]} rows
 * @param {number} count How many rows there are without the limit.
 */
const drawTable = (id, title, titles, rows, count) =>
  el(
    "div",
    { id, "data-count": count },
    el("h2", {}, title),
    count > 0 && table(titles, rows),
    count > rows.length && hint(`These are the first ${rows.length} of ${grouped(count)}.`),
  );

/** @param {Conflicts} conflicts */
function drawComparison(conflicts) {
  const { branches, doubleSpends, balances, unchecked, complete } = conflicts;
  const columns = branches.map((_, index) => `Branch ${index + 1}`);
  const spends = doubleSpends
    .slice(0, rowsMax)
    .map(({ from, nonce, transactions }) => [accountLink(from), nonce, ...transactions.map((hash) => hash && copyable(hash))]);
  const amounts = balances.slice(0, rowsMax).map(({ account, values }) => [accountLink(account), ...values.map(exactKlay)]);
  const title = spends.length ? plural(doubleSpends.length, "double spend") : "No double spend";
  return [
    drawTable("double-spends", title, ["Sender", "Nonce", ...columns], spends, doubleSpends.length),
    drawBranches(conflicts),
    amounts.length > 0 && drawTable("balances", "Balances that differ", ["Account", ...columns], amounts, balances.length),
    branches.length === 1 && hint("No responding node has the other branch. A fault proof shows it."),
    unchecked.length > 0 && hint(`Not compared: ${list(unchecked)}.`),
    !complete && hint("The branches are too long to compare them whole."),
  ];
}

export const drawConflicts = () =>
  el(
    "div",
    { id: "conflicts", class: "conflicts" },
    whenLoaded(loadConflicts(), (conflicts) => conflicts.forked && drawComparison(conflicts)),
  );
