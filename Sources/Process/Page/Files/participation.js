// Which validators take part in consensus. A block needs only a quorum of seals, and the slowest validator may get the
// sealed block before it commits. So neither a missing seal nor a missing commit shows that a validator is absent.

import { load, whenLoaded } from "./cache.js";
import { card, chip, el, hint, table } from "./dom.js";
import { grouped, hex, number, range } from "./format.js";
import { nodeLink } from "./names.js";
import { network, nodeWithAddress, respondingNodes } from "./network.js";
import { ask, call } from "./rpc.js";
import { nodeState } from "./topology.js";

/** @typedef {import("./extensions.js").Situation} Situation */

const heightsMax = 16;
/** A validator is silent if it had to vote on at least this many of those heights, and voted on none. */
const silentHeightsMin = 8;
const refreshSeconds = 3;

/**
 * The committee of each recent height, and the validators whose votes a node has received for it.
 * @param {{url: string, height: number}} node @returns {Promise<{committee: string[], voters: string[]}[]>}
 */
async function readVotes({ url, height }) {
  const count = Math.min(heightsMax, height - network.firstHeight);
  if (count <= 0) return [];
  const heights = range(height - count + 1, count);
  /** @param {string} method */
  const askEach = (method) => ask(url, ...heights.map((one) => /** @type {[string, string]} */ ([method, hex(one)])));
  const [summaries, councils] = [await askEach("council_roundSummary"), await askEach("council_members")];
  return summaries.flatMap((summary, index) => {
    /** @type {{preparesFrom: string[], commitsFrom: string[]}[]} */
    const rounds = summary?.rounds ?? [];
    const voters = rounds.flatMap(({ preparesFrom, commitsFrom }) => [...preparesFrom, ...commitsFrom]);
    return voters.length && councils[index] ? [{ committee: councils[index].committee, voters }] : [];
  });
}

/** Validators also report late votes. Two are asked, because one cannot tell whether its own votes arrive. */
async function readSilentValidators() {
  const validators = respondingNodes().filter(({ address }) => network.council.has(address));
  const asked = (validators.length ? validators : respondingNodes())
    .sort((one, other) => other.height - one.height)
    .slice(0, 2);
  const records = await Promise.all(asked.map(readVotes));
  return [...network.council.keys()].filter((validator) => {
    const record = records.find((_, index) => asked[index].address !== validator) ?? [];
    const due = record.filter(({ committee }) => committee.includes(validator));
    return due.length >= silentHeightsMin && !due.some(({ voters }) => voters.includes(validator));
  });
}

/** @param {string} validator @param {string[] | undefined} silent @param {Situation} situation */
function drawStatus(validator, silent, situation) {
  const node = nodeWithAddress(validator);
  const { state, caption } = node ? nodeState(node, situation) : { state: "running", caption: "" };
  const status = state !== "running" ? state : silent && (silent.includes(validator) ? "silent" : "active");
  const problem = state !== "running" ? chip(state, caption) : status === "silent" && chip("warning", "silent");
  return el("span", { "data-name": node?.name, "data-participation": status }, problem || status || "…");
}

/** @param {Situation} situation */
export function drawParticipation(situation) {
  const heights = respondingNodes().map(({ height }) => height);
  const scores = load("scores", () => call("council_scores"), network.latest.height, refreshSeconds);
  const silent = load("silent validators", readSilentValidators, heights.join(), refreshSeconds);
  /** @param {any} score */
  const row = (score) => [
    nodeLink(score.validator),
    drawStatus(score.validator, silent.value, situation),
    ...["heights", "proposalsMissed", "equivocations"].map((key) => grouped(number(score[key]))),
  ];
  return card(
    "scores",
    "Participation in recent blocks",
    whenLoaded(scores, (all) =>
      table(["Validator", "Status", "Blocks", "Proposals missed", "Conflicting votes"], all.map(row)),
    ),
    silent.error && el("p", { class: "error" }, `The votes could not be read: ${silent.error}`),
    hint(`A validator is marked as silent if none of its votes has arrived for the last ${heightsMax} blocks.`),
  );
}
