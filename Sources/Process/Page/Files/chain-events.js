// Timeline entries of the chain itself: council votes, rollbacks and bursts of transactions.

import { blocks } from "./blocks.js";
import { systemAddress } from "./contracts.js";
import { afterEachPoll, on } from "./events.js";
import { register } from "./extensions.js";
import { grouped, now, plural } from "./format.js";
import { chainLog } from "./logs.js";
import { nodeName } from "./names.js";
import { network, wallTime } from "./network.js";

/** @typedef {import("./extensions.js").Entry} Entry */

const rememberedMax = 20;
/** Blocks with transactions that are at most this many seconds apart share an entry. */
const burstGapSeconds = 10;

/** @type {{first: number, last: number, count: number, time: number}[]} */
const bursts = [];

on("rollback", () => (bursts.length = 0));

afterEachPoll(() => {
  for (const { height, count, timestamp } of blocks) {
    const [burst, time] = [bursts.at(-1), wallTime(timestamp)];
    if (!count || height <= (burst?.last ?? 0)) continue;
    if (burst && time - burst.time <= burstGapSeconds) {
      Object.assign(burst, { last: height, time, count: burst.count + count });
    } else bursts.push({ first: height, last: height, count, time });
    if (bursts.length > rememberedMax) bursts.shift();
  }
});

/**
 * An entry for each event of a contract on this chain.
 * @param {string | undefined} address @param {string} name
 * @param {(fields: Record<string, any>, event: import("./logs.js").ChainEvent) => string | Partial<Entry>} describe
 * @returns {Entry[]}
 */
export const eventEntries = (address, name, describe, log = chainLog) =>
  log
    .named(address, name)
    .slice(-rememberedMax)
    .map((event) => {
      const description = describe(event.fields, event);
      const shared = { id: event.id, kind: name, time: event.time, href: `#/tx/${event.transaction}`, title: "" };
      return { ...shared, ...(typeof description === "string" ? { title: description } : description) };
    });

/** @param {(typeof bursts)[0]} burst @returns {Entry} */
function burstEntry({ first, last, count, time }) {
  const where = first === last ? `block ${grouped(last)}` : `blocks ${grouped(first)} to ${grouped(last)}`;
  // On a fast chain, not every block is read.
  const title = `${first === last ? "" : "At least "}${plural(count, "transaction")} in ${where}`;
  return { id: `burst-${first}`, kind: "transactions", time, title, href: `#/block/${last}` };
}

const openedAt = now();

register({
  entries() {
    const council = systemAddress("Council");
    const rollback = {
      id: "rollback",
      kind: "rollback",
      time: network.rolledBackAt,
      title: "The chain was rolled back",
    };
    return [
      { id: "opened", kind: "opened", time: openedAt, title: "The dashboard was opened" },
      ...(network.rolledBackAt ? [rollback] : []),
      ...bursts.map(burstEntry),
      ...eventEntries(council, "Joined", ({ node }) => `${nodeName(node)} joined the council`),
      ...eventEntries(council, "Left", ({ node }) => `${nodeName(node)} left the council`),
      ...eventEntries(council, "ParameterSet", ({ name, values }) => `The council set ${name} to ${values.join(", ")}`),
    ];
  },
});
