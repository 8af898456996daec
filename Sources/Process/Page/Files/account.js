// The view of one account: its balance, key, tokens, transactions and balance history.

import { decode, identifier } from "./abi.js";
import { lastBusyBlock } from "./blocks.js";
import { load, notFound, whenLoaded } from "./cache.js";
import { systemContracts } from "./contracts.js";
import { drawAccountKey, drawArguments } from "./decoded.js";
import { card, copyable, el, facts, heading, hint, link, separated, table } from "./dom.js";
import { extensions, register } from "./extensions.js";
import { exactKlay, grouped, hex, isAddress, klay, now, number, plural, signedKlay } from "./format.js";
import { accountLink, blockLink, knownName, nodeLink, transactionLink } from "./names.js";
import { isRejected, network, nodeWithAddress } from "./network.js";
import { drawOtherBalances } from "./other-chains.js";
import { call, tryCall } from "./rpc.js";
import { holdingTable, readTokens, searchedBlocksMax, tokenInfo, transferTable } from "./tokens.js";
import { transactionTable, withDetails } from "./transaction.js";

const refreshSeconds = 3;
const pageSize = 15;
/** A page has all of the account's transactions in its last block, which can be thousands. */
const listedMax = 100;
/** A search reads many blocks, so it is repeated this seldom. */
const searchSeconds = 5;
const changesMax = 8;
const causesMax = 5;
/** A larger block is not searched for the account's transactions. */
const blockTransactionsMax = 400;

/**
 * The results of a system contract's view functions that take no arguments.
 * @param {string} address
 */
async function readGetters(address) {
  const getters = (systemContracts.get(address)?.abi ?? []).filter(
    (entry) => entry.stateMutability === "view" && !entry.inputs.length,
  );
  const results = await Promise.allSettled(
    getters.map(async (entry) => {
      const inputs = entry.outputs ?? [];
      return {
        name: entry.name,
        inputs,
        values: decode(inputs, await call("eth_call", { to: address, data: identifier(entry) }, "latest")),
      };
    }),
  );
  return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

/** @param {string} address */
async function readAccount(address) {
  const [balance, nonce, bytecode, key, getters] = await Promise.all([
    call("eth_getBalance", address, "latest"),
    call("eth_getTransactionCount", address, "latest"),
    call("eth_getCode", address, "latest"),
    tryCall("klay_getAccountKey", address, "latest"),
    readGetters(address),
  ]);
  return { balance, nonce: number(nonce), codeBytes: bytecode.length / 2 - 1, key, getters };
}

/**
 * The last block up to `upper` that changed what `read` returns, or 0. Nodes keep every state, so it can be bisected.
 * @param {(height: number) => Promise<string>} read @param {number} upper
 */
async function lastChange(read, upper) {
  const current = await read(upper);
  let [same, other] = [upper, upper - 1];
  for (let step = 2; (await read(other)) === current; step *= 2) {
    if (other === network.firstHeight) return 0;
    [same, other] = [other, Math.max(network.firstHeight, other - step)];
  }
  while (same - other > 1) {
    const middle = Math.floor((same + other) / 2);
    if ((await read(middle)) === current) same = middle;
    else other = middle;
  }
  return same;
}

/** @param {string} address @param {number} height */
async function readChange(address, height) {
  const [after, before, count, rewards] = await Promise.all([
    call("eth_getBalance", address, hex(height)),
    call("eth_getBalance", address, hex(height - 1)),
    call("eth_getBlockTransactionCountByNumber", hex(height)),
    tryCall("klay_getRewards", hex(height)),
  ]);
  // Only Klaytn's method shows fee payers.
  const method = "klay" in network.modules ? "klay_getBlockByNumber" : "eth_getBlockByNumber";
  /** @type {any[] | null} */
  const all = number(count) > blockTransactionsMax ? null : (await call(method, hex(height), true)).transactions;
  const own = all
    ?.filter(({ from, to, feePayer }) => [from, to, feePayer].includes(address))
    .map(({ hash, feePayer }) => ({ hash, isSponsor: feePayer === address }));
  return {
    height,
    after,
    difference: BigInt(after) - BigInt(before),
    count: number(count),
    own,
    isReward: address in (rewards?.rewards ?? {}),
  };
}

/** @param {string} address @param {number} upper */
async function readHistory(address, upper) {
  /** @param {number} height */
  const read = async (height) =>
    (
      await Promise.all(
        ["eth_getBalance", "eth_getTransactionCount"].map((method) => call(method, address, hex(height))),
      )
    ).join();
  const changes = [];
  for (let next = upper; next > network.firstHeight && changes.length < changesMax; ) {
    const height = await lastChange(read, next);
    if (height) changes.push(await readChange(address, height));
    next = height - 1;
  }
  return changes;
}

/** @param {Awaited<ReturnType<typeof readChange>>} change */
function changeRow({ height, after, difference, count, own, isReward }) {
  const causes = [
    isReward && "reward",
    ...(own ?? [])
      .slice(0, causesMax)
      .map(({ hash, isSponsor }) => [isSponsor && "sponsored the fee of ", transactionLink(hash)]),
    own ? own.length > causesMax && `and ${own.length - causesMax} more` : `one of ${grouped(count)} transactions`,
  ].filter(Boolean);
  // A proxy can show a balance change some blocks before the transaction that has caused it.
  const otherCause = network.isProxy
    ? "internal transfer, or a transaction that is listed later"
    : difference
      ? "internal transfer or cheat code"
      : "account creation";
  return [
    blockLink(height),
    klay(after),
    signedKlay(difference),
    causes.length ? separated(causes) : otherCause,
  ];
}

/** @param {string} address @param {string} version @param {number | null} upper The last block to list. */
function drawHistory(address, version, upper) {
  const read = () => readHistory(address, Math.min(upper ?? Infinity, network.height));
  return card(
    "history",
    "Balance history",
    whenLoaded(load(`history ${address} ${upper}`, read, version, refreshSeconds), (changes) => [
      table(["Block", "Balance", "Change", "Cause"], changes.map(changeRow), "No block has changed it."),
      changes.length === changesMax &&
        link(`#/address/${address}/${changes[changesMax - 1].height - 1}`, "Earlier changes →"),
    ]),
  );
}

/** @param {string} address @param {number | null} upper The last block to list. */
async function readTransactions(address, upper) {
  const page = await call("ots_searchTransactionsBefore", address, upper === null ? 0 : upper + 1, pageSize);
  /** @type {any[]} */
  const all = page.txs;
  return {
    listed: await Promise.all(all.slice(0, listedMax).map((one, index) => withDetails(one, page.receipts[index]))),
    omitted: all.length - listedMax,
    oldest: number(all.at(-1)?.blockNumber),
    isLast: page.lastPage,
  };
}

/** @param {string} address @param {number | null} upper */
function drawTransactions(address, upper) {
  const read = () => readTransactions(address, upper);
  const entry = load(`transactions ${address} ${upper}`, read, upper ?? lastBusyBlock(), searchSeconds);
  return card(
    "transactions",
    ["Transactions", upper !== null && el("small", {}, `up to block ${grouped(upper)}`)],
    whenLoaded(entry, ({ listed, omitted, oldest, isLast }) => [
      transactionTable(listed),
      omitted > 0 && hint(`and ${grouped(omitted)} more in block `, blockLink(oldest)),
      el(
        "nav",
        { class: "pager", "aria-label": "Pages" },
        upper !== null && link(`#/address/${address}`, "← Latest"),
        !isLast && link(`#/address/${address}/${oldest - 1}`, "Earlier transactions →"),
      ),
    ]),
  );
}

/** @param {string} address */
function drawTokens(address) {
  const { value, error } = load(`tokens ${address}`, () => readTokens(address), network.height, refreshSeconds);
  if (error) return hint(`The token transfers cannot be listed: ${error}`);
  return (
    value &&
    value.holdings.length > 0 && [
      card(
        "tokens",
        ["Tokens", el("small", {}, `earned, or with transfers in the last ${grouped(searchedBlocksMax)} blocks`)],
        holdingTable(value.holdings),
      ),
      value.transfers.length > 0 && card("transfers", "Token transfers", transferTable(value.transfers)),
    ]
  );
}

/** @param {string[]} parts */
function drawAccount([argument = "", upperText]) {
  const [address, upper] = [argument.toLowerCase(), /^\d{1,15}$/.test(upperText) ? Number(upperText) : null];
  if (!isAddress(address)) return notFound("Invalid address", "An address is 0x followed by 40 hex digits.");
  // A cheat code changes an account without a new block.
  return whenLoaded(
    load(`account ${address}`, () => readAccount(address), now(), refreshSeconds),
    ({ balance, nonce, codeBytes, key, getters }) => {
      const isSystem = systemContracts.has(address);
      const [token, rewardAddress] = [codeBytes && !isSystem ? tokenInfo(address) : null, network.council.get(address)];
      const kind = isSystem ? "System contract" : codeBytes ? "Contract" : "Account";
      return [
        heading(knownName(address) ?? kind),
        isRejected(network.height) && el("p", { class: "error" }, "This includes blocks that honest nodes reject."),
        card(
          "account",
          kind,
          facts([
            ["Address", copyable(address)],
            ...extensions.flatMap((extension) => extension.accountFacts?.(address) ?? []),
            ["Node", nodeWithAddress(address) && nodeLink(address)],
            ["Reward address", rewardAddress && accountLink(rewardAddress)],
            ["Name (self-reported)", token?.name && el("bdi", {}, token.name)],
            ["Symbol", token?.symbol && el("bdi", {}, token.symbol)],
            ["Balance", exactKlay(balance)],
            [codeBytes ? "Nonce" : "Transactions sent", grouped(nonce)],
            ["Account key", !codeBytes && key && drawAccountKey(key)],
            ["Code", codeBytes > 0 && plural(codeBytes, "byte")],
          ]),
        ),
        getters.length > 0 &&
          card("getters", "View functions", facts(getters.map((getter) => [getter.name, drawArguments(getter)]))),
        drawTransactions(address, upper),
        drawTokens(address),
        drawHistory(address, `${balance} ${nonce}`, upper),
        drawOtherBalances(address),
      ];
    },
  );
}

register({ views: [{ path: "address", parent: "explorer", draw: drawAccount }] });
