// What went wrong, in words that need no knowledge of the protocol: who did it, who noticed, what to do. A way leads
// down to the evidence.

import { isAtFault } from "./health.js";
import { act } from "./lab.js";
import { ask, call, goOn, isSettled, moved, named, nameOf, names, network, redraw } from "./nodes.js";
import { standstill } from "./standstill.js";
import { amount, el, facts, number, plural } from "./text.js";

const cards = new Map(); // id of an incident → its element and what it was made of
const findings = new Map(); // fault id → what it means, once a node has told
const shownMax = 20;

/** What is wrong with a block that breaks a rule: "It …" */
const wrongs = {
  stateRoot: "has a state root that does not match the result of its transactions",
  accessListRoot: "changes the state in a way that the rules do not allow",
  balance: "contains a transaction that exceeds its sender's balance",
  nonce: "replays a transaction",
  transactionSignature: "contains a transaction with an invalid signature",
  transactionsRoot: "has a transactions root that does not match its transactions",
  proposer: "was proposed out of turn",
  receiptsRoot: "has a receipts root that does not match its receipts",
  chainID: "contains a transaction signed for another chain",
  blockGas: "exceeds the block gas limit",
  gasUsed: "reports the wrong amount of gas used",
};

/** What a validator did that signed two things of which an honest one signs one. */
const lies = {
  E1: "committed to two conflicting blocks", E2: "prepared two conflicting blocks",
  E3: "prepared one block and committed to another", E4: "committed to a block and omitted it from a later round change",
  E5: "sent two conflicting round changes", E6: "proposed two conflicting blocks",
};

/** How the two values of a rule are called that does not compare what was signed with what is right. */
const measures = { balance: ["Required", "Sender's balance"], senderNotEOA: ["Required", "Found"] };

// MARK: Faults

/** The faults of one height tell one story. A drill is another one, and so is what came after the chain went back. */
function incidents() {
  const stories = new Map();
  for (const fault of network.faults.values()) {
    const id = [number(fault.era), number(fault.height), fault.drill ? "drill" : "fault"].join();
    stories.set(id, [...(stories.get(id) ?? []), fault]);
  }
  const latestFirst = ([, [one]], [, [other]]) => number(other.era) - number(one.era) || number(other.height) - number(one.height);
  return [...stories].sort(latestFirst).slice(0, shownMax).map(([id, faults]) => {
    const isBlock = (fault) => ["EXEC", "BODY", "HEADER"].includes(fault.kind);
    const weight = (fault) => (fault.kind === "FORK" ? 1e6 : isBlock(fault) ? 1e3 : 0) + fault.guilty.length;
    faults.sort((one, other) => weight(other) - weight(one));
    const main = faults[0];
    return { id, height: number(main.height), faults, main, isBlock: isBlock(main), isDrill: main.drill === true, isOver: isSettled(main) };
  });
}

/** What happened and who did it, as one sentence; and what came of it. */
function story({ height, faults, main, isBlock, isDrill, isOver }, unseated) {
  const guilty = names(main.guilty);
  if (isDrill) {
    return [`Drill: ${guilty} deliberately sent the rangers an invalid block ${height} to test that they validate blocks.`,
      `No validator is at fault: ${guilty} has disclosed the drill, and the block never entered the chain.`];
  }
  const repaired = isOver && `Recovered: that block was discarded, and the chain resumed from block ${main.goesOnFrom}. ${unseated}`;
  if (main.kind === "FORK") {
    return [`${guilty} forked the chain by signing two conflicting versions of block ${height}, both of which ${isOver ? "appeared" : "appear"} final.`,
      repaired || "Honest nodes accept neither and have halted. Transactions from this block onward may be rolled back."];
  }
  if (!isBlock) {
    const deed = main.kind === "JUSTIFICATION" ? "proposed a block without justification" : lies[main.rule] ?? "signed conflicting messages";
    return [`${guilty} ${deed} at height ${height}.`, `The signatures prove the fault. It did not affect consensus. ${unseated}`];
  }
  const wrong = findings.get(main.id)?.wrong ?? wrongs[main.rule] ?? "violates the chain rules";
  const isSealed = findings.get(main.id)?.isSealed ?? main.guilty.length > 1;
  if (!isSealed) {
    return [`${guilty} proposed invalid block ${height}: it ${wrong}.`, `The other validators rejected it and sealed a valid block instead. ${unseated || "No funds were lost."}`];
  }
  const author = faults.find((fault) => fault !== main && fault.guilty.length === 1)?.guilty[0];
  const others = main.guilty.filter((address) => address !== author);
  const deed = author && others.length ? `${nameOf(author)} proposed invalid block ${height}, and ${names(others)} signed it` : `${guilty} signed invalid block ${height}`;
  return [`${deed}: it ${wrong}.`, repaired || "The signers form a quorum, so the block is sealed. Nodes that validated it reject it and all later blocks."];
}

/** Who of the guilty has no seat in the council now. The latest story that accuses somebody says so, and adds it to `told`. */
function unseated({ main, isDrill }, told) {
  const gone = isDrill ? [] : main.guilty.filter((address) => !network.seats.has(address) && !told.has(address));
  gone.forEach((address) => told.add(address));
  return gone.length ? `${names(gone)} ${gone.length > 1 ? "are" : "is"} no longer in the council.` : "";
}

/** From where the chain can go on without what keeps honest nodes from following it, and who signed that. Of several faults the lowest counts. */
function wayOut() {
  const stops = network.nodes.filter(({ isReached, status }) => isReached && status?.stopped).map(({ status }) => status.stopped);
  const [stop] = stops.sort((one, other) => number(one.lastGoodHeight) - number(other.lastGoodHeight));
  return stop ? { height: number(stop.height), lastGood: number(stop.lastGoodHeight), signers: stop.signers } : null;
}

/** Asks a node that knows the fault what it means. */
async function investigate(fault) {
  if (findings.has(fault.id)) return;
  findings.set(fault.id, {});
  const witness = network.nodes.find((node) => node.isReached && node.faults.has(fault.id));
  try {
    const [told] = await ask(witness, ["ranger_explainFault", fault.id]);
    const finding = { told, isSealed: told.sealed, payments: [] };
    if (told.rule === "accessListRoot" && !told.divergence?.slot) finding.payments = await rewardsOf(told, witness);
    if (finding.payments.some(({ due, paid }) => paid < due)) finding.wrong = "pays its reward to the wrong account";
    else if (told.divergence?.slot) finding.wrong = "stores a value that the contract never wrote";
    findings.set(fault.id, finding);
    redraw();
  } catch {
    findings.delete(fault.id); // The next look asks again.
  }
}

/** What the false block pays for itself, beside what the rules say: only who took it knows the first. */
async function rewardsOf(told, witness) {
  const height = number(told.height);
  const believer = network.nodes.find((node) => node.isReached && !node.status?.stopped && node.head >= height);
  if (!believer || !told.sealed) return [];
  const [now, before] = [told.height, `0x${(height - 1).toString(16)}`];
  const [rewards] = await ask(believer, ["klay_getRewards", now]);
  const recipients = Object.keys(rewards?.rewards ?? {});
  const balances = await ask(believer, ...recipients.flatMap((to) => [["eth_getBalance", to, before], ["eth_getBalance", to, now]]));
  const owners = new Map([...network.committee.rewards].map(([owner, to]) => [to, owner]));
  return recipients.map((to, index) => ({
    to, name: owners.has(to) ? nameOf(owners.get(to)) : "a fund", due: BigInt(rewards.rewards[to]),
    paid: BigInt(balances[2 * index + 1]) - BigInt(balances[2 * index]),
  }));
}

// MARK: Chains that others run

function findingCard(finding) {
  const { height, transaction, account, slot, expected, found, guilty, node, bundle } = finding;
  return el("article", { class: "card fault", "data-height": height }, el("h3", {}, finding.sentence), chips("bad", "Signed by", guilty),
    el("details", {}, el("summary", {}, "Evidence"), facts([
      ["Block", el("a", { href: `#/block/${height}` }, height)],
      ["First invalid transaction", transaction && el("a", { href: `#/tx/${transaction}` }, transaction)],
      ["Account", account && el("a", { href: `#/address/${account}` }, account)],
      ["Location", slot && `storage slot ${slot}`],
      ["Expected", el("code", {}, expected)], ["Reported", el("code", {}, found)], ["Reported by", node],
      ["Verify with", bundle && el("code", {}, `firetower verify-fault ${bundle} --genesis genesis.json`)],
    ])));
}

const findingCards = () => network.findings.slice(-shownMax).reverse().map((finding) => {
  const made = JSON.stringify(finding);
  return card(made, made, () => findingCard(finding));
});

// MARK: Drawing

export function drawTrouble(place) {
  const wanted = findingCards();
  const way = wayOut();
  const missing = standstill();
  const absent = missing && card("standstill", JSON.stringify(missing), () => standstillCard(missing));
  if (missing && !missing.isConsequence) wanted.push(absent);
  const away = moved();
  if (away) wanted.push(card("moved", JSON.stringify(away), () => movedCard(away)));
  const told = new Set();
  for (const incident of incidents()) {
    incident.faults.forEach(investigate);
    const [title, after] = story(incident, unseated(incident, told));
    const guilty = incident.faults.flatMap((fault) => fault.guilty);
    const noticed = network.nodes.filter((node) => incident.faults.some((fault) => node.faults.has(fault.id)) && !guilty.includes(node.address));
    const refused = noticed.filter((node) => number(node.status?.stopped?.height) === incident.height);
    const out = refused.length && way?.height === incident.height ? way : null;
    const made = [title, after, incident.faults.length, noticed.length, refused.length, incident.faults.filter((fault) => findings.get(fault.id)?.told).length, JSON.stringify(out)].join();
    wanted.push(card(incident.id, made, () => incidentCard(incident, title, after, noticed, refused, out)));
  }
  if (missing?.isConsequence) wanted.push(absent);
  if (!wanted.length) {
    const watchers = network.nodes.filter((node) => node.role === "ranger" && node.isReached).length;
    const words = network.isForeign ? "No faults. This node re-executed every block and got the same results." : watchers ? `No faults. ${plural(watchers, "ranger validates", "rangers validate")} every block.` : "No faults reported by validators. No ranger is checking their blocks.";
    const hint = network.isForeign ? "Faulty validators will appear here in red." : "Faulty validators will appear here in red, and the nodes that detect them in green.";
    wanted.push(card("calm", words, () => el("div", {}, el("p", { class: "calm" }, words), el("p", { class: "hint" }, hint))));
  }
  const shown = new Set(wanted);
  for (const [id, { element }] of cards) if (!shown.has(element)) cards.delete(id);
  if (wanted.some((element, index) => place.children[index] !== element) || place.children.length !== wanted.length) place.replaceChildren(...wanted);
  return missing?.stands ? "stands" : isAtFault() || network.findings.length ? "false" : "";
}

/** The element of an incident, made anew only where something about it is: what is open stays open. */
function card(id, made, make) {
  const known = cards.get(id);
  if (known?.made === made) return known.element;
  const element = make();
  const wasOpen = [...(known?.element.querySelectorAll("details") ?? [])].map((details) => details.open);
  element.querySelectorAll("details").forEach((details, index) => (details.open = wasOpen[index] ?? false));
  cards.set(id, { made, element });
  return element;
}

const standstillCard = ({ stands, title, after, cures }) => el("article", { class: `card ${stands ? "stands" : "absent"}` },
  el("h3", {}, title), el("p", {}, after),
  network.canCommand && cures.length ? el("p", { class: "buttons" }, cures.map(([text, words]) => el("button", { onclick: (event) => act(event.target, words) }, text))) : null);

const chips = (className, title, addresses) => (addresses.length
  ? el("p", { class: "chips" }, `${title} `, addresses.map((address) => el("span", { class: `chip ${className}` }, nameOf(address)))) : null);

const movedCard = ({ gone, other, url }) => el("article", { class: "card absent" }, el("h3", {}, `This dashboard was loaded from ${gone}, which is no longer responding.`),
  el("p", {}, `It is now connected to ${other}. To reload it, open `, el("a", { href: url }, new URL(url, location.href).href), "."));

/** What `firetower recover` does, as buttons where this page may order things. */
function outCard({ lastGood, signers }) {
  const hasStakes = [...network.faults.values()].some(({ drill }) => drill !== undefined);
  const isAnybodyLeft = [...network.seats].some((address) => !signers.includes(address));
  const button = (text, without) => el("button", { onclick: (event) => act(event.target, () => goOn(lastGood, without)) }, text);
  return [
    el("p", {}, "To recover, run ", el("code", {}, "firetower recover"), `. It rolls back to block ${lastGood}${isAnybodyLeft ? ` and removes ${names(signers)} from the council` : ""}. With `,
      el("code", {}, "--keep"), `, all validators stay in the council${hasStakes ? " until rangers submit their proofs for slashing" : ""}.`),
    network.canCommand ? el("p", { class: "buttons" }, isAnybodyLeft ? button(`Recover without ${names(signers)}`, signers) : null, button("Recover with all validators", [])) : null,
  ];
}

function incidentCard({ height, faults, main, isDrill, isOver }, title, after, noticed, refused, out) {
  return el("article", { class: `card ${isDrill ? "drill" : isOver ? "settled" : "fault"}`, "data-height": height }, el("h3", {}, title), el("p", {}, after),
    out ? outCard(out) : null,
    isDrill ? null : chips("bad", "Signed by", [...new Set(faults.flatMap((fault) => fault.guilty))]),
    chips("good", "Rejected by", refused.map((node) => node.address)),
    chips("good", refused.length ? "Also detected by" : "Detected by", noticed.filter((node) => !refused.includes(node)).map((node) => node.address)),
    el("details", {}, el("summary", {}, "Evidence"), faults.map((fault) => evidence(fault, fault === main))));
}

function evidence(fault, isMain) {
  const { told, payments = [] } = findings.get(fault.id) ?? {};
  if (!told) return el("p", {}, "Loading…");
  const { transaction, divergence } = told;
  const [right, signed] = (!divergence && measures[told.rule]) || ["Expected", "Signed"];
  return el("section", { class: "evidence" }, el("h4", {}, `${fault.drill ? "Drill: " : ""}${named(told.headline)}`),
    facts([
      ["Block", el("a", { href: `#/block/${number(fault.height)}` }, number(fault.height))],
      ["First invalid transaction", transaction && el("a", { href: `#/tx/${transaction.hash}` }, transaction.hash)],
      ["Account", divergence && el("a", { href: `#/address/${divergence.account}` }, divergence.account)],
      ["Location", divergence && (divergence.slot ? `storage slot ${divergence.slot}` : divergence.field)],
      [right, el("code", {}, named(divergence?.expected ?? told.expected))],
      [signed, el("code", {}, named(divergence?.found ?? told.found))],
      ...payments.map(({ to, name, due, paid }) => [`Reward of ${name}`,
        [el("a", { href: `#/address/${to}` }, to), " was due ", amount(due), " and received ", paid < 0n ? "a negative amount" : amount(paid)]]),
    ]),
    // What the facts have said already is left out.
    isMain ? [...told.story.filter((line) => !line.includes(told.expected) && !(fault.drill && line.includes("software bug"))), ...(told.changes ?? [])].map((line) => el("p", {}, named(line))) : null,
    // It would convict whoever held the drill.
    fault.drill ? null : el("p", { class: "buttons" }, el("button", { onclick: (event) => save(event.target, fault) }, "Download proof"),
      el("span", { class: "hint" }, " Anyone can verify it with the genesis file from the network's directory: ",
        el("code", {}, `firetower verify-fault ${fault.id.slice(2, 10)}.proof --genesis .testnet/genesis.json`))));
}

/** Gives the browser the proof as a file. */
async function save(button, fault) {
  const witness = network.nodes.find((node) => node.isReached && node.faults.has(fault.id));
  const { evidence } = (witness ? (await ask(witness, ["ranger_getFault", fault.id]))[0] : await call("ranger_getFault", fault.id)) ?? {};
  if (!evidence) return button.after(" No reachable node has this proof.");
  const bytes = Uint8Array.from(evidence.slice(2).match(/../g), (pair) => parseInt(pair, 16));
  const url = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
  el("a", { href: url, download: `${fault.id.slice(2, 10)}.proof` }).click();
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}
