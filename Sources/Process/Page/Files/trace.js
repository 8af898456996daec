// What re-executing a transaction shows: its console.log messages, its call tree and its state changes.

import { load, whenLoaded } from "./cache.js";
import { drawCall, drawResult } from "./decoded.js";
import { card, chip, code, el, hint, table } from "./dom.js";
import { exactKlay, grouped, hex, klay, number, plural, signedKlay, unique } from "./format.js";
import { accountLink } from "./names.js";
import { call } from "./rpc.js";

/** @typedef {import("./dom.js").Child} Child */

const callsMax = 200;
const callDepthMax = 32;
const messagesMax = 100;
const changesMax = 200;
/** A larger storage word is more likely an address or a hash than an amount. */
const decimalWordMax = 2n ** 128n;
/** The address that Hardhat's and Foundry's console libraries call. */
const consoleAddress = "0x000000000000000000636f6e736f6c652e6c6f67";

/** @param {any} frame @returns {any[]} */
const consoleCalls = (frame) =>
  frame.to === consoleAddress && !BigInt(frame.value ?? 0) ? [frame] : (frame.calls ?? []).flatMap(consoleCalls);

/**
 * The result of callTracer. The frames of console.log have a `message`.
 * @param {any} receipt
 */
export const loadCalls = ({ transactionHash, blockHash }) =>
  load(`calls ${transactionHash} ${blockHash}`, async () => {
    const trace = await call("debug_traceTransaction", transactionHash, { tracer: "callTracer" });
    const frames = consoleCalls(trace).slice(0, messagesMax);
    const messages = await Promise.all(frames.map(({ input }) => call("debug_decodeConsoleLog", input)));
    frames.forEach((frame, index) => (frame.message = messages[index]));
    return trace;
  });

/** @param {any} frame */
export const failureOf = (frame) => (frame.output?.length >= 10 ? drawCall(frame.output) : frame.error);

/** @param {any} frame */
const drawMessage = (frame) => code(el("bdi", {}, frame.message));

/** @param {any} trace */
function drawCallTree(trace) {
  let budget = callsMax;
  /** @param {any} frame @param {number} depth @returns {Child} */
  function drawFrame(frame, depth) {
    budget -= 1;
    if ("message" in frame) return el("li", {}, el("p", {}, chip("", "console.log"), " ", drawMessage(frame)));
    /** @type {any[]} */
    const calls = frame.calls ?? [];
    const children = calls
      .map((child) => budget > 0 && depth < callDepthMax && drawFrame(child, depth + 1))
      .filter(Boolean);
    // The input and output of a deployment are code.
    const isCall = !frame.type.startsWith("CREATE");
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
        isCall && frame.input?.length > 2 && drawCall(frame.input),
        BigInt(frame.value ?? 0) > 0n && ` with ${klay(frame.value)}`,
        isCall && !frame.error && frame.output?.length > 2 && [" → ", drawResult(frame)],
        el("small", {}, ` · ${grouped(number(frame.gasUsed))} gas `),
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

/** @param {any} trace */
function drawConsole(trace) {
  const frames = consoleCalls(trace);
  const lines = frames.slice(0, messagesMax).map((frame) => el("li", {}, drawMessage(frame)));
  const rest = frames.length > messagesMax && hint(`and ${plural(frames.length - messagesMax, "more message")}`);
  return frames.length > 0 && card("console", "console.log", el("ol", {}, lines), rest);
}

const drawWord = (word = "0x0") => code(BigInt(word) < decimalWordMax ? grouped(BigInt(word)) : hex(word));
const codeSize = (bytecode = "0x") => plural(bytecode.length / 2 - 1, "byte");

/**
 * Rows of a field, its old value and its new one. prestateTracer leaves out zeros, unchanged fields of `after`, and the
 * whole `after` of an account that was deleted.
 * @param {any} before @param {any} after @returns {Child[][]}
 */
function accountChanges(before = {}, after = { balance: "0x0", nonce: 0, codeHash: "0x" }) {
  const rows = [];
  if ("balance" in after) {
    const [old, current] = [BigInt(before.balance ?? 0), BigInt(after.balance)];
    rows.push(["balance", exactKlay(old), [exactKlay(current), hint(signedKlay(current - old))]]);
  }
  if ("nonce" in after) rows.push(["nonce", grouped(before.nonce ?? 0), grouped(after.nonce)]);
  if ("codeHash" in after) rows.push(["code", codeSize(before.code), codeSize(after.code)]);
  for (const slot of Object.keys({ ...before.storage, ...after.storage }).slice(0, changesMax + 1)) {
    rows.push([["slot ", code(hex(slot))], drawWord(before.storage?.[slot]), drawWord(after.storage?.[slot])]);
  }
  return rows;
}

/** @param {{pre: Record<string, any>, post: Record<string, any>}} difference */
function drawChanges({ pre, post }) {
  const rows = unique([...Object.keys(pre), ...Object.keys(post)])
    .slice(0, changesMax + 1)
    .flatMap((address) => accountChanges(pre[address], post[address]).map((row) => [accountLink(address), ...row]));
  return [
    table(["Account", "Field", "Before", "After"], rows.slice(0, changesMax)),
    rows.length > changesMax && hint(`Only the first ${changesMax} changes are shown.`),
  ];
}

/** @param {any} receipt */
export function drawTrace(receipt) {
  const { transactionHash, blockHash } = receipt;
  const calls = loadCalls(receipt);
  const changes = load(`changes ${transactionHash} ${blockHash}`, () =>
    call("debug_traceTransaction", transactionHash, { tracer: "prestateTracer", tracerConfig: { diffMode: true } }),
  );
  return [
    calls.value && drawConsole(calls.value),
    card("calls", "Call tree", whenLoaded(calls, drawCallTree)),
    card("changes", "State changes", whenLoaded(changes, drawChanges)),
  ];
}
