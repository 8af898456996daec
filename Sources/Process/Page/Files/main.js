// Puts the page together: which view an address means, and when what is drawn.

import { drawChain, renew, show } from "./chain.js";
import { drawCouncil } from "./council.js";
import { drawEconomy } from "./economy.js";
import { drawFamily } from "./family.js";
import { drawFigures, start as startFigures } from "./figures.js";
import { problem, start as startHealth } from "./health.js";
import { drawLab } from "./lab.js";
import { network, on, start } from "./nodes.js";
import { drawTasks } from "./tasks.js";
import { ago, put, set } from "./text.js";
import { drawTrouble } from "./trouble.js";

const place = (id) => document.getElementById(id);

// MARK: Views

/** An address may be typed by hand: what is no code for anything stays as it is. */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

async function route() {
  const [kind, argument] = location.hash.replace(/^#\/?/, "").split("/").map(decoded);
  const isHome = !kind;
  place("home").hidden = !isHome || !network.head; // Empty parts would jump as they fill.
  place("view").hidden = isHome;
  document.title = "Firetower";
  if (isHome) return draw();
  await show(place("view"), kind, argument);
  const heading = place("view").querySelector("h2");
  if (heading) document.title = `${heading.textContent} · Firetower`;
}

window.addEventListener("hashchange", async () => {
  await route();
  window.scrollTo(0, 0);
  place("main").focus({ preventScroll: true });
});

place("search").addEventListener("submit", (event) => {
  event.preventDefault();
  const text = place("query").value.trim();
  if (text) location.hash = `#/search/${encodeURIComponent(text)}`;
  event.target.reset();
});

// MARK: Drawing

let state = "";

/** Everything that moves, at most ten times a second, and nothing while nobody looks. */
function draw() {
  if (document.hidden) return;
  drawPulse();
  if (place("home").hidden || !network.nodes.length) return;
  // Of a chain that others run, no votes are heard here, and nothing can be ordered.
  for (const id of ["council", "lab"]) place(id).hidden = network.isForeign;
  if (!network.isForeign) drawCouncil(place("ring"));
}

/** What changes with each look at the nodes. */
function drawSlow() {
  if (document.hidden || !network.nodes.length) return;
  state = drawTrouble(place("incidents"));
  if (!place("view").hidden) renew(place("view"));
  if (place("home").hidden) return;
  if (!network.isForeign) drawLab(place("experiments"));
  drawChain(place("blocks"));
  drawFigures(place("charts"));
  drawEconomy(place("books"));
  drawFamily(place("tree"));
  drawTasks(place("market"));
}

function drawPulse() {
  const pulse = place("pulse");
  const age = Date.now() / 1000 - network.latest.seen;
  const found = problem();
  const [className, text] = !network.head ? ["", "connecting…"]
    : !network.isConnected ? ["off", "no node is responding, retrying"]
      : state === "stands" ? ["stands", `halted at block ${network.latest.number}`]
        : state === "false" ? ["false", `block ${network.latest.number}, fault detected`]
          : found ? [found.isCritical ? "false" : "stands", `block ${network.latest.number}, ${found.text}`]
            : ["good", `block ${network.latest.number}, ${ago(age)}`];
  set(pulse, "title", found?.details ?? "");
  set(pulse, "class", `pulse ${className}`);
  put(pulse, text);
  put(place("source"), network.client ? `${network.client} at ${network.home}, chain ${network.chain}` : "");
}

on("look", drawSlow);
on("connection", () => {
  if (!network.isConnected) return;
  route();
  drawSlow();
});
setInterval(draw, 100);
start();
startFigures();
startHealth();
route();
