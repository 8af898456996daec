// Keccak-256, for the selectors of functions and the topics of events.

import { hexOfBytes } from "./format.js";

const rateBytes = 136;
const roundCount = 24;

/**
 * Lanes are pairs of 32-bit words, the low one first.
 * @param {Uint32Array} state
 */
function permute(state) {
  const [parity, moved] = [new Uint32Array(10), new Uint32Array(50)];
  let register = 1;
  for (let round = 0; round < roundCount; round++) {
    for (let i = 0; i < 10; i++) parity[i] = state[i] ^ state[i + 10] ^ state[i + 20] ^ state[i + 30] ^ state[i + 40];
    for (let i = 0; i < 50; i++) {
      const next = (i + 2) % 10;
      state[i] ^= parity[(i + 8) % 10] ^ ((parity[next] << 1) | (parity[next ^ 1] >>> 31));
    }
    [moved[0], moved[1]] = [state[0], state[1]];
    for (let step = 0, x = 1, y = 0; step < 24; step++) {
      const [from, offset] = [2 * (x + 5 * y), (((step + 1) * (step + 2)) / 2) % 64];
      [x, y] = [y, (2 * x + 3 * y) % 5];
      const [to, swap, bits] = [2 * (x + 5 * y), offset >> 5, offset & 31];
      const [low, high] = [state[from + swap], state[from + 1 - swap]];
      moved[to] = (low << bits) | (high >>> (32 - bits));
      moved[to + 1] = (high << bits) | (low >>> (32 - bits));
    }
    for (let i = 0; i < 50; i++) {
      const row = i - (i % 10);
      state[i] = moved[i] ^ (~moved[row + ((i + 2) % 10)] & moved[row + ((i + 4) % 10)]);
    }
    for (let j = 0; j < 7; j++) {
      const bit = (1 << j) - 1;
      if (register & 1) state[bit >> 5] ^= 1 << (bit & 31);
      register = ((register << 1) ^ (register & 0x80 ? 0x71 : 0)) & 0xff;
    }
  }
}

/**
 * The hash of a text in UTF-8, as hex.
 * @param {string} text
 */
export function keccak(text) {
  const input = new TextEncoder().encode(text);
  const padded = new Uint8Array((Math.floor(input.length / rateBytes) + 1) * rateBytes);
  padded.set(input);
  padded[input.length] ^= 0x01;
  padded[padded.length - 1] ^= 0x80;
  const state = new Uint32Array(50);
  const bytes = new Uint8Array(state.buffer);
  for (let start = 0; start < padded.length; start += rateBytes) {
    for (let i = 0; i < rateBytes; i++) bytes[i] ^= padded[start + i];
    permute(state);
  }
  return hexOfBytes(bytes.subarray(0, 32));
}
