// The health reports of the nodes (council_health), which decide whether the chain has halted or is at fault.

import { ask, network, redraw } from "./nodes.js";

const askEvery = 3000;
const askEveryInTrouble = 1000;
/** @type {{node: string, status: string, summary: string, findings: any[]}[]} */
let reports = [];

async function askAll() {
  /** @type {{name: string, url: string | null, isReached: boolean | null}[]} */
  const known = network.nodes;
  const nodes = document.hidden || network.isForeign ? [] : known.filter((node) => node.isReached && node.url);
  const answers = await Promise.allSettled(nodes.map((node) => ask(node, ["council_health"])));
  // The other nodes report one that does not respond.
  reports = answers.flatMap((answer, index) =>
    (answer.status === "fulfilled" && answer.value[0] ? [{ ...answer.value[0], node: nodes[index].name }] : []));
  setTimeout(askAll, !nodes.length ? askEvery / 10 : problem() ? askEveryInTrouble : askEvery);
  if (nodes.length) redraw();
}

export const start = askAll;

/**
 * How many nodes report one of these findings.
 * @param {string[]} codes
 */
const reporting = (...codes) => reports.filter(({ findings }) => findings.some(({ code }) => codes.includes(code))).length;

/** Whether honest nodes have stopped at a sealed invalid block or a fork. */
export const isAtFault = () => reporting("chain.fault") > 0;

/** Whether no node sees a live chain. A single node that reports a stall may only be cut off. */
export const isHalted = () => reporting("chain.stalled", "chain.fault", "node.halted") > 0
  && reporting("chain.stalled", "chain.fault", "node.halted", "node.syncing") === reports.length;

/** The most severe problem as {text, details, isCritical}, or null if every report is healthy. */
export function problem() {
  const findings = reports.flatMap(({ node, findings }) => findings.map((finding) => ({ ...finding, node })));
  const worst = findings.find(({ severity }) => severity === "critical") ?? findings.find(({ severity }) => severity === "warning");
  if (!worst) {
    const open = reports.find(({ status }) => status === "unknown");
    return open ? { text: "health unknown", details: `${open.node}: ${open.summary}`, isCritical: false } : null;
  }
  // A node that is cut off sees a stall that the others do not.
  const isLocal = worst.code === "chain.stalled";
  return {
    text: `${worst.code} (${isLocal ? `seen by ${worst.node}` : worst.subject})`,
    details: `${worst.subject}: ${worst.message}. ${worst.advice ?? ""}`, isCritical: worst.severity === "critical" && !isLocal,
  };
}
