// The Consensus view: how the validators agreed on one height, and how each has performed.

import { drawBlockStrip } from "./block-strip.js";
import { load, notFound, whenLoaded } from "./cache.js";
import { drawConduct } from "./conduct.js";
import { card, el, heading, hint, link, table } from "./dom.js";
import { register } from "./extensions.js";
import { faultComparison, faultGroups, faultIncident } from "./fault-incidents.js";
import { grouped, hex, list, now, number, unique } from "./format.js";
import { blockLink, nodeLink, nodeName, withNames } from "./names.js";
import { network, respondingNodes } from "./network.js";
import { ask } from "./rpc.js";
import { drawSequence } from "./sequence.js";

/** @typedef {import("./sequence.js").HeightRecord} HeightRecord */

const roundsMax = 4;
/** While following the chain, a height is shown for this many seconds. */
const followSeconds = 2;
/** If no block arrives for this long, the height that is being voted on is the interesting one. */
const stuckSeconds = 3;

/**
 * Asks every validator what it has received.
 * @param {number} height @returns {Promise<HeightRecord>}
 */
async function readRecord(height) {
  const nodes = respondingNodes();
  const answers = await Promise.all(
    nodes.map(({ url }) =>
      ask(url, ["council_roundSummary", hex(height)], ["council_members", hex(height)]).catch(() => []),
    ),
  );
  const council = answers.find(([, members]) => members)?.[1];
  /** @type {string[]} */
  const committee = council?.committee ?? network.committee;
  /** @type {Map<number, import("./sequence.js").Round>} */
  const rounds = new Map();
  nodes.forEach(({ address }, index) => {
    for (const summary of (committee.includes(address) && answers[index][0]?.rounds) || []) {
      const round = number(summary.round);
      const known = rounds.get(round) ?? { round, proposer: summary.proposer, seenBy: new Map() };
      rounds.set(round, { ...known, seenBy: known.seenBy.set(address, summary) });
    }
  });
  const order = network.nodes.map(({ address }) => address);
  return {
    height,
    quorum: number(council?.quorum ?? network.quorum),
    validators: [...committee].sort((one, other) => order.indexOf(one) - order.indexOf(other)),
    rounds: [...rounds.values()].sort((one, other) => one.round - other.round).slice(-roundsMax),
  };
}

/** @param {import("./sequence.js").Round} round */
function roundRow({ round, proposer, seenBy }) {
  const summaries = [...seenBy.values()];
  /** @param {string} key */
  const senders = (key) => list(unique(summaries.flatMap((summary) => summary[key])).map(nodeName)) || "none";
  // Nodes can differ, for example if one was cut off.
  const verdicts = unique(summaries.map(({ verdict }) => verdict)).map((verdict, _, all) => {
    const nodes = [...seenBy].filter(([, summary]) => summary.verdict === verdict).map(([node]) => nodeName(node));
    return (all.length > 1 ? `at ${list(nodes)}: ` : "") + withNames(verdict);
  });
  return [
    round,
    nodeLink(proposer),
    senders("preparesFrom"),
    senders("commitsFrom"),
    senders("roundChangesFrom"),
    verdicts.join("; "),
  ];
}

/** @param {HeightRecord} record */
function drawRecord(record) {
  const { height, quorum, rounds } = record;
  const title = [
    `Height ${grouped(height)}`,
    el("small", {}, height <= network.height && ["block ", blockLink(height)]),
  ];
  if (!rounds.length) {
    return card(
      "sequence",
      title,
      hint(
        "No validator has a record of this height. Validators keep the rounds of recent " +
          "heights only, and none of a block that they have synced or that a cheat code has added.",
      ),
    );
  }
  return [
    card(
      "sequence",
      title,
      drawSequence(record),
      hint(
        "Time runs from left to right. A dot is a message that a validator has sent, and lines lead to those that " +
          `received it. A box counts what a validator has received, and is filled at the quorum of ${quorum}. ` +
          "Times tell when the message reached this dashboard.",
      ),
    ),
    faultGroups()
      .filter(([fault]) => number(fault.height) === height)
      .map((group) => {
        const incident = faultIncident(group);
        return card(incident.id, link(incident.href ?? "", incident.title), faultComparison(group[0]));
      }),
    card(
      "rounds",
      "Rounds",
      table(["Round", "Proposer", "Prepares", "Commits", "Round changes", "Result"], rounds.map(roundRow)),
    ),
  ];
}

/** @param {string[]} parts @param {import("./extensions.js").Situation} situation */
function drawConsensus([argument], situation) {
  if (argument && !/^\d{1,15}$/.test(argument)) return notFound("Invalid height", "A height is a block number.");
  const { height: latest, seenAt } = network.latest;
  const isStuck = now() - seenAt > stuckSeconds && respondingNodes()[0]?.status?.clock.blocks === "configured";
  const height = argument ? Number(argument) : latest + Number(isStuck);
  // Votes can still arrive after a block is sealed.
  const version = height >= latest - 1 ? Math.floor(now()) : null;
  const record = load(`rounds ${argument}`, () => readRecord(height), version, followSeconds);
  const shown = record.value?.height ?? height;
  return [
    heading(
      "Consensus",
      "A validator proposes a block. The others prepare it if it is valid, and commit to it once a " +
        "quorum has prepared. A quorum of commits seals the block. If a round fails, the next validator proposes.",
    ),
    drawBlockStrip("consensus", shown),
    el(
      "nav",
      { class: "pager", "aria-label": "Heights" },
      shown > 1 && link(`#/consensus/${shown - 1}`, "← Previous"),
      argument
        ? [link(`#/consensus/${shown + 1}`, "Next →"), link("#/consensus", "Follow the chain")]
        : link(`#/consensus/${shown}`, "Stay at this height"),
    ),
    whenLoaded(record, drawRecord),
    drawConduct(situation),
  ];
}

register({
  views: [{ path: "consensus", title: "Consensus", draw: drawConsensus, isAvailable: () => !network.isExternal }],
});
