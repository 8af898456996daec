// Reads the chain tree: each chain's checkpoints, events, faults and cross-chain messages.

import { systemAddress } from "./contracts.js";
import { afterEachPoll } from "./events.js";
import { listFaults } from "./faults.js";
import { number } from "./format.js";
import { chainLog, EventLog, systemFilter } from "./logs.js";
import { network } from "./network.js";
import { ask, callAt, connection, reachable } from "./rpc.js";

/**
 * @typedef {object} Chain
 * @property {number} id
 * @property {string} name
 * @property {string | null} url
 * @property {number | null} height Null if it does not respond.
 * @property {any} record What its parent's council_children says about it.
 * @property {any} own Its council_parent.
 * @property {Chain[]} children
 * @property {number} omitted How many more children it has.
 * @property {EventLog} log
 * @property {{name: string, address: string, url: string}[]} nodes
 * @property {any[]} faults Empty for the dashboard's own chain.
 */
/** @typedef {import("./logs.js").ChainEvent} ChainEvent */
/**
 * @typedef {object} Message
 * @property {Chain} from
 * @property {Chain} to
 * @property {number} number
 * @property {ChainEvent} sent
 * @property {ChainEvent} [delivery]
 * @property {ChainEvent} [refund]
 */

const depthMax = 9;
const childrenMax = 12;
const chainsMax = 32;

/**
 * The chains by id, parents first. It is empty if this chain has neither a parent nor children.
 * @type {Map<number, Chain>}
 */
export const chains = new Map();
/**
 * What is kept about a chain between polls.
 * @type {Map<number, {log: EventLog, urls: string[]}>}
 */
const memory = new Map();

/** The topmost ancestor that responds. */
async function findRoot() {
  let root = { id: network.chainId, url: connection.url };
  for (let depth = 1; depth < depthMax; depth++) {
    const parent = await callAt(root.url, ["council_parent"]);
    if (!parent?.node || !(await callAt(reachable(parent.node), ["eth_chainId"]).catch(() => null))) break;
    root = { id: number(parent.chainId), url: reachable(parent.node) };
  }
  return root;
}

/**
 * @param {number} id
 * @param {string | null} firstUrl
 * @param {any} record
 * @param {Set<number>} seen
 * @returns {Promise<Chain>}
 */
async function readChain(id, firstUrl, record, seen) {
  const isOwn = id === network.chainId;
  const kept = memory.get(id) ?? { log: isOwn ? chainLog : new EventLog(systemFilter), urls: [] };
  memory.set(id, kept);
  const url = isOwn ? connection.url : (kept.urls[0] ?? firstUrl);
  const [height, children, own, launched] = !url
    ? []
    : await ask(url, ["eth_blockNumber"], ["council_children"], ["council_parent"], ["testnet_network"]).catch(() => []);
  /** @type {(Chain["nodes"][0] & {process: string | null})[]} */
  const nodes = launched?.nodes ?? [];
  // Rangers are listed last and are asked first, because validators may hide a fault.
  const running = nodes
    .filter(({ process }) => process === "running")
    .map((node) => reachable(node.url))
    .reverse();
  kept.urls = height ? running : kept.urls.slice(1);
  if (url && height && !isOwn) await kept.log.update(url).catch(() => {});
  /** @type {any[]} */
  const shown = (children ?? [])
    .filter((/** @type {any} */ child) => !seen.has(number(child.chainId)))
    .slice(0, Math.min(childrenMax, chainsMax - seen.size));
  for (const child of shown) seen.add(number(child.chainId));
  return {
    id,
    url,
    record,
    own,
    nodes,
    log: kept.log,
    faults: url && height && !isOwn ? (await listFaults(url, 0)).listed : [],
    height: height ? number(height) : null,
    name: record?.name ?? `chain ${id}`,
    omitted: (children?.length ?? 0) - shown.length,
    children: await Promise.all(
      shown.map((child) => readChain(number(child.chainId), child.url && reachable(child.url), child, seen)),
    ),
  };
}

/** @param {Chain} chain @returns {Chain[]} */
const withDescendants = (chain) => [chain, ...chain.children.flatMap(withDescendants)];

/** @param {Chain} chain */
const isAncestorOrOwn = (chain) => withDescendants(chain).some(({ id }) => id === network.chainId);

afterEachPoll(async () => {
  if (network.isExternal || !systemAddress("Mailbox")) return;
  const { id, url } = await findRoot();
  const isAlone = id === network.chainId && !(await callAt(url, ["council_children"])).length;
  const all = isAlone ? [] : withDescendants(await readChain(id, url, null, new Set([id])));
  Object.assign(network, {
    childPath: all.flatMap((chain) => (isAncestorOrOwn(chain) && chain.record?.name) || []).join("/"),
  });
  chains.clear();
  for (const chain of all) chains.set(chain.id, chain);
  for (const known of memory.keys()) if (!chains.has(known)) memory.delete(known);
});

/**
 * The messages that one chain has sent to a neighbor, oldest first.
 * @param {Chain} from @param {Chain} to @returns {Message[]}
 */
export function messagesBetween(from, to) {
  /** @param {Chain} chain @param {string} name @param {Chain} neighbor */
  const byNumber = (chain, name, neighbor) =>
    new Map(
      chain.log
        .named(systemAddress("Mailbox"), name)
        .filter(({ fields }) => number(fields.chain) === neighbor.id)
        .map((event) => [number(event.fields.number), event]),
    );
  const [deliveries, refunds] = [byNumber(to, "Delivered", from), byNumber(from, "Returned", to)];
  return [...byNumber(from, "Sent", to)].map(([key, sent]) => ({
    from,
    to,
    number: key,
    sent,
    delivery: deliveries.get(key),
    refund: refunds.get(key),
  }));
}

/**
 * How many messages are in flight to a child and from it.
 * @param {Chain} child
 */
export function inFlight({ record, own }) {
  if (!own) return null;
  // The two chains were not asked at the same moment.
  const [down, up] = [number(record.sent) - number(own.received), number(own.sent) - number(record.received)];
  return { down: Math.max(0, down), up: Math.max(0, up) };
}
