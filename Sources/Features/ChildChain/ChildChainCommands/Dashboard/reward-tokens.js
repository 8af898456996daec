// The tokens in which child chains reward their validators.

import { chains } from "./chain-tree.js";
import { card, el, table } from "./dom.js";
import { register } from "./extensions.js";
import { decimal } from "./format.js";
import { network } from "./network.js";
import { tokenLink } from "./tokens.js";

const decimals = 18;

/** Each chain that has a token, and whether that token exists on the dashboard's own chain. */
const rewardTokens = () =>
  [...chains.values()].flatMap((chain) => {
    const token = chain.own?.rewardToken ?? chain.record?.rewardToken;
    const isHere = chain.id === network.chainId || chains.get(network.chainId)?.children.includes(chain);
    return token ? { chain, token, isHere } : [];
  });

const ownTokens = () => rewardTokens().flatMap(({ token, isHere }) => (isHere ? token : []));

/** @param {string | undefined} quantity */
const amount = (quantity) => (quantity ? decimal(BigInt(quantity), decimals) : "unknown");

export function drawRewardTokens() {
  const rows = rewardTokens().map(({ chain, token, isHere }) => [
    chain.name,
    isHere ? tokenLink(token.address) : token.symbol,
    el("bdi", {}, token.name),
    amount(token.perBlock),
    chain.record?.frozen ? "frozen" : amount(chain.own?.rewardToken?.circulating),
    amount(chain.record?.rewardToken?.circulating),
  ]);
  const columns = ["Chain", "Token", "Name", "Per block", "Held on the chain", "Held on its parent"];
  return rows.length > 0 && card("reward-tokens", "Reward tokens", table(columns, rows));
}

register({
  tokens: () => ownTokens().map(({ address }) => address),
  role: (address) => ownTokens().flatMap(({ bridge, symbol }) => (bridge === address ? `bridge of ${symbol}` : []))[0],
});
