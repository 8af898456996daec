// Actions on the network: their buttons, the equivalent commands, and their results.

import { code, el } from "./dom.js";
import { redraw } from "./events.js";
import { hex, messageOf, now, number } from "./format.js";
import { network, poll, respondingNodes } from "./network.js";
import { callAt, connection, disconnect } from "./rpc.js";

/**
 * @typedef {object} Action
 * @property {string} id
 * @property {string} label
 * @property {string} command What does the same in a terminal.
 * @property {() => Promise<string>} run Returns the result in a sentence, or throws.
 * @property {string | false} [obstacle] Why it cannot run.
 */

const commandTimeout = 30_000;
const receiptSeconds = 30;
const receiptInterval = 250;
const successSeconds = 12;

export const readOnlyReason =
  "This network cannot be controlled from the dashboard: its manifest does not allow fault " +
  "injection, or this node does not know the other nodes.";

/**
 * The ids of the actions that are running.
 * @type {Set<string>}
 */
const running = new Set();
/**
 * A node runs one command at a time.
 * @type {Set<string>}
 */
const busyUrls = new Set();
/** @type {{action: Action, state: "running" | "done" | "failed", text: string, time: number} | null} */
let latest = null;

/**
 * On a child chain, a `firetower` command needs --child.
 * @param {string} command
 */
export function forThisChain(command) {
  const path = network.childPath;
  if (!path || !command.startsWith("firetower ") || command === "firetower up") return command;
  return command.includes("--child ") ? command.replace("--child ", `--child ${path}/`) : `${command} --child ${path}`;
}

/** @param {number} milliseconds */
export const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

/**
 * Runs a `firetower` command through a node that the command does not affect. Returns null if it has not ended.
 * @param {string[]} words
 */
export async function commandOutput(words) {
  const free = respondingNodes()
    .filter(({ url }) => !connection.isRelaying || url === connection.url)
    .filter(({ url, process }) => process === "running" && !busyUrls.has(url));
  const stopsNode = ["pause", "kill", "stop", "restart"].includes(words[0]);
  const node = free.find(({ name }) => !words.includes(name)) ?? (stopsNode ? null : free[0]);
  if (!node) throw new Error("No other node is available to run the command. Run it in a terminal.");
  busyUrls.add(node.url);
  const { exitCode, text } = await callAt(node.url, ["testnet_command", words], commandTimeout).finally(() =>
    busyUrls.delete(node.url),
  );
  if (stopsNode && network.nodes.some(({ name, url }) => url === connection.url && words.includes(name))) disconnect();
  if (exitCode === null) return null;
  if (number(exitCode) !== 0) throw new Error(text.trim());
  return String(text);
}

/**
 * Runs a command, and returns its last line.
 * @param {string[]} words
 */
export async function runCommand(words) {
  const text = await commandOutput(words);
  if (text === null) return "The command is still running.";
  // Lines that start with a backtick suggest other commands.
  return (
    text
      .trim()
      .split("\n")
      .filter((line) => !line.startsWith("`"))
      .at(-1) ?? "Done."
  );
}

/**
 * Why testnet_command cannot run this command, if it cannot.
 * @param {string} name
 */
export const commandObstacle = (name) =>
  !network.commands.includes(name) && "These nodes cannot run this command for the dashboard. Run it in a terminal.";

/** @param {string} label @param {string[]} words @returns {Action} */
export const commandAction = (label, ...words) => ({
  id: words.join(" "),
  label,
  command: `firetower ${words.join(" ")}`,
  run: () => runCommand(words),
  obstacle: commandObstacle(words[0]),
});

/** Why the dashboard cannot send transactions, if it cannot. */
export const signingObstacle = (accountsNeeded = 1) =>
  network.accounts.length < accountsNeeded && "The development accounts are locked, or there are too few of them.";

/** Validators that have sealed an invalid block still confirm transactions. */
function requireSoundChain() {
  if (network.fault) throw new Error("The chain has a proven fault, so no transaction is final until it is recovered.");
}

/** @typedef {{from: string, to?: string, value?: bigint, data?: string, gas?: string}} Transaction */

/**
 * Sends a transaction from a development account, and returns its receipt.
 * @param {Transaction} transaction @param {string} url A node of any chain.
 */
export async function include({ value = 0n, ...fields }, url = connection.url) {
  requireSoundChain();
  const hash = await callAt(url, ["eth_sendTransaction", { ...fields, value: hex(value) }]);
  for (const deadline = now() + receiptSeconds; now() < deadline; await sleep(receiptInterval)) {
    const receipt = await callAt(url, ["eth_getTransactionReceipt", hash]);
    requireSoundChain();
    if (receipt) return receipt;
  }
  throw new Error(`Transaction ${hash} is still pending after ${receiptSeconds} seconds.`);
}

/**
 * Like `include`, but throws if the transaction fails.
 * @param {Transaction} transaction @param {string} [url]
 */
export async function transact(transaction, url) {
  const receipt = await include(transaction, url);
  if (receipt.status === "0x0") throw new Error(`Transaction ${receipt.transactionHash} has failed.`);
  return receipt;
}

/**
 * The command that sends the same transaction with Foundry.
 * @param {Transaction} transaction @param {string} call A function's signature and arguments, or calldata.
 */
export const castCommand = ({ from, to, value }, call, url = connection.url) =>
  `cast send ${to} ${call} ${value ? `--value ${value} ` : ""}--unlocked --from ${from} --rpc-url ${url}`;

/**
 * Runs an action and shows its result. Returns whether it has succeeded.
 * @param {Action} action
 */
export async function perform(action) {
  if (running.has(action.id)) return false;
  running.add(action.id);
  /** @type {NonNullable<typeof latest>} */
  const outcome = { action, state: "running", text: "Running…", time: now() };
  latest = outcome;
  redraw();
  try {
    Object.assign(outcome, { text: await action.run(), state: "done", time: now() });
  } catch (error) {
    latest = Object.assign(outcome, { text: messageOf(error), state: "failed" });
  }
  running.delete(action.id);
  poll();
  redraw();
  return outcome.state === "done";
}

/**
 * A button with the equivalent command.
 * @param {Action} action @param {(action: Action) => unknown} onclick
 */
export function actionButton(action, isPrimary = false, onclick = perform) {
  const obstacle = network.canCommand ? action.obstacle : readOnlyReason;
  return el(
    "div",
    { class: "action" },
    el(
      "button",
      {
        class: isPrimary && "primary",
        "data-action": action.id,
        disabled: Boolean(obstacle),
        title: obstacle,
        "aria-busy": running.has(action.id) && "true",
        onclick: () => onclick(action),
      },
      action.label,
    ),
    code(forThisChain(action.command)),
    network.canCommand && obstacle && el("small", {}, obstacle),
  );
}

/** The result of the latest action. A failure stays until it is dismissed. */
export function drawOutcome() {
  if (!latest) return null;
  const hidden = latest.state === "done" && now() - latest.time > successSeconds;
  const dismiss = () => {
    latest = null;
    redraw();
  };
  return el(
    "div",
    { class: `outcome ${latest.state}`, "data-action": latest.action.id, hidden },
    el(
      "div",
      {},
      code(`$ ${forThisChain(latest.action.command)}`),
      el("p", {}, { running: "", done: "✓ ", failed: "Failed: " }[latest.state], latest.text),
    ),
    el("button", { class: "quiet", "aria-label": "Dismiss", onclick: dismiss }, "✕"),
  );
}
