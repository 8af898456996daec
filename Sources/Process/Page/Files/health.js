// The health of the network, as council_health reports it. The dashboard runs no checks of its own.

import { afterEachPoll, on } from "./events.js";
import { externalFindings } from "./faults.js";
import { messageOf, now } from "./format.js";
import { network, noteChain, respondingNodes } from "./network.js";
import { call, callAt, connection, surveyTimeout } from "./rpc.js";

/**
 * `remedy` has the arguments of a command, and `state` is set for a node that is down.
 * @typedef {{code: string, severity: string, subject: string, message: string, advice?: string | null, remedy?: string,
 *   state?: string}} Finding
 */
/**
 * @typedef {object} Health
 * @property {"healthy" | "unknown" | "degraded" | "failing" | "auditing"} status
 * @property {Finding[]} findings The most severe first.
 * @property {string} inconclusive Why not everything could be checked; empty if it could.
 * @property {string[][]} groups Validators that can vote, by who reaches whom. The largest group is first.
 */

/** A report makes every node run its checks, so a healthy network in which nothing changes is asked only this often. */
const healthySeconds = 3;

/**
 * By code, a caption for each finding about conduct that is observed but cannot be proven.
 * @type {Record<string, string>}
 */
export const observations = {
  "validator.silent": "silent",
  "validator.censoring": "censoring",
  "validator.failingTurns": "failing turns",
  "validator.refusing": "refusing transactions",
  "validator.overriding": "inventing overrides",
};

/** @param {string} inconclusive @returns {Health} */
const unknown = (inconclusive) => ({ status: "unknown", findings: [], inconclusive, groups: [] });

const unreported = unknown("the node has not reported the health yet");
let reported = unreported;
let asked = { time: 0, nodes: "" };

/** A text that changes if a node or a link does. */
const nodeFingerprint = () =>
  JSON.stringify(
    network.nodes.map(({ process, isReached, status }) => {
      const { peers, banned, stopped, halted, eraId, ignoredFault } = status ?? {};
      return [process, isReached, peers?.length, banned, stopped, halted, eraId, ignoredFault];
    }),
  );

/** @returns {Promise<Health>} */
async function readReport() {
  const { status, findings, checks, chain, validatorGroups = [] } = await (connection.isRelaying
    ? callAt(connection.url, ["council_health"], surveyTimeout)
    : call("council_health"));
  noteChain(chain);
  const open = checks.find((/** @type {any} */ check) => check.inconclusive);
  const inconclusive = open ? `could not check ${open.name}: ${open.inconclusive}` : "";
  return { status, findings, inconclusive, groups: validatorGroups };
}

on("connected", () => (reported = unreported));
afterEachPoll(() => {
  const nodes = nodeFingerprint();
  const isFresh = reported.status === "healthy" && nodes === asked.nodes && now() - asked.time < healthySeconds;
  if (isFresh || (network.isExternal && !network.isProxy)) return;
  asked = { time: now(), nodes };
  return readReport()
    .catch((error) => unknown(`the health report is missing: ${messageOf(error)}`))
    .then((health) => (reported = health));
});

/** @returns {Health} */
export function currentHealth() {
  if (!network.isLoaded) return unknown("no node has responded yet");
  if (!connection.isOpen) {
    if (connection.isRelaying) return unknown("the node through which the dashboard sees the others is not responding");
    if (respondingNodes().length) return unknown("the dashboard is connecting to another node");
    const finding = { code: "chain.down", severity: "critical", subject: `chain ${network.chainId}` };
    const message = network.isExternal ? `${connection.url} is not responding` : "no node is responding";
    return { ...unknown(""), status: "failing", findings: [{ ...finding, message }] };
  }
  if (!network.isExternal || network.isProxy) return reported;
  const waiting = unknown(network.waitingFor && `this node is waiting for ${network.waitingFor}`);
  return { ...waiting, status: externalFindings.length ? "failing" : network.waitingFor ? "unknown" : "auditing" };
}

/**
 * "stopped", "paused" or "not responding"; null for a node that runs.
 * @param {import("./network.js").NetworkNode} node
 */
export function outage({ name, process, isReached }) {
  const findings = reported.findings.filter(({ subject }) => subject === name);
  if (findings.some(({ code }) => code === "node.elsewhere")) return null;
  // The report can be from just before the node was stopped or paused.
  if (process === "stopped" || process === "paused") return process;
  const state = findings.find((finding) => finding.state)?.state;
  if (state) return state;
  return isReached === false && !connection.isOpen ? "not responding" : null;
}
