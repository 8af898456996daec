// The shards' view: the load of each, the traffic between them, and the accounts that move.

import { load } from "./cache.js";
import { tile } from "./charts.js";
import { card, chip, columns, el, heading, hint, link, table } from "./dom.js";
import { afterEachPoll } from "./events.js";
import { register } from "./extensions.js";
import { grouped, messageOf, now, plural, short } from "./format.js";
import { accountLink } from "./names.js";
import { network } from "./network.js";
import { linksElsewhere } from "./other-chains.js";
import { call, reachable } from "./rpc.js";
import { drawShardDiagram } from "./shard-diagram.js";

/** @typedef {{number: number, loads: number[], traffic: number[][]}} Epoch */
/** @typedef {{owner: string, contracts: number, from: number, to: number, departedAt: number, arrivedAt: ?number}} Move */

/** Outside its view, the page asks only this often. */
const idleSeconds = 5;

/** @type {{status?: any, problem?: string}} */
let router = {};
let readAt = 0;
/** A shard's own nodes have the same module, without the method. */
let isRoot = true;

const isAvailable = () => "shard" in network.modules && isRoot;

afterEachPoll(async () => {
  const isShown = network.isProxy || location.hash.startsWith("#/shards");
  if (!isAvailable() || (!isShown && now() - readAt < idleSeconds)) return;
  readAt = now();
  router = await call("shard_status").then(
    (status) => ({ status }),
    (error) => ({ problem: messageOf(error) }),
  );
  isRoot = !router.problem?.includes("does not exist");
});

const routerUrl = () => reachable(`http://localhost:${router.status.port}`);

/** @returns {{name: string, url: string}[]} */
const shardChains = () =>
  (router.status?.shardUrls ?? []).map((/** @type {string} */ url, /** @type {number} */ index) => ({
    name: `shard${index + 1}`,
    url: reachable(url),
  }));

/**
 * The latest complete epoch, if there is one.
 * @returns {Epoch}
 */
const shownEpoch = () => router.status.epochs.at(-2) ?? router.status.epochs[0];

/**
 * The accounts of the shards are in the router's explorer.
 * @param {string} owner
 */
const ownerLink = (owner) => link(`${network.isProxy ? "" : `${routerUrl()}/`}#/address/${owner}`, short(owner));

function drawDiagram() {
  const { status } = router;
  if (!status?.shards || !status.rootUrl) return null;
  const { number, loads, traffic } = shownEpoch();
  const shards = shardChains().map((chain, index) => {
    const { finalHeight, waiting } = status.shards[index];
    const finding = status.findings.find((/** @type {any} */ { subject }) => subject === chain.name);
    const note = `final block ${grouped(finalHeight)} · ${grouped(waiting)} waiting`;
    return { ...chain, note, load: loads[index], problem: finding && `! ${finding.code.split(".")[1]}` };
  });
  return card(
    "shard-diagram",
    ["Shards", el("small", {}, `arrows are the messages of epoch ${number} · click a box for its explorer`)],
    drawShardDiagram(
      { name: "router", url: routerUrl(), note: `chain ${status.chainId} · ${grouped(status.pending)} pending` },
      shards,
      { name: "root", url: reachable(status.rootUrl), note: `block ${grouped(status.head)} · finalizes the shards` },
      traffic,
    ),
  );
}

/** @param {any[]} shards @param {Epoch[]} epochs @param {Epoch} epoch */
const drawLoads = (shards, epochs, epoch) =>
  el(
    "div",
    { class: "tiles" },
    shards.map(({ shard, finalHeight, waiting }, index) =>
      tile(
        `shard-${shard}`,
        `Shard ${shard}, final through block ${grouped(finalHeight)}`,
        grouped(epoch.loads[index]),
        `in epoch ${epoch.number}; ${plural(waiting, "message")} waiting`,
        epochs.slice(0, -1).map(({ loads }) => loads[index]),
      ),
    ),
  );

/** @param {Epoch} epoch */
const drawTraffic = ({ number, traffic }) =>
  card(
    "shard-traffic",
    ["Messages", el("small", {}, `epoch ${number}`)],
    table(
      ["From", ...traffic.map((_, index) => `To ${index + 1}`)],
      traffic.map((row, index) => [`Shard ${index + 1}`, ...row.map(grouped)]),
    ),
  );

/** @param {Move[]} moves */
const drawMoves = (moves) =>
  card(
    "shard-moves",
    "Moves",
    table(
      ["Account", "Contracts", "From", "To", "Left in block", "Arrived"],
      [...moves].reverse().map(({ owner, contracts, from, to, departedAt, arrivedAt }) => [
        ownerLink(owner),
        contracts,
        from,
        to,
        grouped(departedAt),
        arrivedAt === null ? chip("warning", "in transit") : grouped(arrivedAt),
      ]),
      "No account has moved yet.",
    ),
  );

/** @param {{owner: string, shard: number, load: number}[]} busiest */
const drawBusiest = (busiest) =>
  card(
    "shard-busiest",
    "Busiest accounts",
    table(
      ["Account", "Shard", "Load"],
      busiest.map(({ owner, shard, load }) => [ownerLink(owner), shard, grouped(load)]),
      "No load in the last epoch.",
    ),
  );

function drawShards() {
  const { status, problem } = router;
  const title = heading(
    "Shards",
    "Each account lives on one shard. Load counts the transactions that a shard's accounts send and its contracts " +
      "receive. After each epoch, busy accounts move to idle shards.",
  );
  if (!status?.shards) return [title, hint(problem ?? "The router is indexing the chains…")];
  /** @type {Epoch[]} */
  const epochs = status.epochs;
  const epoch = shownEpoch();
  return [
    title,
    drawLoads(status.shards, epochs, epoch),
    columns(drawDiagram(), el("div", { class: "view" }, drawTraffic(epoch), drawBusiest(status.busiest))),
    drawMoves(status.moves),
    hint(`Clients connect to the router on port ${status.port}, with chain id ${status.chainId}.`),
  ];
}

/** @param {string} address */
function accountFacts(address) {
  const home = network.isProxy && load(`home ${address}`, () => call("shard_locate", address), network.height).value;
  if (!home) return [];
  const place = link(`${reachable(home.url)}/#/address/${address}`, `shard${home.shard}`);
  return [
    ["Shard", [place, home.isMoving && [" ", chip("warning", "in transit")]]],
    ["Moves with", home.owner !== address && accountLink(home.owner)],
  ];
}

/** @param {{hash: string}} transaction */
function transactionFacts({ hash }) {
  const links = network.isProxy ? linksElsewhere(hash, shardChains()) : [];
  const note = el("small", {}, " · the call tree, console.log and state changes cover only this shard");
  return [["Sent on", links.length > 0 && [links, note]]];
}

function chains() {
  if (!router.status) return [];
  return [
    network.isProxy ? { name: "root", url: reachable(router.status.rootUrl) } : { name: "router", url: routerUrl() },
  ];
}

register({
  views: [{ path: "shards", title: "Shards", draw: drawShards, isAvailable }],
  picture: drawDiagram,
  chains,
  accountFacts,
  transactionFacts,
});
