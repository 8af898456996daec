// Creates and updates elements. Strings always become text nodes, so data from the chain is never parsed as markup,
// and their control characters are escaped.

import { escapeControls } from "./format.js";

/** @typedef {Node | string | number | null | undefined | false | any[]} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Properties */

const handlerNames = ["onclick", "oninput", "onchange"];
/** A longer value in a comparison gets a smaller font. */
const shortValueMax = 16;
const saveTimeout = 10_000;
const copiedMilliseconds = 2000;

/**
 * @template {Element} Result
 * @param {Result} element @param {Properties} properties @param {Child[]} children
 */
function fill(element, properties, children) {
  for (const [key, value] of Object.entries(properties)) {
    if (typeof value === "function") Reflect.set(element, key, value);
    else if (value === true) element.setAttribute(key, "");
    else if (value != null && value !== false) element.setAttribute(key, escapeControls(String(value)));
  }
  for (const child of /** @type {any[]} */ (children).flat(16)) {
    if (child != null && child !== false) element.append(child instanceof Node ? child : escapeControls(String(child)));
  }
  return element;
}

/**
 * An HTML element. Properties that are functions are event handlers, and the others are attributes.
 * @param {string} name @param {Properties} properties @param {Child[]} children
 */
export const el = (name, properties = {}, ...children) => fill(document.createElement(name), properties, children);

/** @param {string} name @param {Properties} properties @param {Child[]} children */
export const svg = (name, properties = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), properties, children);

/**
 * Gives `parent` these children, changing only what differs. Focus, selection and open details survive.
 * @param {Element} parent @param {Child[]} children
 */
export const render = (parent, ...children) => patchChildren(parent, el("div", {}, children));

/** @param {Element} old @param {Element} wanted */
function patchChildren(old, wanted) {
  const children = [...wanted.childNodes];
  children.forEach((child, index) => {
    const existing = old.childNodes[index];
    if (existing) patch(existing, child);
    else old.append(child);
  });
  while (old.childNodes.length > children.length) old.lastChild?.remove();
}

/** @param {ChildNode} old @param {ChildNode} wanted */
function patch(old, wanted) {
  if (old.nodeName !== wanted.nodeName) return old.replaceWith(wanted);
  if (!(old instanceof Element && wanted instanceof Element)) {
    if (old.nodeValue !== wanted.nodeValue) old.nodeValue = wanted.nodeValue;
    return;
  }
  if (old.getAttribute("data-key") !== wanted.getAttribute("data-key")) return old.replaceWith(wanted);
  for (const name of old.getAttributeNames()) {
    if (name !== "open" && !wanted.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  if (old.matches("button, input, select")) {
    for (const name of handlerNames) Reflect.set(old, name, Reflect.get(wanted, name));
  }
  const value = wanted instanceof HTMLSelectElement ? wanted.value : null;
  patchChildren(old, wanted);
  if (old instanceof HTMLSelectElement && value !== null && old.value !== value) old.value = value;
}

/** @param {string} href @param {Child[]} children */
export const link = (href, ...children) => el("a", { href }, children);

/** @param {Child[]} children */
export const hint = (...children) => el("p", { class: "hint" }, children);

/** @param {Child[]} children */
export const code = (...children) => el("code", {}, children);

let copied = { text: "", until: 0 };

/**
 * An address or a hash in full, with a button that copies it.
 * @param {string} text @param {string} [href]
 */
export function copyable(text, href) {
  /** @param {any} event */
  function onclick(event) {
    // navigator.clipboard does not exist if the dashboard is opened from another device, over plain HTTP.
    getSelection()?.selectAllChildren(event.currentTarget.previousSibling);
    if (document.execCommand("copy")) copied = { text, until: Date.now() + copiedMilliseconds };
  }
  const label = copied.text === text && Date.now() < copied.until ? "Copied" : "Copy";
  return el(
    "span",
    { class: "copyable" },
    code(href ? link(href, text) : text),
    el("button", { onclick, "aria-label": `${label} ${text}` }, label),
  );
}

/** @param {string} tone @param {Child} text */
export const chip = (tone, text) => el("span", { class: `chip ${tone}` }, text);

/** @param {Child[]} items */
export const separated = (items) => items.map((item, index) => [index ? ", " : "", item]);

/**
 * A titled panel.
 * @param {string} id @param {Child} title @param {Child[]} children
 */
export const card = (id, title, ...children) =>
  el("section", { id, class: "card", "data-key": id }, el("h2", {}, title), children);

/** @param {Child[]} children */
export const columns = (...children) => el("div", { class: "columns" }, children);

/**
 * The heading of a view.
 * @param {Child} title @param {Child[]} introduction
 */
export const heading = (title, ...introduction) =>
  el("div", { class: "heading" }, el("h1", {}, title), introduction.length > 0 && el("p", {}, introduction));

/** @param {string[]} titles @param {Child[][]} rows @param {Child} empty Shown if there are no rows. */
export function table(titles, rows, empty = "None.") {
  if (!rows.length) return hint(empty);
  return el(
    "div",
    { class: "scroll" },
    el(
      "table",
      {},
      el(
        "thead",
        {},
        el(
          "tr",
          {},
          titles.map((title) => el("th", { scope: "col" }, title)),
        ),
      ),
      el(
        "tbody",
        {},
        rows.map((row) =>
          el(
            "tr",
            {},
            row.map((cell, index) => el("td", { "data-title": titles[index] }, cell)),
          ),
        ),
      ),
    ),
  );
}

/**
 * Names with their values. Pairs without a value are left out.
 * @param {Child[][]} pairs
 */
export const facts = (pairs) =>
  el(
    "dl",
    { class: "facts" },
    pairs
      .filter(([, value]) => value != null && value !== false)
      .map(([name, value]) => [el("dt", {}, name), el("dd", {}, value)]),
  );

/**
 * Values side by side.
 * @param {{label: string, value: Child, tone?: string}[]} sides
 */
export const comparison = (...sides) =>
  el(
    "div",
    { class: "comparison" },
    sides.map(({ label, value, tone }) =>
      el(
        "div",
        { class: tone },
        el("h3", {}, label),
        el("p", { class: String(value).length > shortValueMax && "long" }, value),
      ),
    ),
  );

/**
 * A drop-down list.
 * @param {string} id @param {string} label @param {string[][]} options A value, its text and optionally its group.
 * @param {string} value @param {(value: string) => void} change
 */
export const choice = (id, label, options, value, change) =>
  el(
    "label",
    {},
    el("span", {}, label),
    el(
      "select",
      { id, onchange: (event) => change(event.target.value) },
      [...new Set(options.map(([, , group]) => group))].map((group) => {
        const members = options
          .filter((option) => option[2] === group)
          .map(([key, text]) => el("option", { value: key, selected: key === value }, text));
        return group ? el("optgroup", { label: group }, members) : members;
      }),
    ),
  );

/**
 * A text field.
 * @param {string} id @param {string} label @param {string} value @param {(text: string) => void} set
 */
export const field = (id, label, value, set) =>
  el(
    "label",
    {},
    el("span", {}, label),
    el("input", { id, value, autocomplete: "off", spellcheck: "false", oninput: (event) => set(event.target.value) }),
  );

/**
 * Lets the browser save bytes as a file.
 * @param {string} name @param {Uint8Array} bytes
 */
export function saveFile(name, bytes) {
  const url = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
  el("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), saveTimeout);
}
