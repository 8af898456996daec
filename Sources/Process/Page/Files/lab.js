// Try it: break the network on purpose, and see who notices. The nodes allow it only to pages of their own machine, and
// only where the network's manifest does.

import { ask, call, lookNow, named, network, order } from "./nodes.js";
import { el } from "./text.js";

/** What a fault is called here, what to watch for, and what it needs; the node's own words serve for others. */
const experiments = {
  "wrong-reward": ["Steal a block's reward", "A false block is signed. Rangers notice within a block, and the honest refuse it."],
  "hidden-mint": ["Make money out of nothing", "The false block is signed, and every ranger finds the money that came from nowhere."],
  overspend: ["Spend money that is not there", "The evidence names the payment that nobody could afford."],
  "nonce-replay": ["Run a payment twice", "The evidence names the payment that came a second time.",
    "It needs an earlier payment: “firetower load --tps 10 --duration 2s --senders 1” sends some."],
  "bad-transaction-signature": ["Tamper with a signature", "The evidence names the payment whose signature does not hold."],
  "wrong-storage-write": ["Change what a contract has stored", "The evidence names the contract, the slot and both values."],
  "wrong-fee-payer": ["Send the bill to somebody else", "The evidence names the account that should have paid the fee."],
  "forged-fee-payer": ["Forge a sponsor's signature", "The evidence names the sponsor, and who has signed in its place."],
  "replaced-key": ["Use a key that was replaced", "The evidence shows the account's new key, and that the old one has signed."],
  "wrong-state-root": ["Lie about the balances", "Whoever runs the block's payments gets other balances, and says so."],
  "wrong-transactions-root": ["Lie about a block's contents", "The others refuse the block; the next in turn makes an honest one."],
  "wrong-proposer": ["Jump the queue", "The others ignore the block and remember who sent it."],
  "too-few-seals": ["Pass off an unfinished block", "Rangers count the signatures, and drop who sent it. Nobody is accused."],
  fork: ["Split the chain in two", "Two validators sign two histories. Every honest node stops at once and names them."],
  "cross-round-fork": ["Split the chain, slowly", "The liars sign one block, deny it, and sign another. All honest nodes stop."],
  "equivocating-proposer": ["Put forward two blocks at once", "The two signatures convict the proposer; the chain goes on."],
  "double-commit": ["Vote twice", "The two signatures convict the voter; the chain goes on."],
  amnesia: ["Deny a vote", "The denial and the vote together convict the voter; the chain goes on."],
  "silent-validator": ["Keep silent", "One signature is missing in the ring. Silence proves nothing, so nobody is accused."],
  "silent-proposer": ["Miss one's turn", "The ring shows a lost round; then the next in turn makes the block."],
  "unjustified-proposal": ["Propose without the right to", "The others ignore the block, and the proposer is convicted."],
  "lying-ranger": ["Accuse the innocent", "Nobody believes the ranger: its proof does not hold, and all drop it."],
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
  parts.outcome.textContent = "One moment…";
  try {
    const { exitCode, text } = await (typeof words === "function" ? words() : order(words));
    // Before the outcome a command tells how it gets on, after it which other commands there are.
    const said = text.trim().split("\n").filter((line) => !line.startsWith("`")).at(-1);
    parts.outcome.className = exitCode === null || Number(exitCode) === 0 ? "done" : "failed";
    parts.outcome.textContent = exitCode === null ? "It takes longer than usual, and goes on." : parts.outcome.className === "done" ? `${said}. ${watch}` : `${text.trim()}\n${needs}`;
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
  parts.outcome.textContent = `It did not happen: ${named(reason)}.\n${needs}`;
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
    return reasons.find((reason) => !reason.includes("without this node's part")) ?? reasons[0] ?? null;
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
    return place.replaceChildren(el("p", {}, "This network takes no orders from a page: it was started without fault injection, or not by its launcher on this machine. ",
      el("code", {}, "firetower up"), " starts one that does."), parts.outcome);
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
  const [select, label] = choice("Have validators cheat", known.map((fault) => [fault.fault, fault.title]), { id: "fault" });
  const hint = el("p", { class: "hint" });
  const chosen = () => known.find((fault) => fault.fault === select.value);
  const explain = () => (hint.textContent = `Watch for this: ${chosen().watch} ${chosen().needs}`);
  select.addEventListener("change", explain);
  explain();
  const button = el("button", { class: "danger", id: "inject", onclick: () => act(button, ["inject", select.value], chosen().watch, chosen().needs) }, "Do it");
  return el("div", { class: "order" }, label, button, hint);
}

function nodeForm() {
  const [who, label] = choice("Disturb a node", network.nodes.map((node) => [node.name, node.name]), { id: "node" });
  const button = (text, words, watch) => {
    const made = el("button", { onclick: () => act(made, words(), watch) }, text);
    return made;
  };
  const halves = () => {
    const council = network.nodes.filter((node) => network.seats.has(node.address)).map((node) => node.name);
    const half = Math.ceil(council.length / 2);
    return [council.slice(0, half).join(), "/", council.slice(half).join()];
  };
  parts.halve = button("Cut the council in half", () => ["partition", ...halves()], "Neither half hears the other: no new block can come.");
  return el("div", { class: "order" }, label,
    el("span", { class: "buttons" },
      button("Pause", () => ["pause", who.value], "It stays connected and says nothing."), button("Resume", () => ["resume", who.value]),
      button("Kill", () => ["kill", who.value], "The others go on, as long as enough are left."), button("Start", () => ["start", who.value], "It fetches what it has missed."),
      button("Cut it off", () => ["partition", who.value, "/", network.nodes.map((node) => node.name).filter((name) => name !== who.value).join()], "It is alone, and the others go on, as long as enough are left."),
      parts.halve, button("Mend all links", () => ["heal"], "Blocks come again.")));
}
