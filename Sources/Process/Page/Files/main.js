// The frame of the dashboard: the navigation, the health badge, and which view a URL shows.

// Views appear in the navigation in the order of these imports.
import "./overview.js";
import "./consensus.js";
import "./fault-view.js";
import "./explorer.js";
import "./features.js";
import "./controls.js";
import "./account.js";
import "./chain-events.js";
import "./consensus-demo.js";
import "./health-incidents.js";
import "./search.js";
import "./transaction.js";
import "./unproven-events.js";

import { drawOutcome } from "./actions.js";
import { notFound } from "./cache.js";
import { drawDemoBar } from "./demos.js";
import { el, hint, link, render } from "./dom.js";
import { on, redraw } from "./events.js";
import { extensions } from "./extensions.js";
import { grouped, number, plural } from "./format.js";
import { network, start } from "./network.js";
import { connection } from "./rpc.js";
import { assess, mainIncident } from "./timeline.js";

/** @typedef {import("./extensions.js").View} View */

/** Milliseconds between two drawings. The browser shares the machine with the nodes, so it draws rarely. */
const drawIntervalMin = 500;
const drawIntervalMax = 1000;
/** The interval is this multiple of a drawing's duration, which rises when the machine is busy. */
const drawSpacing = 80;
/** For `responsiveSpan` milliseconds after loading or input, the requested data is shown sooner. */
const responsiveInterval = 80;
const responsiveSpan = 2000;
const themeKey = "firetower.theme";

/** @param {string} id */
const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

const availableViews = () =>
  extensions.flatMap(({ views }) => views ?? []).filter((view) => view.isAvailable?.() ?? true);

/** The parts of the URL after "#/". A part with an invalid escape is taken literally. */
const route = () =>
  location.hash
    .replace(/^#\/?/, "")
    .split("/")
    .map((text) => {
      try {
        return decodeURIComponent(text);
      } catch {
        return text;
      }
    });

/** @param {import("./extensions.js").Situation} situation */
function drawBadge({ health: { status, findings, inconclusive }, entries }) {
  // The chain tolerates some incidents, so they leave its status healthy.
  const incidents = status === "healthy" ? entries.filter(({ state }) => state === "active") : [];
  const problems = findings.filter(({ severity }) => severity !== "notice");
  const halt = network.fault;
  const height = halt ? number(halt.lastGoodHeight) : network.latest.height;
  const symbol = { healthy: "✓", unknown: "?", degraded: "!", failing: "✕", auditing: "▸" }[status];
  return el(
    "a",
    {
      id: "health",
      class: `badge ${incidents.length ? "notice" : status}`,
      href: "#/faults",
      "data-status": status,
      "data-height": height,
      "data-findings": problems.map(({ code, subject }) => `${code} ${subject}`).join(),
      "data-notices": findings.filter((one) => !problems.includes(one)).map(({ code, subject }) => `${code} ${subject}`).join(),
      title: problems.map(({ subject, message }) => `${subject}: ${message}`).join("\n") || inconclusive,
    },
    el("strong", {}, incidents.length ? `▸ ${plural(incidents.length, "active incident")}` : `${symbol} ${status}`),
    ` block ${grouped(height)}`,
  );
}

/** If the node that served the dashboard is down, a reload would fail. */
function drawMovedNotice() {
  const [own, other] = [connection.ownUrl, connection.url].map((url) => network.nodes.find((node) => node.url === url));
  if (!connection.isOpen || !own || !other || own === other || own.isReached) return null;
  const isServedByNode = connection.ownUrl === location.origin;
  const url = new URL(isServedByNode ? connection.url : `?node=${new URL(connection.url).host}`, location.href).href;
  return el(
    "p",
    { id: "moved", class: "notice-bar" },
    `This dashboard was loaded from ${own.name}, which is down. It now uses ${other.name}. To reload it, open `,
    link(url, url),
    ".",
  );
}

/** @param {View} view @param {boolean} isOpen */
const drawTab = ({ path, title, isInUse }, isOpen) =>
  el("a", { href: `#/${path}`, "aria-current": isOpen && "page", hidden: !isOpen && isInUse?.() === false }, title);

function draw() {
  const [path, ...parts] = route();
  const [views, situation] = [availableViews(), assess()];
  const view = views.find((one) => one.path === path);
  render(
    part("views"),
    views.filter(({ title }) => title).map((one) => drawTab(one, one.path === (view?.parent ?? path))),
  );
  if (!network.isLoaded) {
    return render(part("view"), hint(connection.failures ? "No node is responding." : "Connecting…"));
  }
  render(part("status"), drawBadge(situation));
  render(part("notices"), drawMovedNotice(), drawDemoBar());
  render(part("outcome"), drawOutcome());
  render(part("source"), `${network.client} at ${connection.url}, chain ${network.chainId}`);
  render(part("announcement"), mainIncident(situation.entries)?.title);
  // Selecting a node keeps the picture, and with it the keyboard focus.
  render(
    part("view"),
    el(
      "div",
      { class: "view", "data-key": view?.parent === "" ? "" : path },
      view ? view.draw(parts, situation) : notFound("View not found", "This network has no such view."),
    ),
  );
  document.title = [path && part("view").querySelector("h1")?.textContent, "Firetower"].filter(Boolean).join(" · ");
}

let [timer, drawnAt, inputAt, drawInterval] = [0, 0, performance.now(), drawIntervalMin];

function drawNow() {
  clearTimeout(timer);
  [timer, drawnAt] = [0, performance.now()];
  draw();
  const wanted = drawSpacing * (performance.now() - drawnAt);
  drawInterval = Math.min(drawIntervalMax, Math.max(drawIntervalMin, (drawInterval + wanted) / 2));
}

function drawAfterInput() {
  inputAt = performance.now();
  drawNow();
}

on("change", () => {
  if (timer || document.hidden) return;
  const interval = performance.now() - inputAt < responsiveSpan ? responsiveInterval : drawInterval;
  timer = setTimeout(drawNow, drawnAt + interval - performance.now());
});

for (const type of ["click", "change", "input"]) document.addEventListener(type, () => setTimeout(drawAfterInput));

addEventListener("resize", redraw);
addEventListener("hashchange", () => {
  drawAfterInput();
  const panel = document.getElementById("node-panel");
  if (!panel) scrollTo(0, 0);
  (panel ?? part("view")).focus({ preventScroll: !panel });
});

part("skip").onclick = () => part("view").focus();

part("search").onsubmit = (event) => {
  event.preventDefault();
  const query = /** @type {HTMLInputElement} */ (part("query"));
  if (query.value.trim()) location.hash = `#/search/${encodeURIComponent(query.value.trim())}`;
  query.value = "";
};

part("theme").onclick = () => {
  const root = document.documentElement;
  const isDark = root.dataset.theme
    ? root.dataset.theme === "dark"
    : matchMedia("(prefers-color-scheme: dark)").matches;
  root.dataset.theme = isDark ? "light" : "dark";
  localStorage.setItem(themeKey, root.dataset.theme);
};

start();
draw();
const savedTheme = localStorage.getItem(themeKey);
if (savedTheme) document.documentElement.dataset.theme = savedTheme;
