// The Bridge view: tokens that leave or reach this chain through a token bridge.

import { declaration, identifier } from "./abi.js";
import { eventEntries } from "./chain-events.js";
import { declare } from "./contracts.js";
import { card, heading, table } from "./dom.js";
import { afterEachPoll } from "./events.js";
import { register } from "./extensions.js";
import { klay } from "./format.js";
import { EventLog } from "./logs.js";
import { accountLink, blockLink, partyName, transactionLink } from "./names.js";
import { connection } from "./rpc.js";
import { tokenAmount, tokenLink } from "./tokens.js";

const transfersMax = 50;

const events = [
  `event RequestValueTransfer(uint8 tokenType, address indexed sender, address indexed to, address indexed token,
    uint256 valueOrId, uint64 requestNonce, uint256 fee, bytes extraData)`,
  `event HandleValueTransfer(bytes32 requestTxHash, uint8 tokenType, address indexed sender, address indexed to,
    address indexed token, uint256 valueOrId, uint64 handleNonce, uint64 lowerHandleNonce)`,
  `event ReturnValueTransfer(uint8 tokenType, address indexed sender, address indexed token, uint256 valueOrId,
    uint64 indexed requestNonce, bool isGivenBack, bytes reason)`,
];
declare(
  ...events,
  "event Joined(uint64 neighbour, address partner)",
  "function join(uint64 neighbour, address partner)",
  "function giveBack(uint64 number)",
  "function requestKLAYTransfer(address to, uint256 amount, bytes extraData)",
  "function requestERC20Transfer(address token, address to, uint256 amount, uint256 feeLimit, bytes extraData)",
  "function requestERC721Transfer(address token, address to, uint256 id, bytes extraData)",
  "function handleKLAYTransfer(uint64 nonce, address sender, address to, bytes extraData)",
  "function mint(address receiver, uint256 amount)",
  "function mint(address receiver, uint256 id, string uri)",
  "function burn(address owner, uint256 amountOrId)",
  "function restore(address receiver, uint256 id)",
);

/** @type {Record<string, string>} */
const directions = { RequestValueTransfer: "sent", HandleValueTransfer: "arrived", ReturnValueTransfer: "returned" };

// Anyone can deploy a bridge, so its events are found by their topics.
const topics = [events.map((text) => identifier(declaration(text)))];
const log = new EventLog(() => ({ topics }));
afterEachPoll(() => log.update(connection.url));

const transfers = () => Object.keys(directions).flatMap((name) => log.named(undefined, name));

/** @param {Record<string, any>} fields */
function drawAmount({ tokenType, token, valueOrId }) {
  if (tokenType === 0n) return klay(valueOrId);
  return [tokenType === 1n ? tokenAmount(token, valueOrId) : `#${valueOrId}`, " ", tokenLink(token)];
}

const drawBridge = () => [
  heading("Bridge", "A bridge locks a token on its own chain and mints a wrapped token on the other one."),
  card(
    "bridge",
    "Latest transfers",
    table(
      ["Transfer", "Amount", "Sender", "Recipient", "Bridge", "Block"],
      transfers()
        .sort((one, other) => other.height - one.height)
        .slice(0, transfersMax)
        .map((event) => [
          transactionLink(event.transaction, directions[event.name]),
          drawAmount(event.fields),
          accountLink(event.fields.sender),
          event.fields.to && accountLink(event.fields.to),
          accountLink(event.address),
          blockLink(event.height),
        ]),
    ),
  ),
];

register({
  views: [{ path: "bridge", title: "Bridge", draw: drawBridge, isAvailable: () => transfers().length > 0 }],
  entries: () =>
    Object.entries(directions).flatMap(([name, direction]) =>
      eventEntries(undefined, name, ({ sender }) => `Bridge transfer of ${partyName(sender)}: ${direction}`, log),
    ),
});
