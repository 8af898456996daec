// Each validator's conduct, as ranger_conduct reports it. The dashboard judges no validator itself.

import { load, whenLoaded } from "./cache.js";
import { card, chip, el, hint, link, table } from "./dom.js";
import { grouped, now, number, sentence } from "./format.js";
import { accountLink, nodeLink, nodeName, transactionLink, withNames } from "./names.js";
import { nodeWithAddress, respondingNodes } from "./network.js";
import { callAt, connection } from "./rpc.js";
import { isRanger, isUpToDate, nodeState } from "./topology.js";

/** @typedef {import("./extensions.js").Situation} Situation */
/** @typedef {import("./health.js").Health} Health */

const refreshSeconds = 2;

/** @type {Record<string, string>} */
const observationTitles = { silence: "silent", failedTurns: "failing turns", censorship: "censoring" };

/**
 * Loads a method's result from a node that is up to date, has no health finding and is a ranger, in that order of
 * preference. After a sealed fault, the nodes that have halted come first, because those that are ahead have colluded.
 * @param {string} method @param {Health} health
 */
export function loadFromRanger(method, { findings }) {
  /** @param {import("./network.js").NetworkNode} node */
  const rank = (node) =>
    (node.status?.stopped ? 8 : isUpToDate(node) ? 4 : 0) +
    (findings.some(({ subject }) => subject === node.name) ? 0 : 2) +
    Number(isRanger(node));
  async function read() {
    const [node] = respondingNodes().sort((one, other) => rank(other) - rank(one));
    return { source: node?.name ?? "this node", result: await callAt(node?.url ?? connection.url, [method]) };
  }
  return load(method, read, Math.floor(now()), refreshSeconds);
}

/** @param {string} validator @param {Situation} situation */
function drawValidator(validator, situation) {
  const node = nodeWithAddress(validator);
  const { state, caption } = node ? nodeState(node, situation) : { state: "running", caption: "" };
  return el(
    "span",
    { "data-name": nodeName(validator), "data-state": state },
    nodeLink(validator),
    ["down", "halted", "impaired"].includes(state) && [" ", chip(state, caption)],
  );
}

/** @param {{proof: string, rule: string, summary: string}} conviction */
const drawConviction = ({ proof, rule, summary }) =>
  el("p", { "data-proven": rule }, chip("convicted", "convicted"), " ", link(`#/faults/${proof}`, withNames(summary)));

/** @param {{kind: string, text: string, account?: string, transaction?: string}} observation */
const drawObservation = ({ kind, text, account, transaction }) =>
  el(
    "p",
    { "data-observed": kind },
    chip("observed", observationTitles[kind] ?? kind),
    " ",
    sentence(withNames(text)),
    account && transaction && [" See ", transactionLink(transaction), " from ", accountLink(account), "."],
  );

/** @param {Situation} situation */
export function drawConduct(situation) {
  const conduct = loadFromRanger("ranger_conduct", situation.health);
  const titles = ["Validator", "Proven", "Observed", "Blocks", "Proposals missed", "Conflicting votes"];
  /** @param {any} entry */
  const row = (entry) => [
    drawValidator(entry.validator, situation),
    entry.proven ? drawConviction(entry.proven) : "nothing",
    entry.observed.length ? entry.observed.map(drawObservation) : "nothing",
    ...["heights", "proposalsMissed", "equivocations"].map((key) => grouped(number(entry[key]))),
  ];
  return card(
    "conduct",
    ["Conduct of the validators", conduct.value && el("small", {}, `according to ${conduct.value.source}`)],
    whenLoaded(conduct, ({ result }) => table(titles, result.map(row))),
    hint(
      "A conviction has a proof that anyone can verify. An observation convicts nobody, because an outage or a slow " +
        "link can look the same. The counts cover recent blocks.",
    ),
  );
}
