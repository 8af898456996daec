// The health of the network, by the rules of `firetower status`. Like that command (NetworkChecks.swift), it derives
// the checks "chain", "nodes" and "rangers" from all nodes together, and takes the others from the nodes' reports.

import { blocks } from "./blocks.js";
import { externalFindings } from "./faults.js";
import { duration, now, number, plural } from "./format.js";
import { haltReport, lagBlocksMax, network, respondingNodes } from "./network.js";
import { connection } from "./rpc.js";

/** @typedef {import("./network.js").NetworkNode} NetworkNode */
/** @typedef {{code: string, severity: string, subject: string, message: string, advice?: string | null}} Finding */
/**
 * @typedef {object} Health
 * @property {"healthy" | "unknown" | "degraded" | "failing" | "auditing"} status
 * @property {Finding[]} findings The most severe first.
 * @property {string} inconclusive Why not everything could be checked; empty if it could.
 * @property {NetworkNode[][]} groups Validators that can vote, by who reaches whom. The largest group is first.
 */

const comparedChecks = ["chain", "nodes", "rangers"];
const severities = ["critical", "warning", "notice"];
/** No chain counts as stalled, and no ranger as lagging, before this many seconds. */
const graceSeconds = 10;

/**
 * Whether either node lists the other as a peer.
 * @param {NetworkNode} one @param {NetworkNode} other
 */
export function areLinked(one, other) {
  const [forward, backward] = [
    [one, other],
    [other, one],
  ].map(([from, to]) => (from.isReached ? from.status?.peers.includes(to.address) : undefined));
  return Boolean(forward || backward || (forward === undefined && backward === undefined));
}

/**
 * "stopped", "paused" or "not responding"; null for a node that runs.
 * @param {NetworkNode} node
 */
export function outage(node) {
  if (node.process === "stopped" || node.process === "paused") return node.process;
  // If other nodes are connected to it, only this browser cannot reach it.
  const hasPeer = () => respondingNodes().some((other) => other.status?.peers.includes(node.address));
  return node.isReached === false && !hasPeer() ? "not responding" : null;
}

/** @param {NetworkNode} node */
const canTakePart = (node) =>
  !outage(node) && !(node.isReached && (node.status?.halted || node.status?.stopped || node.status?.silentThrough));

/** @param {NetworkNode[]} start @param {NetworkNode[]} nodes */
function reachedFrom(start, nodes) {
  const reached = new Set(start);
  for (const one of reached) for (const other of nodes) if (areLinked(one, other)) reached.add(other);
  return nodes.filter((node) => reached.has(node));
}

/** @param {NetworkNode[]} nodes */
function connectedGroups(nodes) {
  /** @type {NetworkNode[][]} */
  const groups = [];
  for (const node of nodes) if (!groups.some((group) => group.includes(node))) groups.push(reachedFrom([node], nodes));
  return groups.sort((one, other) => other.length - one.length);
}

/** @param {NetworkNode[][]} groups @param {boolean} hasQuorum */
function cutOffNodes(groups, hasQuorum) {
  // Without a quorum, no validator is more cut off than the others.
  const [sources, validators] = hasQuorum ? [groups[0], groups.slice(1).flat()] : [groups.flat(), []];
  if (!sources.length) return [];
  const reached = reachedFrom(
    sources,
    network.nodes.filter((node) => !outage(node)),
  );
  const rangers = network.nodes.filter((node) => node.role === "ranger" && canTakePart(node));
  return [...validators, ...rangers.filter((node) => !reached.includes(node))];
}

/** @param {NetworkNode} node @param {boolean} isCutOff @returns {Finding[]} */
function nodeFindings(node, isCutOff) {
  const role = node.role === "ranger" ? "ranger" : "validator";
  const logs = `See \`firetower logs ${node.name}\`.`;
  /** @param {string} code @param {string} message @param {string} [advice] */
  const warning = (code, message, advice) => [{ code, severity: "warning", subject: node.name, message, advice }];
  const banning = respondingNodes().find((other) => role === "ranger" && other.status?.banned.includes(node.address));
  const ban = banning ? warning("ranger.banned", `${banning.name} has banned the ranger for a protocol violation`) : [];
  const status = node.isReached ? node.status : null;
  if (outage(node)) return [...warning(`${role}.down`, `the ${role} is ${outage(node)}`), ...ban];
  if (status?.halted) return [...warning("node.halted", `halted: ${status.halted}`, logs), ...ban];
  if (status?.stopped) return ban;
  if (status?.silentThrough) {
    const advice = "It votes again after every other validator has reported the votes that it has seen.";
    return warning("validator.notVoting", "the validator has lost its vote log", advice);
  }
  if (isCutOff) {
    return [...warning(`${role}.cutOff`, "the node cannot reach the validators that produce blocks"), ...ban];
  }
  const behind = network.latest.height - node.height;
  const isLagging = role === "ranger" && status && behind > lagBlocksMax && isLongBehind(node);
  return [
    ...ban,
    ...(isLagging ? warning("ranger.lagging", `the ranger is ${plural(behind, "block")} behind`, logs) : []),
  ];
}

/** @param {NetworkNode} ranger */
function isLongBehind(ranger) {
  // The timestamp of the ranger's block is read only after it has fallen behind.
  const isCurrent = ranger.headTimeHeight === ranger.height;
  const since = Math.max(ranger.headTime - network.clockAhead, network.rolledBackAt);
  return isCurrent && network.latest.seenAt - since > graceSeconds;
}

/** @param {boolean} hasQuorum @returns {Finding[]} */
function chainFindings(hasQuorum) {
  /** @param {string} code @param {string} message @param {string} [advice] */
  const critical = (code, message, advice) => [
    { code, severity: "critical", subject: `chain ${network.chainId}`, message, advice },
  ];
  const halt = haltReport();
  const fault = halt ? critical("chain.fault", `stopped at ${number(halt.lastGoodHeight)}: ${halt.reason}`) : [];
  if (!hasQuorum) return [...fault, ...critical("chain.stalled", "no blocks are produced")];
  const stall = respondingNodes()
    .filter((node) => node.height >= network.latest.height)
    .flatMap(reportedFindings)
    .find(({ code }) => code === "chain.stalled");
  const isLate = stall && now() - network.latest.seenAt > graceSeconds;
  return [...fault, ...(isLate ? critical("chain.stalled", stall.message) : [])];
}

/** @param {NetworkNode} node @returns {(Finding & {check: string})[]} */
const reportedFindings = (node) => node.health?.findings ?? [];

/** Whether the next block is late, judging by the recent ones. The dashboard does not know the block time. */
function isOverdue() {
  const intervals = blocks.slice(1).map((block, index) => block.timestamp - blocks[index].timestamp);
  const isTimed = respondingNodes().every((node) => node.status?.clock.blocks === "configured");
  return (
    isTimed &&
    intervals.length > 0 &&
    now() - network.latest.seenAt > Math.max(graceSeconds, 3 * Math.min(...intervals.slice(-8)))
  );
}

function inconclusiveReason() {
  const hidden = network.nodes.find((node) => node.url && !node.isReached && !outage(node));
  if (hidden) return `this browser cannot reach ${hidden.name} at ${hidden.url}`;
  for (const node of respondingNodes()) {
    if (!node.health) return `${node.name} has not reported its health yet`;
    /** @type {{name: string, inconclusive: string | null}[]} */
    const checks = node.health.checks;
    const open = checks.find(({ name, inconclusive }) => inconclusive && !comparedChecks.includes(name));
    if (open) return `${node.name} could not check ${open.name}: ${open.inconclusive}`;
  }
  return isOverdue() ? `no block has arrived for ${duration(now() - network.latest.seenAt)}` : "";
}

/** @returns {Health} */
export function assessHealth() {
  const nothing = { findings: [], inconclusive: "", groups: [] };
  if (!network.isLoaded) return { ...nothing, status: "unknown", inconclusive: "no node has responded yet" };
  if (!respondingNodes().length && !connection.isOpen) {
    const finding = { code: "chain.down", severity: "critical", subject: `chain ${network.chainId}` };
    return { ...nothing, status: "failing", findings: [{ ...finding, message: "no node is responding" }] };
  }
  if (network.isExternal) {
    const inconclusive = network.waitingFor && `this node is waiting for ${network.waitingFor}`;
    const status = externalFindings.length ? "failing" : inconclusive ? "unknown" : "auditing";
    return { ...nothing, status, inconclusive };
  }
  const groups = connectedGroups(
    network.nodes.filter((node) => network.committee.includes(node.address) && canTakePart(node)),
  );
  // A node without a launcher knows only its own links, so it cannot tell whether the others have a quorum.
  const isAlone = network.nodes.some((node) => !node.url);
  const hasQuorum = isAlone || (groups[0]?.length ?? 0) >= network.quorum;
  const cutOff = isAlone ? [] : cutOffNodes(groups, hasQuorum);
  const reported = respondingNodes()
    .flatMap(reportedFindings)
    .filter(({ check }) => !comparedChecks.includes(check));
  const findings = [
    ...chainFindings(hasQuorum),
    ...network.nodes.flatMap((node) => nodeFindings(node, cutOff.includes(node))),
    ...new Map(reported.map((finding) => [`${finding.code} ${finding.subject} ${finding.severity}`, finding])).values(),
  ].sort((one, other) => severities.indexOf(one.severity) - severities.indexOf(other.severity));
  const [worst, inconclusive] = [findings[0]?.severity, inconclusiveReason()];
  const status =
    worst === "critical" ? "failing" : worst === "warning" ? "degraded" : inconclusive ? "unknown" : "healthy";
  return { status, findings, inconclusive, groups };
}
