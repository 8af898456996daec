// Timeline entries for what has no proof: failed rounds, injections and notices. Each comes from a survey of all nodes, so
// that every node's dashboard shows the same.

import { blocks } from "./blocks.js";
import { afterEachPoll, on } from "./events.js";
import { register } from "./extensions.js";
import { grouped, list, now, number, unique } from "./format.js";
import { isOpenAttempt } from "./injection.js";
import { withNames } from "./names.js";
import { network, respondingNodes, wallTime } from "./network.js";
import { ask, tryCall } from "./rpc.js";

/** @typedef {import("./extensions.js").Entry} Entry */
/** @typedef {{round: number, proposer: string, recorded: boolean, blocks: string[], rejections: any[]}} Round */

const rememberedMax = 20;
/** A survey asks every node, so it runs this often while an injection is open, and otherwise less often. */
const [busySeconds, calmSeconds] = [2, 10];
/** The other notices belong to a failed round, a proof or a health finding. */
const shownNotices = ["tooFewSeals", "unrequestedOverride", "blobRejected", "reportRejected", "voteLogRepaired"];

/**
 * By height.
 * @type {Map<number, Entry>}
 */
const failedRounds = new Map();
/** @type {Entry[]} */
let injections = [];
/**
 * By the name of the node that reports them.
 * @type {Map<string, any[]>}
 */
const notices = new Map();
const surveyed = { time: 0, records: "", isOpen: false };

on("rollback", () => failedRounds.clear());

/** @param {Round} round */
function failure({ proposer, recorded, blocks: proposed, rejections }) {
  if (rejections.length) return `the proposal of ${proposer} was rejected`;
  if (!recorded) return `it was the turn of ${proposer}`;
  return proposed.length ? `the proposal of ${proposer} found no quorum` : `${proposer} made no proposal`;
}

afterEachPoll(async () => {
  const late = blocks.filter(({ round }) => round > 0).slice(-rememberedMax);
  for (const height of failedRounds.keys()) {
    if (failedRounds.size > rememberedMax && !late.some((block) => block.height === height)) failedRounds.delete(height);
  }
  const block = late.filter(({ height }) => !failedRounds.has(height)).at(-1);
  const explanation = block && (await tryCall("testnet_explain", `0x${block.height.toString(16)}`));
  if (!block || !explanation) return;
  const failures = explanation.rounds.slice(0, block.round).map(failure);
  failedRounds.set(block.height, {
    id: `round-${block.height}`,
    kind: "round",
    time: wallTime(block.timestamp),
    href: `#/consensus/${block.height}`,
    title: `Block ${grouped(block.height)} needed round ${block.round}: ${list(unique(failures))}`,
  });
});

/**
 * An attempt with a proof still ends as proven or failed.
 * @param {any} injection
 */
const awaitsVerdict = (injection) => isOpenAttempt(injection) || (injection.verdict === "occurred" && injection.proofs.length > 0);

/** @param {any} injection @returns {Promise<Entry>} */
async function injectionEntry({ id, name, height, culprits, verdict, text }) {
  const key = `injection-${id}-${height}`;
  const known = injections.find((entry) => entry.id === key)?.time;
  const header = known ? null : await tryCall("eth_getHeaderByNumber", `0x${height.toString(16)}`);
  return {
    id: key,
    kind: `injection.${verdict}`,
    time: known ?? (header ? wallTime(header.timestamp) : now()),
    href: `#/consensus/${height}`,
    title: `Injected ${name}${culprits.length ? ` by ${list(culprits)}` : ""} at block ${grouped(height)}: ${text}`,
  };
}

/** @param {{name: string, url: string}} node */
async function readNotices({ name, url }) {
  const known = notices.get(name) ?? [];
  const [added] = await ask(url, ["council_notices", known.at(-1)?.number ?? "0x0"]);
  const shown = (added ?? []).filter((/** @type {any} */ { notice }) => shownNotices.includes(notice));
  notices.set(name, [...known, ...shown].slice(-rememberedMax));
}

afterEachPoll(async () => {
  if (network.isExternal || now() - surveyed.time < busySeconds) return;
  const records = JSON.stringify((await tryCall("testnet_injectionRecords")) ?? []);
  const isChanged = records !== surveyed.records;
  if (!isChanged && !surveyed.isOpen && now() - surveyed.time < calmSeconds) return;
  /** @type {any[]} */
  const all = records === "[]" ? [] : ((await tryCall("testnet_injectionStatus")) ?? []);
  // A sign can follow its injection by a few seconds.
  Object.assign(surveyed, { time: now(), records, isOpen: isChanged || all.some((one) => one.armed || awaitsVerdict(one)) });
  // The proof of a failed attempt names only its proposer, and not why it failed.
  const unproven = all.filter(({ verdict, proofs }) => verdict === "failed" || (verdict !== "armed" && !proofs.length));
  injections = await Promise.all(unproven.slice(0, rememberedMax).map(injectionEntry));
  await Promise.all(respondingNodes().map(readNotices));
});

/** One entry for all nodes that report the same. @returns {Entry[]} */
function noticeEntries() {
  /** @param {any} notice */
  const keyOf = ({ notice, about, era, height, block }) => `notice ${notice} ${about} ${era} ${height} ${block}`;
  const all = [...notices].flatMap(([node, own]) => own.map((notice) => ({ node, notice })));
  return unique(all.map(({ notice }) => keyOf(notice))).map((id) => {
    const same = all.filter(({ notice }) => keyOf(notice) === id);
    const { notice, text } = same[0].notice;
    const time = Math.max(...same.map((one) => number(one.notice.time))) / 1000;
    return { id, kind: notice, time, title: `${list(unique(same.map(({ node }) => node)).sort())} ${withNames(text)}` };
  });
}

register({ entries: () => [...failedRounds.values(), ...injections, ...noticeEntries()] });
