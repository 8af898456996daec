// The sequence diagram of one height: a row for each validator, and a column for each phase of each round.

import { el, svg } from "./dom.js";
import { faults } from "./faults.js";
import { grouped, number } from "./format.js";
import { nodeName } from "./names.js";
import { arrivalTime } from "./votes.js";

/**
 * @typedef {object} Round One round, as all validators that respond have seen it.
 * @property {number} round
 * @property {string} proposer
 * @property {Map<string, any>} seenBy Each validator's entry of council_roundSummary.
 */
/** @typedef {{height: number, validators: string[], quorum: number, rounds: Round[]}} HeightRecord */

const [left, top, widthMin, phaseWidthMin] = [70, 62, 1200, 130];
const arrowsMax = 100;

/** @type {{kind: string, title: string, senders: (summary: any) => string[]}[]} */
const phases = [
  { kind: "proposal", title: "Proposal", senders: (summary) => (summary.proposal ? [summary.proposer] : []) },
  { kind: "prepare", title: "Prepare", senders: (summary) => summary.preparesFrom },
  { kind: "commit", title: "Commit", senders: (summary) => summary.commitsFrom },
  { kind: "roundChange", title: "Round change", senders: (summary) => summary.roundChangesFrom },
];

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

/** @param {number} height @param {number} round @param {string} kind @param {string} validator */
const isProvenFaulty = (height, round, kind, validator) =>
  [...faults.values()].some(
    (fault) =>
      number(fault.height) === height &&
      number(fault.round) === round &&
      !fault.recovery &&
      !fault.undone &&
      !fault.drill &&
      fault.guilty.includes(validator) &&
      kind === (fault.kind === "PAIR" ? conflictPhases[fault.rule] : fault.guilty.length > 1 ? "commit" : "proposal"),
  );

/**
 * @param {HeightRecord} record @param {Round} round @param {(typeof phases)[0]} phase
 * @param {{x: number, width: number, y: (validator: string) => number}} place
 */
function drawPhase({ height, validators, quorum }, { round, seenBy }, { kind, title, senders }, { x, width, y }) {
  const received = [...seenBy].map(([receiver, summary]) => ({ receiver, from: senders(summary) }));
  const sent = validators.filter((validator) => received.some(({ from }) => from.includes(validator)));
  const [start, end] = [x + 22, x + width - 22];
  const arrows = received.flatMap(({ receiver, from }) =>
    from.filter((sender) => sender !== receiver).map((sender) => `M${start} ${y(sender)}L${end - 9} ${y(receiver)}`),
  );
  const needed = kind === "proposal" ? 1 : quorum;
  return svg(
    "g",
    { class: `phase ${kind}`, "data-round": round, "data-senders": sent.length },
    svg("text", { class: "title", x: x + width / 2, y: 44 }, title),
    svg("path", { class: `arrows ${arrows.length > arrowsMax ? "dense" : ""}`, d: arrows.join("") }),
    received.map(({ receiver, from }) =>
      svg(
        "g",
        { class: `count ${from.length >= needed ? "enough" : ""}` },
        svg("title", {}, `${nodeName(receiver)} has received ${from.length} of the ${needed} needed`),
        svg("rect", { x: end - 10, y: y(receiver) - 10, width: 22, height: 20, rx: 5 }),
        svg("text", { x: end + 1, y: y(receiver) }, from.length),
      ),
    ),
    sent.map((sender) => {
      // A round change names the round that it asks for.
      const signedRound = kind === "roundChange" ? round + 1 : round;
      const time = arrivalTime(height, signedRound, kind, sender);
      const isFaulty = isProvenFaulty(height, signedRound, kind, sender);
      return svg(
        "g",
        { class: `vote ${isFaulty ? "proven" : ""}`, transform: `translate(${start} ${y(sender)})` },
        svg("title", {}, `${title} of ${nodeName(sender)}${isFaulty ? ", proven faulty" : ""}`),
        svg("circle", { r: isFaulty ? 11 : 7 }),
        isFaulty && svg("text", { class: "cross" }, "✕"),
        time !== undefined &&
          validators.length <= 10 &&
          svg("text", { class: "time", y: -19 }, `${grouped(Math.round(time))} ms`),
      );
    }),
  );
}

/** @param {HeightRecord} record */
export function drawSequence(record) {
  const { validators, rounds } = record;
  const rowHeight = validators.length <= 7 ? 68 : validators.length <= 10 ? 46 : 25;
  const shown = rounds.map((round) =>
    phases.filter(
      (phase) =>
        phase.kind === "proposal" || [...round.seenBy.values()].some((summary) => phase.senders(summary).length),
    ),
  );
  const count = shown.flat().length;
  const phaseWidth = Math.max(phaseWidthMin, (widthMin - left) / count);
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
            `Round ${round.round}, proposer ${nodeName(round.proposer)}`,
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
