// Try it: break the network on purpose, and see who notices. The nodes allow it only to pages of their own machine, and
// only where the network's manifest does.

import { ask, call, lookNow, named, network, order } from "./nodes.js";
import { el } from "./text.js";

/** What a fault is called here, what to watch for, and what it needs; the node's own words serve for others. */
const experiments = {
  "wrong-reward": ["Steal a block reward", "An invalid block is sealed. Rangers detect it within one block, and honest nodes reject it."],
  "hidden-mint": ["Mint KLAY secretly", "An invalid block is sealed, and every ranger detects the extra KLAY."],
  overspend: ["Overspend a balance", "The evidence identifies the transaction that exceeds its sender's balance."],
  "nonce-replay": ["Replay a transaction", "The evidence identifies the replayed transaction.",
    "This fault needs an earlier transaction: “firetower load --tps 10 --duration 2s --senders 1” sends some."],
  "bad-transaction-signature": ["Tamper with a signature", "The evidence identifies the transaction with the invalid signature."],
  "wrong-storage-write": ["Corrupt contract storage", "The evidence identifies the contract, the slot and both values."],
  "wrong-fee-payer": ["Charge the wrong fee payer", "The evidence identifies the account that should have paid the fee."],
  "forged-fee-payer": ["Forge a fee payer's signature", "The evidence identifies the fee payer and the actual signer."],
  "replaced-key": ["Sign with a replaced key", "The evidence shows the account's new key and that the old key signed."],
  "wrong-state-root": ["Seal a wrong state root", "Nodes that re-execute the block compute a different state root and report it."],
  "wrong-transactions-root": ["Propose a wrong transactions root", "The other validators reject the block, and the next proposer creates a valid one."],
  "wrong-proposer": ["Propose out of turn", "The other validators ignore the block and record who sent it."],
  "too-few-seals": ["Send a block with too few seals", "Rangers count the seals and disconnect the sender. No fault proof is created."],
  fork: ["Fork the chain", "Two validators sign conflicting blocks. Every honest node halts immediately and identifies them."],
  "cross-round-fork": ["Fork the chain across rounds", "The faulty validators sign one block, deny it, and sign another. All honest nodes halt."],
  "equivocating-proposer": ["Propose two blocks at once", "The two signatures convict the proposer. The chain stays live."],
  "double-commit": ["Vote twice", "The two signatures convict the validator. The chain stays live."],
  amnesia: ["Deny an earlier vote (amnesia)", "The denial and the vote together convict the validator. The chain stays live."],
  "silent-validator": ["Withhold votes", "The ring shows one missing vote. Silence cannot be proven, so no fault proof is created."],
  "silent-proposer": ["Skip a proposal", "One round fails, and the next proposer creates the block."],
  "unjustified-proposal": ["Propose without justification", "The other validators ignore the block, and the proposer is convicted."],
  "lying-ranger": ["Report a false fault (ranger)", "The ranger's proof fails verification, and its peers disconnect it."],
};

const parts = {};

/**
 * Orders something, and says in place what came of it.
 *
 * `words` are those of a command, or a function that does something else. `needs` is told where it did not work.
 */
export async function act(button, words, watch = "", needs = "") {
  button.disabled = true;
  const mine = (parts.turn = {});
  parts.outcome.className = "";
  parts.outcome.textContent = "Running…";
  try {
    const { exitCode, text } = await (typeof words === "function" ? words() : order(words));
    // Before the outcome a command tells how it gets on, after it which other commands there are.
    const said = text.trim().split("\n").filter((line) => !line.startsWith("`")).at(-1);
    parts.outcome.className = exitCode === null || Number(exitCode) === 0 ? "done" : "failed";
    parts.outcome.textContent = exitCode === null ? "The command is taking longer than expected and is still running." : parts.outcome.className === "done" ? `${said}. ${watch}` : `${text.trim()}\n${needs}`;
  } catch (error) {
    parts.outcome.className = "failed";
    parts.outcome.textContent = error.message;
  }
  button.disabled = false;
  lookNow();
  if (words[0] !== "inject" || parts.outcome.className !== "done") return;
  const reason = await missed();
  if (!reason || parts.turn !== mine) return;
  parts.outcome.className = "failed";
  parts.outcome.textContent = `The fault was not applied: ${named(reason)}.\n${needs}`;
}

const ordersAwaited = 30; // seconds

/** Why the fault that was ordered last came to nothing; null where it happened, or nobody can say. */
async function missed() {
  for (let second = 0; second < ordersAwaited; second += 1) {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    const asked = network.nodes.filter(({ isReached }) => isReached).map((node) => ask(node, ["testnet_injections"]).catch(() => [null]));
    const latest = (await Promise.all(asked)).map(([orders]) => orders?.at(-1)).filter(Boolean);
    if (latest.some(({ status }) => status === "applied")) return null;
    if (latest.some(({ status }) => status === "waiting")) continue;
    const reasons = latest.filter(({ status }) => status === "missed").map(({ reason }) => reason);
    // Whoever was to begin knows why; the others only saw that nothing came.
    return reasons.find((reason) => !reason.includes("without this node's participation")) ?? reasons[0] ?? null;
  }
  return null;
}

export async function drawLab(place) {
  const key = `${network.canCommand} ${network.nodes.map((node) => node.name).join()}`;
  if (parts.halve) parts.halve.hidden = network.seats.size < 2;
  if (!network.nodes.length || parts.key === key) return;
  parts.key = key;
  const faults = network.canCommand ? await call("testnet_listFaults").catch(() => []) : [];
  parts.outcome = el("output", { "aria-live": "polite" });
  if (!faults.length) {
    return place.replaceChildren(el("p", {}, "This network cannot be controlled from the dashboard: fault injection is disabled, or the network was not started by the launcher on this machine. ",
      el("code", {}, "firetower up"), " starts a network that can."), parts.outcome);
  }
  place.replaceChildren(faultForm(faults), nodeForm(), parts.outcome);
}

const choice = (label, options, properties = {}) => {
  const select = el("select", properties, options.map(([value, text]) => el("option", { value }, text)));
  return [select, el("label", {}, el("span", {}, label), select)];
};

function faultForm(faults) {
  const known = faults.map((fault) => ({ ...fault, title: experiments[fault.fault]?.[0] ?? fault.fault, watch: experiments[fault.fault]?.[1] ?? fault.observable, needs: experiments[fault.fault]?.[2] ?? "" }))
    .sort((one, other) => Object.keys(experiments).indexOf(one.fault) - Object.keys(experiments).indexOf(other.fault));
  const [select, label] = choice("Inject a fault", known.map((fault) => [fault.fault, fault.title]), { id: "fault" });
  const hint = el("p", { class: "hint" });
  const chosen = () => known.find((fault) => fault.fault === select.value);
  const explain = () => (hint.textContent = `Expected result: ${chosen().watch} ${chosen().needs}`);
  select.addEventListener("change", explain);
  explain();
  const button = el("button", { class: "danger", id: "inject", onclick: () => act(button, ["inject", select.value], chosen().watch, chosen().needs) }, "Inject");
  return el("div", { class: "order" }, label, button, hint);
}

function nodeForm() {
  const [who, label] = choice("Disrupt a node", network.nodes.map((node) => [node.name, node.name]), { id: "node" });
  const button = (text, words, watch) => {
    const made = el("button", { onclick: () => act(made, words(), watch) }, text);
    return made;
  };
  const halves = () => {
    const council = network.nodes.filter((node) => network.seats.has(node.address)).map((node) => node.name);
    const half = Math.ceil(council.length / 2);
    return [council.slice(0, half).join(), "/", council.slice(half).join()];
  };
  parts.halve = button("Partition the council", () => ["partition", ...halves()], "The two halves cannot reach each other, so the chain halts.");
  return el("div", { class: "order" }, label,
    el("span", { class: "buttons" },
      button("Pause", () => ["pause", who.value], "The node stays connected but sends nothing."), button("Resume", () => ["resume", who.value]),
      button("Kill", () => ["kill", who.value], "The chain stays live as long as a quorum remains."), button("Start", () => ["start", who.value], "The node syncs the blocks that it missed."),
      button("Isolate", () => ["partition", who.value, "/", network.nodes.map((node) => node.name).filter((name) => name !== who.value).join()], "The node is isolated. The chain stays live as long as a quorum remains."),
      parts.halve, button("Heal all links", () => ["heal"], "Block production resumes.")));
}
