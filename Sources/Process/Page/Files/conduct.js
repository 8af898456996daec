// Each validator's conduct, as council_conduct reports it. The dashboard judges no validator itself.

import { load, whenLoaded } from "./cache.js";
import { card, chip, el, hint, link, table } from "./dom.js";
import { grouped, list, now, number, sentence } from "./format.js";
import { accountLink, nodeLink, nodeName, transactionLink, withNames } from "./names.js";
import { nodeWithAddress } from "./network.js";
import { callAt, connection, surveyTimeout } from "./rpc.js";
import { nodeState } from "./topology.js";

/** @typedef {import("./extensions.js").Situation} Situation */

const refreshSeconds = 2;
const witnessesShownMax = 8;

/** @type {Record<string, string>} */
const observationTitles = {
  silence: "silent",
  failedTurns: "failing turns",
  censorship: "censoring",
  refusal: "refusing",
  unrequestedOverride: "inventing overrides",
};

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
  const read = () => callAt(connection.url, ["council_conduct"], surveyTimeout);
  const conduct = load("conduct", read, Math.floor(now()), refreshSeconds);
  const witnesses = (conduct.value?.witnesses ?? []).slice(0, witnessesShownMax).map(nodeName);
  const titles = ["Validator", "Proven", "Observed", "Blocks", "Proposals missed", "Conflicting votes"];
  /** @param {any} entry */
  const row = (entry) => [
    drawValidator(entry.validator, situation),
    entry.proven ? drawConviction(entry.proven) : "nothing",
    entry.observed.length + entry.refusals.length ? [...entry.observed, ...entry.refusals].map(drawObservation) : "nothing",
    ...["heights", "proposalsMissed", "equivocations"].map((key) => grouped(number(entry[key]))),
  ];
  return card(
    "conduct",
    ["Conduct of the validators", witnesses.length > 0 && el("small", {}, `according to ${list(witnesses)}`)],
    whenLoaded(conduct, ({ validators }) => table(titles, validators.map(row))),
    hint(
      "A conviction has a proof that anyone can verify. An observation convicts nobody, because an outage or a slow " +
        "link can look the same. The counts cover recent blocks.",
    ),
  );
}
