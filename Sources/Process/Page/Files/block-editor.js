// The block editor: changes one header field of an upcoming block, and shows beforehand which rule that breaks.

import { actionButton } from "./actions.js";
import { load } from "./cache.js";
import { card, choice, code, el, hint } from "./dom.js";
import { now, sentence } from "./format.js";
import { culpritChoice, injectAction, levelChoice, levelConsequence } from "./injection.js";
import { network, respondingNodes } from "./network.js";
import { callAt } from "./rpc.js";

/** @typedef {{verdict: "valid" | "provable" | "unprovable", rule: string | null, reason: string | null}} Preview */

/** The verdict depends on the head and the pending transactions, but each dry run costs a validator a whole block. */
const refreshSeconds = 5;

const headerFields = [
  "gasUsed",
  "gasLimit",
  "baseFeePerGas",
  "timestamp",
  "miner",
  "stateRoot",
  "receiptsRoot",
  "mixHash",
  "difficulty",
];
const changes = [
  ["+1", "Add 1"],
  ["-1", "Subtract 1"],
  ["0", "Set to 0"],
  ["previous", "Copy from the parent"],
  ["hash", "Replace by its hash"],
];

const form = { field: "gasUsed", change: "+1", level: "P", node: "" };

/**
 * Asks a validator, as `inject --dry-run` does.
 * @param {typeof form} edit @returns {Promise<Preview>}
 */
async function dryRun({ field, change, level }) {
  const validator = respondingNodes().find(({ address }) => network.council.has(address));
  if (!validator) throw new Error("no validator is responding");
  return callAt(validator.url, ["testnet_dryRun", { level, header: { [field]: change } }]);
}

/** @param {{value?: Preview, error?: string}} entry */
function describe({ value, error }) {
  if (error) return { tone: "unknown", title: "The dry run failed", details: [sentence(error)] };
  if (!value) return { tone: "unknown", title: "Checking the edit…", details: [] };
  const { verdict, rule, reason } = value;
  if (verdict === "valid") {
    const detail = "As the chain is now, this edit breaks no rule. Nodes would accept the block and report no fault.";
    return { tone: "healthy", title: "The block stays valid", details: [detail] };
  }
  return {
    tone: "warning",
    title: rule ? ["The block breaks the rule ", code(rule)] : "The block is rejected",
    details: [
      sentence((reason ?? "").replace(`${rule}: `, "")),
      verdict === "provable" ? levelConsequence(form.level) : "Honest nodes reject it, but cannot prove the fault.",
    ],
  };
}

/** @param {string} edit */
function drawPreview(edit) {
  const entry = load(`dry run ${edit} ${form.level}`, () => dryRun(form), now(), refreshSeconds);
  const { tone, title, details } = describe(entry);
  const { verdict, rule } = entry.error ? { verdict: "failed", rule: null } : { ...entry.value };
  return el(
    "div",
    { id: "preview", class: tone, "data-edit": edit, "data-verdict": verdict, "data-rule": rule },
    el("strong", { role: "status" }, title),
    details.map((detail) => el("p", {}, detail)),
  );
}

export function drawBlockEditor() {
  const edit = `header.${form.field}=${form.change}`;
  const culprit = culpritChoice("edit-culprit", form);
  return card(
    "editor",
    "Edit a block",
    hint("The proposer of an upcoming block changes one field of its header before signing it."),
    el(
      "div",
      { class: "fields" },
      choice(
        "field",
        "Field",
        headerFields.map((name) => [name, name]),
        form.field,
        (value) => (form.field = value),
      ),
      choice("change", "Change", changes, form.change, (value) => (form.change = value)),
      levelChoice("edit-level", ["P", "S"], form.level, (value) => (form.level = value)),
      culprit.menu,
    ),
    drawPreview(edit),
    actionButton(injectAction("Inject", "custom", "--level", form.level, ...culprit.options, "--set", edit), true),
  );
}
