// The health reports of the nodes (council_health), for the badge in the header.

import { ask, network } from "./nodes.js";

const askEvery = 3000;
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
  setTimeout(askAll, nodes.length ? askEvery : askEvery / 10);
}

export const start = askAll;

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
