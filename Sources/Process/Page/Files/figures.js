// Figures of the last minutes as small charts: one sample a second, and no more of them than fit.

import { call, network, on, redraw } from "./nodes.js";
import { el, grouped, hex, number, put, set, svg } from "./text.js";

const samplesMax = 180;
const headsAtOnceMax = 20;
const [width, height] = [300, 64];

const charts = [
  { key: "transfers", title: "Transactions per second", write: (value) => grouped(Math.round(value)), samples: [] },
  { key: "finality", title: "Time to finality", write: (value) => `${grouped(Math.round(value))} ms`, samples: [] },
  { key: "fill", title: "Block gas used", write: (value) => `${value.toFixed(value < 10 ? 1 : 0)}%`, samples: [] },
  { key: "pool", title: "Pending transactions", write: (value) => grouped(Math.round(value)), samples: [] },
];

let heads = []; // since the last sample
let proposedAt = null;
let finality = null;

on("votes", (vote) => { if (vote.kind === "proposal") proposedAt = performance.now(); });
on("rounds", (round) => {
  if (!round.sealed || proposedAt === null) return;
  [finality, proposedAt] = [performance.now() - proposedAt, null];
});
on("past", (head) => heads.push(head));
on("head", (head) => { if (heads.length < headsAtOnceMax) heads.push(head); });

on("back", () => {
  heads = [];
  recent.length = 0;
});

/** Blocks with the number of their transactions, newest first: what the list of the chain shows. */
export const recent = [];
const recentMax = 12;

async function sample() {
  if (!network.isConnected || !network.head) return;
  const news = heads;
  heads = [];
  const fresh = news.filter((head, index) => ![...recent, ...news.slice(0, index)].some((block) => block.hash === head.hash));
  const [pool, ...counts] = await Promise.all([call("txpool_status"),
    ...fresh.map((head) => call("eth_getBlockTransactionCountByNumber", hex(head.number)))]);
  fresh.forEach((head, index) => recent.unshift({ ...head, transactions: number(counts[index]) }));
  recent.sort((one, other) => other.number - one.number).splice(recentMax);
  // Blocks come in whole, so their rate is counted over some of them; where they come too fast for all, over a part.
  const oldest = recent.at(-1);
  const seconds = recent.length > 1 ? Math.max(1, recent[0].seen - oldest.seen) : 1;
  const included = recent.slice(0, -1).reduce((sum, block) => sum + block.transactions, 0);
  const scale = recent.length > 1 ? Math.max(1, (recent[0].number - oldest.number) / (recent.length - 1)) : 1;
  const isStanding = Date.now() / 1000 - network.latest.seen > 10;
  const values = {
    transfers: isStanding ? 0 : (included * scale) / seconds, finality: finality ?? 0, pool: number(pool.pending),
    fill: recent.length ? (100 * number(recent[0].gasUsed)) / number(recent[0].gasLimit) : 0,
  };
  for (const chart of charts) {
    chart.samples.push(values[chart.key]);
    if (chart.samples.length > samplesMax) chart.samples.shift();
  }
}

export function drawFigures(place) {
  if (!place.childElementCount) {
    place.replaceChildren(...charts.map((chart) => {
      chart.line = svg("path", { class: "line" });
      chart.area = svg("path", { class: "area" });
      chart.value = el("strong");
      chart.top = el("small");
      return el("figure", { "data-figure": chart.key }, el("figcaption", {}, chart.title, chart.value),
        svg("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" }, chart.area, chart.line), chart.top);
    }));
  }
  for (const { samples, line, area, value, top, write } of charts) {
    if (!samples.length) continue;
    const most = Math.max(...samples, 1e-9);
    const points = samples.map((sampled, index) =>
      `${(((samplesMax - samples.length + index) * width) / (samplesMax - 1)).toFixed(1)},${(height - 2 - (sampled / most) * (height - 6)).toFixed(1)}`);
    set(line, "d", `M${points.join("L")}`);
    set(area, "d", `M${points.join("L")}V${height}H${points[0].split(",")[0]}Z`);
    put(value, write(samples.at(-1)));
    put(top, `peak ${write(most)} in the last ${Math.ceil(samples.length / 60)} min`);
  }
}

export function start() {
  const measure = () => sample().catch(() => {}); // The next second asks again.
  on("connection", () => measure().then(redraw));
  setInterval(measure, 1000);
}
