// When the connected node received the votes of the latest heights.

import { on } from "./events.js";
import { number } from "./format.js";
import { network, ownAddress } from "./network.js";

const heightsMax = 128;
const votesPerHeightMax = 2000;
const finalitySamplesMax = 60;
/** Its own turns in as many blocks, so that the median follows a change as quickly. */
const ownSamplesMax = () => Math.max(3, finalitySamplesMax / network.council.size);

/**
 * By height, the times in milliseconds by "round kind validator".
 * @type {Map<number, Map<string, number>>}
 */
const arrivals = new Map();
/**
 * Milliseconds from the proposal to the seal of the latest blocks: of those that the connected node has proposed, and of
 * the others. The latter lack the time that the proposal took to arrive.
 * @type {{own: number[], received: number[]}}
 */
const finality = { own: [], received: [] };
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
  const times = proposer === ownAddress ? finality.own : finality.received;
  if (proposedAt !== undefined) times.push(performance.now() - proposedAt);
  if (times.length > (times === finality.own ? ownSamplesMax() : finalitySamplesMax)) times.shift();
});

on("connected", () => Object.assign(finality, { own: [], received: [] }));

on("rollback", () => arrivals.clear());

/** The node's own turns if it has any, because only they include the proposal's way to the other validators. */
export function finalityTimes() {
  const isOwn = network.council.has(ownAddress) && finality.own.length > 0;
  return { isOwn, times: isOwn ? finality.own : finality.received };
}

/**
 * Milliseconds from the first message of a height to this vote. Undefined if the dashboard did not see it arrive.
 * @param {number} height @param {number} round @param {string} kind @param {string} validator
 */
export function arrivalTime(height, round, kind, validator) {
  const votes = arrivals.get(height);
  const time = votes?.get(`${round} ${kind} ${validator}`);
  return time && time - votes?.values().next().value;
}
