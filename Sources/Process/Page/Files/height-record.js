// What the nodes have received at one height, from each node's council_heightRecords.

import { hex, number, range, unique } from "./format.js";
import { network, respondingNodes } from "./network.js";
import { ask } from "./rpc.js";

/**
 * @typedef {object} Vote
 * @property {string} validator
 * @property {string} kind
 * @property {number} round For a round change, the round that it asks for.
 * @property {string} block Empty for a round change.
 * @property {string[]} holders The nodes that have it.
 */
/**
 * @typedef {object} Round
 * @property {number} round
 * @property {string} proposer
 * @property {Vote[]} votes They include the round changes that ask for any later round.
 * @property {{block: string, signers: string[]}[]} sealed
 * @property {{block: string, reason: string, node: string}[]} rejections
 */
/**
 * A height in one era.
 * @typedef {object} HeightRecord
 * @property {number} height
 * @property {number} era
 * @property {boolean} isDiscarded
 * @property {number} quorum
 * @property {string[]} validators
 * @property {string[]} reporters The validators that have a record of their own.
 * @property {string[]} blocks The hashes that occur in `rounds`.
 * @property {Round[]} rounds
 */
/**
 * One node's entry of council_heightRecords, with that node's address.
 * @typedef {{node: string, era: string, discarded: boolean, committee: string[], quorum: string, round: string,
 *   votes: any[], sealed: any[], rejections: any[]}} Report
 */

const roundsMax = 4;
const blockColors = 4;

/**
 * A node also records the votes that it has withheld, so a vote counts only if another node has it. A committee of one
 * has nobody to send its votes to.
 * @param {Report[]} reports @param {string[]} committee
 */
function receivedVotes(reports, committee) {
  /** @type {Map<string, Vote>} */
  const all = new Map();
  for (const { node, votes } of reports) {
    for (const { validator, kind, round, block } of votes) {
      const vote = { validator, kind, round: number(round), block: kind === "roundChange" ? "" : block };
      const key = Object.values(vote).join();
      all.set(key, { ...vote, holders: [...(all.get(key)?.holders ?? []), node] });
    }
  }
  return committee.flatMap((member) =>
    [...all.values()].filter(
      ({ validator, holders }) =>
        validator === member && (committee.length === 1 || holders.some((node) => node !== member)),
    ),
  );
}

/**
 * One for each block and round. A node's certificate can have a seal that the node has withheld, so that of a ranger,
 * or else of a validator that is not among its signers, is preferred.
 * @param {Report[]} reports
 */
function certificates(reports) {
  const all = reports.flatMap(({ node, committee, sealed }) =>
    sealed.map(({ round, block, signers }) => {
      const rank = Number(!committee.includes(node)) + Number(!signers.includes(node));
      return { round: number(round), block, signers, rank };
    }),
  );
  all.sort((one, other) => one.rank - other.rank);
  return [...new Map(all.map((one) => [`${one.round} ${one.block}`, one])).values()];
}

/** @param {number} height @param {Report[]} reports Of one era. @returns {HeightRecord} */
function merge(height, reports) {
  const [{ committee, quorum, era }] = reports;
  const order = network.nodes.map(({ address }) => address);
  const validators = [...committee].sort((one, other) => order.indexOf(one) - order.indexOf(other));
  const [received, seals] = [receivedVotes(reports, validators), certificates(reports)];
  const rejections = reports.flatMap((report) => report.rejections.map((one) => ({ ...one, node: report.node })));
  // Validators that have rejected a sealed block enter later rounds by themselves.
  const last = Math.max(...(seals.length ? seals : reports).map(({ round }) => number(round)));
  // Most faults occur in the first round, and the rounds of a long stall repeat each other.
  const shown = [0, ...range(last - roundsMax + 2, roundsMax - 1).filter((round) => round > 0)];
  const rounds = shown.map((round) => {
    const votes = received.filter((vote) => (vote.kind === "roundChange" ? vote.round > round : vote.round === round));
    return {
      round,
      proposer: committee[(height + round) % committee.length],
      votes,
      sealed: seals.filter((seal) => seal.round === round),
      rejections: rejections.filter(({ block }) => votes.some((vote) => vote.block === block)),
    };
  });
  const blocks = rounds.flatMap(({ votes, sealed }) => [
    ...votes.filter(({ kind }) => kind === "proposal"),
    ...votes,
    ...sealed,
  ]);
  return {
    height,
    era: number(era),
    isDiscarded: reports.some(({ discarded }) => discarded),
    quorum: number(quorum),
    validators,
    reporters: validators.filter((validator) => reports.some(({ node }) => node === validator)),
    blocks: unique(blocks.map(({ block }) => block).filter(Boolean)),
    rounds,
  };
}

/**
 * The current record of a height, if there is one, and then the discarded ones, newest first.
 * @param {number} height
 */
export async function readHeightRecords(height) {
  const answers = respondingNodes().map(async ({ url, address }) => {
    const [records] = await ask(url, ["council_heightRecords", hex(height)]).catch(() => []);
    return (records ?? []).map((/** @type {any} */ record) => ({ ...record, node: address }));
  });
  /** @type {Report[]} */
  const reports = (await Promise.all(answers)).flat().filter(({ committee }) => committee.length);
  // A node that has yet to follow a rollback does not know that its record is discarded.
  const eras = unique(reports.filter(({ discarded }) => discarded).map(({ era }) => era));
  eras.sort((one, other) => number(other) - number(one));
  const current = reports.filter(({ era }) => !eras.includes(era));
  const discarded = eras.map((era) => reports.filter((report) => report.era === era));
  return [current, ...discarded].filter((group) => group.length).map((group) => merge(height, group));
}

/**
 * The letter and the CSS class by which the views tell the blocks of a height apart.
 * @param {HeightRecord} record @param {string} block
 */
export function blockMark({ blocks }, block) {
  const index = blocks.indexOf(block);
  if (index < 0) return { letter: "", tone: "" };
  return { letter: (index + 10).toString(36).toUpperCase(), tone: `block-${index % blockColors}` };
}

/**
 * A round's votes of one kind, by block.
 * @param {HeightRecord} record @param {Round} round @param {string} kind
 */
export const votesByBlock = ({ blocks }, { votes }, kind) =>
  ["", ...blocks]
    .map((block) => ({ block, votes: votes.filter((vote) => vote.kind === kind && vote.block === block) }))
    .filter((group) => group.votes.length);

/** @param {Vote[]} votes */
export const sendersOf = (votes) => unique(votes.map(({ validator }) => validator));

/**
 * The era decides, because the record of a new era can arrive before the dashboard has learned of the rollback.
 * @param {HeightRecord} record @param {import("./faults.js").Fault} fault
 */
export const isFaultOf = ({ height, era }, fault) => number(fault.height) === height && number(fault.era) === era;
