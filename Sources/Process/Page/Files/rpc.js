// JSON-RPC: a WebSocket to one node, which fails over to another, and requests to any node.

import { emit, redraw, RequestError } from "./events.js";
import { hex, messageOf } from "./format.js";
import { unauthorizedCode, withToken } from "./token.js";
import { overHttp, overIdleSocket } from "./transport.js";

/** @typedef {[method: string, ...params: unknown[]]} Request */

const callTimeout = 8000;
const heartbeatTimeout = 4000;
const httpTimeout = 4000;
/** For requests in which a node waits for silent ones. */
export const surveyTimeout = 20_000;
const reconnectDelayMax = 5000;
const pendingCallsMax = 2000;
/** @type {[import("./events.js").Topic, string][]} */
const subscribed = [
  ["newHeads", "eth_subscribe"],
  ["votes", "council_subscribe"],
  ["rounds", "council_subscribe"],
  ["faults", "ranger_subscribe"],
];

const selectedHost = new URLSearchParams(location.search).get("node");
/** An ingress may serve the node below a path, such as /chain/. */
const prefix = selectedHost ? "" : new URL(".", location.href).pathname.replace(/^\/$/, "");
const ownUrl = `${location.protocol}//${selectedHost ?? location.host}${prefix}`;

export const connection = {
  /** The node that the dashboard was opened for. */
  ownUrl,
  /** The node that the WebSocket is, or was last, connected to. */
  url: ownUrl,
  isOpen: false,
  failures: 0,
  /**
   * Other nodes that respond.
   * @type {string[]}
   */
  fallbackUrls: [],
  /** Whether requests to other nodes pass through the connected one, because their ports may be out of reach. */
  isRelaying: false,
};

/**
 * For each other member, its path for council_relay, by the URL that `reachable` gives it.
 * @type {Map<string, string>}
 */
const relayPaths = new Map();
/** The URL of the connected node in the roster. */
let listedUrl = "";
/** council_relay refuses these, so they need the node's own port. */
const unrelayed = ["testnet_command", "eth_sendTransaction"];

/**
 * Decides how the other nodes are reached.
 * @param {string} ownAddress
 */
export async function useRoster(ownAddress) {
  // A node that was set up by hand has none.
  const roster = (await post(connection.url, [["council_roster"]], surveyTimeout))[0]?.result;
  Object.assign(connection, { isRelaying: Boolean(roster) && (prefix !== "" || roster.supervisor.kind !== "launcher") });
  relayPaths.clear();
  if (!connection.isRelaying) return;
  const { nodes } = roster.chains.find((/** @type {any} */ chain) => chain.path === roster.ownChain);
  listedUrl = nodes.find((/** @type {any} */ node) => node.address.toLowerCase() === ownAddress)?.rpcUrl ?? "";
  for (const { path, nodes: members } of roster.chains) {
    for (const { name, rpcUrl } of members) relayPaths.set(reachable(rpcUrl), path ? `${path}/${name}` : name);
  }
  relayPaths.delete(connection.url);
}

/** @type {WebSocket | null} */
let socket = null;
let nextId = 1;
/** @type {Map<number, {resolve: (result: any) => void, reject: (error: Error) => void, timer: number}>} */
const pending = new Map();
/**
 * Topics by subscription id.
 * @type {Map<string, import("./events.js").Topic>}
 */
const topics = new Map();

/**
 * Calls a method on the connected node.
 * @param {string} method @param {unknown[]} params @returns {Promise<any>}
 */
export const call = (method, ...params) => resultOf((token) => send([method, ...params], token));

/**
 * Sends a request, and again with the token if the node asks for that. Throws if the node refuses.
 * @param {(token?: string) => Promise<any>} exchange Returns the response object.
 */
async function resultOf(exchange) {
  const first = await exchange();
  const response = first?.error?.code === unauthorizedCode ? await withToken(exchange) : first;
  if (!response || response.error) throw new RequestError(response?.error.message ?? "the node sent no response");
  return response.result;
}

/** @param {Request} request @param {string} [token] @returns {Promise<any>} */
function send([method, ...params], token) {
  return new Promise((resolve, reject) => {
    if (socket?.readyState !== WebSocket.OPEN) return reject(new RequestError("no node is connected"));
    if (pending.size >= pendingCallsMax) return reject(new RequestError("too many requests are pending"));
    const id = nextId++;
    const timer = setTimeout(() => {
      pending.delete(id);
      reject(new RequestError(`${method} timed out`));
    }, callTimeout);
    pending.set(id, { resolve, reject, timer });
    socket.send(JSON.stringify({ jsonrpc: "2.0", id, method, params, token }));
  });
}

/**
 * Like `call`, but an error gives null.
 * @param {string} method @param {unknown[]} params
 */
export const tryCall = (method, ...params) => call(method, ...params).catch(() => null);

/**
 * Sends a batch, and returns the response objects in the order of the requests.
 * @param {string} url @param {Request[]} requests @param {number} timeout @param {string} [token]
 * @returns {Promise<any[]>}
 */
async function post(url, requests, timeout, token) {
  const batch = requests.map(([method, ...params], id) => ({ jsonrpc: "2.0", id, method, params, token }));
  const path = requests.some(([method]) => unrelayed.includes(method)) ? undefined : relayPaths.get(url);
  if (path) return relay(path, batch, timeout, token);
  const body = JSON.stringify(batch);
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), timeout);
  try {
    /** @type {any[]} */
    const responses = await (timeout === httpTimeout ? overIdleSocket : overHttp)(url, body, abort.signal);
    return requests.map((_, id) => responses.find((response) => response.id === id));
  } catch (error) {
    const isTimeout = abort.signal.aborted;
    throw Object.assign(new RequestError(`${url}: ${isTimeout ? "timed out" : messageOf(error)}`), { isTimeout });
  } finally {
    clearTimeout(timer);
  }
}

/**
 * @param {string} path @param {{id: number}[]} batch @param {number} timeout @param {string} [token]
 * @returns {Promise<any[]>}
 */
async function relay(path, batch, timeout, token) {
  const { response, failure, reason } = await callAt(
    connection.url,
    ["council_relay", path, batch, hex(timeout)],
    timeout,
    token,
  );
  if (failure) throw Object.assign(new RequestError(`${path}: ${reason}`), { isTimeout: failure === "timeout" });
  return batch.map(({ id }) => response.find((/** @type {any} */ answer) => answer.id === id));
}

/**
 * Sends a batch to any node. A request that the node refuses gives null.
 * @param {string} url @param {Request[]} all
 */
export const ask = async (url, ...all) => (await post(url, all, httpTimeout)).map((answer) => answer?.result ?? null);

/**
 * Calls a method on any node, and throws if the node refuses.
 * @param {string} url @param {Request} request @param {number} [timeout] @param {string} [known] The token.
 * @returns {Promise<any>}
 */
export async function callAt(url, request, timeout = httpTimeout, known = undefined) {
  return resultOf(async (token = known) => {
    const isConnected = url === connection.url && connection.isOpen && timeout === httpTimeout;
    return isConnected ? send(request, token) : (await post(url, [request], timeout, token))[0];
  });
}

/**
 * The URL of another node under the host name by which the browser has reached this one.
 * @param {string} url
 */
export function reachable(url) {
  if (connection.isRelaying && url === listedUrl) return connection.url;
  const result = new URL(url);
  result.hostname = new URL(connection.ownUrl).hostname;
  // A forwarded port may have the number of another node's.
  return connection.isRelaying && result.origin === connection.url ? `${result.origin}/` : result.origin;
}

export function connect() {
  const urls = [connection.ownUrl, ...connection.fallbackUrls.filter((url) => url !== connection.ownUrl)];
  const url = urls[connection.failures % urls.length];
  const opened = new WebSocket(url.replace(/^http/, "ws"));
  socket = opened;
  const timer = setTimeout(() => disconnect(opened), heartbeatTimeout);
  opened.onmessage = (event) => socket === opened && receive(JSON.parse(event.data));
  opened.onclose = () => disconnect(opened);
  opened.onopen = () => {
    clearTimeout(timer);
    Object.assign(connection, { isOpen: true, url, failures: 0 });
    // An imported chain has no council, and refuses its subscriptions.
    for (const [topic, method] of subscribed) tryCall(method, topic).then((id) => id && topics.set(id, topic));
    emit("connected");
  };
}

/** Drops a connection without waiting for the node, which may hang, and tries the next node. */
export function disconnect(closed = socket) {
  if (!closed || socket !== closed) return;
  socket = null;
  closed.close();
  for (const { reject, timer } of pending.values()) {
    clearTimeout(timer);
    reject(new RequestError("the connection was closed"));
  }
  pending.clear();
  topics.clear();
  connection.isOpen = false;
  setTimeout(connect, Math.min(reconnectDelayMax, 100 * 2 ** connection.failures++));
  redraw();
}

/** Detects a connection that looks open but is dead, as it is to a paused node. */
export async function heartbeat() {
  const checked = socket;
  const timer = setTimeout(() => disconnect(checked), heartbeatTimeout);
  await tryCall("eth_chainId");
  clearTimeout(timer);
}

/** @param {any} message */
function receive(message) {
  const topic = message.method && topics.get(message.params.subscription);
  if (topic) return emit(topic, message.params.result);
  const request = pending.get(message.id);
  if (!request) return;
  pending.delete(message.id);
  clearTimeout(request.timer);
  request.resolve(message);
}
