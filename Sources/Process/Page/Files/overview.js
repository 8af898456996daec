// The overview: the main event, the picture of the network, the timeline and the metrics.

import { actionButton } from "./actions.js";
import { drawMetrics } from "./charts.js";
import { card, el, link } from "./dom.js";
import { extensions, register } from "./extensions.js";
import { grouped, plural, sentence } from "./format.js";
import { injectAction } from "./injection.js";
import { network } from "./network.js";
import { drawNodePanel } from "./node-panel.js";
import { drawTimeline, incidentCard, mainIncident } from "./timeline.js";
import { drawTopology, isRanger } from "./topology.js";

/** @typedef {import("./extensions.js").Situation} Situation */

/** @param {import("./health.js").Health} health */
function calmWords({ status, inconclusive }) {
  const height = grouped(network.latest.height);
  if (status === "auditing") {
    return [`No discrepancies up to block ${height}`, "This node re-executes the blocks of a chain that others run."];
  }
  if (status !== "healthy") return ["The health of the network is unknown", sentence(inconclusive)];
  const title = "The chain is live, and all health checks pass";
  if (network.isProxy) return [title, `This endpoint serves what is final, up to block ${height}.`];
  const rangers = network.nodes.filter(isRanger).length;
  return [
    title,
    `${plural(network.council.size, "validator seals", "validators seal")} the blocks, and ` +
      `${rangers ? plural(rangers, "ranger verifies", "rangers verify") : "no ranger verifies"} them.`,
  ];
}

/** @param {import("./health.js").Health} health */
function calmCard(health) {
  const [title, detail] = calmWords(health);
  const isUnknown = health.status === "unknown";
  return el(
    "section",
    { id: "headline", class: `headline ${isUnknown ? "harmless" : "resolved"}`, "data-kind": "none" },
    el("span", { class: "symbol", "aria-hidden": "true" }, isUnknown ? "?" : "✓"),
    el(
      "div",
      { class: "story" },
      el("p", { class: "eyebrow" }, el("strong", {}, "No active incident")),
      el("h1", {}, title),
      el("p", {}, detail),
    ),
    network.canCommand &&
      el(
        "div",
        { class: "remedy" },
        el(
          "p",
          {},
          el("span", { class: "label" }, "Try it"),
          link("#/controls", "Edit a block"),
          ", ",
          link("#/controls", "choose a fault or a demo"),
          ", or:",
        ),
        actionButton(injectAction("Steal a block reward", "wrong-reward")),
      ),
  );
}

/** @param {Situation} situation @param {string} [selected] The name of a node. */
function drawOverview(situation, selected) {
  const incident = mainIncident(situation.entries);
  const hasCulprit = incident && !incident.chain && !incident.isBlameless;
  const involved = (hasCulprit && incident.parties?.[0].names) || [];
  const title = ["Network", el("small", {}, `chain ${network.chainId} · click a node for details and actions`)];
  const picture = network.isExternal
    ? extensions.map((extension) => extension.picture?.()).find(Boolean)
    : card("network", title, drawTopology(situation, { selected, involved }));
  return [
    incident ? incidentCard(incident) : calmCard(situation.health),
    el(
      "div",
      { class: picture ? "stage" : "" },
      picture,
      selected
        ? drawNodePanel(selected, situation)
        : card("timeline", "Timeline", drawTimeline(situation.entries, "Nothing has happened yet.", incident)),
    ),
    drawMetrics(),
  ];
}

register({
  views: [
    { path: "", title: "Overview", draw: (_, situation) => drawOverview(situation) },
    { path: "node", parent: "", draw: ([name], situation) => drawOverview(situation, name) },
  ],
});
