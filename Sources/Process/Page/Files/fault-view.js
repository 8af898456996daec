// The Faults view: all incidents, the health findings, and the evidence of each fault.

import { load, notFound } from "./cache.js";
import { card, code, columns, comparison, el, facts, heading, hint, link, saveFile, table } from "./dom.js";
import { redraw } from "./events.js";
import { register } from "./extensions.js";
import { externalIncident, faultComparison, faultGroups, faultIncident, listedFaultGroups } from "./fault-incidents.js";
import { externalFindings, isInvalidBlock, witnessOf } from "./faults.js";
import { bytesOfHex, grouped, list, messageOf, now, number, plural, sentence } from "./format.js";
import { accountLink, blockLink, nodeName, transactionLink, withNames } from "./names.js";
import { network, respondingNodes } from "./network.js";
import { ask, callAt, connection } from "./rpc.js";
import { drawTimeline, incidentCard, withCommands } from "./timeline.js";

/** @typedef {import("./faults.js").Fault} Fault */

const downloadTimeout = 30_000;
const differencesMax = 50;
/** Why the latest download has failed. */
let failure = { id: "", text: "" };

/** @param {Fault} fault */
const proofFile = (fault) => `${fault.id.slice(2, 10)}.proof`;

/** @param {Fault} fault */
async function download(fault) {
  try {
    const found = await callAt(witnessOf(fault)?.url ?? connection.url, ["ranger_getFault", fault.id], downloadTimeout);
    if (!found) throw new Error("no node that responds has this proof");
    saveFile(proofFile(fault), bytesOfHex(found.evidence));
    failure = { id: "", text: "" };
  } catch (error) {
    failure = { id: fault.id, text: `The download failed: ${messageOf(error)}` };
  }
  redraw();
}

/** @param {any} forgery The result of ranger_getForgery. */
function drawForgery({ outcome, differences, count, conclusion }) {
  const rows = differences
    .slice(0, differencesMax)
    .map((/** @type {any} */ { account, field, slot, correctText, signedText }) => [
      accountLink(account),
      slot ? `slot ${slot}` : field,
      code(correctText),
      code(signedText),
    ]);
  return el(
    "div",
    { id: "forgery", "data-outcome": outcome },
    rows.length > 0 && table(["Account", "Field", "Correct", "Signed"], rows),
    number(count) > rows.length && hint(`These are the first ${rows.length} of ${grouped(number(count))} differences.`),
    el("p", {}, conclusion),
  );
}

/** @param {Fault} fault */
const drawDownload = (fault) => [
  el(
    "div",
    { class: "action", "data-proof": fault.id },
    el("button", { onclick: () => download(fault) }, "Download proof"),
    el("span", {}, `against ${list(fault.guilty.map(nodeName))}`),
    code(`firetower verify-fault ${proofFile(fault)} --genesis .testnet/genesis.json`),
  ),
  failure.id === fault.id && el("p", { class: "error" }, failure.text),
];

/** @param {Fault[]} proofs All of one invalid block, the most severe one first, or else a single proof. */
function drawEvidence(proofs) {
  const [fault] = proofs;
  const { explanation } = fault;
  if (explanation === null) return hint("The node no longer has this proof. Nodes drop the older repetitions of a fault.");
  if (!explanation) return hint("Loading…");
  const { transaction, divergence, story, changes, expected } = explanation;
  const height = number(fault.height);
  // The comparison has the values already, and a drill is no software bug.
  const lines = story.filter(
    (/** @type {string} */ line) => !line.includes(expected) && !(fault.drill && line.includes("software bug")),
  );
  return card(
    `evidence-${fault.id}`,
    withNames(explanation.headline),
    fault.forgery && drawForgery(fault.forgery),
    // The table says more than the first difference in the access list.
    !(divergence && fault.forgery?.differences.length) && faultComparison(fault),
    facts([
      ["Rule", `${fault.kind} ${fault.rule}: ${explanation.meaning}`],
      ["Height", [blockLink(height), " · ", link(`#/consensus/${height}/${number(fault.era)}`, "sequence diagram")]],
      ["First invalid transaction", transaction && transactionLink(transaction.hash, transaction.hash)],
      ["Account", divergence && accountLink(divergence.account)],
      ["Location", divergence && (divergence.slot ? `storage slot ${divergence.slot}` : divergence.field)],
    ]),
    [...lines, ...changes].map((line) => el("p", {}, withNames(line))),
    // The proof of a drill would convict the validator that held it.
    !fault.drill && proofs.map(drawDownload),
  );
}

/** @param {Fault[]} group */
function byInvalidBlock(group) {
  /** @type {Map<string, Fault[]>} */
  const cards = new Map();
  for (const fault of group) {
    const key = isInvalidBlock(fault) ? fault.block : fault.id;
    cards.set(key, [...(cards.get(key) ?? []), fault]);
  }
  return [...cards.values()];
}

/** @param {any} finding */
const drawExternalEvidence = ({ height, transaction, account, slot, expected, found, node, bundle }) =>
  card(
    "evidence",
    "Evidence",
    comparison({ label: "Expected", value: expected }, { label: "Reported", value: found, tone: "wrong" }),
    facts([
      ["Block", blockLink(number(height))],
      ["First invalid transaction", transaction && transactionLink(transaction)],
      ["Account", account && accountLink(account)],
      ["Location", slot && `storage slot ${slot}`],
      ["Reported by", node],
      ["Verify with", bundle && code(`firetower verify-fault ${bundle} --genesis genesis.json`)],
    ]),
  );

/** @param {string} id */
function drawFault(id) {
  const finding = /^\d+$/.test(id) && externalFindings[Number(id)];
  if (finding) {
    return [
      incidentCard({ ...externalIncident(finding, Number(id)), figure: undefined }, false),
      drawExternalEvidence(finding),
    ];
  }
  const group = faultGroups().find((faults) => faults.some((fault) => fault.id.startsWith(id.toLowerCase())));
  if (!group) return notFound("Fault not found", "No node that responds has this fault, or it is an old repetition.");
  return [incidentCard({ ...faultIncident(group), figure: undefined }, false), byInvalidBlock(group).map(drawEvidence)];
}

/** The status of the node that has dropped the most proofs. */
async function readDropped() {
  const all = await Promise.all(
    respondingNodes().map(async ({ name, url }) => ({ source: name, result: (await ask(url, ["ranger_status"]))[0] })),
  );
  return all.sort((one, other) => number(other.result?.droppedFaults) - number(one.result?.droppedFaults))[0];
}

function drawOmissions() {
  if (network.isExternal) return null;
  const { source, result } = load("dropped proofs", readDropped, Math.floor(now()), 2).value ?? {};
  const [dropped, listed] = [number(result?.droppedFaults), listedFaultGroups().length];
  const isLimited = listed < faultGroups().length;
  return el(
    "p",
    { id: "omitted", class: "hint", "data-dropped": result && dropped, hidden: !dropped && !isLimited },
    dropped > 0 &&
      `${source} has dropped ${grouped(dropped)} of ${plural(number(result.faults), "proof")} as repetitions. `,
    isLimited && `This list shows the faults of ${listed} heights, and leaves out repetitions first.`,
  );
}

/** @param {import("./extensions.js").Situation} situation */
function drawList({ health, entries }) {
  const rows = health.findings.map(({ code: name, severity, subject, message, advice }) => [
    severity,
    code(name),
    subject,
    [sentence(withNames(message)), " ", withCommands(advice ?? "")],
  ]);
  return [
    heading(
      "Faults and incidents",
      "An incident is active until it is resolved. It is harmless if the chain has " +
        "tolerated it. A fault has a proof that anyone can verify with the genesis file.",
    ),
    columns(
      card(
        "incidents",
        "Incidents",
        drawOmissions(),
        drawTimeline(
          entries.filter(({ state }) => state),
          "There has been no incident.",
        ),
      ),
      card(
        "findings",
        ["Health findings", el("small", {}, `${health.status}, at block ${grouped(network.latest.height)}`)],
        table(["Severity", "Code", "Subject", "Finding"], rows, "No health check has found a problem."),
        health.inconclusive && hint(sentence(health.inconclusive)),
      ),
    ),
  ];
}

register({
  views: [{ path: "faults", title: "Faults", draw: ([id], situation) => (id ? drawFault(id) : drawList(situation)) }],
});
