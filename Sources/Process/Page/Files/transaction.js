// The view of one transaction: its result, token transfers, call tree and events.

import { load, notFound, whenLoaded } from "./cache.js";
import { decodeCall } from "./contracts.js";
import { drawAccountKey, drawCall, drawEvent } from "./decoded.js";
import { card, chip, code, el, facts, heading, hint, table } from "./dom.js";
import { register } from "./extensions.js";
import { exactKlay, grouped, hex, isHash, klay, number, plural } from "./format.js";
import { accountLink, blockLink, transactionLink } from "./names.js";
import { isRejected, network } from "./network.js";
import { call, tryCall } from "./rpc.js";
import { transfersIn, transferTable } from "./tokens.js";

const eventsMax = 100;
const callsMax = 200;
const callDepthMax = 32;

/** @param {any} transaction */
function purpose({ to, input = "0x" }) {
  if (!to) return "contract creation";
  return input.length < 10 ? "transfer" : (decodeCall(input)?.name ?? input.slice(0, 10));
}

/** @param {any[]} transactions */
export const transactionTable = (transactions) =>
  table(
    ["Transaction", "Function", "From", "To", "Amount", "Block"],
    transactions.map((one) => [
      transactionLink(one.hash),
      chip("", purpose(one)),
      accountLink(one.from),
      one.to && accountLink(one.to),
      klay(one.value),
      blockLink(number(one.blockNumber)),
    ]),
    "No transactions.",
  );

/** @param {string} hash */
async function readTransaction(hash) {
  const [transaction, receipt] = await Promise.all([
    call("eth_getTransactionByHash", hash),
    call("eth_getTransactionReceipt", hash),
  ]);
  if (!transaction) return null;
  const before = receipt ? hex(number(receipt.blockNumber) - 1) : "latest";
  const [klaytn, trace, senderKey] = await Promise.all([
    // Ethereum's methods show Klaytn's types as legacy transactions.
    transaction.type === "0x0" ? tryCall("klay_getTransactionByHash", hash) : null,
    receipt && tryCall("debug_traceTransaction", hash, { tracer: "callTracer" }),
    tryCall("klay_getAccountKey", transaction.from, before),
  ]);
  const newKey = klaytn?.key ? await tryCall("klay_decodeAccountKey", klaytn.key) : null;
  return { transaction, receipt, klaytn, trace, senderKey, newKey };
}

/** @param {any} frame */
const failureOf = (frame) => (frame.output?.length >= 10 ? drawCall(frame.output) : frame.error);

/** @param {any} trace */
function drawCallTree(trace) {
  let budget = callsMax;
  /** @param {any} frame @param {number} depth @returns {import("./dom.js").Child} */
  function drawFrame(frame, depth) {
    budget -= 1;
    /** @type {any[]} */
    const calls = frame.calls ?? [];
    const children = calls
      .map((child) => budget > 0 && depth < callDepthMax && drawFrame(child, depth + 1))
      .filter(Boolean);
    const hasCalldata = !frame.type.startsWith("CREATE") && frame.input?.length > 2;
    return el(
      "li",
      { "data-to": frame.to },
      el(
        "p",
        {},
        chip("", frame.type.toLowerCase()),
        " ",
        frame.to && accountLink(frame.to),
        " ",
        hasCalldata && drawCall(frame.input),
        BigInt(frame.value ?? 0) > 0n && ` with ${klay(frame.value)}`,
        el("small", {}, ` ${grouped(number(frame.gasUsed))} gas `),
        frame.error && [chip("warning", "! failed"), " ", failureOf(frame)],
      ),
      calls.length > 0 &&
        el(
          "ul",
          {},
          children,
          children.length < calls.length &&
            el("li", {}, hint(`and ${plural(calls.length - children.length, "more call")}`)),
        ),
    );
  }
  return el("ul", { class: "calls" }, drawFrame(trace, 0));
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
function drawFound({ transaction, receipt, klaytn, trace, senderKey, newKey }) {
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
        ["Hash", code(transaction.hash)],
        ["Failure reason", trace?.error && failureOf(trace)],
        ["Block", receipt && blockLink(number(receipt.blockNumber))],
        ["From", accountLink(transaction.from)],
        ["Signed with", senderKey && drawAccountKey(senderKey)],
        ["New account key", newKey && drawAccountKey(newKey)],
        [transaction.to ? "To" : "Creates", recipient ? accountLink(recipient) : "a contract"],
        ["Amount", exactKlay(transaction.value)],
        ["Fee", receipt && exactKlay(BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice))],
        [
          "Fee payer",
          klaytn?.feePayer &&
            el(
              "span",
              { id: "fee-payer" },
              accountLink(klaytn.feePayer),
              klaytn.feeRatio && ` pays ${number(klaytn.feeRatio)}% of the fee`,
            ),
        ],
        ["Type", klaytn?.typeInt ? klaytn.type.replace("TxType", "") : null],
        ["Nonce", number(transaction.nonce)],
        ["Call", transaction.to && transaction.input !== "0x" ? drawCall(transaction.input) : null],
      ]),
    ),
    transfers.length > 0 && card("transfers", "Token transfers", transferTable(transfers)),
    trace && card("calls", "Call tree", drawCallTree(trace)),
    logs.length > 0 &&
      card(
        "events",
        plural(logs.length, "event"),
        table(
          ["Contract", "Event"],
          logs.slice(0, eventsMax).map((log) => [accountLink(log.address), drawEvent(log)]),
        ),
      ),
  ];
}

/** Transactions that have been seen in a block need not be read again. */
let sealedHash = "";

/** @param {string[]} parts */
function drawTransaction([hash = ""]) {
  if (!isHash(hash)) return notFound("Invalid transaction hash", "A transaction hash is 0x followed by 64 hex digits.");
  const entry = load(`tx ${hash}`, () => readTransaction(hash), sealedHash === hash ? "sealed" : network.height);
  sealedHash = entry.value?.receipt ? hash : "";
  return whenLoaded(entry, (found) =>
    found
      ? drawFound(found)
      : notFound("Transaction not found", "It was never sent, or it is not in the chain that this node has accepted."),
  );
}

register({ views: [{ path: "tx", parent: "explorer", draw: drawTransaction }] });
