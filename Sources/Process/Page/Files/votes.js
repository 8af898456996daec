// When the connected node received the votes of the latest heights.

import { on } from "./events.js";
import { number } from "./format.js";

const heightsMax = 128;
const votesPerHeightMax = 2000;
const finalitySamplesMax = 60;

/**
 * By height, the times in milliseconds by "round kind validator".
 * @type {Map<number, Map<string, number>>}
 */
const arrivals = new Map();
/**
 * Milliseconds from the proposal to the seal of the latest blocks.
 * @type {number[]}
 */
export const finalityTimes = [];
/** The proposer of the latest block that the connected node has sealed. */
export const latestSeal = { proposer: "" };

on("votes", ({ height, round, kind, validator }) => {
  const votes = arrivals.get(number(height)) ?? new Map();
  const key = `${number(round)} ${kind} ${validator}`;
  if (!votes.has(key) && votes.size < votesPerHeightMax) votes.set(key, performance.now());
  arrivals.set(number(height), votes);
  if (arrivals.size > heightsMax) arrivals.delete(arrivals.keys().next().value);
});

on("rounds", ({ sealed, height, round, proposer }) => {
  if (!sealed) return;
  latestSeal.proposer = proposer;
  const proposedAt = arrivals.get(number(height))?.get(`${number(round)} proposal ${proposer}`);
  if (proposedAt !== undefined) finalityTimes.push(performance.now() - proposedAt);
  if (finalityTimes.length > finalitySamplesMax) finalityTimes.shift();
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
