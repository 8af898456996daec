// Looks up transactions and accounts on the chains that are related to this one, such as its children.

import { load, whenLoaded } from "./cache.js";
import { card, link, separated, table } from "./dom.js";
import { extensions } from "./extensions.js";
import { exactKlay, now } from "./format.js";
import { callAt } from "./rpc.js";

/** @typedef {{name: string, url: string}} OtherChain */

const refreshSeconds = 3;

const otherChains = () => extensions.flatMap((extension) => extension.chains?.() ?? []);

/**
 * The result of each chain. It is undefined if the chain does not respond.
 * @param {OtherChain[]} chains @param {import("./rpc.js").Request} request
 */
function loadFromEach(chains, request) {
  /** @param {OtherChain} chain */
  const read = async (chain) => ({ ...chain, result: await callAt(chain.url, request).catch(() => undefined) });
  const key = `${request} ${chains.map(({ name }) => name)}`;
  return load(key, () => Promise.all(chains.map(read)), now(), refreshSeconds);
}

/**
 * Links to a transaction on the chains that have it.
 * @param {string} hash
 */
export function linksElsewhere(hash, chains = otherChains()) {
  const found = loadFromEach(chains, ["eth_getTransactionByHash", hash]).value?.filter(({ result }) => result) ?? [];
  return separated(found.map(({ name, url }) => link(`${url}/#/tx/${hash}`, name)));
}

/** @param {string} address */
export function drawOtherBalances(address) {
  const chains = otherChains();
  if (!chains.length) return null;
  return card(
    "other-chains",
    "On other chains",
    whenLoaded(loadFromEach(chains, ["eth_getBalance", address, "latest"]), (balances) =>
      table(
        ["Chain", "Balance"],
        balances.map(({ name, url, result }) => [
          link(`${url}/#/address/${address}`, name),
          result ? exactKlay(result) : "not responding",
        ]),
      ),
    ),
  );
}
