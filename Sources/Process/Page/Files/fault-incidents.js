// Turns proven faults into incidents: what happened, who did it, and what to do.

import { drawConflicts } from "./conflicts.js";
import { comparison } from "./dom.js";
import { register } from "./extensions.js";
import { externalFindings, faults, isInvalidBlock } from "./faults.js";
import { grouped, hex, klay, list, listWithVerb, now, number, sentence, short, unique } from "./format.js";
import { nodeName, partyName, withNames } from "./names.js";
import { isInPresentEra, network, respondingNodes } from "./network.js";
import { limitRepetitions, repetitionKey } from "./repetitions.js";
import { callAt } from "./rpc.js";

/** @typedef {import("./faults.js").Fault} Fault */
/** @typedef {import("./extensions.js").Entry} Entry */
/**
 * The faults of one height or of one fork, with the most severe one first.
 * @typedef {[Fault, ...Fault[]]} Group
 */

const incidentsMax = 50;
const recoveryTimeout = 30_000;

/**
 * By rule, what is wrong with a block.
 * @type {Record<string, string>}
 */
const defects = {
  stateRoot: "has a wrong state root",
  accessListRoot: "changes the state against the rules",
  balance: "lets an account overspend",
  nonce: "contains a transaction with a wrong nonce",
  transactionSignature: "contains an invalid signature",
  transactionsRoot: "has a wrong transactions root",
  proposer: "was proposed out of turn",
  receiptsRoot: "has a wrong receipts root",
  chainID: "contains a transaction for another chain",
  blockGas: "exceeds the block gas limit",
  gasUsed: "reports the wrong amount of gas used",
};

/**
 * By rule, what a validator with conflicting votes did.
 * @type {Record<string, string>}
 */
const equivocations = {
  E1: "voted for two conflicting blocks",
  E2: "prepared two conflicting blocks",
  E3: "prepared one block and committed to another",
  E4: "denied its earlier commit",
  E5: "sent two conflicting round changes",
  E6: "proposed two conflicting blocks",
};

/** @param {Fault} fault */
const isSealed = (fault) =>
  fault.kind === "FORK" || (isInvalidBlock(fault) && (fault.explanation?.sealed ?? fault.guilty.length > 1));

/** @param {Fault} fault */
const weight = (fault) => (fault.kind === "FORK" ? 1e6 : isInvalidBlock(fault) ? 1e3 : 0) + fault.guilty.length;

/**
 * Newest last.
 * @returns {Group[]}
 */
export function faultGroups() {
  /** @type {Map<string, Group>} */
  const groups = new Map();
  const forks = [...faults.values()].filter(({ kind }) => kind === "FORK");
  for (const fault of faults.values()) {
    // Whoever extends both branches casts conflicting votes at the heights above the fork too.
    const fork = forks.find(({ era, height }) => era === fault.era && number(height) <= number(fault.height));
    const { era, height, drill } = (fault.kind === "PAIR" && fork) || fault;
    const key = [era, height, drill].join();
    groups.set(key, [fault, ...(groups.get(key) ?? [])]);
  }
  return [...groups.values()].map((group) =>
    group.sort((one, other) => weight(other) - weight(one) || one.rule.localeCompare(other.rule)),
  );
}

/** The groups that the timeline has room for. */
export const listedFaultGroups = () =>
  limitRepetitions(faultGroups(), incidentsMax, (group) => unique(group.map(repetitionKey)).sort().join());

/** @param {Fault} fault */
const isStateFault = (fault) => ["stateRoot", "accessListRoot"].includes(fault.rule);

/**
 * What a sealed block has forged, as far as the signed root confirms it.
 * @param {Fault} fault @returns {any[]}
 */
const differences = (fault) => fault.forgery?.differences ?? [];

/** @param {Fault} fault @returns {bigint[]} By how much each forged balance is too high. */
const excesses = (fault) =>
  differences(fault)
    .filter(({ field }) => field === "balance")
    .map(({ correct, signed }) => BigInt(signed) - BigInt(correct));

/** @param {Fault} fault */
function defect(fault) {
  const amounts = isStateFault(fault) && number(fault.forgery?.count) === differences(fault).length ? excesses(fault) : [];
  const minted = amounts.reduce((sum, amount) => sum + amount, 0n);
  if (minted > 0n) return `mints ${klay(minted)} against the rules`;
  if (amounts.length && !minted) return "moves KLAY against the rules";
  if (fault.explanation?.divergence?.slot) return "stores a value that the contract never wrote";
  if (fault.rule === "proposer" && fault.expected.startsWith("beneficiary")) return "names the wrong reward account";
  return defects[fault.rule] ?? "violates the chain rules";
}

/** @param {Group} group */
const guiltyOf = (group) => unique(group.flatMap((one) => one.guilty));

/** @param {Group} group */
function title(group) {
  const [fault] = group;
  // If the blocks of a fork are from different rounds, only the other proofs name its signers.
  const guilty = list((fault.kind === "FORK" ? guiltyOf(group) : fault.guilty).map(nodeName));
  const height = grouped(number(fault.height));
  if (fault.drill) return `Drill: ${guilty} tested the rangers with an invalid block ${height}`;
  if (fault.kind === "FORK" && !guilty) return `The chain has forked at block ${height}`;
  if (fault.kind === "FORK") return `${guilty} forked the chain by signing two versions of block ${height}`;
  if (fault.kind === "BLOB") return `${guilty} signed a wrong blob for block ${height}`;
  if (isInvalidBlock(fault)) {
    return `${guilty} ${isSealed(fault) ? "sealed" : "proposed"} invalid block ${height}, which ${defect(fault)}`;
  }
  const what = fault.kind === "JUSTIFICATION" ? "proposed a block without justification" : equivocations[fault.rule];
  return `${guilty} ${what ?? "signed conflicting messages"} at height ${height}`;
}

/**
 * The two conflicting votes, or the expected and the actual value.
 * @param {Fault} fault
 */
export function faultComparison(fault, isShort = false) {
  /** @param {string} text */
  const shown = (text) => withNames(isShort ? text.replace(/0x[0-9a-f]{64}/g, short) : text);
  const [statements, divergence] = [fault.explanation?.statements ?? [], fault.explanation?.divergence];
  if (!isInvalidBlock(fault) && statements.length === 2) {
    const [first, second] = statements.map(shown);
    return comparison(
      { label: "Signed vote", value: first },
      { label: "Conflicting vote", value: second, tone: "wrong" },
    );
  }
  const forged = differences(fault).find(({ field }) => field === "balance");
  if (forged && isShort && isStateFault(fault)) {
    return comparison(
      { label: `Correct balance of ${partyName(forged.account)}`, value: forged.correctText },
      { label: "Signed", value: forged.signedText, tone: "wrong" },
    );
  }
  // These rules compare the sender's account with a requirement, not a signed value with the correct one.
  /** @type {Record<string, string[]>} */
  const labels = { balance: ["Required", "Sender's balance"], senderNotEOA: ["Required", "Found"] };
  const [expected, found] = (!divergence && labels[fault.rule]) || ["Expected", "Signed"];
  return comparison(
    { label: expected, value: shown(divergence?.expected ?? fault.expected) },
    { label: found, value: shown(divergence?.found ?? fault.found), tone: "wrong" },
  );
}

/**
 * Does what `firetower recover` does.
 * @param {boolean} keepsValidators @returns {import("./actions.js").Action}
 */
export function recoverAction(keepsValidators) {
  const halt = network.fault;
  /** @type {string[]} */
  const signers = halt?.signers ?? [];
  return {
    id: keepsValidators ? "recover --keep-validators" : "recover",
    label: keepsValidators ? "Recover and keep them" : "Recover without them",
    command: `firetower recover${keepsValidators ? " --keep-validators" : ""}`,
    obstacle: !halt ? "No node has halted." : !keepsValidators && !halt.canRemoveSigners && "No validator would be left.",
    async run() {
      const nodes = respondingNodes().filter(isInPresentEra);
      const node = nodes.find(({ status }) => status?.stopped) ?? nodes[0];
      const height = number(halt?.lastGoodHeight);
      const order = { block: hex(height), without: keepsValidators ? [] : signers, keepTransactions: true };
      await callAt(node.url, ["testnet_goOn", order], recoveryTimeout);
      return `The chain was rolled back and resumes from block ${grouped(height)}.`;
    },
  };
}

/** @param {Fault} fault */
function resolution({ recovery, height }) {
  if (!recovery) return "That block was discarded, and the chain was rolled back.";
  const kept = recovery.height < number(height) ? "That block was discarded" : "One branch was kept";
  return `${kept}, and the chain resumed from block ${grouped(recovery.height)}.`;
}

/** @param {Group} group @param {string[]} halted The nodes that have halted because of it. @returns {Partial<Entry>} */
function consequences(group, halted) {
  const [fault] = group;
  const isFork = fault.kind === "FORK";
  const removed = (isFork ? guiltyOf(group) : fault.guilty).filter((address) => !network.council.has(address)).map(nodeName);
  const membership = removed.length ? ` ${listWithVerb(removed)} no longer in the council.` : "";
  if (fault.drill) {
    return { state: "harmless", detail: "No validator is at fault. The block never entered the chain." };
  }
  if (!halted.length && (fault.recovery || fault.undone || fault.discarded)) {
    return {
      state: "resolved",
      time: fault.recovery?.time ?? network.rolledBackAt,
      detail: resolution(fault) + membership,
      advice: removed.length ? "Nothing. To readmit a validator, click it." : undefined,
    };
  }
  if (halted.length || isSealed(fault)) {
    const halt = network.fault;
    const lastGood = grouped(halt ? number(halt.lastGoodHeight) : number(fault.height) - 1);
    return {
      state: "active",
      severity: "critical",
      detail: `Honest nodes have halted at block ${lastGood}. Do not rely on any later block.`,
      advice: `Roll the chain back to block ${lastGood}${isFork ? ", or keep one branch" : ""}.`,
      appendix: isFork ? drawConflicts : undefined,
      actions: [recoverAction(false), recoverAction(true)].filter((action) => !action.obstacle),
    };
  }
  const harmless = fault.kind === "BLOB" ? "A wrong blob does not make its block invalid." : "It did not affect consensus.";
  const effect = isInvalidBlock(fault) ? "The block was not sealed." : harmless;
  const condition = isInvalidBlock(fault) ? ", unless it discloses that this was a drill" : "";
  const slashing = fault.drill === false && !removed.length ? ` The validator can be slashed${condition}.` : "";
  return { state: "harmless", detail: `The signatures prove the fault. ${effect}${membership}${slashing}` };
}

/** @param {Group} group @returns {Entry} */
export function faultIncident(group) {
  const [fault] = group;
  const guilty = guiltyOf(group).map(nodeName);
  const halted = respondingNodes()
    .filter(isInPresentEra)
    .filter(({ status }) => status?.stopped?.height === fault.height && !fault.recovery && !fault.undone)
    .map(({ name }) => name);
  const witnesses = network.nodes
    .map(({ name }) => name)
    .filter((name) => !guilty.includes(name) && group.some((one) => one.witnesses.has(name)));
  const kind = fault.drill
    ? "drill"
    : fault.kind === "FORK"
      ? "fork"
      : isInvalidBlock(fault)
        ? "invalid-block"
        : "vote";
  return {
    id: `fault-${number(fault.era)}-${number(fault.height)}-${kind}`,
    kind,
    title: title(group),
    time: Math.min(now(), number(fault.firstSeen) / 1000),
    href: `#/faults/${fault.id}`,
    parties: [
      { label: fault.drill ? "Held by" : "Signed by", names: guilty },
      { label: "Detected by", names: witnesses },
    ],
    figure: fault.drill ? undefined : () => faultComparison(fault, true),
    ...consequences(group, halted),
  };
}

/** @param {any} finding @param {number} position @returns {Entry} */
export const externalIncident = (finding, position) => ({
  id: `finding-${position}`,
  kind: "finding",
  time: finding.seenAt,
  state: "active",
  severity: "critical",
  title: finding.sentence.split(": ")[0],
  detail: sentence(finding.sentence.split(": ").slice(1).join(": ") || "see the evidence"),
  href: `#/faults/${position}`,
  parties: [{ label: "Signed by", names: (finding.guilty ?? []).map(short) }],
  advice: "Report it to the operators of the network.",
  figure: () =>
    comparison(
      { label: "Expected", value: finding.expected },
      { label: "Reported", value: finding.found, tone: "wrong" },
    ),
});

register({
  entries: () => [
    ...listedFaultGroups().map(faultIncident),
    ...externalFindings.map(externalIncident).slice(0, incidentsMax),
  ],
});
