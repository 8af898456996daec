// The details of one node, and what can be done to it.

import { actionButton, commandAction, commandObstacle, readOnlyReason, runCommand } from "./actions.js";
import { twinOf } from "./colluders.js";
import { el, facts, hint, link } from "./dom.js";
import { grouped, list, sentence } from "./format.js";
import { accountLink, nodeName } from "./names.js";
import { network, nodeNamed } from "./network.js";
import { isRanger, nodeState } from "./topology.js";

/** @param {string} name @returns {import("./actions.js").Action} */
const restartAction = (name) => ({
  id: `restart ${name}`,
  label: "Restart",
  obstacle: commandObstacle("stop"),
  command: `firetower restart ${name}`,
  run: () => runCommand(["stop", name]).then(() => runCommand(["start", name])),
});

/** @param {import("./network.js").NetworkNode} node */
function actionsFor({ name, process, address, role }) {
  if (process === "stopped") return [commandAction("Start", "start", name)];
  if (process === "paused") return [commandAction("Resume", "resume", name), commandAction("Kill", "kill", name)];
  const others = network.nodes.map((node) => node.name).filter((other) => other !== name);
  const isCut = network.links.some(({ between }) => between.includes(name));
  const admission = role === "ranger" ? "Add to the council" : "Readmit to the council";
  return [
    ...(network.council.has(address) ? [] : [commandAction(admission, "add", "validator", name)]),
    commandAction("Pause", "pause", name),
    commandAction("Kill", "kill", name),
    restartAction(name),
    isCut ? commandAction("Heal all links", "heal") : commandAction("Isolate", "partition", name, "/", others.join()),
  ];
}

/** @param {string} name @param {import("./extensions.js").Situation} situation */
export function drawNodePanel(name, situation) {
  const node = nodeNamed(name);
  const close = el("a", { class: "close", href: "#/" }, "Close");
  /** @param {import("./dom.js").Child[]} children */
  const panel = (...children) =>
    el("section", { id: "node-panel", class: "card", tabindex: -1, "data-key": name }, children);
  if (!node) return panel(el("h2", {}, "Node not found", close), hint(`This network has no node “${name}”.`));
  const { state, caption } = nodeState(node, situation);
  const account = network.council.get(node.address) ?? node.account;
  return panel(
    el("h2", {}, name, el("small", {}, isRanger(node) ? "ranger" : "validator"), close),
    facts([
      ["State", state === "running" ? "running" : caption],
      ["Latest block", node.status && grouped(node.height)],
      ["Peers", node.isReached && node.status && (list(node.status.peers.map(nodeName)) || "none")],
      ["Twin", twinOf(name) && `${twinOf(name)} has the same key, and runs on the second side of the partition`],
      ["Account", account && accountLink(account)],
      ["JSON-RPC", node.url && link(node.url, node.url)],
    ]),
    situation.health.findings.filter(({ subject }) => subject === name).map(({ message }) => hint(sentence(message))),
    network.canCommand ? actionsFor(node).map((action) => actionButton(action)) : hint(readOnlyReason),
  );
}
