// The known functions, events and errors: of system contracts, features, tokens, and the ABIs that the user has added.

import { calldata, declaration, decode, identifier, parameters } from "./abi.js";
import { afterEachPoll } from "./events.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

/** @typedef {import("./abi.js").Entry} Entry */
/** @typedef {{name: string, inputs: import("./abi.js").Parameter[], values: any[]}} Decoded */

const storageKey = "firetower.abis";
const userAbisMax = 20;
const entriesPerAbiMax = 1000;

/**
 * By selector or topic. ERC-20 and ERC-721 share some topics.
 * @type {Map<string, Entry[]>}
 */
const entries = new Map();
/**
 * The system contracts by address.
 * @type {Map<string, {name: string, abi: Entry[]}>}
 */
export const systemContracts = new Map();
/**
 * The ABIs that the user has added, by file name.
 * @type {Map<string, Entry[]>}
 */
export const userAbis = new Map();
/**
 * The entries of `userAbis` by selector or topic.
 * @type {Map<string, Entry[]>}
 */
const userEntries = new Map();

/** @param {Entry[]} abi */
function index(abi, map = entries) {
  for (const entry of abi) {
    const key = identifier(entry);
    map.set(key, [...(map.get(key) ?? []), entry]);
  }
}

/**
 * Adds declarations such as "event Posted(uint64 indexed task)".
 * @param {string[]} texts
 */
export const declare = (...texts) => index(texts.map(declaration));

declare(
  "error Error(string reason)",
  "error Panic(uint256 code)",
  "function transfer(address to, uint256 amount) returns (bool)",
  "function approve(address spender, uint256 amountOrId) returns (bool)",
  "function transferFrom(address from, address to, uint256 amountOrId) returns (bool)",
  "function balanceOf(address owner) returns (uint256)",
  "function safeTransferFrom(address from, address to, uint256 id)",
  "function safeTransferFrom(address from, address to, uint256 id, bytes data)",
  "function setApprovalForAll(address operator, bool approved)",
  "event Transfer(address indexed from, address indexed to, uint256 amount)",
  "event Transfer(address indexed from, address indexed to, uint256 indexed id)",
  "event Approval(address indexed owner, address indexed spender, uint256 amount)",
  "event Approval(address indexed owner, address indexed approved, uint256 indexed id)",
  "event ApprovalForAll(address indexed owner, address indexed operator, bool approved)",
);

/** @param {any[]} abi @returns {Entry[]} */
const namedEntries = (abi) => abi.filter((entry) => ["function", "event", "error"].includes(entry?.type));

afterEachPoll(async () => {
  if (systemContracts.size || (network.isExternal && !network.isProxy)) return;
  for (const { address, name, abi } of await call("council_contracts")) {
    systemContracts.set(address, { name, abi });
    index(namedEntries(abi));
  }
});

/** @param {string} name */
export const systemAddress = (name) => [...systemContracts].find(([, contract]) => contract.name === name)?.[0];

function indexUserAbis() {
  userEntries.clear();
  for (const abi of userAbis.values()) index(abi, userEntries);
}

function saveUserAbis() {
  indexUserAbis();
  localStorage.setItem(storageKey, JSON.stringify([...userAbis]));
}

/** @param {any} list @returns {boolean} */
const areParameters = (list) =>
  Array.isArray(list) &&
  list.every((item) => typeof item?.type === "string" && (!item.components || areParameters(item.components)));

/**
 * Adds an ABI or a compiler's artifact, and throws if it is neither.
 * @param {string} name @param {string} text
 */
export function addUserAbi(name, text) {
  const json = JSON.parse(text);
  const all = Array.isArray(json) ? json : json?.abi;
  const abi = Array.isArray(all) ? namedEntries(all) : [];
  if (!abi.length || !abi.every((entry) => typeof entry.name === "string" && areParameters(entry.inputs))) {
    throw new Error('expected a JSON array of functions and events, or an object with such an array in "abi"');
  }
  if (abi.length > entriesPerAbiMax) throw new Error(`expected at most ${entriesPerAbiMax} entries`);
  if (userAbis.size >= userAbisMax && !userAbis.has(name)) throw new Error(`at most ${userAbisMax} ABIs are kept`);
  userAbis.set(name, abi);
  saveUserAbis();
}

/** @param {string} name */
export function removeUserAbi(name) {
  userAbis.delete(name);
  saveUserAbis();
}

try {
  for (const [name, abi] of JSON.parse(localStorage.getItem(storageKey) ?? "[]")) userAbis.set(name, abi);
  indexUserAbis();
} catch {
  userAbis.clear(); // The browser forbids storage, or its content is damaged.
}

/** @param {string} key @param {(entry: Entry) => any[]} read @param {"inputs" | "outputs"} side @returns {Decoded | null} */
function firstMatch(key, read, side = "inputs") {
  for (const entry of [...(entries.get(key) ?? []), ...(userEntries.get(key) ?? [])]) {
    try {
      return { name: entry.name, inputs: entry[side] ?? [], values: read(entry) };
    } catch {
      // Anyone can send any data. If no declaration fits, it is shown as hex.
    }
  }
  return null;
}

/**
 * Decodes calldata or revert data.
 * @param {string} data
 */
export const decodeCall = (data) =>
  firstMatch(data.slice(0, 10), ({ inputs }) => decode(inputs, `0x${data.slice(10)}`));

/**
 * Decodes what a call has returned.
 * @param {string} input The calldata. @param {string} output
 */
export const decodeResult = (input, output) =>
  firstMatch(
    input.slice(0, 10),
    ({ outputs }) => {
      if (!outputs?.length) throw new RangeError("the function declares no result");
      return decode(outputs, output);
    },
    "outputs",
  );

/** @param {{topics: string[], data: string}} log */
export const decodeEvent = ({ topics, data }) =>
  firstMatch(topics[0], ({ inputs }) => {
    const [indexed, plain] = [
      topics.slice(1),
      decode(
        inputs.filter((input) => !input.indexed),
        data,
      ),
    ];
    if (inputs.length - plain.length !== indexed.length) throw new RangeError("the topics do not match");
    // For a value that does not fit into a topic, there is only its hash.
    return inputs.map(({ type, indexed: isIndexed }) =>
      isIndexed
        ? decode([{ type: /^(string|bytes|tuple|.*\])$/.test(type) ? "bytes32" : type }], indexed.shift() ?? "")[0]
        : plain.shift(),
    );
  });

/**
 * The values by parameter name.
 * @param {Pick<Decoded, "inputs" | "values">} decoded @returns {Record<string, any>}
 */
export const fieldsOf = ({ inputs, values }) =>
  Object.fromEntries(inputs.map(({ name }, position) => [name, values[position]]));

/**
 * Calls a view function at the latest block.
 * @param {string} to @param {string} signature @param {string} outputs Such as "uint256". @param {unknown[]} values
 */
export const readContract = async (to, signature, outputs, ...values) =>
  decode(parameters(outputs), await call("eth_call", { to, data: calldata(signature, ...values) }, "latest"));
