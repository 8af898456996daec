// Encodes and decodes values in Solidity's ABI format.

import { bytesOfHex } from "./format.js";
import { keccak } from "./keccak.js";

/** @typedef {{type: string, name?: string, indexed?: boolean, components?: Parameter[]}} Parameter */
/**
 * @typedef {{type: string, name: string, inputs: Parameter[], outputs?: Parameter[], stateMutability?: string}} Entry
 */

/** Offsets can point to the same data many times, so the size of the data does not bound the result. */
const valuesMax = 5000;

/**
 * Parses "address indexed from, uint256 amount".
 * @param {string} text @returns {Parameter[]}
 */
export const parameters = (text) =>
  text
    .split(",")
    .map((part) => part.trim().split(/\s+/))
    .filter(([type]) => type)
    .map(([type, ...rest]) => ({ type, name: rest.at(-1) ?? "", indexed: rest[0] === "indexed" }));

/**
 * Parses "event Name(…)" or "function name(…) returns (…)", without tuples.
 * @param {string} text @returns {Entry}
 */
export function declaration(text) {
  const [, type, name, inputs, outputs = ""] = text.match(/^(\w+) (\w+)\((.*?)\)(?: returns \((.*)\))?$/s) ?? [];
  return { type, name, inputs: parameters(inputs), outputs: parameters(outputs) };
}

/** @param {Parameter} parameter @returns {string} */
const typeName = ({ type, components }) => (components ? `(${components.map(typeName).join()})${type.slice(5)}` : type);

/**
 * The topic of an event, or the selector of a function or error.
 * @param {Entry} entry
 */
export function identifier({ type, name, inputs }) {
  const hash = keccak(`${name}(${inputs.map(typeName).join()})`);
  return type === "event" ? hash : hash.slice(0, 10);
}

/** @param {Parameter} parameter */
function arrayOf({ type, components }) {
  const parts = type.match(/^(.*)\[(\d*)\]$/);
  return parts && { item: { type: parts[1], components }, length: parts[2] ? Number(parts[2]) : null };
}

/**
 * The size in bytes; null for a dynamic type.
 * @param {Parameter} parameter @returns {number | null}
 */
function fixedSize(parameter) {
  const array = arrayOf(parameter);
  if (parameter.type === "string" || parameter.type === "bytes" || array?.length === null) return null;
  const sizes = (array ? [array.item] : parameter.components)?.map(fixedSize) ?? [32];
  if (sizes.includes(null)) return null;
  return (array?.length ?? 1) * /** @type {number[]} */ (sizes).reduce((sum, size) => sum + size, 0);
}

/**
 * Integers become bigints, and addresses and bytes hex strings. Throws if the data does not fit the types.
 * @param {Parameter[]} types @param {string} data Hex, starting with 0x. @returns {any[]}
 */
export function decode(types, data) {
  let budget = valuesMax;
  /** @param {number} start @param {number} count */
  function digits(start, count) {
    if (2 + 2 * (start + count) > data.length) throw new RangeError("the data is too short");
    return data.slice(2 + 2 * start, 2 + 2 * (start + count));
  }
  /** @param {number} start */
  const size = (start) => Number(`0x${digits(start, 32)}`);
  /** @param {Parameter[]} items @param {number} start @returns {any[]} */
  function sequence(items, start) {
    let offset = start;
    return items.map((item) => {
      const [at, bytes] = [offset, fixedSize(item)];
      offset += bytes ?? 32;
      return value(item, bytes === null ? start + size(at) : at);
    });
  }
  /** @param {Parameter} parameter @param {number} at */
  function value(parameter, at) {
    const [{ type, components }, array] = [parameter, arrayOf(parameter)];
    const length = array ? (array.length ?? size(at)) : 0;
    if (--budget < length) throw new RangeError("the data has too many values");
    if (array) return sequence(Array(length).fill(array.item), array.length === null ? at + 32 : at);
    if (components) return sequence(components, at);
    if (type === "bytes") return `0x${digits(at + 32, size(at))}`;
    if (type === "string") return new TextDecoder().decode(bytesOfHex(digits(at + 32, size(at))));
    const word = digits(at, 32);
    if (type === "address") return `0x${word.slice(24)}`;
    if (type.startsWith("bytes")) return `0x${word.slice(0, 2 * Number(type.slice(5)))}`;
    const integer = BigInt(`0x${word}`);
    return type === "bool" ? integer !== 0n : type.startsWith("int") ? BigInt.asIntN(256, integer) : integer;
  }
  return sequence(types, 0);
}

/**
 * An integer, address or hash as the 64 hex digits of a word.
 * @param {bigint | number | string} value
 */
export const word = (value) => BigInt(value).toString(16).padStart(64, "0");

/**
 * The calldata of a function whose parameters are words, bytes, or arrays of words.
 * @param {string} signature Such as "balanceOf(address)". @param {any[]} values
 */
export function calldata(signature, ...values) {
  const entry = declaration(`function ${signature}`);
  let [head, tail] = ["", ""];
  entry.inputs.forEach((input, index) => {
    const value = values[index];
    if (fixedSize(input) !== null) return void (head += word(value));
    head += word(32 * values.length + tail.length / 2);
    if (Array.isArray(value)) return void (tail += word(value.length) + value.map(word).join(""));
    const digits = value.slice(2);
    tail += word(digits.length / 2) + digits.padEnd(64 * Math.ceil(digits.length / 64), "0");
  });
  return identifier(entry) + head + tail;
}
