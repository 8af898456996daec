// Lets a view, which is drawn synchronously, use data that has to be requested first.

import { el, heading, hint } from "./dom.js";
import { on, redraw } from "./events.js";
import { messageOf, now } from "./format.js";

const entriesMax = 128;
const retrySeconds = 2;

/** @type {Map<string, {value?: any, error?: string, version?: unknown, loadedAt: number, isLoading: boolean}>} */
const entries = new Map();
on("rollback", () => entries.clear());
on("connected", () => entries.clear());

/**
 * Returns what `read` last gave for this key, and redraws when a request completes.
 * @template Value
 * @param {string} key
 * @param {() => Promise<Value>} read
 * @param {unknown} [version] The value is read again when this changes, but at most every `seconds`.
 * @returns {{value?: Value, error?: string}}
 */
export function load(key, read, version = null, seconds = 1) {
  const entry = entries.get(key) ?? { loadedAt: 0, isLoading: false };
  // The map is ordered by last use.
  entries.delete(key);
  entries.set(key, entry);
  if (entries.size > entriesMax) entries.delete(entries.keys().next().value);
  const age = now() - entry.loadedAt;
  if (entry.isLoading || !(entry.error ? age > retrySeconds : entry.version !== version && age > seconds)) return entry;
  entry.isLoading = true;
  read()
    .then(
      (value) => ({ value, error: undefined }),
      (error) => ({ error: messageOf(error) }),
    )
    .then((result) => {
      Object.assign(entry, result, { version, loadedAt: now(), isLoading: false });
      redraw();
    });
  return entry;
}

/**
 * Draws a loaded value, or says why there is none.
 * @template Value
 * @param {{value?: Value, error?: string}} entry @param {(value: Value) => import("./dom.js").Child} draw
 */
export function whenLoaded({ value, error }, draw) {
  if (value !== undefined) return draw(value);
  return error ? el("p", { class: "error" }, `The request failed: ${error}`) : hint("Loading…");
}

/** @param {string} title @param {string} explanation */
export const notFound = (title, explanation) => el("div", { id: "not-found" }, heading(title, explanation));
