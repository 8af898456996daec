// Notifications between the modules of the dashboard.

/**
 * - connected: the WebSocket to a node has opened.
 * - poll: all nodes have been polled.
 * - rollback: the chain has discarded blocks.
 * - newHeads, votes, rounds, faults: a notification of that subscription has arrived.
 * - change: something that is displayed has changed.
 * @typedef {"connected" | "poll" | "rollback" | "newHeads" | "votes" | "rounds" | "faults" | "change"} Topic
 */

/** @type {Map<Topic, ((value: any) => unknown)[]>} */
const listeners = new Map();

/** @param {Topic} topic @param {(value: any) => unknown} listener */
export function on(topic, listener) {
  listeners.set(topic, [...(listeners.get(topic) ?? []), listener]);
}

/** @param {Topic} topic @param {unknown} [value] */
export function emit(topic, value) {
  for (const listener of listeners.get(topic) ?? []) listener(value);
}

export const redraw = () => emit("change");

/**
 * Returns a function that runs `work`, unless that is still running.
 * @param {() => unknown} work
 */
export function exclusive(work) {
  let isRunning = false;
  return () => {
    if (isRunning) return;
    isRunning = true;
    Promise.resolve()
      .then(work)
      .catch((error) => error instanceof RequestError || console.error(error))
      .finally(() => {
        isRunning = false;
        redraw();
      });
  };
}

/**
 * Runs `work` after each poll, which also retries it after a failed request.
 * @param {() => unknown} work
 */
export const afterEachPoll = (work) => on("poll", exclusive(work));

/** A request that a node has refused or not answered. On a network that is broken on purpose, this is expected. */
export class RequestError extends Error {}
