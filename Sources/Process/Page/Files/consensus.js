// The Consensus view: how the validators agreed on one height, and how each has performed.

import { drawBlockStrip } from "./block-strip.js";
import { load, notFound, whenLoaded } from "./cache.js";
import { drawConduct } from "./conduct.js";
import { card, chip, el, heading, hint, link, table } from "./dom.js";
import { register } from "./extensions.js";
import { faultComparison, faultGroups, faultIncident } from "./fault-incidents.js";
import { grouped, list, now, number, short, unique } from "./format.js";
import { drawExplanation } from "./height-explanation.js";
import { blockMark, isFaultOf, readHeightRecords, sendersOf, votesByBlock } from "./height-record.js";
import { blockLink, nodeLink, nodeName, withNames } from "./names.js";
import { network, respondingNodes } from "./network.js";
import { drawSequence } from "./sequence.js";

/** @typedef {import("./height-record.js").HeightRecord} HeightRecord */

/** While following the chain, a height is shown for this many seconds. */
const followSeconds = 2;
/** If no block arrives for this long, the height that is being voted on is the interesting one. */
const stuckSeconds = 3;

/** @param {HeightRecord} record @param {string} block @param {string} text */
function aboutBlock(record, block, text) {
  const { letter, tone } = blockMark(record, block);
  return el("p", { "data-block": block || null, title: block || null }, letter && [chip(tone, letter), " "], text);
}

/** @param {HeightRecord} record @param {import("./height-record.js").Round} round */
function roundRow(record, round) {
  /** @param {string[]} nodes */
  const names = (nodes) =>
    list(nodes.map(nodeName).sort((one, other) => one.localeCompare(other, "en", { numeric: true })));
  const cells = ["proposal", "prepare", "commit", "roundChange"].map((kind) =>
    votesByBlock(record, round, kind).map(({ block, votes }) =>
      aboutBlock(record, block, kind === "proposal" ? short(block) : names(sendersOf(votes))),
    ),
  );
  const rejections = record.blocks.flatMap((block) => {
    const all = round.rejections.filter((rejection) => rejection.block === block);
    return unique(all.map(({ reason }) => reason)).map((reason) => {
      const nodes = all.filter((rejection) => rejection.reason === reason).map(({ node }) => node);
      const text = withNames(reason.replace(/0x[0-9a-f]{64}/g, short));
      return aboutBlock(record, block, `rejected by ${names(nodes)}: ${text}`);
    });
  });
  const seals = round.sealed.map(({ block, signers }) => aboutBlock(record, block, `sealed by ${names(signers)}`));
  return [
    round.round,
    nodeLink(round.proposer),
    ...cells.map((lines) => (lines.length ? lines : "none")),
    seals.length || rejections.length ? [seals, rejections] : "not sealed",
  ];
}

/** @param {HeightRecord} record */
function drawRecord(record) {
  const { height, era, isDiscarded, quorum, rounds } = record;
  const note = isDiscarded
    ? `era ${era}, discarded by a rollback`
    : height <= network.height && ["block ", blockLink(height)];
  return [
    card(
      "sequence",
      [`Height ${grouped(height)}`, el("small", { "data-height": height, "data-discarded": isDiscarded }, note)],
      drawSequence(record),
      hint(
        "Time runs from left to right, and each block has its own color. A dot is a message that another node has " +
          "received, and lines lead to the validators that have it. A box counts a validator's received votes for one " +
          `block, and is filled at the quorum of ${quorum}. Times tell when the message reached this dashboard.`,
      ),
    ),
    faultGroups()
      .filter(([fault]) => isFaultOf(record, fault))
      .map((group) => {
        const incident = faultIncident(group);
        return card(incident.id, link(incident.href ?? "", incident.title), faultComparison(group[0]));
      }),
    card(
      "rounds",
      "Rounds",
      table(
        ["Round", "Proposer", "Proposed", "Prepares", "Commits", "Round changes", "Result"],
        rounds.map((round) => roundRow(record, round)),
      ),
    ),
  ];
}

/** @param {{height: number, records: HeightRecord[]}} loaded @param {string} [era] Selects a discarded record. */
function drawHeight({ height, records }, era) {
  const discarded = records.filter(({ isDiscarded }) => isDiscarded);
  const selected = era ? discarded.find((record) => record.era === number(era)) : undefined;
  const shown = selected ?? records.find(({ isDiscarded }) => !isDiscarded);
  /** @param {HeightRecord} [record] */
  function eraLink(record) {
    const text = record ? `Discarded era ${record.era}` : "Current chain";
    const href = `#/consensus/${height}${record ? `/${record.era}` : ""}`;
    return record === selected ? el("strong", { "aria-current": "true" }, text) : link(href, text);
  }
  return [
    discarded.length > 0 &&
      el("nav", { id: "eras", class: "pager", "aria-label": "Eras" }, eraLink(), discarded.map(eraLink)),
    shown
      ? drawRecord(shown)
      : card(
          "sequence",
          [`Height ${grouped(height)}`, el("small", {}, height <= network.height && ["block ", blockLink(height)])],
          hint(
            "No node has a record of this height on the current chain. Nodes keep the rounds of recent heights and of " +
              "those with a fault proof, but none of a block that they have synced or that a cheat code has added.",
          ),
        ),
  ];
}

/** @param {string[]} parts @param {import("./extensions.js").Situation} situation */
function drawConsensus([argument, era], situation) {
  if (argument && !/^\d{1,15}$/.test(argument)) return notFound("Invalid height", "A height is a block number.");
  const { height: latest, seenAt } = network.latest;
  const isStuck = now() - seenAt > stuckSeconds && respondingNodes()[0]?.status?.clock.blocks === "configured";
  const height = argument ? Number(argument) : latest + Number(isStuck);
  // Votes can still arrive after a block is sealed.
  const version = height >= latest - 1 ? Math.floor(now()) : null;
  const read = async () => ({ height, records: await readHeightRecords(height) });
  const record = load(`rounds ${argument}`, read, version, followSeconds);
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
    whenLoaded(record, (loaded) => drawHeight(loaded, era)),
    // An explanation makes the node ask all others, which is too much for every block.
    (Boolean(argument) || isStuck) && drawExplanation(height),
    drawConduct(situation),
  ];
}

register({
  views: [{ path: "consensus", title: "Consensus", draw: drawConsensus, isAvailable: () => !network.isExternal }],
});
