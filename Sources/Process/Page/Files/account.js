// The view of one account: its balance, key, tokens, transactions and balance history.

import { decode, identifier } from "./abi.js";
import { load, notFound, whenLoaded } from "./cache.js";
import { systemContracts } from "./contracts.js";
import { drawAccountKey, drawArguments } from "./decoded.js";
import { card, code, el, facts, heading, hint, link, separated, table } from "./dom.js";
import { register } from "./extensions.js";
import { exactKlay, grouped, hex, isAddress, klay, now, number, plural } from "./format.js";
import { accountLink, blockLink, knownName, nodeLink, transactionLink } from "./names.js";
import { isRejected, network, nodeWithAddress } from "./network.js";
import { call, tryCall } from "./rpc.js";
import { holdingTable, readTokens, searchedBlocksMax, tokenInfo, transferTable } from "./tokens.js";

const refreshSeconds = 3;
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
    if (other === 0) return 0;
    [same, other] = [other, Math.max(0, other - step)];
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
  /** @type {any[] | null} */
  const all =
    number(count) > blockTransactionsMax ? null : (await call("eth_getBlockByNumber", hex(height), true)).transactions;
  const hashes = all?.filter(({ from, to }) => from === address || to === address).map(({ hash }) => hash);
  return {
    height,
    after,
    difference: BigInt(after) - BigInt(before),
    count: number(count),
    hashes,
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
  for (let next = upper; next > 0 && changes.length < changesMax; ) {
    const height = await lastChange(read, next);
    if (height) changes.push(await readChange(address, height));
    next = height - 1;
  }
  return changes;
}

/** @param {Awaited<ReturnType<typeof readChange>>} change */
function changeRow({ height, after, difference, count, hashes, isReward }) {
  const causes = [
    isReward && "reward",
    ...(hashes ?? []).slice(0, causesMax).map((hash) => transactionLink(hash)),
    hashes
      ? hashes.length > causesMax && `and ${hashes.length - causesMax} more`
      : `one of ${grouped(count)} transactions`,
  ].filter(Boolean);
  const change = difference < 0n ? `− ${klay(-difference)}` : `+ ${klay(difference)}`;
  return [
    blockLink(height),
    klay(after),
    change,
    causes.length ? separated(causes) : difference ? "internal transfer or cheat code" : "account creation",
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

/** @param {string} address */
function drawTokens(address) {
  const { value, error } = load(`tokens ${address}`, () => readTokens(address), network.height, refreshSeconds);
  if (error) return hint(`The token transfers cannot be listed: ${error}`);
  return (
    value &&
    value.transfers.length > 0 && [
      card(
        "tokens",
        ["Tokens", el("small", {}, `with transfers in the last ${grouped(searchedBlocksMax)} blocks`)],
        holdingTable(value.holdings),
      ),
      card("transfers", "Token transfers", transferTable(value.transfers)),
    ]
  );
}

/** @param {string[]} parts */
function drawAccount([argument = "", upper]) {
  const address = argument.toLowerCase();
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
            ["Address", code(address)],
            ["Node", nodeWithAddress(address) && nodeLink(address)],
            ["Reward address", rewardAddress && accountLink(rewardAddress)],
            ["Name (self-reported)", token?.name && el("bdi", {}, token.name)],
            ["Symbol", token?.symbol && el("bdi", {}, token.symbol)],
            ["Balance", exactKlay(balance)],
            ["Transactions sent", grouped(nonce)],
            ["Account key", !codeBytes && key && drawAccountKey(key)],
            ["Code", codeBytes > 0 && plural(codeBytes, "byte")],
          ]),
        ),
        getters.length > 0 &&
          card("getters", "View functions", facts(getters.map((getter) => [getter.name, drawArguments(getter)]))),
        drawTokens(address),
        drawHistory(address, `${balance} ${nonce}`, /^\d{1,15}$/.test(upper) ? Number(upper) : null),
      ];
    },
  );
}

register({ views: [{ path: "address", parent: "explorer", draw: drawAccount }] });
