// Follows the events of some contracts on one chain.

import { decodeEvent, fieldsOf, systemContracts } from "./contracts.js";
import { afterEachPoll } from "./events.js";
import { hex, now, number } from "./format.js";
import { network, wallTime } from "./network.js";
import { callAt, connection } from "./rpc.js";

/**
 * @typedef {object} ChainEvent
 * @property {string} id
 * @property {string} name
 * @property {string} address
 * @property {number} height
 * @property {number} time On the wall clock.
 * @property {string} transaction
 * @property {Record<string, any>} fields
 */

/** How far one request looks back. Cheat codes can add millions of blocks at once. */
const blocksMax = 10_000;
/** Of each kind, so that frequent events do not evict rare ones. */
const eventsMax = 400;

export class EventLog {
  /** @param {() => {address?: string[], topics?: string[][]} | null} filter Null while there is nothing to follow. */
  constructor(filter) {
    this.filter = filter;
    /** By contract address and event name, or by name alone if the filter has no address. */
    this.events = /** @type {Map<string, ChainEvent[]>} */ (new Map());
    this.last = { height: -1, hash: "" };
    this.span = blocksMax;
  }

  /**
   * The events with this name, oldest first.
   * @param {string | undefined} address @param {string} name
   */
  named(address, name) {
    return this.events.get(`${address} ${name}`) ?? [];
  }

  /**
   * Reads the new blocks, or all again if the last one that was read has been discarded.
   * @param {string} url
   */
  async update(url) {
    const filter = this.filter();
    // The system contracts' ABIs are needed to decode the events.
    if (!filter || !systemContracts.size) return;
    /** @param {string} block */
    const header = (block) => callAt(url, ["eth_getHeaderByNumber", block]);
    const head = await header("latest");
    if (head.hash === this.last.hash) return;
    const height = number(head.number);
    const continues =
      head.parentHash === this.last.hash || (await header(hex(Math.max(network.firstHeight, this.last.height))))?.hash === this.last.hash;
    const first = Math.max(continues ? this.last.height : 0, height - this.span, network.firstHeight) + 1;
    if (first > height) return;
    const request = { ...filter, fromBlock: hex(first), toBlock: head.number };
    const logs = await callAt(url, ["eth_getLogs", request]).catch((error) => {
      // The range may exceed a limit of the node.
      this.span = Math.ceil(this.span / 4);
      throw error;
    });
    if (!continues) this.events.clear();
    for (const log of logs) this.add(log, Boolean(filter.address), continues);
    [this.last, this.span] = [{ height, hash: head.hash }, blocksMax];
  }

  /** @param {any} log @param {boolean} byAddress @param {boolean} isNew */
  add(log, byAddress, isNew) {
    const decoded = decodeEvent(log);
    if (!decoded) return;
    const key = `${byAddress ? log.address : undefined} ${decoded.name}`;
    const events = this.events.get(key) ?? [];
    events.push({
      id: `${log.transactionHash}-${number(log.logIndex)}`,
      name: decoded.name,
      address: log.address,
      height: number(log.blockNumber),
      time: isNew && !wasHidden() ? now() : wallTime(log.blockTimestamp),
      transaction: log.transactionHash,
      fields: fieldsOf(decoded),
    });
    if (events.length > eventsMax) events.shift();
    this.events.set(key, events);
  }
}

/** Nothing is read while the dashboard is hidden, so events that arrive right afterwards may be old. */
let shownAt = 0;
document.addEventListener("visibilitychange", () => (shownAt = now()));
const wasHidden = () => now() - shownAt < 3;

/**
 * Contracts besides the system contracts whose events `chainLog` has.
 * @type {string[]}
 */
export const followedContracts = [];

/** Rewards emits an event in every block. */
export const systemFilter = () => ({
  address: [
    ...[...systemContracts].filter(([, { name }]) => name !== "Rewards").map(([key]) => key),
    ...followedContracts,
  ],
});

/** The events of this chain. */
export const chainLog = new EventLog(systemFilter);
afterEachPoll(() => network.isExternal || chainLog.update(connection.url));
