// ERC-20 and ERC-721 tokens: their names, transfers and balances. All of it is reported by the token's own contract.

import { declaration, identifier, word } from "./abi.js";
import { load } from "./cache.js";
import { decodeEvent, fieldsOf, readContract } from "./contracts.js";
import { el, table } from "./dom.js";
import { extensions } from "./extensions.js";
import { decimal, grouped, hex, number, short, truncated, unique } from "./format.js";
import { accountLink, blockLink, transactionLink } from "./names.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

/** @typedef {{token: string, from: string, to: string, amount?: bigint, id?: bigint, log: any}} Transfer */

const transferTopic = identifier(declaration("event Transfer(address, address, uint256)"));
/** From Amsterdam on, each transfer of KLAY has a Transfer log with this address (EIP-7708). It is no token. */
const coinLogAddress = "0xfffffffffffffffffffffffffffffffffffffffe";
/** @param {{address: string}} log */
const isOfToken = ({ address }) => address !== coinLogAddress;
export const searchedBlocksMax = 10_000;
const tokensMax = 20;
const searchedTokensMax = 100;
const idsMax = 12;
const transfersMax = 20;
const nameMax = 100;
const decimalsMax = 77;
const coinDecimals = 18;

const unloggedTokens = () => extensions.flatMap(({ tokens }) => tokens?.() ?? []);

/** @param {string} token @param {string} signature @param {string} type @param {unknown[]} values */
const tryRead = (token, signature, type, ...values) =>
  readContract(token, signature, type, ...values).then(
    ([value]) => value,
    () => null,
  );

/**
 * The name, symbol and decimals of a token, once they are loaded.
 * @param {string} token
 */
export const tokenInfo = (token) =>
  load(`token ${token}`, async () => {
    const [name, symbol, decimals] = await Promise.all([
      tryRead(token, "name()", "string"),
      tryRead(token, "symbol()", "string"),
      tryRead(token, "decimals()", "uint8"),
    ]);
    return {
      name: name && truncated(name, nameMax),
      symbol: symbol && truncated(symbol, nameMax),
      decimals: decimals <= decimalsMax ? number(decimals) : 0,
    };
  }).value;

/** @param {string} token */
export const tokenLink = (token) =>
  el(
    "a",
    { href: `#/address/${token}`, title: token },
    el("bdi", {}, truncated(tokenInfo(token)?.symbol || short(token), 24)),
  );

/** @param {string} token @param {bigint} amount */
export function tokenAmount(token, amount) {
  const info = tokenInfo(token);
  return info ? decimal(amount, info.decimals) : "…";
}

/** @param {any[]} logs @returns {Transfer[]} */
export const transfersIn = (logs) =>
  logs.flatMap((log) => {
    const decoded = log.topics[0] === transferTopic && decodeEvent(log);
    if (!decoded) return [];
    const { from, to, amount, id } = fieldsOf(decoded);
    return [{ token: log.address, from, to, amount, id, log }];
  });

/** @param {Transfer[]} transfers */
export const transferTable = (transfers, namesTransaction = true) =>
  table(
    ["Token", "Amount", "From", "To", ...(namesTransaction ? ["Transaction", "Block"] : [])],
    transfers
      .slice(0, transfersMax)
      .map(({ token, from, to, amount, id, log }) => [
        ...(isOfToken(log)
          ? [tokenLink(token), amount === undefined ? `NFT #${truncated(String(id), 20)}` : tokenAmount(token, amount)]
          : ["KLAY", decimal(amount ?? 0n, coinDecimals)]),
        BigInt(from) ? accountLink(from) : "minted",
        BigInt(to) ? accountLink(to) : "burned",
        ...(namesTransaction ? [transactionLink(log.transactionHash), blockLink(number(log.blockNumber))] : []),
      ]),
  );

/**
 * The Transfer events of the last `span` blocks, or of fewer if there are more than the node returns at once.
 * @param {number} head @returns {Promise<any[]>}
 */
async function readTransfersUpTo(head, span = Math.min(searchedBlocksMax, head - network.firstHeight)) {
  if (span <= 0) return [];
  const filter = { fromBlock: hex(head - span + 1), toBlock: hex(head), topics: [transferTopic] };
  return call("eth_getLogs", filter).catch((error) => {
    if (span === 1) throw error;
    return readTransfersUpTo(head, Math.ceil(span / 4));
  });
}

/**
 * The recently transferred tokens with this symbol. Any number of contracts can claim one.
 * @param {string} symbol In lower case. @returns {Promise<string[]>}
 */
export async function findTokens(symbol) {
  const logs = (await readTransfersUpTo(number(await call("eth_blockNumber")))).filter(isOfToken).reverse();
  const tokens = unique([...unloggedTokens(), ...logs.map(({ address }) => address)]).slice(0, searchedTokensMax);
  const symbols = await Promise.all(tokens.map((token) => tryRead(token, "symbol()", "string")));
  return tokens.filter((_, index) => symbols[index]?.toLowerCase() === symbol);
}

/**
 * An account's recent transfers, newest first, and its balances of those tokens.
 * @param {string} account
 */
export async function readTokens(account) {
  const first = Math.max(network.firstHeight + 1, network.height - searchedBlocksMax);
  const span = { fromBlock: hex(first), toBlock: "latest" };
  const topic = `0x${word(account)}`;
  const [sent, received] = await Promise.all(
    [
      [transferTopic, topic],
      [transferTopic, null, topic],
    ].map((topics) => call("eth_getLogs", { ...span, topics })),
  );
  const logs = [...sent, ...received.filter((/** @type {any} */ log) => log.topics[1] !== topic)].sort(
    (one, other) =>
      number(other.blockNumber) - number(one.blockNumber) || number(other.logIndex) - number(one.logIndex),
  );
  const transfers = transfersIn(logs.filter(isOfToken));
  const transferred = transfers.map(({ token }) => token);
  const candidates = await Promise.all(
    unique([...transferred, ...unloggedTokens()])
      .slice(0, tokensMax)
      .map(async (token) => {
        const ids = unique(
          transfers.flatMap((one) => (one.token === token && one.id !== undefined ? [one.id] : [])),
        ).slice(0, idsMax);
        const owners = await Promise.all(ids.map((id) => tryRead(token, "ownerOf(uint256)", "address", id)));
        /** @type {bigint | null} */
        const balance = await tryRead(token, "balanceOf(address)", "uint256", account);
        return { token, balance, isNft: ids.length > 0, ids: ids.filter((_, index) => owners[index] === account) };
      }),
  );
  const holdings = candidates.filter(({ token, balance }) => balance || transferred.includes(token));
  return { transfers: transfers.slice(0, transfersMax), holdings };
}

/** @param {Awaited<ReturnType<typeof readTokens>>["holdings"]} holdings */
export const holdingTable = (holdings) =>
  table(
    ["Token", "Name", "Standard", "Balance"],
    holdings.map(({ token, balance, isNft, ids }) => [
      tokenLink(token),
      el("bdi", {}, tokenInfo(token)?.name),
      isNft ? "ERC-721" : "ERC-20",
      el(
        "span",
        { "data-token": token, "data-balance": String(balance) },
        balance === null
          ? "unknown"
          : isNft
            ? `${grouped(balance)} ${ids.map((id) => `#${truncated(String(id), 20)}`).join(" ")}`
            : tokenAmount(token, balance),
      ),
    ]),
  );
