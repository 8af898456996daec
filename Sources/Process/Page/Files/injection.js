// Injecting a fault: the form, and the action that also waits until the fault has occurred.

import { actionButton, commandAction, commandOutput, signingObstacle, sleep, transact } from "./actions.js";
import { load, whenLoaded } from "./cache.js";
import { censorshipButtons, censorshipFields } from "./censorship.js";
import { card, choice, el, hint } from "./dom.js";
import { faultFiles } from "./fault-files.js";
import { now, sentence } from "./format.js";
import { briefly, network, respondingNodes } from "./network.js";
import { call, tryCall } from "./rpc.js";
import { isRanger } from "./topology.js";

/** @typedef {{fault: string, title?: string, levels: string[], deed: string, summary: string}} FaultKind */

const occurrenceSeconds = 30;
const occurrenceInterval = 500;

/**
 * Titles for the built-in faults. One that is missing here is listed by its name.
 * @type {Record<string, string>}
 */
const titles = {
  "wrong-reward": "Steal a block reward",
  "hidden-mint": "Mint KLAY secretly",
  overspend: "Overspend a balance",
  "nonce-replay": "Replay a transaction",
  "bad-transaction-signature": "Tamper with a signature",
  "wrong-storage-write": "Corrupt contract storage",
  "wrong-fee-payer": "Charge the wrong fee payer",
  "forged-fee-payer": "Forge a fee payer's signature",
  "replaced-key": "Sign with a replaced key",
  "wrong-blob-gas": "Misreport blob gas",
  "wrong-excess-blob-gas": "Misreport excess blob gas",
  "too-many-blobs": "Include too many blobs",
  "low-blob-fee-cap": "Include an underpriced blob",
  "unpaid-blob-fee": "Waive a blob fee",
  "wrong-blob": "Sign a wrong blob",
  "unsigned-wrong-blob": "Serve a wrong blob",
  "withheld-blob": "Withhold a blob",
  "wrong-state-root": "Sign a wrong state root",
  "wrong-transactions-root": "Propose a wrong transactions root",
  "wrong-proposer": "Propose out of turn",
  "too-few-seals": "Send a block with too few seals",
  fork: "Fork the chain",
  "cross-round-fork": "Fork the chain across rounds",
  "equivocating-proposer": "Propose two blocks at once",
  "double-commit": "Vote twice",
  amnesia: "Deny an earlier vote",
  "silent-validator": "Withhold votes",
  "silent-proposer": "Skip a proposal",
  censorship: "Censor an account",
  "unjustified-proposal": "Propose without justification",
  "lying-ranger": "Report a false fault",
};

/**
 * By code, the name of a level and what to expect.
 * @type {Record<string, string[]>}
 */
const levels = {
  S: ["Sealed by a quorum", "A colluding quorum seals the block. Honest nodes halt until you recover."],
  P: ["Only proposed", "Honest validators reject the block, and the chain stays live."],
  F: ["Fork", "Two blocks are sealed at one height. Honest nodes halt until you recover."],
  G: ["Gossiped to rangers", "Rangers reject the block and disconnect the sender. There is no fault proof."],
  C: ["Misconduct", "The chain stays live. Conflicting signatures can be proven, but silence and censorship cannot."],
  A: ["Sealed without its blob", "The chain stays live. The blob is unavailable until you cancel the injection."],
};

/** Requests a block if the chain mines only on demand. */
export async function mineIfIdle() {
  const isIdle = respondingNodes().some(({ status }) => status?.clock.blocks === "onDemand");
  // An honest node never gets a faulty block, so the call that mines it fails. The next status tells the result.
  if (isIdle) await briefly([call("evm_mine")]);
}

/** @param {string} fault @param {string[]} options @returns {Promise<{id: number, height: number}>} */
export async function scheduleFault(fault, ...options) {
  const scheduled = await commandOutput(["inject", fault, ...options, "--json"]);
  if (scheduled === null) throw new Error("The nodes have not accepted the fault in time.");
  return JSON.parse(scheduled);
}

/**
 * Waits until the injection has occurred, and describes the result. Throws if it cannot occur, or has not in time.
 * @param {number} id
 */
export async function awaitOccurrence(id) {
  for (const deadline = now() + occurrenceSeconds; now() < deadline; await sleep(occurrenceInterval)) {
    /** @type {{id: number, verdict: string, reason: string | null}[] | null} */
    const injections = await tryCall("testnet_injectionStatus");
    const injection = injections?.find((one) => one.id === id);
    if (!injection) continue;
    if (injection.reason) throw new Error(`The fault did not occur: ${injection.reason}.`);
    if (injection.verdict === "harmless") return "The edit was harmless: the block is valid.";
    if (injection.verdict !== "armed") return "The fault was injected.";
    await mineIfIdle();
  }
  throw new Error(`The fault is scheduled, but the chain has not reached its block in ${occurrenceSeconds} seconds.`);
}

/** @param {string} label @param {string} fault @param {string[]} options @returns {import("./actions.js").Action} */
export function injectAction(label, fault, ...options) {
  const needsTransaction = fault === "nonce-replay" && !signingObstacle();
  return {
    ...commandAction(label, "inject", fault, ...options),
    async run() {
      const [account] = network.accounts;
      if (needsTransaction) await transact({ from: account, to: account, value: 1n });
      return awaitOccurrence((await scheduleFault(fault, ...options)).id);
    },
  };
}

/** @param {string} level */
export const levelConsequence = (level) => levels[level]?.[1];

/** @param {string} id @param {string[]} codes @param {string} level @param {(level: string) => void} change */
export const levelChoice = (id, codes, level, change) =>
  choice(
    id,
    "Level",
    codes.map((code) => [code, levels[code]?.[0] ?? code]),
    level,
    change,
  );

/**
 * The menu of the nodes that can commit a fault, and the options of `inject` that select the chosen one.
 * @param {string} id @param {{node: string}} selection
 */
export function culpritChoice(id, selection, isByRanger = false) {
  const names = network.nodes
    .filter((node) => (isByRanger ? isRanger(node) : network.council.has(node.address)))
    .map(({ name }) => name);
  const chosen = names.includes(selection.node) ? selection.node : "";
  const entries = [["", "any node"], ...names.map((name) => [name, name])];
  return {
    menu: choice(id, "Committed by", entries, chosen, (value) => (selection.node = value)),
    options: chosen ? ["--node", chosen] : [],
  };
}

const form = { fault: "wrong-reward", level: "", node: "" };

/** @param {FaultKind[]} builtIn */
function drawForm(builtIn) {
  const faults = [...builtIn, ...faultFiles];
  const fault = faults.find((one) => one.fault === form.fault) ?? faults[0];
  const level = fault.levels.includes(form.level) ? form.level : fault.levels[0];
  const culprit = culpritChoice("culprit", form, fault.deed === "ranger");
  const isCensorship = fault.fault === "censorship";
  const isDefaultLevel = builtIn.includes(fault) && level === fault.levels[0];
  const options = [...(isDefaultLevel ? [] : ["--level", level]), ...culprit.options];
  return [
    el(
      "div",
      { class: "fields" },
      choice(
        "fault",
        "Fault",
        faults.map((one) => [one.fault, one.title ?? titles[one.fault] ?? one.fault]),
        fault.fault,
        (value) => (form.fault = value),
      ),
      levelChoice("level", fault.levels, level, (value) => (form.level = value)),
      isCensorship ? censorshipFields() : culprit.menu,
    ),
    hint(sentence(fault.summary), " ", levelConsequence(level)),
    isCensorship ? censorshipButtons() : actionButton(injectAction("Inject", fault.fault, ...options), true),
  ];
}

export const drawInjection = () =>
  card(
    "injection",
    "Inject a fault",
    whenLoaded(
      load("faults", () => call("testnet_listFaults")),
      drawForm,
    ),
  );
