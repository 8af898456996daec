// The faults that nodes have proven, their explanations, and whether a rollback has resolved them.

import { afterEachPoll, on, redraw } from "./events.js";
import { bytesOfHex, hex, now, number } from "./format.js";
import { briefly, isInPresentEra, network, respondingNodes } from "./network.js";
import { limitRepetitions, repetitionKey } from "./repetitions.js";
import { call, callAt, tryCall } from "./rpc.js";

/**
 * A fault as ranger_getFaults returns it, and what the dashboard has found out about it.
 * @typedef {object} Fault
 * @property {string} id
 * @property {string} position In the list of the node that has returned it.
 * @property {string} kind
 * @property {string} rule
 * @property {string} summary
 * @property {string} height
 * @property {string} block
 * @property {string} era
 * @property {string | null} round
 * @property {string[]} guilty
 * @property {string} expected
 * @property {string} found
 * @property {string} firstSeen
 * @property {boolean} [drill] Undefined on a chain without an economy.
 * @property {boolean} [undone]
 * @property {boolean} [discarded]
 * @property {boolean} [sealed]
 * @property {Set<string>} witnesses The names of the nodes that have it.
 * @property {any} [explanation] The result of ranger_explainFault. Null if the node has dropped the proof.
 * @property {any} [forgery] The result of ranger_getForgery. Null if no node can tell.
 * @property {number} [forgeryAskedAt]
 * @property {{height: number, time: number}} [recovery] The last block that was kept by a rollback past the fault.
 * @property {number} [checkedRollback] The last rollback for which `recovery` was looked up.
 */

const faultsMax = 500;
const pageSize = 64;
const pagesPerPollMax = 32;
const explainedPerPollMax = 8;
/** In seconds. A signer that has not answered may do so later. */
const forgeryInterval = 10;
/** A drill is disclosed within 24 blocks, and nodes may lag a little. */
const drillBlocksMax = 32;

/**
 * By id, oldest first.
 * @type {Map<string, Fault>}
 */
export const faults = new Map();
/**
 * The discrepancies that a node has found on an external network.
 * @type {any[]}
 */
export const externalFindings = [];
/**
 * By node name, the position from which its list is read next.
 * @type {Map<string, number>}
 */
const positions = new Map();
/**
 * The names of the nodes whose answer is awaited.
 * @type {Set<string>}
 */
const asked = new Set();

on("rollback", () => positions.clear());

/** @param {Fault} fault */
const mayBeDrill = (fault) =>
  fault.drill === false && !fault.undone && number(fault.height) + drillBlocksMax > network.latest.height;

/**
 * A node's faults from a position on, as far as it answers. Dropped repetitions leave gaps between the positions.
 * @param {string} url @param {number} start
 */
export async function listFaults(url, start) {
  /** @type {Fault[]} */
  const listed = [];
  let next = start;
  for (let count = 0; count < pagesPerPollMax; count++) {
    /** @type {Fault[]} */
    const page = await callAt(url, ["ranger_getFaults", hex(next), hex(pageSize)]).catch(() => []);
    for (const fault of page) next = number(fault.position) + 1;
    listed.push(...page);
    if (page.length < pageSize) break;
  }
  return { listed, next };
}

/** Sorts first, because a node that answers late can bring back old faults. */
function limitFaults() {
  const all = [...faults.values()].sort((one, other) => number(one.firstSeen) - number(other.firstSeen));
  faults.clear();
  for (const fault of limitRepetitions(all, faultsMax, repetitionKey)) faults.set(fault.id, fault);
}

/** @param {{name: string, url: string}} node */
async function readFaults({ name, url }) {
  if (asked.has(name)) return;
  asked.add(name);
  const [start, rolledBackAt] = [positions.get(name) ?? 0, network.rolledBackAt];
  const { listed, next } = await listFaults(url, start);
  asked.delete(name);
  if (!listed.length) return;
  for (const fault of listed) {
    const known = faults.get(fault.id) ?? { ...fault, witnesses: new Set() };
    // A node that has halted does not learn that a fault was a drill.
    known.drill ||= fault.drill;
    known.undone ||= fault.undone;
    known.discarded ||= fault.discarded;
    known.witnesses.add(name);
    faults.set(fault.id, known);
  }
  limitFaults();
  if (rolledBackAt === network.rolledBackAt) positions.set(name, number(listed.find(mayBeDrill)?.position ?? next));
  redraw();
}

/** @param {Fault} fault */
export const witnessOf = (fault) => respondingNodes().find(({ name }) => fault.witnesses.has(name));

/** @param {Fault} fault */
async function explain(fault) {
  const witness = witnessOf(fault);
  if (!witness) return;
  Object.assign(fault, { explanation: await callAt(witness.url, ["ranger_explainFault", fault.id]) });
}

/** @param {Fault} fault */
export const isInvalidBlock = (fault) => ["EXEC", "BODY", "HEADER"].includes(fault.kind);

/** @param {Fault} fault */
function needsForgery(fault) {
  if (!isInvalidBlock(fault) || !fault.explanation?.sealed || fault.forgery?.outcome === "confirmed") return false;
  const isFinal = fault.forgery !== undefined && (fault.recovery || fault.undone);
  return !isFinal && now() - (fault.forgeryAskedAt ?? -Infinity) > forgeryInterval;
}

/**
 * Asks what a sealed invalid block has forged. A signer is not asked, because it could invent the answer.
 * @param {Fault} fault
 */
async function readForgery(fault) {
  const signers = [...faults.values()].filter((one) => one.block === fault.block).flatMap((one) => one.guilty);
  const honest = respondingNodes().filter(({ name, address }) => fault.witnesses.has(name) && !signers.includes(address));
  if (!honest.length) return;
  fault.forgeryAskedAt = now();
  let best = fault.forgery ?? null;
  for (const { url } of honest.slice(-explainedPerPollMax).reverse()) {
    // If a node does not respond, the next one is asked.
    const found = await callAt(url, ["ranger_getForgery", fault.id]).catch(() => null);
    if (found?.outcome === "confirmed" || !best) best = found;
    if (best?.outcome === "confirmed") break;
  }
  Object.assign(fault, { forgery: best });
  redraw();
}

/**
 * The era and the last kept block: the first two numbers in a recovery record's RLP.
 * @param {string} record
 */
function parseRecovery(record) {
  const bytes = [...bytesOfHex(record.slice(0, 128))];
  const enterList = () => bytes.splice(0, 1 + Math.max(0, bytes[0] - 0xf7));
  const readNumber = () => {
    const first = bytes.shift() ?? 0;
    return first < 0x80 ? first : bytes.splice(0, first - 0x80).reduce((value, byte) => value * 256 + byte, 0);
  };
  enterList();
  enterList();
  return { era: readNumber(), height: readNumber() };
}

/**
 * The recovery that has begun the era of a height, if that era is later than the fault's.
 * @param {string} url @param {Fault} fault @param {number} height
 */
async function laterRecovery(url, fault, height) {
  const record = await callAt(url, ["council_decision", hex(height)]);
  const recovery = record ? parseRecovery(record) : null;
  return recovery && recovery.era > number(fault.era) ? recovery : null;
}

/**
 * A recovery that keeps one branch of a fork begins above the fork, so this goes back from the latest era.
 * @param {string} url @param {Fault} fault
 */
async function branchRecovery(url, fault) {
  let first = await laterRecovery(url, fault, Number.MAX_SAFE_INTEGER);
  while (first) {
    const earlier = await laterRecovery(url, fault, first.height);
    if (!earlier) break;
    first = earlier;
  }
  return first;
}

async function findRecoveries() {
  const time = network.rolledBackAt;
  const node = respondingNodes().find(isInPresentEra);
  if (!time || !node) return;
  for (const fault of [...faults.values()].filter((one) => !one.recovery && one.checkedRollback !== time)) {
    const isFork = fault.kind === "FORK";
    // A fork can be proven only after a rollback that has not settled it.
    if (isFork && respondingNodes().some((one) => isInPresentEra(one) && one.status?.stopped?.height === fault.height)) continue;
    const recovery = await (isFork ? branchRecovery(node.url, fault) : laterRecovery(node.url, fault, number(fault.height)));
    Object.assign(fault, { checkedRollback: time }, recovery && { recovery: { height: recovery.height, time } });
  }
}

afterEachPoll(async () => {
  if (network.isExternal) {
    if (!("ranger" in network.modules) || externalFindings.length >= faultsMax) return;
    const [findings, status] = await Promise.all([
      call("ranger_findings", hex(externalFindings.length), hex(pageSize)),
      tryCall("ranger_status"),
    ]);
    Object.assign(network, { waitingFor: status?.halted ?? "" });
    for (const finding of findings ?? []) externalFindings.push({ ...finding, seenAt: now() });
    return;
  }
  await briefly(respondingNodes().map(readFaults));
  const unexplained = [...faults.values()].filter((fault) => fault.explanation === undefined && witnessOf(fault));
  const due = limitRepetitions(unexplained, explainedPerPollMax, repetitionKey);
  await Promise.all([findRecoveries(), ...due.map(explain)]);
  await briefly([...faults.values()].filter(needsForgery).slice(-explainedPerPollMax).map(readForgery));
});
