// Why no block comes, or who is missing although blocks come, and what to do about it. Whether the chain has halted is
// decided by the nodes' health reports.

import { isAtFault, isHalted } from "./health.js";
import { network } from "./nodes.js";
import { list, plural } from "./text.js";

/**
 * {stands, title, after, cures: [[text of a button, words of a command]], isConsequence: whether a fault came first};
 * null where all is well.
 */
export function standstill() {
  const council = network.nodes.filter((node) => network.committee.members.includes(node.address));
  if (!network.head || !council.length) return null;
  // If no node is left to report, the chain is down.
  const stands = isHalted() || network.nodes.every(isOff);
  const present = council.filter((node) => !isOff(node));
  const sides = sidesOf(present);
  if (sides.length > 1) return parted(sides, council, stands);
  if (present.length < council.length) return absent(council.filter(isOff), council, stands);
  if (!stands) return unchecked(council);
  if (isAtFault()) {
    return { stands: true, isConsequence: true, cures: [], title: "The chain has halted because honest nodes refuse to build on a faulty block.",
      after: "The validators' operators must agree on a recovery. On a test network, run firetower recover." };
  }
  return { stands: true, cures: [], title: "The chain has stalled because the validators cannot reach consensus.",
    after: "The Consensus panel shows why the last round failed." };
}

const isOff = (node) => node.process === "paused" || node.process === "stopped" || (node.isReached === false && node.url);
const needs = (council) => `A block needs signatures from ${network.committee.quorum} of ${plural(council.length, "validator")}`;

/** Groups of validators that hear each other, as far as links were cut. */
function sidesOf(members) {
  const isCut = (one, other) => network.links.some(({ between, cut }) => cut && between.includes(one.name) && between.includes(other.name));
  const groups = [];
  for (const node of members) {
    const near = groups.filter((group) => group.some((other) => !isCut(node, other)));
    near.forEach((group) => groups.splice(groups.indexOf(group), 1));
    groups.push([...near.flat(), node]);
  }
  return groups;
}

function parted(sides, council, stands) {
  const isHopeless = sides.every((side) => side.length < network.committee.quorum);
  const [first, ...others] = sides.map((side) => list(side.map((node) => node.name)));
  const cause = `the network is partitioned into ${sides.length} groups: ${first} cannot reach ${others.join(", or ")}.`;
  return { stands, title: stands ? `The chain has halted because ${cause}` : cause.replace("the", "The"), cures: [["Heal the partition", ["heal"]]],
    after: isHopeless ? `${needs(council)}, and no group has that many. No validator is at fault and nothing is lost: the chain resumes when the partition is healed.`
      : `${needs(council)}. The group with a quorum keeps producing blocks, and the other validators wait.` };
}

const isStopped = (node) => node.process === "stopped";
const how = (node) => (node.process === "paused" ? "paused" : isStopped(node) ? "offline" : isOff(node) ? "unreachable" : "isolated");

/** "cn1 is paused and cn2 and cn3 are switched off" */
const plight = (missing) => list([...new Set(missing.map(how))].map((way) => {
  const names = missing.filter((node) => how(node) === way).map((node) => node.name);
  return `${list(names)} ${names.length > 1 ? "are" : "is"} ${way}`;
}));

const curesOf = (missing) => [
  ...missing.flatMap((node) => (node.process === "paused" ? [[`Resume ${node.name}`, ["resume", node.name]]] : isStopped(node) ? [[`Start ${node.name}`, ["start", node.name]]] : [])),
  ...(missing.some((node) => !isOff(node)) ? [["Heal the partition", ["heal"]]] : []),
];

function absent(missing, council, stands) {
  const present = council.length - missing.length;
  return { stands, title: `${stands ? "The chain has halted because " : ""}${plight(missing)}.`, cures: network.isConnected ? curesOf(missing) : [],
    after: !present ? "The whole network appears to be down. Run firetower up to restart it with the same chain."
      : stands || present < network.committee.quorum ? `${needs(council)}, and ${plural(present, "validator")} can sign. The chain resumes when a quorum is back online.`
      : `${needs(council)}, so the chain is still live.` };
}

/** Rangers that are off, or hear no validator: nothing stops, but fewer would notice a false block. */
function unchecked(council) {
  const rangers = network.nodes.filter(({ role }) => role !== "council");
  const alone = sidesOf([...council, ...rangers.filter((node) => !isOff(node))]).filter((side) => !side.some((node) => council.includes(node))).flat();
  const missing = rangers.filter((node) => isOff(node) || alone.includes(node));
  const left = rangers.length - missing.length;
  return missing.length ? { stands: false, title: `${plight(missing)}.`, cures: curesOf(missing),
    after: `The chain is still live, and ${left ? plural(left, "ranger validates", "rangers validate") : "no ranger validates"} its blocks.` } : null;
}
