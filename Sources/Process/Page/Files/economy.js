// Stakes and pay: what each member of the council has to lose, whom the last epoch has paid, and who has lost a stake.
// Only chains with an economy show this part.

import { decodeEvent, declarations } from "./abi.js";
import { call, nameOf, names, network, on } from "./nodes.js";
import { el, facts, grouped, hex, klay, number, plural, short, table } from "./text.js";

const court = "0x0000000000000000000000000000000000000404";
const renewedEvery = 1000;
const penaltiesWithin = 10_000; // blocks that are searched
const shownMax = 8;

let hasEconomy = false;
let [isReading, readAt] = [false, -Infinity];

const begin = () => ({ height: 0, status: null, pay: null, penalties: [] });
let books = begin(); // as they were after the block at `height`

/** Reward account → node. Whoever has left the council is still known. */
const owners = new Map();

on("connection", async () => {
  if (!network.isConnected) return;
  books = begin(); // After a decision on how to go on, there may be other blocks.
  hasEconomy = await call("rpc_modules").then((modules) => "economy" in modules, () => hasEconomy);
});
on("head", (head) => { if (head.number <= books.height) books = begin(); }); // The chain went back.

// MARK: Reading

/** Shows the news, if there is a new block. */
export async function drawEconomy(place) {
  const height = network.head?.number ?? 0;
  if (!hasEconomy || isReading || height === books.height || performance.now() - readAt < renewedEvery) return;
  [isReading, readAt] = [true, performance.now()];
  try {
    const before = books;
    const read = await readOn(before, height);
    if (books !== before) return; // What was read is of blocks that are gone.
    books = read;
    for (const { account, address } of network.nodes) if (account) owners.set(account, address);
    for (const { account, node } of books.status.members) owners.set(account, node);
    write(place);
    place.closest("section").hidden = false;
  } catch {
    // The next look asks again.
  } finally {
    isReading = false;
  }
}

async function readOn({ height: known, pay, penalties }, height) {
  const [status, found] = await Promise.all([call("economy_status"), readPenalties(Math.max(known + 1, height - penaltiesWithin), height)]);
  const last = number(status.epoch) - 1;
  if (last >= 0 && number(pay?.epoch ?? -1) !== last) pay = await call("economy_contributions", hex(last));
  return { height, status, pay, penalties: [...found.reverse(), ...penalties].slice(0, shownMax) };
}

async function readPenalties(first, last) {
  const [topic] = [...await declarations()].find(([, { type, name }]) => type === "event" && name === "Convicted");
  const logs = await call("eth_getLogs", { address: court, topics: [topic], fromBlock: hex(first), toBlock: hex(last) });
  return Promise.all(logs.map(async (log) => {
    const { values } = await decodeEvent(log);
    return { block: number(log.blockNumber), ...Object.fromEntries(values.map(([name, , value]) => [name, value])) };
  }));
}

// MARK: Writing

const cent = 10n ** 16n;

/** An amount without its unit, for tables; all its digits are told to whoever points at it. */
function coins(peb) {
  const value = BigInt(peb);
  const text = value > 0n && value < cent ? "under 0.01" : klay(value, 2).replace(" KLAY", "");
  return el("span", { title: `${grouped(value)} peb` }, text);
}

const holder = (account) => el("a", { href: `#/address/${account}` }, owners.has(account) ? nameOf(owners.get(account)) : short(account));

function write(place) {
  const made = [el("div", {}, stakes(books.status), penalties(books.penalties), supply(books.status)), el("div", { class: "pay" }, pay(books))];
  if (place.children.length) made.forEach((part, index) => renew(place.children[index], part));
  else place.append(...made);
}

/** Replaces only what differs: whoever copies something, or has scrolled a table, keeps it. */
function renew(old, made) {
  if (old.isEqualNode(made)) return;
  const isAlike = old.cloneNode().isEqualNode(made.cloneNode()) && old.childNodes.length === made.childNodes.length;
  if (!isAlike || !made.childNodes.length) return old.replaceWith(made);
  [...made.childNodes].forEach((child, index) => renew(old.childNodes[index], child));
}

const stakes = ({ members }) => [el("h3", {}, "Validator stakes, in KLAY"),
  table(["Validator", "Staked", "Unbonding", "Balance"], members.map(({ node, account, staking, unstaking, balance }) =>
    [el("a", { href: `#/address/${account}` }, nameOf(node)), coins(staking), coins(unstaking), coins(balance)]))];

const penalties = (found) => [el("h3", {}, "Slashing"),
  found.length ? null : el("p", {}, "No recent slashing. A validator that is proven faulty loses its stake, and the ranger that proves the fault receives a share."),
  found.map(({ block, guilty, lost, finder, toFinder }) => el("p", {},
    el("span", { class: "chip bad" }, names(guilty)), " lost ", coins(lost), " KLAY in block ", el("a", { href: `#/block/${block}` }, block), ". Ranger ",
    el("span", { class: "chip good" }, holder(finder)), " proved the fault and received ", coins(toFinder), " KLAY."))];

const supply = ({ supply: all, minted, burnt }) => [el("h3", {}, "KLAY supply"),
  facts([["Total", coins(all)], ["Minted", coins(minted)], ["Burned", coins(burnt)]])];

// MARK: Pay

const groups = {
  operators: ["Node operators", ({ sealed, proposed }) => `${plural(number(sealed), "block")} signed, ${grouped(number(proposed))} proposed`],
  services: ["Services", ({ users }) => plural(number(users), "user")],
  rangers: ["Rangers", ({ answers, finds }) => [
    number(answers) ? `${plural(number(answers), "question")} answered` : null, number(finds) ? `${plural(number(finds), "fault")} reported` : null,
  ].filter(Boolean).join(", ") || "missed a drill"],
};

function pay({ height, status, pay: paid }) {
  const left = number(status.lastBlock) - height;
  const next = el("p", {}, `Epoch ${number(status.epoch)} pays out ${left > 0 ? `in ${plural(left, "block")}` : "now"}.`);
  if (!paid) return [el("h3", {}, "No rewards paid yet"), next];
  const [operators, services, rangers] = Object.entries(groups).map(([key, [title, reason]]) => payments(title, paid[key].payments, reason));
  // Investors have their part in the staking contract, so there is no list of them.
  const investors = table(["Stakers", "Reason", "KLAY"], [["All", "their stakes", coins(paid.investors.pot)]]);
  return [el("h3", {}, `Rewards for epoch ${number(paid.epoch)}`), next, operators,
    el("p", { class: "hint" }, "Only randomly sampled blocks count."), services, investors, rangers];
}

function payments(title, paid, reason) {
  const sorted = [...paid].sort((one, other) => Number(BigInt(other.amount) - BigInt(one.amount)));
  const rows = sorted.slice(0, shownMax).map((payment) => [holder(payment.account), reason(payment), coins(payment.amount)]);
  const others = sorted.slice(shownMax);
  if (others.length) rows.push([plural(others.length, "other"), "", coins(others.reduce((sum, { amount }) => sum + BigInt(amount), 0n))]);
  return table([title, "Reason", "KLAY"], rows.length ? rows : [["None", "", ""]]);
}
