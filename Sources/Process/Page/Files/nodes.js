// The nodes: one connection to the one that served this page, or to another where that is gone, and a look at all of
// them every other second. What is known of them stands in `network`.

import { hex, list, number } from "./text.js";

/** What the page knows. Everything in here is bounded, however long the page stays open. */
export const network = {
  nodes: [], // {name, role, address, url, process, isReached, head, status, faults: Set}
  links: [],
  canCommand: false,
  isConnected: false,
  home: null, // the URL that is connected
  client: "",
  chain: 0,
  genesis: null, // its hash: which chain this is
  head: null, // {number, hash, timestamp, miner, gasUsed, gasLimit}: the newest block that the connected node trusts
  latest: { number: 0, seen: 0 }, // the newest block that any node has, and when it was first seen
  faults: new Map(), // id → the fault, and `goesOnFrom`: the last block that stayed where the chain has left the fault behind
  isForeign: false, // whether others run the chain, and this node alone looks at it from outside
  findings: [], // what does not agree on it
  guilty: new Set(), // addresses of nodes that are proven to have signed something false, which the chain has not left behind
  seats: new Set(), // addresses of the members of the council, from whom each block's committee is drawn
  committee: { members: [], quorum: 0, faultTolerance: 0, rewards: new Map() },
  proposer: null,
};

const faultsMax = 500;
const pastBlocksMax = 10;
const answerTimeout = 8000;
const signOfLifeTimeout = 4000;
const orderTimeout = 30000;
const lookEvery = 1000;
const lookTimeout = 4000;
// A busy machine answers late: only whoever is silent for longer counts as out of reach, in seconds.
const silenceMax = 8;
// The chain knows after 24 blocks at most whether a fault was a drill. Nodes may lag a little.
const drillBlocksMax = 32;

const now = () => Date.now() / 1000;

// MARK: What others listen to

const listeners = {};
/** Topics: "votes", "rounds", "head", "past" for blocks from before the page was opened, "back" when the chain has left blocks, "look" after each look at the nodes, "connection". */
export const on = (topic, listener) => (listeners[topic] ??= []).push(listener);
const tell = (topic, value) => (listeners[topic] ?? []).forEach((listener) => listener(value));

// MARK: One connection

let socket = null;
let nextID = 1;
let waiting = new Map(); // id → {resolve, reject, timer}
let topics = new Map(); // subscription id → topic
let failures = 0;

/** Asks the connected node. */
export function call(method, ...params) {
  return new Promise((resolve, reject) => {
    if (socket?.readyState !== WebSocket.OPEN) return reject(new Error("no node is connected"));
    const id = nextID++;
    const [asked, isSignOfLife] = [socket, method === "eth_chainId"];
    const timer = setTimeout(() => {
      waiting.delete(id);
      reject(new Error(`${method} timed out`));
      // A computer that slept, or a node that hangs: the connection looks open and is dead.
      if (isSignOfLife) leave(asked);
    }, isSignOfLife ? signOfLifeTimeout : answerTimeout);
    waiting.set(id, { resolve, reject, timer });
    socket.send(JSON.stringify({ jsonrpc: "2.0", id, method, params }));
  });
}

/** The node that this page was opened for. */
const own = new URLSearchParams(location.search).get("node") ?? location.host;

function connect() {
  // A node that was killed or paused cannot answer: the next one can.
  const others = network.nodes.filter((node) => node.isReached && node.url).map((node) => new URL(node.url).host);
  const hosts = [own, ...others.filter((host) => host !== own)];
  const host = hosts[failures % hosts.length];
  const opened = new WebSocket(`${location.protocol === "https:" ? "wss" : "ws"}://${host}`);
  socket = opened;
  const patience = setTimeout(() => leave(opened), signOfLifeTimeout);
  opened.onopen = async () => {
    clearTimeout(patience);
    [network.isConnected, network.home] = [true, `http://${host}`];
    try {
      await greet();
      failures = 0;
      tell("connection");
    } catch {
      leave(opened);
    }
  };
  opened.onmessage = (event) => socket === opened && receive(JSON.parse(event.data));
  opened.onclose = () => leave(opened);
}

/** Gives a connection up without waiting for the other end, which may hang, and goes to the next node. */
function leave(left) {
  if (!left || socket !== left) return;
  socket = null;
  left.close();
  for (const { reject, timer } of waiting.values()) (clearTimeout(timer), reject(new Error("the connection was closed")));
  [waiting, topics, network.isConnected] = [new Map(), new Map(), false];
  tell("connection");
  setTimeout(connect, Math.min(5000, 300 * 2 ** failures++));
}

function receive(message) {
  if (message.method) return hear(topics.get(message.params.subscription), message.params.result);
  const asked = waiting.get(message.id);
  if (!asked) return;
  waiting.delete(message.id);
  clearTimeout(asked.timer);
  if (message.error) asked.reject(new Error(message.error.message));
  else asked.resolve(message.result);
}

async function greet() {
  const subscribe = async (topic, method, name) => topics.set(await call(method, name), topic);
  const [client, chain, genesis, head] = await Promise.all([
    call("web3_clientVersion"), call("eth_chainId"), call("eth_getHeaderByNumber", "0x0"), call("eth_getHeaderByNumber", "latest"),
    subscribe("head", "eth_subscribe", "newHeads"), subscribe("votes", "council_subscribe", "votes"),
    subscribe("rounds", "council_subscribe", "rounds"), lookAround(),
  ]);
  // Where the network was made anew, nothing that this page knows is true any more.
  if (network.genesis && network.genesis !== genesis.hash) return location.reload();
  [network.client, network.chain, network.genesis] = [client, number(chain), genesis.hash];
  await readPast(number(head.number));
  hear("head", head);
  look();
}

/** Publishes the latest blocks up to `height` under the topic "past". */
async function readPast(height) {
  const first = Math.max(1, height - pastBlocksMax);
  const heights = Array.from({ length: height - first + 1 }, (_, index) => first + index);
  const headers = await Promise.all(heights.map((at) => call("eth_getHeaderByNumber", hex(at))));
  for (const header of headers.filter(Boolean)) tell("past", { ...header, number: number(header.number), seen: number(header.timestamp) });
}

function hear(topic, result) {
  if (topic !== "head") return tell(topic, result);
  const seen = now();
  const [height, timestamp] = [number(result.number), number(result.timestamp)];
  // The clock of a block counts whole seconds, ours does not.
  progress(height, network.head ? seen : Math.min(seen, timestamp));
  network.head = { ...result, number: height, timestamp, seen };
  tell("head", network.head);
}

let wentBackAt = null;

/** `era` is when the node that has the block last went back, in seconds. */
function progress(height, seen, era = wentBackAt) {
  if (era !== null && era > (wentBackAt ?? era)) { // What was left then is not the newest any more.
    network.latest = { number: 0, seen };
    tell("back");
    readPast(height).catch(() => {}); // Later blocks tell the same.
  }
  if (era !== null) wentBackAt = Math.max(wentBackAt ?? 0, era);
  if (era === wentBackAt && height > network.latest.number) network.latest = { number: height, seen };
}

// MARK: All nodes

export const byAddress = (address) => network.nodes.find((node) => node.address === address?.toLowerCase());
const nodeAt = (url) => network.nodes.find((node) => node.url === url);
export const nameOf = (address) => byAddress(address)?.name ?? (address ?? "").slice(0, 10);
export const names = (addresses) => list(addresses.map(nameOf));

/** A text of a node with names for addresses, whole or cut. */
export const named = (text) => text.replace(/0x[0-9a-f]{8}(?:[0-9a-f]{32})?\b/gi, (address) =>
  byAddress(address)?.name
  ?? network.nodes.find((node) => address.length === 10 && node.address.startsWith(address.toLowerCase()))?.name ?? address);

/** Another node may be behind a mapped port or at another name: what counts is how this page was reached. */
function reachable(url) {
  const reached = new URL(url);
  reached.hostname = new URL(network.home).hostname;
  return reached.origin;
}

async function post(node, questions, timeout) {
  const body = questions.map(([method, ...params], id) => ({ jsonrpc: "2.0", id, method, params }));
  const response = await fetch(node.url, {
    method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body), signal: AbortSignal.timeout(timeout),
  });
  const answers = await response.json();
  return questions.map((_, id) => answers.find((answer) => answer.id === id));
}

/** Asks any node by HTTP, several questions at once. What it refuses to answer is null. */
export const ask = async (node, ...questions) => (await post(node, questions, lookTimeout)).map((answer) => answer?.result ?? null);

/** Has the launcher do something to the network, by way of a node that will still be there to say what came of it. */
export async function order(words) {
  const node = network.nodes.find(({ name, isReached, process }) => isReached && process === "running" && !words.includes(name));
  if (!node) throw new Error("no other node is available to run the command: use the command line");
  const [{ result, error }] = await post(node, [["testnet_command", words]], orderTimeout);
  if (error) throw new Error(error.message);
  // The node that this page talks to may be the one that has just fallen silent.
  if (["pause", "kill", "stop"].includes(words[0]) && words.includes(nodeAt(network.home)?.name)) leave(socket);
  return result;
}

/** Has the whole network go on from a block of the past, as `firetower recover` does. Members in `without` lose their seats. */
export async function goOn(height, without) {
  const there = network.nodes.filter(({ isReached }) => isReached);
  const guide = there.find(({ address }) => !network.guilty.has(address)) ?? there[0];
  if (!guide) throw new Error("no node is responding");
  const [{ error }] = await post(guide, [["testnet_goOn", { block: hex(height), without, keepTransactions: true }]], orderTimeout);
  if (error) throw new Error(error.message);
  return { exitCode: 0, text: `The chain was rolled back and resumes from block ${height}` };
}

/** Where this page's own node is gone: its name, the one that is asked instead, and the address of the page there. */
export function moved() {
  const [gone, other] = [nodeAt(`http://${own}`), nodeAt(network.home)];
  if (!network.isConnected || !gone || !other || gone === other || (gone.isReached && gone.process !== "paused")) return null;
  const { host } = new URL(other.url);
  return { gone: gone.name, other: other.name, url: own === location.host ? `${location.protocol}//${host}/` : `?node=${host}` };
}

async function lookAround() {
  const [around, council, proposer] = await Promise.all([
    call("testnet_network").catch(() => null), call("council_members"), call("council_proposer").catch(() => null),
  ]);
  network.isForeign = !council;
  if (!council) return lookFromOutside();
  const known = new Map(network.nodes.map((node) => [node.address, node]));
  const records = around?.nodes ?? council.members.map(({ address }) => ({ name: address.slice(0, 8), role: "council", address }));
  network.nodes = records.map((record) => Object.assign(
    known.get(record.address) ?? { isReached: null, head: null, status: null, faults: new Set() },
    record, { url: record.url ? reachable(record.url) : null }));
  [network.links, network.canCommand] = [around?.links ?? [], around?.canCommand ?? false];
  network.seats = new Set(council.members.map(({ address }) => address));
  network.committee = {
    members: council.committee, quorum: number(council.quorum), faultTolerance: number(council.faultTolerance),
    rewards: new Map(council.members.map((member) => [member.address, member.rewardAddress])),
  };
  network.proposer = proposer;
}

/** Whether the chain has gone on without the blocks that a fault is about. */
export const isSettled = ({ goesOnFrom }) => Number.isInteger(goesOnFrom);

/** A chain that others run has no council here: this node is the only one to ask. */
async function lookFromOutside() {
  network.nodes = network.nodes.length ? network.nodes
    : [{ name: "this node", role: "ranger", address: "", url: network.home, isReached: null, head: null, status: null, faults: new Set() }];
  if (network.findings.length >= faultsMax) return;
  network.findings.push(...((await call("ranger_findings", hex(network.findings.length), "0x40")) ?? []));
}

const isOpen = (fault) => fault?.drill === false && number(fault.height) + drillBlocksMax > network.latest.number;

async function lookAt(node) {
  if (node.process === "stopped") node.isReached = false;
  if (!node.url || node.process === "stopped" || node.isAsked) return;
  node.isAsked = true;
  try {
    // What may yet turn out to be a drill is asked for again.
    const open = [...node.faults].findIndex((id) => isOpen(network.faults.get(id)));
    const start = hex(open < 0 ? node.faults.size : open);
    // A block that was there before this page is as old as it says.
    const heads = node.head === null ? [["eth_getHeaderByNumber", "latest"]] : [];
    const [status, faults, head] = await ask(node, ["council_status"], ["ranger_getFaults", start, "0x40"], ...heads);
    [node.isReached, node.answered, node.status, node.head] = [true, now(), status, number(status.headHeight)];
    progress(node.head, head ? Math.min(now(), number(head.timestamp)) : now(), number(status.clock?.wentBackAt));
    for (const fault of faults ?? []) {
      node.faults.add(fault.id);
      const known = network.faults.get(fault.id);
      if (known) known.drill ||= fault.drill; // Who has stopped does not hear of it.
      else if (network.faults.size < faultsMax) network.faults.set(fault.id, fault);
    }
  } catch (error) {
    node.answered ??= now();
    if (error.name !== "TimeoutError" || now() - node.answered > silenceMax) node.isReached = false;
  }
  node.isAsked = false;
}

/** Finds out which faults the chain has left behind, by going on from a block before them. */
async function settle() {
  const wentBackAt = network.faults.size ? (await call("council_status")).clock.wentBackAt : null;
  const open = [...network.faults.values()].filter((fault) => wentBackAt && fault.settledAt !== wentBackAt);
  for (const height of new Set(open.map((fault) => fault.height))) {
    const decision = await call("council_decision", height);
    const [era, last] = decision ? beginning(decision) : [0, null];
    for (const fault of open.filter((one) => one.height === height)) {
      Object.assign(fault, { settledAt: wentBackAt, goesOnFrom: era > number(fault.era) ? last : null });
    }
  }
}

/** The era of a decision and the last block that stays: the numbers with which its RLP begins, within two lists. */
function beginning(decision) {
  const bytes = decision.slice(2).match(/../g).map((pair) => parseInt(pair, 16));
  const open = () => { bytes.splice(0, 1 + Math.max(0, bytes[0] - 0xf7)); };
  const next = () => {
    const first = bytes.shift();
    return first < 0x80 ? first : bytes.splice(0, first - 0x80).reduce((value, byte) => value * 256 + byte, 0);
  };
  open();
  open();
  return [next(), next()];
}

let isLooking = false;

async function look() {
  if (isLooking) return;
  isLooking = true;
  // Where the connection has ended, another one is on its way; the other nodes can be asked all the same.
  const around = network.isConnected ? [lookAround(), call("eth_chainId"), settle()] : [];
  const answers = Promise.allSettled([...around, ...network.nodes.map(lookAt)]);
  // Who answers late is waited for, but the others are shown without them.
  await Promise.race([answers, new Promise((resolve) => setTimeout(resolve, lookEvery))]);
  isLooking = false;
  // A drill is no crime, and what the chain has left behind is settled.
  network.guilty = new Set([...network.faults.values()].flatMap((fault) => (fault.drill || isSettled(fault) ? [] : fault.guilty)));
  tell("look");
}

/** Looks again at once: something was done to the network. */
export const lookNow = look;

/** More is known of what the last look has found. */
export const redraw = () => tell("look");

export function start() {
  connect();
  setInterval(look, lookEvery);
}
