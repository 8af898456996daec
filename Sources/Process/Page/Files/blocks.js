// The latest blocks of the connected node, for the charts and the explorer.

import { afterEachPoll, on } from "./events.js";
import { hex, number, range } from "./format.js";
import { network } from "./network.js";
import { call, tryCall } from "./rpc.js";

/**
 * @typedef {{height: number, hash: string, timestamp: number, miner: string, load: number, count: number, round: number}} Block
 */

const blocksMax = 60;
/** On a chain that is faster than this, the list has gaps. */
const blocksPerPollMax = 12;

/**
 * Oldest first. `load` is the share of the gas limit that was used, `count` the transactions, and `round` the one that
 * sealed it.
 * @type {Block[]}
 */
export const blocks = [];
let generation = 0;

/** The hash of the latest block with transactions. */
export const lastBusyBlock = () => blocks.filter(({ count }) => count).at(-1)?.hash;

function clear() {
  blocks.length = 0;
  generation += 1;
}
on("rollback", clear);
on("connected", clear);

/** @param {number} height @returns {Promise<Block[]>} */
export async function readBlock(height) {
  const [header, certificate] = await Promise.all([
    call("eth_getHeaderByNumber", hex(height)),
    network.isExternal ? null : tryCall("council_certificate", hex(height)),
  ]);
  if (!header) return [];
  const count = number(header.gasUsed) ? number(await call("eth_getBlockTransactionCountByHash", header.hash)) : 0;
  const load = number(header.gasUsed) / number(header.gasLimit);
  // The blocks that one request to mine has skipped share a certificate.
  const round = number(certificate?.height) === height ? number(certificate.round) : 0;
  return [{ height, hash: header.hash, timestamp: number(header.timestamp), miner: header.miner, load, count, round }];
}

afterEachPoll(async () => {
  const head = network.height;
  if (head < (blocks.at(-1)?.height ?? 0)) clear();
  const [known, started] = [blocks.at(-1)?.height ?? 0, generation];
  const count = Math.min(head - Math.max(known, network.firstHeight), known ? blocksPerPollMax : blocksMax);
  const read = await Promise.all(range(head - count + 1, count).map(readBlock));
  if (generation !== started) return;
  blocks.push(...read.flat());
  blocks.splice(0, blocks.length - blocksMax);
});
