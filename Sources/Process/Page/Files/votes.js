// When the connected node received the votes of the latest heights.

import { on } from "./events.js";
import { number } from "./format.js";

const heightsMax = 128;
const votesPerHeightMax = 2000;

/**
 * By height, the times in milliseconds by "round kind validator".
 * @type {Map<number, Map<string, number>>}
 */
const arrivals = new Map();
/** The proposer of the latest block that the connected node has sealed. */
export const latestSeal = { proposer: "" };

on("votes", ({ height, round, kind, validator }) => {
  const votes = arrivals.get(number(height)) ?? new Map();
  const key = `${number(round)} ${kind} ${validator}`;
  if (!votes.has(key) && votes.size < votesPerHeightMax) votes.set(key, performance.now());
  arrivals.set(number(height), votes);
  if (arrivals.size > heightsMax) arrivals.delete(arrivals.keys().next().value);
});

on("rounds", ({ sealed, proposer }) => {
  if (sealed) latestSeal.proposer = proposer;
});

on("rollback", () => arrivals.clear());

/**
 * Milliseconds from the first message of a height to this vote. Undefined if the dashboard did not see it arrive.
 * @param {number} height @param {number} round @param {string} kind @param {string} validator
 */
export function arrivalTime(height, round, kind, validator) {
  const votes = arrivals.get(height);
  const time = votes?.get(`${round} ${kind} ${validator}`);
  return time && time - votes?.values().next().value;
}
