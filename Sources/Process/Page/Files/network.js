// What is known about the network's nodes. It is polled once a second while the dashboard is visible, and half as
// often under heavy load.

import { emit, exclusive, on, redraw } from "./events.js";
import { now, number } from "./format.js";
import { ask, call, connect, connection, disconnect, heartbeat, reachable, tryCall, useRoster } from "./rpc.js";

/**
 * @typedef {object} NetworkNode
 * @property {string} name
 * @property {string} role "council" or "ranger".
 * @property {string} address
 * @property {string | null} account
 * @property {string | null} url
 * @property {string | null} process "running", "paused" or "stopped". Null if that is not known.
 * @property {boolean | null} isReached Null until it has been asked.
 * @property {number} answeredAt
 * @property {boolean} isPolling
 * @property {any} status Its council_status.
 * @property {number} height
 */

const pollInterval = 1000;
/** Nodes that answer later are shown without waiting for them. */
const pollWait = 400;
/** The gas of 1,000 transfers. For `heavySeconds` after such a block, the nodes need the processors more. */
const heavyGas = 21_000_000;
const heavySeconds = 3;
/** A busy machine answers late, so a node counts as unreachable only after this many seconds of timeouts. */
const silenceMax = 8;

export const network = {
  /** Whether the first poll has finished. */
  isLoaded: false,
  /** Whether this node only audits or serves a chain that others run. */
  isExternal: false,
  /** Why such a node cannot continue; empty if it can. */
  waitingFor: "",
  /** Whether it checks no blocks itself, and passes requests on to a network, as the router of shards does. */
  isProxy: false,
  chainId: 0,
  client: "",
  genesis: "",
  /** The pinned block of a fork, or 0. Lists begin after it, so that they do not ask the origin. */
  firstHeight: 0,
  /**
   * The JSON-RPC namespaces.
   * @type {Record<string, string>}
   */
  modules: {},
  /**
   * The unlocked development accounts.
   * @type {string[]}
   */
  accounts: [],
  /** @type {NetworkNode[]} */
  nodes: [],
  /**
   * Links with injected failures.
   * @type {{between: string[], cut: boolean, delay: string}[]}
   */
  links: [],
  canCommand: false,
  /** What selects this chain with --child, such as "shop/till". Empty for a root chain. */
  childPath: "",
  /**
   * The commands that testnet_command accepts.
   * @type {string[]}
   */
  commands: [],
  /**
   * Reward addresses by validator.
   * @type {Map<string, string>}
   */
  council: new Map(),
  /**
   * The validators that vote on the next block.
   * @type {string[]}
   */
  committee: [],
  quorum: 0,
  /** The latest block of the connected node. */
  height: 0,
  /** The latest block of the present era, and when it was first seen. */
  latest: { height: 0, seenAt: 0 },
  /** The present era, as the health report names it. Empty until there is one. */
  eraId: "",
  /**
   * The invalid block or fork in that report.
   * @type {{cause: string, lastGoodHeight: string, height: string, signers: string[], canRemoveSigners: boolean} | null}
   */
  fault: null,
  /** When the chain was last rolled back, in seconds since 1970; 0 if never. */
  rolledBackAt: 0,
  /** How many seconds cheat codes have moved the chain's clock ahead. */
  clockAhead: 0,
};

/** What testnet_command accepts on nodes that do not list their commands. */
const basicCommands = ["inject", "partition", "delay", "heal", "pause", "resume", "kill", "stop", "start"];

/** @param {string} address */
export const nodeWithAddress = (address) => network.nodes.find((node) => node.address === address);

/** @param {string} name */
export const nodeNamed = (name) => network.nodes.find((node) => node.name === name);

/** @returns {(NetworkNode & {url: string})[]} */
export const respondingNodes = () => /** @type {any[]} */ (network.nodes.filter((node) => node.isReached));

/**
 * The wall-clock time of a block timestamp.
 * @param {unknown} timestamp
 */
export const wallTime = (timestamp) => Math.min(now(), number(timestamp) - network.clockAhead);

/**
 * Whether honest nodes reject this block or one before it.
 * @param {number} height
 */
export const isRejected = (height) => height > number(network.fault?.lastGoodHeight ?? Infinity);

/** @param {Partial<NetworkNode>} record @returns {NetworkNode} */
const newNode = (record) => ({
  name: "",
  role: "ranger",
  address: "",
  account: null,
  url: null,
  process: null,
  isReached: null,
  answeredAt: now(),
  isPolling: false,
  status: null,
  height: 0,
  ...record,
});

/** The address of the connected node. */
export let ownAddress = "";
/** The nodes that the network had when its roster was last read. */
let rosterNames = "";
let rosterRead = Promise.resolve();

/** @param {{name: string}[]} nodes */
function readRoster(nodes) {
  const names = nodes.map(({ name }) => name).join();
  if (names === rosterNames) return rosterRead;
  rosterNames = names;
  rosterRead = useRoster(ownAddress);
  // The next poll tries again.
  rosterRead.catch(() => (rosterNames = ""));
  return rosterRead;
}

async function readIdentity() {
  const [client, chainId, modules, accounts, address] = await Promise.all([
    call("web3_clientVersion"),
    call("eth_chainId"),
    call("rpc_modules"),
    tryCall("eth_accounts"),
    tryCall("klay_nodeAddress"),
  ]);
  // Block 0 of a fork is the origin's.
  const fork = "fork" in modules ? await call("fork_status") : null;
  const genesis = fork?.genesisHash ?? (await call("eth_getHeaderByNumber", "0x0")).hash;
  // After a reset there is a different chain at the same address.
  if (network.genesis && network.genesis !== genesis) location.reload();
  ownAddress = address ?? "";
  rosterNames = "";
  Object.assign(network, {
    client,
    chainId: number(chainId),
    genesis,
    firstHeight: fork ? number(fork.number) : 0,
    modules,
    isProxy: "council" in modules && !("ranger" in modules),
    accounts: accounts ?? [],
  });
}

function noteRollback() {
  network.latest = { height: 0, seenAt: 0 };
  emit("rollback");
}

async function readMembership() {
  /** @param {string} method */
  const optional = (method) => (method.split("_")[0] in network.modules ? tryCall(method) : null);
  const [launched, council, height] = await Promise.all([
    optional("testnet_network"),
    optional("council_members"),
    call("eth_blockNumber"),
  ]);
  network.height = number(height);
  if (!network.nodes.length) network.isExternal = !council;
  if (network.isExternal) return void (network.nodes[0] ??= newNode({ name: "this node", url: connection.url }));
  if (!council || (!launched && network.nodes.some((node) => node.process))) return;
  if (launched) await readRoster(launched.nodes);
  noteMembers(launched, council);
}

/** @param {any} launched @param {any} council */
function noteMembers(launched, council) {
  /** @type {{address: string, rewardAddress: string}[]} */
  const members = council.members;
  network.council = new Map(members.map(({ address, rewardAddress }) => [address, rewardAddress]));
  /** @type {Partial<NetworkNode>[]} */
  const records =
    launched?.nodes ??
    [...new Set([...network.council.keys(), ownAddress])].map((address) => ({
      name: address.slice(0, 8),
      role: network.council.has(address) ? "council" : "ranger",
      address,
      url: address === ownAddress ? connection.url : null,
    }));
  network.nodes = records.map((record) =>
    Object.assign(nodeWithAddress(record.address ?? "") ?? newNode({}), record, {
      url: record.url ? reachable(record.url) : null,
    }),
  );
  Object.assign(network, {
    committee: council.committee,
    quorum: number(council.quorum),
    links: launched?.links ?? [],
    canCommand: launched?.canCommand ?? false,
    commands: launched?.commands ?? basicCommands,
  });
}

/** @param {number} height @param {number} seenAt */
function noteHeight(height, seenAt) {
  if (height > network.latest.height || !network.latest.seenAt) network.latest = { height, seenAt };
}

/**
 * Whether the node's blocks count.
 * @param {NetworkNode} node
 */
export const isInPresentEra = (node) => (network.eraId ? node.status?.eraId === network.eraId : node.url === connection.url);

/**
 * Takes the era, the head and the fault from a health report.
 * @param {any} chain Its field of that name.
 */
export function noteChain(chain) {
  // The router of shards passes on the root's report, which has other heights.
  if (!chain?.eraId || network.isProxy) return;
  network.fault = chain.fault && { ...chain.fault, canRemoveSigners: chain.canRemoveSigners };
  if (chain.eraId !== network.eraId) {
    Object.assign(network, { eraId: chain.eraId, rolledBackAt: chain.rolledBackAt ?? 0 });
    if (network.rolledBackAt) noteRollback();
  }
  noteHeight(chain.height, now() - chain.headAge);
}

/** @param {NetworkNode} node @param {any} status @param {any} header */
function noteStatus(node, status, header) {
  const isFirst = !node.status;
  Object.assign(node, { status, height: number(status?.headHeight ?? header?.number) });
  if (!isInPresentEra(node)) return;
  const offset = number(status?.clock.aheadMilliseconds) - number(status?.clock.behindMilliseconds);
  if (node.height >= network.latest.height) network.clockAhead = offset / 1000;
  noteHeight(node.height, isFirst ? Math.max(wallTime(header?.timestamp), number(status?.clock.wentBackAt)) : now());
}

/** @param {NetworkNode} node */
function pollNode(node) {
  if (node.process === "stopped" || node.process === "paused") return void (node.isReached = false);
  if (!node.url || node.isPolling) return;
  node.isPolling = true;
  /** @type {import("./rpc.js").Request[]} */
  const extra = node.status ? [] : [["eth_getHeaderByNumber", "latest"]];
  return ask(node.url, ["council_status"], ...extra)
    .then(
      ([status, header]) => {
        Object.assign(node, { isReached: true, answeredAt: now() });
        noteStatus(node, status, header);
      },
      (error) => {
        if (!error.isTimeout || now() - node.answeredAt > silenceMax) node.isReached = false;
      },
    )
    .finally(() => (node.isPolling = false));
}

/**
 * Waits for the promises, but not for those of a node that answers late.
 * @param {unknown[]} promises
 */
export const briefly = (promises) =>
  Promise.race([Promise.allSettled(promises), new Promise((resolve) => setTimeout(resolve, pollWait))]);

function finishPoll() {
  // Without the relaying node, no other one responds.
  if (connection.isOpen || !connection.isRelaying) connection.fallbackUrls = respondingNodes().map((node) => node.url);
  network.isLoaded ||= network.nodes.length > 0 && network.nodes.every((node) => !node.url || node.isReached !== null);
  if (network.isLoaded) emit("poll");
}

export const poll = exclusive(async () => {
  if (document.hidden || !network.genesis) return;
  if (connection.isOpen) {
    heartbeat();
    await briefly([readMembership()]);
  }
  await briefly(network.nodes.map(pollNode));
  finishPoll();
});

export function start() {
  let [heavyUntil, ticks, announced] = [0, 0, -1];
  on("connected", () => readIdentity().then(poll, () => disconnect()));
  on("newHeads", (header) => {
    network.height = number(header.number);
    // A proxy has no status that reports rollbacks.
    if (network.isProxy && network.height <= announced) noteRollback();
    announced = network.height;
    if (number(header.gasUsed) >= heavyGas) heavyUntil = now() + heavySeconds;
    const own = network.nodes.find((node) => node.url === connection.url);
    if (own?.status && isInPresentEra(own)) noteHeight(network.height, now());
    redraw();
  });
  on("faults", poll);
  document.addEventListener("visibilitychange", poll);
  setInterval(() => (++ticks % 2 === 0 || now() > heavyUntil) && poll(), pollInterval);
  connect();
}
