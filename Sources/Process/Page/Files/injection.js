// Injecting a fault: the form, and the action that also waits until the fault has occurred.

import { actionButton, commandAction, commandOutput, signingObstacle, sleep, transact } from "./actions.js";
import { load, whenLoaded } from "./cache.js";
import { censorshipButtons, censorshipFields } from "./censorship.js";
import { colluderChoice } from "./colluders.js";
import { card, choice, el, hint } from "./dom.js";
import { list, now, plural, sentence } from "./format.js";
import { briefly, network, respondingNodes } from "./network.js";
import { call, tryCall } from "./rpc.js";
import { isRanger } from "./topology.js";

/**
 * A row of testnet_listFaults.
 * @typedef {object} FaultKind
 * @property {string} fault
 * @property {string} id
 * @property {string} title
 * @property {string} group
 * @property {string[]} levels
 * @property {{code: string, name: string, summary: string, takesColluders: boolean}[]} levelDescriptions
 * @property {string[]} repeatable
 * @property {string} duration
 * @property {string} deed
 * @property {string} summary
 * @property {string} observable
 */

/**
 * A row of testnet_injectionStatus.
 * @typedef {{id: number, verdict: string, reason: string | null, culprits: string[], needed: number | null}} Injection
 */

const occurrenceSeconds = 30;
const occurrenceInterval = 500;

const loadFaults = () => load("faults", () => call("testnet_listFaults", true));

/** @param {string} code */
const levelOf = (code) =>
  loadFaults()
    .value?.flatMap((/** @type {FaultKind} */ fault) => fault.levelDescriptions)
    .find((/** @type {{code: string}} */ level) => level.code === code);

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
 * Whether too few colluders have tried it. The verdict follows once the chain has passed that height.
 * @param {Injection} injection
 */
export const isOpenAttempt = ({ verdict, culprits, needed }) => verdict === "occurred" && culprits.length < (needed ?? 0);

/** @param {Injection} injection */
const failedAttempt = ({ culprits, needed }) =>
  `The attempt failed, and the chain continues: ${list(culprits)} took part, but ` +
  (culprits.length < (needed ?? 0) ? `it needs ${plural(needed ?? 0, "colluder")}.` : "the chain sealed only one valid block.");

/**
 * Waits until the injection has occurred, and describes the result. Throws if it cannot occur, or has not in time.
 * @param {number} id
 */
export async function awaitOccurrence(id) {
  for (const deadline = now() + occurrenceSeconds; now() < deadline; await sleep(occurrenceInterval)) {
    /** @type {Injection[] | null} */
    const injections = await tryCall("testnet_injectionStatus");
    const injection = injections?.find((one) => one.id === id);
    if (!injection) continue;
    if (injection.verdict === "failed") return failedAttempt(injection);
    if (!isOpenAttempt(injection)) {
      if (injection.reason) throw new Error(`The fault did not occur: ${injection.reason}.`);
      if (injection.verdict === "harmless") return "The edit was harmless: the block is valid.";
      if (injection.verdict !== "armed") return "The fault was injected.";
    }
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
export const levelConsequence = (level) => sentence(levelOf(level)?.summary ?? "");

/** @param {string} id @param {string[]} codes @param {string} level @param {(level: string) => void} change */
export const levelChoice = (id, codes, level, change) =>
  choice(
    id,
    "Level",
    codes.map((code) => [code, levelOf(code)?.name ?? code]),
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
    chosen,
    menu: choice(id, "Committed by", entries, chosen, (value) => (selection.node = value)),
    options: chosen ? ["--node", chosen] : [],
  };
}

const form = { fault: "wrong-reward", level: "", node: "", repeats: false, colluders: new Set() };

function drawRepeat() {
  /** @param {any} event */
  const onchange = (event) => (form.repeats = event.target.checked);
  const input = el("input", { id: "repeat", type: "checkbox", checked: form.repeats, onchange });
  return el("fieldset", {}, el("legend", {}, "Repeat"), el("label", {}, input, "at every turn, until it is cancelled"));
}

/** @param {FaultKind[]} faults */
function drawForm(faults) {
  const fault = faults.find((one) => one.fault === form.fault) ?? faults[0];
  const level = fault.levels.includes(form.level) ? form.level : fault.levels[0];
  const culprit = culpritChoice("culprit", form, fault.deed === "ranger");
  const isCensorship = fault.duration === "untilCancelled";
  const mayRepeat = !isCensorship && fault.repeatable.includes(level);
  const colluders = levelOf(level)?.takesColluders
    ? colluderChoice("colluders", form.colluders, levelOf(level).name === "fork", "If you choose none, that many take part.")
    : null;
  const options = [
    ...(fault.id !== "custom" && level === fault.levels[0] ? [] : ["--level", level]),
    ...culprit.options,
    ...(colluders?.options ?? []),
    ...(mayRepeat && form.repeats ? ["--repeat"] : []),
  ];
  const action = injectAction("Inject", fault.fault, ...options);
  if (culprit.chosen && colluders?.chosen.length && !colluders.chosen.includes(culprit.chosen)) {
    action.obstacle ||= `${culprit.chosen} commits the fault, so it must be one of the colluders.`;
  }
  return [
    el(
      "div",
      { class: "fields" },
      choice(
        "fault",
        "Fault",
        faults.map((one) => [one.fault, one.title, one.group]),
        fault.fault,
        (value) => (form.fault = value),
      ),
      levelChoice("level", fault.levels, level, (value) => (form.level = value)),
      isCensorship ? censorshipFields() : culprit.menu,
      mayRepeat && drawRepeat(),
      colluders?.boxes,
    ),
    hint(sentence(fault.summary), " ", levelConsequence(level), " ", sentence(`detection: ${fault.observable}`)),
    isCensorship ? censorshipButtons() : actionButton(action, true),
    actionButton(commandAction("Cancel injections", "inject", "--cancel")),
  ];
}

export const drawInjection = () => card("injection", "Inject a fault", whenLoaded(loadFaults(), drawForm));
