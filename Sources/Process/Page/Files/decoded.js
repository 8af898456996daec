// Shows decoded calls, events and account keys.

import { decodeCall, decodeEvent, decodeResult } from "./contracts.js";
import { code, el, separated } from "./dom.js";
import { grouped, number, short, truncated } from "./format.js";
import { accountLink } from "./names.js";

/** @typedef {import("./dom.js").Child} Child */

const textMax = 300;
const rawMax = 2000;
const itemsMax = 20;

/** @param {import("./abi.js").Parameter} parameter @param {any} value @returns {Child} */
function drawValue({ type, components }, value) {
  if (type.endsWith("]")) {
    const item = { type: type.replace(/\[\d*\]$/, ""), components };
    const shown = value.slice(0, itemsMax).map((/** @type {unknown} */ one) => drawValue(item, one));
    return ["[", separated(shown), value.length > itemsMax && ", …", "]"];
  }
  if (components) return ["(", drawArguments({ inputs: components, values: value }), ")"];
  if (type === "address") return accountLink(value);
  if (type === "string") return el("bdi", {}, `“${truncated(value, textMax)}”`);
  return typeof value === "bigint" ? grouped(value) : truncated(String(value), 138);
}

/** @param {Pick<import("./contracts.js").Decoded, "inputs" | "values">} decoded @returns {Child} */
export const drawArguments = ({ inputs, values }) =>
  separated(
    inputs.map((input, index) => [
      input.name && el("span", { class: "parameter" }, `${input.name}: `),
      drawValue(input, values[index]),
    ]),
  );

/** @param {import("./contracts.js").Decoded | null} decoded @param {string} raw */
const drawDecoded = (decoded, raw) =>
  decoded
    ? el(
        "code",
        { class: "decoded", "data-name": decoded.name },
        el("strong", {}, decoded.name),
        "(",
        drawArguments(decoded),
        ")",
      )
    : code(truncated(raw, rawMax));

/**
 * Calldata or revert data.
 * @param {string} data
 */
export const drawCall = (data) => drawDecoded(decodeCall(data), data);

/**
 * The return values of a call.
 * @param {{input?: string, output: string}} frame
 */
export function drawResult({ input = "0x", output }) {
  const decoded = decodeResult(input, output);
  return el("code", { class: "result" }, decoded ? drawArguments(decoded) : truncated(output, rawMax));
}

/** @param {{topics: string[], data: string}} log */
export const drawEvent = (log) => drawDecoded(decodeEvent(log), [...log.topics, log.data].join(" "));

const roles = ["transactions", "key updates", "fee payment"];

/**
 * Who can sign for an account.
 * @param {{keyType: number, key: any}} accountKey @returns {Child}
 */
export function drawAccountKey({ keyType, key }) {
  switch (number(keyType)) {
    case 1:
      return "the key from which the address is derived";
    case 2:
      return ["the public key ", code(short(key.x))];
    case 3:
      return "no key: the account cannot sign";
    case 4:
      return [
        `multisig with threshold ${number(key.threshold)}: `,
        separated(
          key.keys.map((/** @type {any} */ one) => [code(short(one.key.x)), ` (weight ${number(one.weight)})`]),
        ),
      ];
    case 5:
      return key.map((/** @type {any} */ one, /** @type {number} */ role) =>
        el("div", {}, `${roles[role]}: `, drawAccountKey(one)),
      );
    default:
      return "unchanged";
  }
}
