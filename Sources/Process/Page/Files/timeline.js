// One timeline of the incidents and events of all features and chains, and the cards that show them.

import { actionButton, forThisChain } from "./actions.js";
import { chip, code, el, hint, link } from "./dom.js";
import { extensions } from "./extensions.js";
import { ago, now } from "./format.js";
import { currentHealth } from "./health.js";

/** @typedef {import("./extensions.js").Entry} Entry */

const entriesMax = 100;
const partiesShownMax = 8;
/** How long an incident that has ended stays the main event of the overview. */
const headlineSeconds = 600;
/** The kinds of incident that halt honest nodes while they are active. */
export const faultKinds = ["invalid-block", "fork"];

/**
 * Active incidents come first. A proven fault explains the other problems, and an incident that names its parties says
 * more than a bare health finding.
 * @param {Entry} entry
 */
function rank({ state, severity, kind, parties }) {
  if (state !== "active") return 5;
  if (severity === "critical") return faultKinds.includes(kind) ? 0 : 1;
  return !parties ? 4 : severity === "warning" ? 2 : 3;
}

/** @returns {import("./extensions.js").Situation} */
export function assess() {
  const health = currentHealth();
  const all = extensions
    .flatMap((extension) => extension.entries?.(health) ?? [])
    .reverse()
    .sort((one, other) => rank(one) - rank(other) || other.time - one.time);
  // The finding only stands in for a fault whose proof has not been read yet.
  const hasProof = all.some(({ state, kind }) => state === "active" && faultKinds.includes(kind));
  const distinct = all.filter(({ kind }) => !(hasProof && kind === "chain.fault"));
  // Events do not push incidents out of the list.
  return { health, entries: distinct.filter(({ state }, position) => state || position < entriesMax) };
}

/**
 * The most severe active incident, or else the latest one if it is recent.
 * @param {Entry[]} entries
 */
export const mainIncident = (entries) =>
  entries.find(
    ({ state, time, isMinor }) => state === "active" || (state && !isMinor && now() - time < headlineSeconds),
  );

/**
 * The class that sets its colors. Only an active incident can be red.
 * @param {Entry} entry
 */
const toneOf = ({ state, severity }) => (state === "active" ? severity : state) ?? "event";

/** @type {Record<string, string>} */
const symbols = { critical: "✕", warning: "!", notice: "▸", resolved: "✓", harmless: "i", event: "" };

/** @param {Entry} entry */
const symbol = (entry) => el("span", { class: "symbol", "aria-hidden": "true" }, symbols[toneOf(entry)]);

/** @param {Entry} entry */
const dataOf = (entry) => ({
  "data-kind": entry.kind,
  "data-state": entry.state,
  "data-subjects": entry.parties?.[0].names.join(" "),
});

/**
 * Shows the parts of a text that are in backticks as code.
 * @param {string} text
 */
export const withCommands = (text) =>
  text.split("`").map((part, index) => (index % 2 ? code(forThisChain(part)) : part));

/** @param {Entry} entry */
const parties = (entry) =>
  (entry.parties ?? [])
    .filter(({ names }) => names.length)
    .map(({ label, names }, index) =>
      el(
        "span",
        { class: "party" },
        el("span", { class: "label" }, label),
        names.slice(0, partiesShownMax).map((name) => chip(index || entry.isBlameless ? "" : "cause", name)),
        names.length > partiesShownMax && `and ${names.length - partiesShownMax} more`,
      ),
    );

/**
 * An incident in full: what happened, who did it, and what to do.
 * @param {Entry} entry
 */
export function incidentCard(entry, isLinked = true) {
  return el(
    "section",
    { id: "headline", class: `headline ${toneOf(entry)}`, ...dataOf(entry) },
    symbol(entry),
    el(
      "div",
      { class: "story" },
      el(
        "p",
        { class: "eyebrow" },
        el("strong", {}, `${entry.state} incident`),
        entry.chain && ` · ${entry.chain}`,
        ` · ${entry.state === "active" ? "began " : ""}${ago(entry.time)}`,
      ),
      el("h1", {}, entry.title),
      el("p", {}, withCommands(entry.detail ?? ""), " ", isLinked && entry.href && link(entry.href, "Details →")),
      el("p", { class: "parties" }, parties(entry)),
    ),
    el("div", { class: "figure" }, entry.figure?.()),
    el(
      "div",
      { class: "remedy" },
      el("p", {}, el("span", { class: "label" }, "What to do"), withCommands(entry.advice ?? "Nothing.")),
      entry.actions?.map((action, index) => actionButton(action, index === 0)),
    ),
    entry.appendix?.(),
  );
}

/**
 * @param {Entry[]} entries @param {string} empty
 * @param {Entry} [headline] Its buttons are shown elsewhere.
 */
export function drawTimeline(entries, empty, headline) {
  if (!entries.length) return hint(empty);
  return el(
    "ol",
    { class: "timeline", tabindex: 0, "aria-label": "Timeline" },
    entries.map((entry) =>
      el(
        "li",
        { class: toneOf(entry), ...dataOf(entry) },
        symbol(entry),
        el(
          "div",
          {},
          entry.href ? link(entry.href, entry.title) : entry.title,
          el(
            "small",
            {},
            entry.state && el("strong", {}, entry.state),
            entry.chain && `${entry.chain} · `,
            ago(entry.time),
          ),
          entry !== headline && entry.actions?.map((action) => actionButton(action)),
        ),
      ),
    ),
  );
}
