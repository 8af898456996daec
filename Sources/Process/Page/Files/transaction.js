// The view of one transaction: its result, fee, token transfers, events and trace. Also the lists of transactions.

import { load, notFound, whenLoaded } from "./cache.js";
import { decodeCall } from "./contracts.js";
import { drawAccountKey, drawCall, drawEvent } from "./decoded.js";
import { card, chip, copyable, el, facts, heading, table } from "./dom.js";
import { extensions, register } from "./extensions.js";
import { ago, dateTime, exactKlay, grouped, hex, isHash, klay, number, plural } from "./format.js";
import { accountLink, blockLink, fullAccount, transactionLink } from "./names.js";
import { isRejected, network, wallTime } from "./network.js";
import { linksElsewhere } from "./other-chains.js";
import { call, tryCall } from "./rpc.js";
import { transfersIn, transferTable } from "./tokens.js";
import { drawTrace, failureOf, loadCalls } from "./trace.js";

const eventsMax = 100;

/** @param {any} transaction */
function purpose({ to, input = "0x" }) {
  if (!to) return "contract creation";
  return input.length < 10 ? "transfer" : (decodeCall(input)?.name ?? input.slice(0, 10));
}

/**
 * Adds the receipt, and the fields that only Klaytn's transaction types have.
 * @param {any} transaction @param {any} [receipt] If it is known already.
 */
export async function withDetails(transaction, receipt) {
  // Ethereum's methods show Klaytn's types as legacy transactions.
  const mayBeKlaytn = transaction.type === "0x0" && "klay" in network.modules;
  const klaytn = mayBeKlaytn ? await call("klay_getTransactionByHash", transaction.hash) : null;
  return { ...transaction, klaytn, receipt: receipt ?? (await call("eth_getTransactionReceipt", transaction.hash)) };
}

/** @param {any} receipt */
const feeOf = (receipt) => BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice);

/** @param {any[]} transactions With their details. */
export const transactionTable = (transactions) =>
  table(
    ["Hash", "Function", "From", "To", "Amount", "Fee", "Block", "Age"],
    transactions.map(({ receipt, klaytn, ...one }) => [
      [transactionLink(one.hash), receipt?.status === "0x0" && [" ", chip("warning", "! failed")]],
      chip("", purpose(one)),
      accountLink(one.from),
      (one.to ?? receipt?.contractAddress) && accountLink(one.to ?? receipt.contractAddress),
      klay(one.value, 9),
      [receipt && klay(feeOf(receipt), 9), klaytn?.feePayer && [" ", chip("notice", "sponsored")]],
      blockLink(number(one.blockNumber)),
      one.blockTimestamp && ago(wallTime(one.blockTimestamp)),
    ]),
    "No transactions.",
  );

/** @param {string} hash */
async function readTransaction(hash) {
  const found = await call("eth_getTransactionByHash", hash);
  if (!found) return null;
  const { receipt, klaytn, ...transaction } = await withDetails(found);
  const [header, senderKey, newKey] = await Promise.all([
    receipt && call("eth_getHeaderByHash", receipt.blockHash),
    tryCall("klay_getAccountKey", transaction.from, receipt ? hex(number(receipt.blockNumber) - 1) : "latest"),
    klaytn?.key ? tryCall("klay_decodeAccountKey", klaytn.key) : null,
  ]);
  return { transaction, receipt, klaytn, header, senderKey, newKey };
}

/** @param {any} transaction @param {any} receipt @param {any} klaytn */
function feeFacts({ gas, gasPrice }, receipt, klaytn) {
  const [used, limit] = [number(receipt?.gasUsed), number(gas)];
  const share = klaytn?.feeRatio ? `${number(klaytn.feeRatio)}% ` : "";
  const label = klaytn?.feePayer && chip("notice", `${share}sponsored`);
  return [
    ["Fee", el("span", { id: "fee" }, receipt ? exactKlay(feeOf(receipt)) : "not charged yet", label && [" ", label])],
    ["Fee payer", label && el("span", { id: "fee-payer" }, fullAccount(klaytn.feePayer))],
    receipt
      ? ["Gas used", `${grouped(used)} of ${grouped(limit)} (${Math.round((100 * used) / (limit || 1))}%)`]
      : ["Gas limit", grouped(limit)],
    ["Gas price", `${grouped(BigInt(receipt?.effectiveGasPrice ?? gasPrice ?? 0))} peb`],
  ];
}

/** @param {any} receipt */
function failureReason(receipt) {
  if (receipt?.status !== "0x0") return null;
  if (receipt.revertReason) return drawCall(receipt.revertReason);
  const trace = loadCalls(receipt).value;
  return trace?.error && failureOf(trace);
}

/** @param {any} receipt */
function outcome(receipt) {
  if (!receipt) return ["pending", "harmless", "Pending: not in a block yet"];
  if (isRejected(number(receipt.blockNumber))) return ["rejected", "critical", "✕ In a block that honest nodes reject"];
  if (receipt.status === "0x0") {
    return ["failed", "warning", "! Failed: its changes were reverted, but the fee was charged"];
  }
  return ["succeeded", "resolved", "✓ Succeeded"];
}

/** @param {NonNullable<Awaited<ReturnType<typeof readTransaction>>>} found */
function drawFound({ transaction, receipt, klaytn, header, senderKey, newKey }) {
  const [state, tone, text] = outcome(receipt);
  /** @type {any[]} */
  const logs = receipt?.logs ?? [];
  const [transfers, recipient] = [transfersIn(logs), transaction.to ?? receipt?.contractAddress];
  return [
    heading("Transaction"),
    card(
      "transaction",
      el("span", { class: `chip ${tone}`, "data-state": state, "data-hash": transaction.hash }, text),
      facts([
        ["Hash", copyable(transaction.hash)],
        ["Failure reason", failureReason(receipt)],
        ["Block", receipt && blockLink(number(receipt.blockNumber))],
        ["Time", header && `${dateTime(header.timestamp)} (${ago(wallTime(header.timestamp))})`],
        ...extensions.flatMap((extension) => extension.transactionFacts?.(transaction) ?? []),
        ["From", fullAccount(transaction.from)],
        ["Signed with", senderKey && number(senderKey.keyType) !== 1 && drawAccountKey(senderKey)],
        ["New account key", newKey && drawAccountKey(newKey)],
        [transaction.to ? "To" : "Creates", recipient ? fullAccount(recipient) : "a contract"],
        ["Amount", exactKlay(transaction.value)],
        ...feeFacts(transaction, receipt, klaytn),
        ["Type", klaytn?.typeInt ? klaytn.type.replace("TxType", "") : null],
        ["Nonce", number(transaction.nonce)],
        ["Call", transaction.to && transaction.input !== "0x" ? drawCall(transaction.input) : null],
      ]),
    ),
    transfers.length > 0 &&
      card("transfers", plural(transfers.length, "transfer"), transferTable(transfers, false)),
    logs.length > 0 &&
      card(
        "events",
        plural(logs.length, "event"),
        table(
          ["Contract", "Event"],
          logs.slice(0, eventsMax).map((log) => [accountLink(log.address), drawEvent(log)]),
        ),
      ),
    receipt && drawTrace(receipt),
  ];
}

/** Transactions that have been seen in a block need not be read again. */
let sealedHash = "";

/** @param {string[]} parts */
function drawTransaction([hash = ""]) {
  if (!isHash(hash)) return notFound("Invalid transaction hash", "A transaction hash is 0x followed by 64 hex digits.");
  const entry = load(`tx ${hash}`, () => readTransaction(hash), sealedHash === hash ? "sealed" : network.height);
  sealedHash = entry.value?.receipt ? hash : "";
  return whenLoaded(entry, (found) => {
    if (found) return drawFound(found);
    const links = linksElsewhere(hash);
    return links.length
      ? el("div", { id: "elsewhere" }, heading("Transaction on another chain", "Open it on: ", links))
      : notFound("Transaction not found", "It was never sent, or it is not in the chain that this node has accepted.");
  });
}

register({ views: [{ path: "tx", parent: "explorer", draw: drawTransaction }] });
