// The chain: the latest blocks, and a view for each block, transaction and account. Every address and hash leads there.

import { answers, decode, decodeCall, decodeEvent, declarations, natives } from "./abi.js";
import { recent } from "./figures.js";
import { byAddress, call, nameOf, network, on } from "./nodes.js";
import { ago, amount, el, exactAmount, facts, grouped, hex, number, plural, short, table } from "./text.js";

const link = (kind, argument, text) => el("a", { href: `#/${kind}/${argument}` }, text ?? short(String(argument)));
const account = (address) => (address ? link("address", address, knownAs(address) ?? short(address)) : "contract creation");
const separated = (items) => items.flatMap((item, index) => (index ? [", ", item] : [item]));

/** The validator whose rewards go to `address`. */
function earner(address) {
  const owner = [...network.committee.rewards].find(([, reward]) => reward === address)?.[0];
  return owner ? nameOf(owner) : null;
}

/** Whose reward account it is, which node's, or which contract of the chain itself. */
const knownAs = (address) => (earner(address) ? `${earner(address)} (rewards)` : byAddress(address)?.name ?? natives.get(address)?.name ?? null);

// MARK: The latest blocks

let drawn = "";
on("back", () => { [latest, searched] = [null, -1]; });
on("connection", () => declarations().catch(() => {})); // Whoever needs them asks again.

const blocksShown = 8;
const latestMax = 6;
const searchedMax = 1024; // blocks that a node lets one question look back
let latest = null; // transactions, newest first
let searched = -1; // the block up to which they are known

/** Finds the latest transactions, also where many empty blocks have come since. */
async function findLatest() {
  const [head, before] = [recent[0].number, searched];
  if (head <= before) return;
  searched = head;
  try {
    latest = [...await transactionsIn(before + 1, head), ...(latest ?? [])].slice(0, latestMax);
  } catch {
    searched = before; // The next look asks again.
  }
}

async function transactionsIn(first, last) {
  const { oldestBlock, gasUsedRatio } = await call("eth_feeHistory", hex(Math.min(searchedMax, last - first + 1)), hex(last), []);
  const heights = gasUsedRatio.map((used, index) => (used ? number(oldestBlock) + index : 0)).filter(Boolean).reverse();
  const found = [];
  for (const height of heights.slice(0, latestMax)) {
    const count = number(await call("eth_getBlockTransactionCountByNumber", hex(height)));
    const indices = Array.from({ length: Math.min(count, latestMax - found.length) }, (_, index) => count - 1 - index);
    found.push(...await Promise.all(indices.map((index) => call("eth_getTransactionByBlockNumberAndIndex", hex(height), hex(index)))));
    if (found.length >= latestMax) break;
  }
  return found;
}

const transactions = (found, ...more) => table(["Transaction", "From", "To", "Amount", ...more.map(([title]) => title)], found.map((one) => [
  link("tx", one.hash), account(one.from), account(one.to), amount(one.value), ...more.map(([, cell]) => cell(one))]));

export function drawChain(place) {
  if (!recent.length) return;
  findLatest(); // To be seen at the next look.
  const key = `${[...recent, ...(latest ?? [])].map(({ hash }) => hash)} ${natives.size} ${!latest}`;
  if (key === drawn) return;
  drawn = key;
  place.replaceChildren(table(["Block", "Transactions", "Gas used", "Proposer", "Hash"], recent.slice(0, blocksShown).map((block) => [
    link("block", block.number), grouped(block.transactions),
    `${((100 * number(block.gasUsed)) / number(block.gasLimit)).toFixed(1)}%`, link("address", block.miner, earner(block.miner) ?? short(block.miner)), link("block", block.number, short(block.hash)),
  ])), el("h3", {}, "Latest transactions"),
  latest?.length ? transactions(latest, ["Block", ({ blockNumber }) => link("block", number(blockNumber))])
    : el("p", { class: "hint" }, latest ? "None yet." : "Loading…"),
  el("p", {}, "Native contracts: ", separated([...natives].map(([address, { name }]) => link("address", address, name)))));
}

// MARK: Views

const views = { block, tx, address, search };
let turn = 0;

/** What of a view may change while somebody looks at it. */
const states = {
  tx: async (hash) => (await call("eth_getTransactionByHash", hash))?.blockHash,
  address: (at) => Promise.all(["eth_getBalance", "eth_getTransactionCount"].map((method) => call(method, at, "latest"))),
  block: (height) => Math.sign(network.head.number - height),
};
const stateOf = async (kind, argument) => String(await states[kind]?.(argument));
const renewedEvery = 3000;
let current = null; // {kind, argument, state, at: when, isAsked}

/** Shows anew what has changed since: a transaction that waited is in a block, an account was paid. */
export async function renew(place) {
  if (!current || current.isAsked || performance.now() - current.at < renewedEvery) return;
  const asked = current;
  asked.isAsked = true;
  const state = await stateOf(asked.kind, asked.argument).catch(() => asked.state);
  asked.isAsked = false;
  if (current !== asked || state === asked.state) return;
  const again = () => show(place, asked.kind, asked.argument, true);
  // Whoever copies something, or has unfolded a list, keeps it.
  if (getSelection().isCollapsed && !place.contains(document.activeElement)) return again();
  if (!place.querySelector(".changed")) place.prepend(el("p", { class: "changed" }, "This view is out of date. ", el("button", { onclick: again }, "Refresh")));
}

/** Fills `place` with what an address of this page means. */
export async function show(place, kind, argument, isRenewal = false) {
  const mine = ++turn;
  current = null;
  if (!isRenewal) place.replaceChildren(el("p", {}, "Loading…"));
  let content;
  let state;
  try {
    if (!network.isConnected) return; // As soon as a node answers, this is asked again.
    [state, content] = await Promise.all([stateOf(kind, argument).catch(String),
      views[kind] ? views[kind](argument ?? "") : [el("h2", {}, "View not found")]]);
  } catch (error) {
    content = [el("h2", {}, "Request failed"), el("p", {}, error.message)];
  }
  // Whoever went on meanwhile wants to see something else.
  if (mine !== turn || !content) return;
  current = { kind, argument, state, at: performance.now(), isAsked: false };
  place.replaceChildren(el("p", {}, el("a", { href: "#/" }, "← Overview")), ...content);
}

async function search(text) {
  const go = (kind, argument) => (location.replace(`#/${kind}/${argument}`), null);
  const words = text.trim().toLowerCase();
  if (/^[\d\s_.,]+$/.test(words)) return go("block", words.replace(/\D/g, ""));
  if (/^0x[0-9a-f]{40}$/.test(words)) return go("address", words);
  if (/^0x[0-9a-f]{64}$/.test(words)) return (await call("eth_getTransactionByHash", words)) ? go("tx", words) : go("block", words);
  const node = network.nodes.find(({ name }) => name.toLowerCase() === words);
  if (node) return go("address", node.address);
  return [el("h2", {}, "Nothing found"), el("p", {}, `“${text}” is not a block number, hash, address or node name.`)];
}

const isHash = (text) => /^0x[0-9a-f]{64}$/i.test(text);

async function block(argument) {
  const found = isHash(argument) ? await call("eth_getBlockByHash", argument, false)
    : /^\d{1,15}$/.test(argument) ? await call("eth_getBlockByNumber", hex(argument), false) : null;
  if (!found) return [el("h2", {}, "Block not found"), el("p", {}, `The latest block is ${network.head?.number}.`)];
  const [height, count] = [number(found.number), found.transactions.length];
  const [certificate, verdict] = await Promise.all([call("council_certificate", found.number).catch(() => null), call("ranger_verdict", found.number).catch(() => null)]);
  const rows = el("div");
  return [
    el("h2", {}, `Block ${height}`),
    el("nav", { class: "buttons" }, height > 0 ? link("block", height - 1, "← Previous") : null, height < network.head.number ? link("block", height + 1, "Next →") : null),
    facts([
      ["Timestamp", `${new Date(number(found.timestamp) * 1000).toLocaleString()}, ${ago(Date.now() / 1000 - number(found.timestamp))}`],
      ["Hash", el("code", {}, found.hash)], ["Parent hash", height > 0 ? link("block", height - 1, found.parentHash) : null],
      ["Proposer", certificate?.proposer && account(certificate.proposer)], ["Reward address", account(found.miner)],
      ["Signed by", certificate && separated(certificate.seals.map((seal) => account(seal.validator)))],
      ["Verdict", verdict && { valid: "valid", invalid: `invalid: ${verdict.explanation}`, unknown: `unknown: ${verdict.explanation}` }[verdict.verdict]],
      ["Gas used", `${grouped(number(found.gasUsed))} of ${grouped(number(found.gasLimit))}`],
      ["Base fee", `${grouped(BigInt(found.baseFeePerGas ?? 0))} peb`],
    ]),
    el("h3", {}, plural(count, "transaction")), rows, more(rows, count, (index) => call("eth_getTransactionByBlockHashAndIndex", found.hash, hex(index))),
  ];
}

/** A table of transactions that grows by a button: a block may have thousands. */
function more(place, count, read) {
  const pageSize = 25;
  const shown = [];
  const button = el("button", { onclick: grow }, "Show more");
  async function grow() {
    const indices = Array.from({ length: Math.min(pageSize, count - shown.length) }, (_, index) => shown.length + index);
    shown.push(...(await Promise.all(indices.map(read))).filter(Boolean));
    place.replaceChildren(transactions(shown));
    button.hidden = shown.length >= count;
  }
  if (count) grow();
  else button.hidden = true;
  return button;
}

async function tx(hash) {
  if (!isHash(hash)) return [el("h2", {}, "Invalid transaction hash"), el("p", {}, "A transaction hash is 0x followed by 64 hex digits.")];
  const [found, receipt] = await Promise.all([call("eth_getTransactionByHash", hash), call("eth_getTransactionReceipt", hash)]);
  if (!found) return [el("h2", {}, "Transaction not found"), el("p", {}, "It was never sent, or it is not in the chain that this node has accepted.")];
  // Ethereum's methods show Klaytn's types as legacy transactions. Other people's chains have no such method.
  const own = found.type === "0x0" ? await call("klay_getTransactionByHash", hash).catch(() => null) : null;
  const failed = receipt && receipt.status === "0x0";
  const [decoded, reason, events] = await Promise.all([
    found.input.length >= 10 && found.to ? decodeCall(found.input) : null, failed ? revertReason(hash) : null,
    Promise.all((receipt?.logs ?? []).slice(0, 100).map(async (log) => [log, await decodeEvent(log)])),
  ]);
  return [
    el("h2", {}, "Transaction"), el("p", { class: `verdict ${failed ? "bad" : receipt ? "good" : ""}` }, failed ? "Failed: its changes were reverted, but the fee was charged." : receipt ? "Succeeded and final." : "Pending: not in a block yet."),
    facts([
      ["Hash", el("code", {}, hash)], ["Failure reason", reason], ["Block", receipt && link("block", number(receipt.blockNumber))],
      ["From", account(found.from)], ["To", found.to ? account(found.to) : receipt ? account(receipt.contractAddress) : "contract creation"], ["Amount", exactAmount(found.value)],
      ["Fee", receipt && exactAmount(BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice))], ["Nonce", number(found.nonce)],
      ["Type", own?.typeInt ? own.type.replace("TxType", "") : null],
      [own?.feeRatio ? `Fee payer (${number(own.feeRatio)}% of the fee)` : "Fee payer", own?.feePayer ? account(own.feePayer) : null],
      ["Call", decoded ? written(decoded) : found.input === "0x" ? null : el("code", { class: "data" }, found.input.slice(0, 2000) + (found.input.length > 2000 ? "…" : ""))],
    ]),
    events.length ? el("h3", {}, plural(receipt.logs.length, "event")) : null,
    events.map(([log, event]) => el("div", { class: "event" }, "From ", account(log.address), " ", event ? written(event) : el("code", { class: "data" }, [...log.topics, log.data].join(" ")))),
  ].flat().filter(Boolean);
}

/** "transfer(to: …, amount: …)", with addresses that lead somewhere. */
const written = ({ name, values }) => el("code", {}, name, "(", listed(values), ")");
const listed = (values) => values.map(([key, type, value], index) =>
  [index ? ", " : "", key ? `${key}: ` : "", type === "address" ? account(value) : plain(value)]);
const plain = (value) => (Array.isArray(value) ? `[${value.map(plain).join(", ")}]` : String(value));

async function revertReason(hash) {
  const trace = await call("debug_traceTransaction", hash, { tracer: "callTracer", tracerConfig: { onlyTopCall: true } }).catch(() => null);
  return trace?.revertReason ? `“${trace.revertReason}”` : trace?.error ?? null;
}

// MARK: Accounts

async function address(argument) {
  const at = argument.toLowerCase();
  if (!/^0x[0-9a-f]{40}$/.test(at)) return [el("h2", {}, "Invalid address"), el("p", {}, "An address is 0x followed by 40 hex digits.")];
  const latest = (method) => call(method, at, "latest");
  const [balance, nonce, code] = await Promise.all([latest("eth_getBalance"), latest("eth_getTransactionCount"), latest("eth_getCode"), declarations()]);
  const native = natives.get(at);
  const token = code === "0x" || native ? null : await describe(at);
  const told = await answers(at);
  const rows = el("div", {}, el("p", {}, "Loading…"));
  history(at, rows);
  return [
    el("h2", {}, native ? `${native.name} (native contract)` : code === "0x" ? "Account" : "Contract"),
    facts([
      ["Address", el("code", {}, at)], ["Label", native ? null : knownAs(at)], ["Reward address", network.committee.rewards.has(at) ? account(network.committee.rewards.get(at)) : null], ["Name (self-reported)", token?.name], ["Symbol", token?.symbol], ["Balance", exactAmount(balance)],
      ["Transactions sent", grouped(number(nonce))], ["Code", code === "0x" ? null : plural(code.length / 2 - 1, "byte")],
    ]),
    told.length ? [el("h3", {}, "View functions"), facts(told.map(({ name, values }) => [name, listed(values)]))] : [],
    el("h3", {}, "Balance history"), rows,
  ].flat();
}

/** What a contract says of itself: anybody may call theirs anything. */
async function describe(at) {
  const ask = async (selector) => {
    const answer = await call("eth_call", { to: at, data: selector }, "latest").catch(() => "0x");
    try {
      return decode([{ type: "string" }], answer.slice(2))[0].slice(0, 100);
    } catch {
      return null;
    }
  };
  const [name, symbol] = await Promise.all([ask("0x06fdde03"), ask("0x95d89b41")]);
  return { name, symbol };
}

const changesShown = 8;
const readableBlockMax = 400;

/** The latest blocks that changed the account. Nodes remember every state, so halving the distance finds them. */
async function history(at, place, from = network.head.number, rows = []) {
  const read = (height) => Promise.all([call("eth_getBalance", at, hex(height)), call("eth_getTransactionCount", at, hex(height))]).then((pair) => pair.join());
  try {
    let upper = from;
    for (let found = 0; found < changesShown && upper > 0; found += 1) {
      const height = await lastChange(read, upper);
      if (height === null) { upper = 0; break; }
      rows.push(await change(at, height));
      upper = height - 1;
    }
    place.replaceChildren(rows.length ? table(["Block", "Balance", "Change", "Cause"], rows) : el("p", {}, "No changes since genesis."),
      upper > 0 ? el("button", { onclick: () => history(at, place, upper, rows) }, "Show earlier") : "");
  } catch (error) {
    place.replaceChildren(el("p", {}, error.message));
  }
}

/** The highest block up to `upper` that changed what `read` tells; null where none did. */
async function lastChange(read, upper) {
  const now = await read(upper);
  let [same, step] = [upper, 1];
  let other = upper - 1;
  while (other > 0 && (await read(other)) === now) [same, step, other] = [other, step * 2, Math.max(0, other - step * 2)];
  if (other <= 0 && (await read(0)) === now) return null;
  other = Math.max(0, other);
  while (same - other > 1) {
    const middle = Math.floor((same + other) / 2);
    if ((await read(middle)) === now) same = middle;
    else other = middle;
  }
  return same;
}

async function change(at, height) {
  const [now, before, count, rewards] = await Promise.all([call("eth_getBalance", at, hex(height)), call("eth_getBalance", at, hex(height - 1)),
    call("eth_getBlockTransactionCountByNumber", hex(height)), call("klay_getRewards", hex(height)).catch(() => null)]);
  const difference = BigInt(now) - BigInt(before);
  const transactions = number(count) > readableBlockMax ? null : (await call("eth_getBlockByNumber", hex(height), true)).transactions.filter((found) => found.from === at || found.to === at);
  const causes = [rewards?.rewards[at] ? "reward" : null, ...(transactions ?? []).slice(0, 5).map((found) => link("tx", found.hash)),
    transactions === null ? `one of ${grouped(number(count))} transactions` : transactions.length > 5 ? `and ${transactions.length - 5} more` : null].filter(Boolean);
  return [link("block", height), amount(now), [difference < 0n ? "− " : "+ ", amount(difference < 0n ? -difference : difference)],
    causes.length ? separated(causes) : difference ? "internal transfer" : "account creation"];
}
