// The Controls view: the block editor, faults, demos, links, traffic, and the controls of the features.

import { actionButton, commandAction, readOnlyReason, signingObstacle, transact } from "./actions.js";
import { drawBlockEditor } from "./block-editor.js";
import { colluderChoice, validatorNames } from "./colluders.js";
import { drawDemoList } from "./demos.js";
import { card, choice, el, field, heading, hint } from "./dom.js";
import { extensions, register } from "./extensions.js";
import { recoverAction } from "./fault-incidents.js";
import { grouped, isAddress, klay, number, parseKlay } from "./format.js";
import { drawInjection, injectAction } from "./injection.js";
import { knownName } from "./names.js";
import { network } from "./network.js";
import { connection } from "./rpc.js";

/** A command has to end within 20 seconds for its result to be shown. */
const loadDuration = "15s";

const form = { from: "0", to: "", amount: "1", rate: "100", kind: "transfer", colluders: new Set() };

/** @returns {import("./actions.js").Action} */
function paymentAction() {
  const from = network.accounts[Number(form.from)];
  const [to, value] = [form.to.trim() || (network.accounts.at(-1) ?? ""), parseKlay(form.amount)];
  return {
    id: "pay",
    label: "Send",
    command: `cast send ${to} --value ${form.amount}ether --unlocked --from ${from} --rpc-url ${connection.url}`,
    obstacle:
      signingObstacle() ||
      (!isAddress(to) && "The recipient must be 0x followed by 40 hex digits.") ||
      (value === null && "The amount must be a number, such as 0.25."),
    async run() {
      const receipt = await transact({ from, to, value: value ?? 0n });
      return `${klay(value ?? 0n)} was sent in block ${grouped(number(receipt.blockNumber))}.`;
    },
  };
}

const drawPayment = () =>
  card(
    "payment",
    "Send a payment",
    el(
      "div",
      { class: "fields" },
      choice(
        "payer",
        "From",
        network.accounts.map((address, index) => [String(index), knownName(address) ?? ""]),
        form.from,
        (value) => (form.from = value),
      ),
      field("payee", "To (default: the last account)", form.to, (value) => (form.to = value)),
      field("amount", "KLAY", form.amount, (value) => (form.amount = value)),
    ),
    actionButton(paymentAction()),
  );

const drawLoad = () =>
  card(
    "traffic",
    "Generate load",
    el(
      "div",
      { class: "fields" },
      choice(
        "rate",
        "Transactions per second",
        ["10", "100", "1000"].map((rate) => [rate, rate]),
        form.rate,
        (value) => (form.rate = value),
      ),
      choice(
        "kind",
        "Kind",
        [
          ["transfer", "KLAY transfers"],
          ["fee-delegated", "With a fee payer"],
          ["erc20", "Token transfers"],
        ],
        form.kind,
        (value) => (form.kind = value),
      ),
    ),
    actionButton(commandAction("Start", "load", "--tps", form.rate, "--kind", form.kind, "--duration", loadDuration)),
  );

/**
 * Divides the honest validators evenly. With colluders, it divides the other nodes too, because a node that keeps its
 * links would expose the fork at once.
 * @param {string[]} colluders @returns {import("./actions.js").Action}
 */
export function partitionAction(colluders = []) {
  const validators = validatorNames();
  const honest = validators.filter((name) => !colluders.includes(name));
  const others = colluders.length ? network.nodes.map(({ name }) => name).filter((name) => !validators.includes(name)) : [];
  const [half, otherHalf] = [Math.ceil(honest.length / 2), Math.floor(others.length / 2)];
  const first = [...honest.slice(0, half), ...others.slice(0, otherHalf)].join();
  const second = [...honest.slice(half), ...others.slice(otherHalf)].join();
  const options = colluders.length ? ["--colluders", colluders.join()] : [];
  const action = commandAction("Split the council", "partition", first, "/", second, ...options);
  const lack = colluders.length ? "Each side needs a node that is not a colluder." : "A partition needs two validators.";
  return { ...action, obstacle: !(first && second) && lack };
}

function drawLinks() {
  const { boxes, chosen } = colluderChoice("twins", form.colluders, true, "Colluders vote on both sides of the partition.");
  return card(
    "links",
    "Disrupt the links",
    el("div", { class: "fields" }, boxes),
    actionButton(partitionAction(chosen)),
    actionButton(commandAction("Delay all links", "delay", "all", "200ms")),
    actionButton(commandAction("Heal all links", "heal")),
    hint("To pause, kill, restart, isolate or readmit one node, click it in the overview."),
  );
}

function drawControls() {
  if (!network.canCommand) return heading("Controls", readOnlyReason);
  return [
    heading("Controls", "Each action shows the command that does the same in a terminal."),
    el(
      "div",
      { class: "columns" },
      drawBlockEditor(),
      drawInjection(),
      drawDemoList(),
      drawLinks(),
      drawPayment(),
      drawLoad(),
      extensions.map((extension) => extension.controls?.()),
    ),
  ];
}

register({
  views: [{ path: "controls", title: "Controls", draw: drawControls, isAvailable: () => !network.isExternal }],
  demo: {
    name: "faults",
    title: "Faults: a double vote, a partition, a stolen reward, and the recovery",
    steps: [
      {
        text: "One validator votes for two blocks. The signatures prove it, and the chain stays live.",
        href: "#/",
        action: () => injectAction("Vote twice", "double-commit"),
      },
      {
        text: "Neither half of a split council has a quorum, so the chain stalls instead of forking.",
        href: "#/",
        action: partitionAction,
      },
      {
        text: "When the links are back, the chain resumes.",
        href: "#/",
        action: () => commandAction("Heal all links", "heal"),
      },
      {
        text: "A quorum seals a block that steals a reward. Rangers prove it, and honest nodes halt.",
        href: "#/",
        action: () => injectAction("Steal a block reward", "wrong-reward"),
      },
      {
        text: "The operators roll the chain back to the last valid block.",
        href: "#/",
        action: () => recoverAction(true),
      },
    ],
  },
});
