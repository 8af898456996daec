// Exchanges one message with any node. A fetch costs the browser many times the CPU time of a WebSocket message, and
// the browser shares the machine with the nodes. So each node that responds gets WebSockets for later polls.

const socketsPerNode = 2;
/** Browsers allow about 250 sockets. */
const nodesMax = 64;

/**
 * By URL. A socket carries one request at a time, so that a slow one delays no other.
 * @type {Map<string, WebSocket[]>}
 */
const sockets = new Map();

/** @param {string} url @param {string} body @param {AbortSignal} signal @returns {Promise<any>} */
export async function overHttp(url, body, signal) {
  const headers = { "content-type": "application/json" };
  return (await fetch(url, { method: "POST", headers, body, signal })).json();
}

/** @param {WebSocket} socket @param {string} body @param {AbortSignal} signal @returns {Promise<string>} */
const overSocket = (socket, body, signal) =>
  new Promise((resolve, reject) => {
    socket.onmessage = ({ data }) => {
      socket.onmessage = null;
      resolve(data);
    };
    socket.onclose = () => reject(new Error("the connection was closed"));
    signal.onabort = () => {
      socket.close();
      reject(signal.reason);
    };
    socket.send(body);
  });

/**
 * Uses HTTP while none of the node's sockets is open and idle.
 * @param {string} url @param {string} body @param {AbortSignal} signal @returns {Promise<any>}
 */
export async function overIdleSocket(url, body, signal) {
  const idle = sockets.get(url)?.find((socket) => socket.readyState === WebSocket.OPEN && !socket.onmessage);
  if (idle) return JSON.parse(await overSocket(idle, body, signal));
  const response = await overHttp(url, body, signal);
  // Only after a response, because browsers delay all new WebSockets once some have failed.
  const live = sockets.get(url)?.filter((socket) => socket.readyState < WebSocket.CLOSING) ?? [];
  if (live.length < socketsPerNode && (sockets.has(url) || sockets.size < nodesMax)) {
    sockets.set(url, [...live, new WebSocket(url.replace(/^http/, "ws"))]);
  }
  return response;
}
