// How things are written: elements, numbers, amounts, names. Whatever comes from outside becomes text, never markup.

/** An element. Properties beginning with "on" are listeners, the others attributes; children are nodes or texts. */
export function el(name, properties = {}, ...children) {
  return fill(document.createElement(name), properties, children);
}

export function svg(name, properties = {}, ...children) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", name), properties, children);
}

function fill(element, properties, children) {
  for (const [key, value] of Object.entries(properties)) {
    if (value === undefined || value === null || value === false) continue;
    if (key.startsWith("on")) element.addEventListener(key.slice(2), value);
    else element.setAttribute(key, value === true ? "" : value);
  }
  element.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined));
  return element;
}

/** Sets a text or an attribute only where it differs: the browser then has nothing to draw. */
export function put(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

export function set(element, attribute, value) {
  if (element.getAttribute(attribute) !== String(value)) element.setAttribute(attribute, value);
}

export const number = (quantity) => Number(quantity ?? 0);
export const hex = (value) => "0x" + BigInt(value).toString(16);
export const grouped = (value) => String(value).replace(/\B(?=(\d{3})+(?!\d))/g, ",");
export const short = (text) => (text && text.length > 20 ? `${text.slice(0, 8)}…${text.slice(-4)}` : text);

/** Peb as KLAY, cut and never rounded up: nobody has more than is shown. */
export function klay(peb, digits = 4) {
  const value = BigInt(peb);
  const [whole, fraction] = [value / 10n ** 18n, value % 10n ** 18n];
  const shown = fraction.toString().padStart(18, "0").slice(0, digits).replace(/0+$/, "");
  if (whole === 0n && shown === "" && value > 0n) return `${grouped(value)} peb`;
  return `${grouped(whole)}${shown && "."}${shown} KLAY`;
}

/** An amount that tells all its digits to whoever points at it. */
export const amount = (peb) => el("span", { title: `${grouped(BigInt(peb))} peb` }, klay(peb));

/** An amount in KLAY, followed by its exact value in peb if rounding dropped any digits. */
export function exactAmount(peb) {
  const value = BigInt(peb);
  const precision = 10n ** 14n;
  return value > precision && value % precision ? `${klay(value)} (${grouped(value)} peb)` : klay(value);
}

export function duration(seconds) {
  if (seconds < 10) return `${Math.max(0, seconds).toFixed(Number.isInteger(seconds) ? 0 : 1)} s`;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

/** How long ago something was, in whole seconds, minutes or hours. */
export const ago = (seconds) => (seconds < 1 ? "just now" : `${duration(Math.floor(seconds))} ago`);

const listedMax = 8;

/** "cn1, cn2 and cn3"; of many the first ones. */
export function list(words) {
  if (words.length > listedMax) return `${words.slice(0, listedMax - 2).join(", ")} and ${words.length - listedMax + 2} others`;
  if (words.length < 2) return words.join("");
  return `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
}

export const plural = (count, one, many = `${one}s`) => `${grouped(count)} ${count === 1 ? one : many}`;

/** A table whose cells are texts or elements. */
export function table(titles, rows, properties = {}) {
  return el("div", { class: "scroll" }, el("table", properties,
    el("thead", {}, el("tr", {}, titles.map((title) => el("th", { scope: "col" }, title)))),
    el("tbody", {}, rows.map((row) => el("tr", {}, row.map((cell) => el("td", {}, cell)))))));
}

/** Facts as pairs of a name and what it is; those that are null are left out. */
export function facts(pairs) {
  return el("dl", { class: "facts" }, pairs.filter(([, value]) => value !== null && value !== undefined)
    .map(([name, value]) => [el("dt", {}, name), el("dd", {}, value)]));
}
