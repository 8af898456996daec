// The search: leads from what the user has typed to the view of a block, transaction, account, node or token.

import { load, notFound, whenLoaded } from "./cache.js";
import { systemContracts } from "./contracts.js";
import { card, el, heading, hint, table } from "./dom.js";
import { register } from "./extensions.js";
import { isAddress, isHash } from "./format.js";
import { fullAccount, knownName, serviceAccounts } from "./names.js";
import { network } from "./network.js";
import { call } from "./rpc.js";
import { findTokens, tokenInfo } from "./tokens.js";

/** Part of the cache keys, so that a repeated search does not follow its earlier result. */
let visit = 0;
addEventListener("hashchange", () => (visit += 1));

/**
 * The path of what a text names, if that is known without a request.
 * @param {string} words In lower case.
 */
function knownPath(words) {
  if (isAddress(words)) return `address/${words}`;
  if (/^#?\d[\d\s_.,]*$/.test(words)) return `block/${words.replace(/\D/g, "")}`;
  if (/^0x[0-9a-f]{1,12}$/.test(words)) return `block/${Number(words)}`;
  if (words === "earliest" || words === "genesis") return "block/0";
  const node = network.nodes.find(({ name }) => name.toLowerCase() === words);
  if (node) return `node/${node.name}`;
  const accounts = [...network.accounts, ...systemContracts.keys(), ...serviceAccounts().map(({ address }) => address)];
  const account = accounts.find((address) => knownName(address)?.toLowerCase().replace(/ \(.*/, "") === words);
  return account && `address/${account}`;
}

/** @param {string} words @returns {Promise<{path?: string, tokens?: string[]}>} */
async function lookUp(words) {
  if (isHash(words)) return { path: `${(await call("eth_getHeaderByHash", words)) ? "block" : "tx"}/${words}` };
  if (["latest", "safe", "finalized"].includes(words)) {
    const header = await call("eth_getHeaderByNumber", words);
    return header ? { path: `block/${Number(header.number)}` } : {};
  }
  const tokens = await findTokens(words);
  return tokens.length === 1 ? { path: `address/${tokens[0]}` } : { tokens };
}

/** @param {string} path */
function redirect(path) {
  location.replace(`#/${path}`);
  return hint("Loading…");
}

/** @param {string} symbol @param {string[]} tokens */
const drawTokens = (symbol, tokens) => [
  heading("Search", `${tokens.length} tokens have the symbol “${symbol}”.`),
  card(
    "matches",
    "Tokens",
    table(
      ["Name", "Address"],
      tokens.map((token) => [el("bdi", {}, tokenInfo(token)?.name), fullAccount(token)]),
    ),
  ),
];

/** @param {string[]} parts */
function drawSearch([text = ""]) {
  const typed = text.trim().toLowerCase();
  const words = isHash(`0x${typed}`) || isAddress(`0x${typed}`) ? `0x${typed}` : typed;
  const known = knownPath(words);
  if (known) return redirect(known);
  return whenLoaded(
    load(`search ${visit} ${words}`, () => lookUp(words)),
    ({ path, tokens }) => {
      if (path) return redirect(path);
      if (tokens?.length) return drawTokens(text, tokens);
      const forms = "a block number, hash, address or known name, nor the symbol of a recently transferred token";
      return notFound("Nothing found", `“${text}” is not ${forms}.`);
    },
  );
}

register({ views: [{ path: "search", parent: "explorer", draw: drawSearch }] });
