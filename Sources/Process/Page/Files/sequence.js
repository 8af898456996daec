// The sequence diagram of one height: a row for each validator, and a column for each phase of each round.

import { el, svg } from "./dom.js";
import { faults } from "./faults.js";
import { grouped, number } from "./format.js";
import { blockMark, isFaultOf, sendersOf, votesByBlock } from "./height-record.js";
import { nodeName } from "./names.js";
import { arrivalTime } from "./votes.js";

/** @typedef {import("./height-record.js").HeightRecord} HeightRecord */
/** @typedef {import("./height-record.js").Round} Round */
/** @typedef {{x: number, width: number, y: (validator: string) => number}} Place */

const [left, top, widthMin, phaseWidthMin] = [70, 62, 1200, 130];
const arrowsMax = 100;
/** The distance between the dots, and between the boxes, of different blocks. */
const blockSpacing = 25;

const phases = [
  { kind: "proposal", title: "Proposal" },
  { kind: "prepare", title: "Prepare" },
  { kind: "commit", title: "Commit" },
  { kind: "roundChange", title: "Round change" },
];

/**
 * A round change names the round that it asks for.
 * @param {number} round @param {string} kind
 */
const signedRound = (round, kind) => (kind === "roundChange" ? round + 1 : round);

/**
 * The phase in which the second of two conflicting votes is cast, by rule.
 * @type {{[rule: string]: string}}
 */
const conflictPhases = {
  E1: "commit",
  E2: "prepare",
  E3: "commit",
  E4: "roundChange",
  E5: "roundChange",
  E6: "proposal",
};

/** @param {HeightRecord} record @param {number} round @param {string} kind @param {string} validator */
const isProvenFaulty = (record, round, kind, validator) =>
  [...faults.values()].some(
    (fault) =>
      isFaultOf(record, fault) &&
      number(fault.round) === round &&
      !fault.drill &&
      fault.guilty.includes(validator) &&
      kind === (fault.kind === "PAIR" ? conflictPhases[fault.rule] : fault.guilty.length > 1 ? "commit" : "proposal"),
  );

/**
 * The votes of one phase for one block. Votes for different blocks never add up to a quorum.
 * @param {HeightRecord} record @param {number} round @param {(typeof phases)[0]} phase
 * @param {ReturnType<typeof votesByBlock>[0]} group @param {Place} place
 */
function drawVotes(record, round, { kind, title }, { block, votes }, { x, width, y }) {
  const { letter, tone } = blockMark(record, block);
  const subject = letter && ` for block ${letter}`;
  const received = record.reporters.map((receiver) => ({
    receiver,
    from: sendersOf(votes.filter(({ holders }) => holders.includes(receiver))),
  }));
  const [start, end] = [x + 22, x + width - 22];
  const arrows = received.flatMap(({ receiver, from }) =>
    from.filter((sender) => sender !== receiver).map((sender) => `M${start} ${y(sender)}L${end - 9} ${y(receiver)}`),
  );
  const needed = kind === "proposal" ? 1 : record.quorum;
  const boxes = received.map(({ receiver, from }) =>
    svg(
      "g",
      { class: `count ${from.length >= needed ? "enough" : ""}` },
      svg("title", {}, `${nodeName(receiver)} has received ${from.length} of the ${needed} needed${subject}`),
      svg("rect", { x: end - 10, y: y(receiver) - 10, width: 22, height: 20, rx: 5 }),
      svg("text", { x: end + 1, y: y(receiver) }, from.length),
    ),
  );
  const dots = sendersOf(votes).map((sender) => {
    const isFaulty = isProvenFaulty(record, signedRound(round, kind), kind, sender);
    const symbol = isFaulty ? "✕" : record.blocks.length > 1 && letter;
    const transform = `translate(${start} ${y(sender)})`;
    return svg(
      "g",
      { class: `vote ${isFaulty ? "proven" : ""}`, "data-name": nodeName(sender), transform },
      svg("title", {}, `${title} of ${nodeName(sender)}${subject}${isFaulty ? ", proven faulty" : ""}`),
      svg("circle", { r: symbol ? 10 : 7 }),
      symbol && svg("text", {}, symbol),
    );
  });
  return {
    lines: svg("path", { class: `arrows ${tone} ${arrows.length > arrowsMax ? "dense" : ""}`, d: arrows.join("") }),
    marks: svg("g", { class: tone, "data-block": block || null }, boxes, dots),
  };
}

/** @param {HeightRecord} record @param {Round} round @param {(typeof phases)[0]} phase @param {Place} place */
function drawPhase(record, round, phase, { x, width, y }) {
  const { kind, title } = phase;
  const groups = votesByBlock(record, round, kind);
  const senders = sendersOf(groups.flatMap(({ votes }) => votes));
  const drawn = (groups.length ? groups : [{ block: "", votes: [] }]).map((group, index, all) => {
    const place = { x: x + index * blockSpacing, width: width - (all.length - 1) * blockSpacing, y };
    return drawVotes(record, round.round, phase, group, place);
  });
  const hasTimes = !record.isDiscarded && record.validators.length <= 10;
  return svg(
    "g",
    { class: `phase ${kind}`, "data-round": round.round, "data-senders": senders.length },
    svg("text", { class: "title", x: x + width / 2, y: 44 }, title),
    drawn.map(({ lines }) => lines),
    drawn.map(({ marks }) => marks),
    hasTimes &&
      senders.map((sender) => {
        const time = arrivalTime(record.height, signedRound(round.round, kind), kind, sender);
        const place = { x: x + 22, y: y(sender) - 19 };
        return time !== undefined && svg("text", { class: "time", ...place }, `${grouped(Math.round(time))} ms`);
      }),
  );
}

/** @param {HeightRecord} record */
export function drawSequence(record) {
  const { validators, rounds } = record;
  const rowHeight = validators.length <= 7 ? 68 : validators.length <= 10 ? 46 : 25;
  const shown = rounds.map((round) =>
    phases.filter(({ kind }) => kind === "proposal" || round.votes.some((vote) => vote.kind === kind)),
  );
  const count = shown.flat().length;
  const blockCounts = rounds.flatMap((round) => phases.map(({ kind }) => votesByBlock(record, round, kind).length));
  const extraWidth = 2 * blockSpacing * (Math.max(1, ...blockCounts) - 1);
  const phaseWidth = Math.max(phaseWidthMin + extraWidth, (widthMin - left) / count);
  const [width, height] = [left + count * phaseWidth, top + validators.length * rowHeight];
  /** @param {string} validator */
  const y = (validator) => top + (validators.indexOf(validator) + 0.5) * rowHeight;
  const label = `The messages at height ${record.height}. The table of rounds has the same data.`;
  return el(
    "div",
    { class: "scroll" },
    svg(
      "svg",
      { class: "sequence", viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": label },
      rounds.map((round, index) => {
        const x = left + shown.slice(0, index).flat().length * phaseWidth;
        return [
          svg("rect", { class: "band", x: x + 2, width: shown[index].length * phaseWidth - 4, height, rx: 8 }),
          svg(
            "text",
            { class: "round", x: x + 14, y: 18 },
            `Round ${round.round}, ${shown[index].length > 1 ? "proposer " : ""}${nodeName(round.proposer)}`,
          ),
        ];
      }),
      validators.map((validator) => [
        svg("path", { class: "lane", d: `M${left} ${y(validator)}H${width}` }),
        svg("text", { class: "validator", x: left - 10, y: y(validator) }, nodeName(validator)),
      ]),
      rounds
        .flatMap((round, index) => shown[index].map((phase) => ({ round, phase })))
        .map(({ round, phase }, index) =>
          drawPhase(record, round, phase, { x: left + index * phaseWidth, width: phaseWidth, y }),
        ),
    ),
  );
}
