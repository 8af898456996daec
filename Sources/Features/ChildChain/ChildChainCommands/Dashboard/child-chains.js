// The Chains view, and the incidents of child chains.

import { notFound } from "./cache.js";
import { drawChainTree } from "./chain-diagram.js";
import { eventEntries } from "./chain-events.js";
import { chains, messagesBetween } from "./chain-tree.js";
import { systemAddress } from "./contracts.js";
import { drawCall } from "./decoded.js";
import { card, chip, comparison, el, facts, heading, link, separated, table } from "./dom.js";
import { register } from "./extensions.js";
import { grouped, klay, list, now, number, plural } from "./format.js";
import { accountLink, transactionLink } from "./names.js";
import { network } from "./network.js";
import { limitRepetitions, repetitionKey } from "./repetitions.js";
import { drawRewardTokens } from "./reward-tokens.js";

/** @typedef {import("./chain-tree.js").Chain} Chain */
/** @typedef {import("./chain-tree.js").Message} Message */
/** @typedef {import("./extensions.js").Entry} Entry */

const messagesMax = 30;
const faultsPerChainMax = 10;

/**
 * The dashboard of a chain, relative to this one.
 * @param {Chain} chain
 */
const baseOf = (chain) => (chain.id === network.chainId ? "" : `${chain.url}/`);

/** @param {unknown} id */
const chainName = (id) => chains.get(number(id))?.name ?? `chain ${id}`;

/** @param {Chain | undefined} chain @param {string} address */
const nodeNameOn = (chain, address) =>
  chain?.nodes.find((node) => node.address.startsWith(address))?.name ?? address.slice(0, 10);

/** @param {Chain} parent @param {Record<string, any>} fields @returns {Partial<Entry>} */
function forgery(parent, { child: id, height, guilty, toFinder }) {
  const child = chains.get(number(id));
  /** @type {string[]} */
  const names = guilty.map((/** @type {string} */ address) => nodeNameOn(child, address));
  const signers = `its ${names.length > 1 ? "validators" : "validator"} ${list(names)}`;
  return {
    kind: "forgery",
    state: "resolved",
    chain: chainName(id),
    href: "#/chains",
    title: `Child chain ${chainName(id)} was rolled back because ${signers} sealed an invalid block`,
    detail:
      `A ranger proved the fault to ${parent.name}, which slashed the signers. ` +
      "No message from the discarded blocks is delivered.",
    parties: [{ label: `Signed on ${chainName(id)} by`, names }],
    advice: "Nothing. The child chain resumes from its last good checkpoint without them.",
    figure: () =>
      comparison(
        { label: "Rolled back to", value: `block ${grouped(height)}` },
        { label: "Stake lost", value: klay(2n * toFinder, 2), tone: "wrong" },
      ),
  };
}

/** @param {Chain} chain @returns {Entry[]} */
function entriesOf(chain) {
  const isOwn = chain.id === network.chainId;
  /**
   * @param {string} contract
   * @param {string} name
   * @param {(fields: Record<string, any>) => string | Partial<Entry>} describe
   */
  const entries = (contract, name, describe) =>
    eventEntries(systemAddress(contract), name, describe, chain.log).map((entry) => ({
      chain: isOwn ? undefined : chain.name,
      ...entry,
      href: entry.state ? entry.href : baseOf(chain) + entry.href,
    }));
  return [
    ...entries("ChainRegistry", "Registered", ({ child }) => `Child chain ${chainName(child)} was registered`),
    ...entries("ChainRegistry", "WentBack", (fields) => forgery(chain, fields)),
    ...entries(
      "ChainRegistry",
      "Frozen",
      ({ child, height }) => `Child chain ${chainName(child)} was frozen at block ${grouped(height)}`,
    ),
    ...entries(
      "ChainRegistry",
      "Demanded",
      ({ child, height }) => `Block ${grouped(height)} of ${chainName(child)} was demanded`,
    ),
    ...entries(
      "Mailbox",
      "Returned",
      ({ chain: to, value }) => `A message to ${chainName(to)} failed, and ${klay(value)} was refunded`,
    ),
    ...(isOwn
      ? []
      : limitRepetitions(chain.faults, faultsPerChainMax, repetitionKey)
          .filter(({ drill, undone }) => !drill && !undone)
          .map((fault) => ({
            id: fault.id,
            kind: "remote-fault",
            chain: chain.name,
            href: `${baseOf(chain)}#/faults/${fault.id}`,
            time: Math.min(now(), number(fault.firstSeen) / 1000),
            title: fault.summary.replace(/0x[0-9a-f]{8}\b/g, (/** @type {string} */ address) =>
              nodeNameOn(chain, address),
            ),
          }))),
  ];
}

const allMessages = () =>
  [...chains.values()].flatMap((parent) =>
    parent.children.flatMap((child) => [...messagesBetween(parent, child), ...messagesBetween(child, parent)]),
  );

/** @param {Message} message */
function drawProgress({ from, to, number: position, delivery, refund }) {
  if (refund) return transactionLink(refund.transaction, "↩ refunded", baseOf(from));
  if (delivery) {
    return transactionLink(delivery.transaction, delivery.fields.succeeded ? "✓ delivered" : "! failed", baseOf(to));
  }
  // The event of a delivery may be older than those that are kept.
  const received = from.children.includes(to) ? to.own?.received : from.record.received;
  return received === undefined ? "unknown" : position <= number(received) ? "received" : chip("notice", "✉ in flight");
}

/** @param {Message} message */
const messageRow = (message) => [
  link(
    `#/chains/${message.from.id}/${message.to.id}/${message.number}`,
    `${message.from.name} → ${message.to.name} #${message.number}`,
  ),
  accountLink(message.sent.fields.from),
  accountLink(message.sent.fields.to),
  klay(message.sent.fields.value),
  transactionLink(message.sent.transaction, `block ${grouped(message.sent.height)}`, baseOf(message.from)),
  drawProgress(message),
];

/** @param {number[]} key The ids of the two chains, and the message's number. */
function drawMessage([from, to, position]) {
  const message = allMessages().find((one) => one.from.id === from && one.to.id === to && one.number === position);
  if (!message) {
    return notFound("Message not found", "It was never sent, or it is older than the messages that are listed.");
  }
  const { sent, delivery, refund } = message;
  /** @param {import("./logs.js").ChainEvent | undefined} event @param {Chain} chain */
  const step = (event, chain) =>
    event && transactionLink(event.transaction, `block ${grouped(event.height)} of ${chain.name}`, baseOf(chain));
  return [
    heading(`Message ${position} from ${message.from.name} to ${message.to.name}`),
    card(
      "message",
      drawProgress(message),
      facts([
        ["Sender", accountLink(sent.fields.from)],
        ["Recipient", accountLink(sent.fields.to)],
        ["Amount", klay(sent.fields.value)],
        [
          "Refund of",
          sent.fields.answers > 0n &&
            link(`#/chains/${to}/${from}/${sent.fields.answers}`, `message ${sent.fields.answers}`),
        ],
        ["Data", sent.fields.data !== "0x" && drawCall(sent.fields.data)],
        ["Sent in", step(sent, message.from)],
        [delivery?.fields.succeeded ? "Delivered in" : "Failed in", step(delivery, message.to)],
        ["Refunded in", step(refund, message.from)],
        ["Reason", refund && drawCall(refund.fields.reason)],
      ]),
    ),
  ];
}

/** @param {string[]} parts */
function drawChains(parts) {
  if (parts[0]) return drawMessage(parts.map(Number));
  const messages = allMessages().sort((one, other) => other.sent.time - one.sent.time || other.number - one.number);
  return [
    heading(
      "Chains",
      "A child chain submits checkpoints to its parent, which holds its KLAY in escrow and rolls it back " +
        "if a fault is proven. Relayers deliver messages in both directions.",
    ),
    card("tree", ["Chain tree", el("small", {}, plural(chains.size, "chain"))], drawChainTree([...chains.values()][0])),
    drawRewardTokens(),
    card(
      "messages",
      "Latest cross-chain messages",
      table(
        ["Message", "Sender", "Recipient", "Amount", "Sent", "Result"],
        messages.slice(0, messagesMax).map(messageRow),
      ),
    ),
  ];
}

/** @param {{hash: string}} transaction */
function transactionFacts({ hash }) {
  const links = allMessages()
    .filter(({ sent, delivery, refund }) => [sent, delivery, refund].some((event) => event?.transaction === hash))
    .slice(0, messagesMax)
    .map(({ from, to, number }) =>
      link(`#/chains/${from.id}/${to.id}/${number}`, `${number} from ${from.name} to ${to.name}`),
    );
  return [["Cross-chain messages", links.length > 0 && separated(links)]];
}

register({
  views: [{ path: "chains", title: "Chains", draw: drawChains, isAvailable: () => chains.size > 0 }],
  entries: () => [...chains.values()].flatMap(entriesOf),
  chains: () =>
    [...chains.values()].flatMap(({ id, name, url }) => (url && id !== network.chainId ? { name, url } : [])),
  transactionFacts,
  role: (address) =>
    [...chains.values()]
      .filter(({ record }) => record?.rangers.includes(address))
      .map(({ name }) => `a ranger of ${name}`)[0],
});
