// Names for known accounts and nodes, and links to them.

import { systemContracts } from "./contracts.js";
import { chip, copyable, el } from "./dom.js";
import { extensions } from "./extensions.js";
import { grouped, short } from "./format.js";
import { network, nodeWithAddress } from "./network.js";

/** @param {string} address */
export const nodeName = (address) => nodeWithAddress(address)?.name ?? address.slice(0, 10);

export const serviceAccounts = () => extensions.flatMap((extension) => extension.accounts?.() ?? []);

/** @param {string} address */
function ownName(address) {
  const position = network.accounts.indexOf(address);
  if (position >= 0) return `account ${position}`;
  const owner = network.nodes.find((node) => (network.council.get(node.address) ?? node.account) === address);
  if (owner) return `${owner.name}'s account`;
  const named = nodeWithAddress(address) ?? systemContracts.get(address);
  return (named ?? serviceAccounts().find((account) => account.address === address))?.name;
}

/**
 * Such as "account 3 (solver)". Undefined for an unknown account.
 * @param {string} address
 */
export function knownName(address) {
  const [name, role] = [ownName(address), extensions.map((extension) => extension.role?.(address)).find(Boolean)];
  return name && role ? `${name} (${role})` : (name ?? role);
}

/**
 * The node that owns an account, or else the account's name without its role.
 * @param {string} address
 */
export const partyName = (address) => ownName(address)?.replace("'s account", "") ?? short(address);

/**
 * Replaces the whole and the shortened addresses of nodes in a text by their names, and whole ones of known accounts too.
 * @param {string} text
 */
export const withNames = (text) =>
  text.replace(/0x[0-9a-f]{8}(?:[0-9a-f]{32})?\b/gi, (found) => {
    const address = found.toLowerCase();
    return network.nodes.find((node) => node.address.startsWith(address))?.name ?? ownName(address) ?? found;
  });

/** @param {string} address */
export const accountLink = (address) =>
  el("a", { href: `#/address/${address}`, title: address }, knownName(address) ?? short(address));

/**
 * The whole address, and its name if it has one.
 * @param {string} address
 */
export function fullAccount(address) {
  const name = knownName(address);
  return [copyable(address, `#/address/${address}`), name && [" ", chip("", name)]];
}

/** @param {string} address */
export const nodeLink = (address) => el("a", { href: `#/node/${nodeName(address)}` }, nodeName(address));

/** @param {number} height */
export const blockLink = (height) => el("a", { href: `#/block/${height}` }, grouped(height));

/** @param {string} hash @param {string} base The URL of another chain's dashboard. */
export const transactionLink = (hash, text = short(hash), base = "") => el("a", { href: `${base}#/tx/${hash}` }, text);
