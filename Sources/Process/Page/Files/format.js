// Formats numbers, amounts, durations and lists as text.

const listedMax = 6;
export const pebPerKlay = 10n ** 18n;

/** The wall clock, in seconds. */
export const now = () => Date.now() / 1000;

/** @param {unknown} quantity */
export const number = (quantity) => Number(quantity ?? 0);

/** @param {number | bigint | string} value */
export const hex = (value) => `0x${BigInt(value).toString(16)}`;

/** @param {Iterable<number>} bytes */
export const hexOfBytes = (bytes) => `0x${[...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("")}`;

/** @param {string} text Hex digits, with or without 0x. */
export const bytesOfHex = (text) =>
  Uint8Array.from(text.replace(/^0x/, "").match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** @param {number | bigint} value */
export const grouped = (value) => String(value).replace(/\B(?=(\d{3})+(?!\d))/g, ",");

/** @param {string} text */
export const short = (text) => (text.length > 20 ? `${text.slice(0, 8)}…${text.slice(-4)}` : text);

/** @param {string} text @param {number} lengthMax */
export const truncated = (text, lengthMax) => (text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text);

/**
 * Writes control, bidirectional and other invisible characters as escapes, so that they cannot reorder or hide text.
 * A line feed stays, because HTML shows it as a space.
 * @param {string} text
 */
export const escapeControls = (text) =>
  text.replace(
    /(?!\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu,
    (character) => `\\u{${character.codePointAt(0)?.toString(16).toUpperCase().padStart(2, "0")}}`,
  );

/** @param {string} text */
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? "" : ".");

/**
 * A fixed-point number, truncated and never rounded up.
 * @param {bigint} value @param {number} decimals @param {number} digits How many decimals to show at most.
 */
export function decimal(value, decimals, digits = decimals) {
  const unit = 10n ** BigInt(decimals);
  const fraction = (value % unit).toString().padStart(decimals, "0").slice(0, digits).replace(/0+$/, "");
  return `${grouped(value / unit)}${fraction && "."}${fraction}`;
}

/** @param {bigint | string} peb @returns {string} */
export function klay(peb, digits = 4) {
  const value = BigInt(peb);
  const text = decimal(value, 18, digits);
  if (text !== "0" || value === 0n) return `${text} KLAY`;
  return digits < 4 ? klay(value) : `${grouped(value)} peb`;
}

/** @param {bigint | string} peb */
export const exactKlay = (peb) => klay(peb, 18);

/** @param {bigint} peb */
export const signedKlay = (peb) => (peb < 0n ? `− ${exactKlay(-peb)}` : `+ ${exactKlay(peb)}`);

/**
 * The peb in an amount of KLAY such as "0.25". Null if the text is not an amount.
 * @param {string} text
 */
export function parseKlay(text) {
  const parts = text.trim().match(/^(\d{1,30})(?:\.(\d{1,18}))?$/);
  return parts && BigInt(parts[1] + (parts[2] ?? "").padEnd(18, "0"));
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 120) return `${Math.max(0, Math.floor(seconds))} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : `${grouped(Math.round(seconds / 86_400))} days`;
}

/** @param {unknown} timestamp Of a block. Cheat codes can set one that is too large for a date. */
export function dateTime(timestamp) {
  const date = new Date(number(timestamp) * 1000);
  return Number.isNaN(date.getTime()) ? grouped(number(timestamp)) : date.toLocaleString();
}

/** @param {number} time Seconds since 1970. */
export const ago = (time) => (now() - time < 2 ? "just now" : `${duration(now() - time)} ago`);

/**
 * "cn1, cn2 and cn3". Long lists are shortened.
 * @param {string[]} words
 */
export function list(words) {
  if (words.length > listedMax) {
    return `${words.slice(0, listedMax - 2).join(", ")} and ${words.length - listedMax + 2} others`;
  }
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
}

/**
 * "cn1 is" or "cn1 and cn2 are".
 * @param {string[]} words
 */
export const listWithVerb = (words, one = "is", many = "are") => `${list(words)} ${words.length > 1 ? many : one}`;

/** @param {number} count @param {string} one */
export const plural = (count, one, many = `${one}s`) => `${grouped(count)} ${count === 1 ? one : many}`;

/** @template Item @param {Item[]} items */
export const unique = (items) => [...new Set(items)];

/**
 * `count` integers, ascending from `first`.
 * @param {number} first @param {number} count
 */
export const range = (first, count) => Array.from({ length: Math.max(0, count) }, (_, index) => first + index);

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {string} text */
export const isAddress = (text) => /^0x[0-9a-f]{40}$/i.test(text);

/** @param {string} text */
export const isHash = (text) => /^0x[0-9a-f]{64}$/i.test(text);
