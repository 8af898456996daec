// The shards' view: the load of each, the traffic between them, and the accounts that move.

import { tile } from "./charts.js";
import { card, chip, columns, el, heading, hint, table } from "./dom.js";
import { afterEachPoll } from "./events.js";
import { register } from "./extensions.js";
import { grouped, messageOf, now, plural, short } from "./format.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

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
  if (!isAvailable() || (!location.hash.startsWith("#/shards") && now() - readAt < idleSeconds)) return;
  readAt = now();
  router = await call("shard_status").then(
    (status) => ({ status }),
    (error) => ({ problem: messageOf(error) }),
  );
  isRoot = !router.problem?.includes("does not exist");
});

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
        short(owner),
        contracts,
        from,
        to,
        grouped(departedAt),
        arrivedAt === null ? chip("warning", "in transit") : grouped(arrivedAt),
      ]),
      "No account has moved yet.",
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
  const epoch = epochs.at(-2) ?? epochs[0];
  return [
    title,
    drawLoads(status.shards, epochs, epoch),
    columns(
      drawTraffic(epoch),
      card(
        "shard-busiest",
        "Busiest accounts",
        table(
          ["Account", "Shard", "Load"],
          status.busiest.map((/** @type {any} */ { owner, shard, load }) => [short(owner), shard, grouped(load)]),
          "No load in the last epoch.",
        ),
      ),
    ),
    drawMoves(status.moves),
    hint(`Clients connect to the router on port ${status.port}, with chain id ${status.chainId}.`),
  ];
}

register({ views: [{ path: "shards", title: "Shards", draw: drawShards, isAvailable }] });
