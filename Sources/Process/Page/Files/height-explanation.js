// What happened at one height according to all nodes, as `firetower explain` prints it.

import { load } from "./cache.js";
import { card, el } from "./dom.js";
import { hex, now } from "./format.js";
import { isRejected, network } from "./network.js";
import { tryCall } from "./rpc.js";

const refreshSeconds = 3;

/**
 * Draws nothing on a node that does not know the others.
 * @param {number} height
 */
export function drawExplanation(height) {
  if (network.isExternal || height > network.height + 1) return null;
  // Votes and proofs can still arrive after a block is sealed.
  const version = height >= network.height - 1 ? Math.floor(now()) : isRejected(height);
  const { value } = load(`explanation ${height}`, () => tryCall("testnet_explain", hex(height)), version, refreshSeconds);
  return value && card("height-explanation", "What happened", el("p", { class: "lines" }, value.text.join("\n")));
}
