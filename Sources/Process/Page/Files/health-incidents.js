// Turns health findings into incidents, and remembers those that have ended.

import { commandAction } from "./actions.js";
import { twinnedNames } from "./colluders.js";
import { drawConflicts, loadConflicts } from "./conflicts.js";
import { comparison } from "./dom.js";
import { register } from "./extensions.js";
import { grouped, list, listWithVerb, now, plural, sentence, unique } from "./format.js";
import { observations, outage } from "./health.js";
import { withNames } from "./names.js";
import { network, nodeNamed, respondingNodes } from "./network.js";

/** @typedef {import("./extensions.js").Entry} Entry */
/** @typedef {import("./health.js").Health} Health */
/** @typedef {import("./network.js").NetworkNode} NetworkNode */
/**
 * `ending` is the title once the incident is resolved.
 * @typedef {Omit<Entry, "time"> & {ending: string}} Problem
 */

const resolvedMax = 50;
/** Nodes are polled one by one, so a change can look like a problem for a moment. Shorter ones are forgotten. */
const rememberedSeconds = 1.5;

/** @type {Map<string, Problem & {time: number}>} */
let open = new Map();
/** @type {Entry[]} */
const resolved = [];

/** @param {Health} health @param {RegExp} pattern */
const subjects = (health, pattern) =>
  health.findings.filter(({ code }) => pattern.test(code)).map(({ subject }) => subject);

/** @param {NetworkNode[]} nodes */
const namesOf = (nodes) => nodes.map(({ name }) => name);

const quorumRule = () =>
  `A block needs the signatures of ${network.quorum} of ${plural(network.committee.length, "validator")}`;

/** @param {number} available */
const quorumFigure = (available) => () =>
  available < network.quorum &&
  comparison(
    { label: "Quorum", value: plural(network.quorum, "validator") },
    { label: "Largest group", value: plural(available, "validator"), tone: "wrong" },
  );

/**
 * Why the chain has stalled, in the words of `firetower status`.
 * @param {Health} health
 */
function diagnosis({ findings }) {
  const stall = findings.find(({ code }) => code === "chain.stalled");
  return stall && withNames(stall.advice ?? sentence(stall.message));
}

/** @param {Health} health @param {boolean} isStalled @returns {Problem[]} */
function partition(health, isStalled) {
  const banned = subjects(health, /^ranger\.banned$/);
  const cutOff = subjects(health, /\.cutOff$/).filter((name) => !banned.includes(name));
  const { groups } = health;
  const colluders = twinnedNames();
  const twins = { label: "On both sides", names: colluders };
  const isCut = network.links.some(({ cut }) => cut);
  const shared = {
    id: "partition",
    kind: "partition",
    isBlameless: true,
    ending: "The nodes can reach each other again",
    advice: isCut ? "Restore the links." : "Wait for the nodes to reconnect, or see `firetower logs`.",
    actions: isCut ? [commandAction("Heal the partition", "heal")] : [],
  };
  if (isStalled && groups.length > 1) {
    return [
      {
        ...shared,
        severity: "critical",
        figure: quorumFigure(groups[0].length),
        title: `The chain has stalled; ${list(groups[0])} cannot reach ${list(groups.slice(1).flat())}`,
        detail: diagnosis(health),
        href: "#/consensus",
        parties: [...groups.slice(0, 4).map((names, index) => ({ label: `Group ${index + 1}`, names })), twins],
      },
    ];
  }
  if (cutOff.length) {
    return [
      {
        ...shared,
        severity: "warning",
        title: `${listWithVerb(cutOff)} cut off from the validators that produce blocks`,
        detail: "A node that is cut off falls behind, and catches up when its links are restored.",
        parties: [{ label: "Cut off", names: cutOff }, twins],
      },
    ];
  }
  if (colluders.length) {
    return [
      {
        ...shared,
        id: "twins",
        severity: "warning",
        isMinor: true,
        ending: "The twins have stopped",
        title: `${listWithVerb(colluders, "votes", "vote")} on both sides of a partition`,
        detail: "Each colluder has a twin on the second side: a second process with the same key.",
        parties: [twins],
      },
    ];
  }
  if (!network.links.length) return [];
  return [
    {
      ...shared,
      id: "links",
      state: "harmless",
      ending: "All links were restored",
      advice: "Restore the links.",
      title: `${plural(network.links.length, "link is", "links are")} cut or delayed on purpose`,
      actions: [commandAction("Heal all links", "heal")],
    },
  ];
}

/** @param {Health} health @param {boolean} isStalled @returns {Problem[]} */
function outages(health, isStalled) {
  const nodes = subjects(health, /^(validator|ranger)\.down$/).flatMap((name) => nodeNamed(name) ?? []);
  if (!nodes.length) return [];
  const states = unique(nodes.map(outage))
    .map((state) => `${listWithVerb(namesOf(nodes.filter((node) => outage(node) === state)))} ${state}`)
    .join(", and ");
  const voters = nodes.filter(({ address }) => network.committee.includes(address));
  const isCritical = isStalled && voters.length > 0;
  const rangersLeft = network.nodes.filter((node) => node.role === "ranger" && !outage(node)).length;
  const checkers = rangersLeft ? plural(rangersLeft, "ranger still checks", "rangers still check") : "No ranger checks";
  const effect = voters.length ? `${quorumRule()}.` : `${checkers} the blocks.`;
  const actions = nodes
    .filter(({ process }) => process === "paused" || process === "stopped")
    .map(({ name, process }) =>
      process === "paused"
        ? commandAction(`Resume ${name}`, "resume", name)
        : commandAction(`Start ${name}`, "start", name),
    );
  return [
    {
      id: "outage",
      kind: "outage",
      severity: isCritical ? "critical" : "warning",
      ending: "All nodes are running again",
      title: isCritical ? `The chain has stalled; ${states}` : states,
      href: `#/node/${nodes[0].name}`,
      detail: isCritical ? diagnosis(health) : effect,
      parties: [{ label: "Down", names: namesOf(nodes) }],
      actions: actions.slice(0, 3),
      advice: actions.length ? "Bring the nodes back." : `See \`firetower logs ${nodes[0].name}\`.`,
      figure: isCritical ? quorumFigure(health.groups[0]?.length ?? 0) : undefined,
    },
  ];
}

/** @param {string} name @returns {Problem} */
function ban(name) {
  const banning = namesOf(respondingNodes().filter(({ status }) => status?.banned.includes(nodeNamed(name)?.address)));
  return {
    id: `ban-${name}`,
    kind: "ban",
    severity: "warning",
    ending: `The ban of ${name} has ended`,
    href: `#/node/${name}`,
    title: `Ranger ${name} is banned for a protocol violation`,
    detail: "Nodes ban a peer that sends invalid data, such as a false fault proof. The chain is not affected.",
    parties: [
      { label: "Banned", names: [name] },
      { label: "Banned by", names: banning },
    ],
    advice: `Wait: a ban lasts a minute. For the reason, see \`firetower logs ${banning[0] ?? name}\`.`,
  };
}

/** @param {Health} health @returns {Problem[]} */
function unavailableBlobs(health) {
  const findings = health.findings.filter(({ code }) => code === "blob.unavailable");
  if (!findings.length) return [];
  const [{ subject, message, advice }] = findings;
  return [
    {
      id: "blobs",
      kind: "blob.unavailable",
      severity: "warning",
      ending: "No blob is unavailable any more",
      href: "#/faults",
      title: "Blobs of sealed blocks are unavailable",
      detail: `${subject} reports that ${message}. Withholding cannot be proven, so nobody is accused.`,
      parties: [{ label: "Reported by", names: findings.map((finding) => finding.subject) }],
      actions: [commandAction("Cancel injections", "inject", "--cancel")].filter((action) => !action.obstacle),
      advice: advice ?? undefined,
    },
  ];
}

/** @param {string} name */
const isInjected = (name) =>
  nodeNamed(name)?.status?.disturbances?.some((/** @type {any} */ { kind }) => kind === "fault");

/**
 * One incident for each kind of observation. A conviction needs none, because its fault is an incident already.
 * @param {Health} health @returns {Problem[]}
 */
const observedConduct = (health) =>
  Object.entries(observations).flatMap(([code, caption]) => {
    const findings = health.findings.filter((finding) => finding.code === code);
    if (!findings.length) return [];
    const [{ subject, message, advice }] = findings;
    const names = unique(findings.map((finding) => finding.subject));
    return {
      id: code,
      kind: code,
      severity: "notice",
      isBlameless: true,
      isMinor: true,
      ending: `No validator is reported as ${caption} any more`,
      href: "#/consensus",
      title: `${listWithVerb(names)} reported as ${caption}`,
      detail: `${subject}: ${sentence(withNames(message))}`,
      parties: [{ label: "Observed", names }],
      advice: advice ?? `See \`firetower logs ${subject}\`.`,
      actions: names.some(isInjected) ? [commandAction("Cancel injections", "inject", "--cancel")] : [],
    };
  });

/** What the nodes' branches show before a proof does. @returns {Partial<Problem>} */
function unprovenFork() {
  const conflicts = network.isProxy || network.fault?.cause === "invalidBlock" ? null : loadConflicts().value;
  if (!conflicts?.forked) return {};
  const isCut = network.links.some(({ cut }) => cut);
  return {
    title: `The chain has forked at block ${grouped(conflicts.height)}`,
    detail: "Treat neither branch as final. The nodes prove the fork and halt when they meet.",
    parties: [{ label: "Signed both", names: conflicts.signedBoth }],
    advice: isCut ? "Restore the links. Then you can roll back, or keep one branch." : "Wait for the proof.",
    actions: isCut ? [commandAction("Heal the partition", "heal")] : [],
    appendix: drawConflicts,
  };
}

/** @param {import("./health.js").Finding} finding @returns {Problem} */
function otherProblem({ code, severity, subject, message, advice, remedy }) {
  const shared = { id: `${code} ${subject}`, kind: code, severity, isMinor: true };
  if (code === "chain.down") {
    return {
      ...shared,
      title: network.isExternal ? message : "No node is responding",
      ending: "The network is running again",
      detail: "The dashboard shows the last known state and keeps trying to connect.",
      advice: network.isExternal && !network.isProxy ? "Run its command again." : "Run `firetower up` to resume.",
    };
  }
  if (code === "chain.stalled" && !network.isProxy) {
    return {
      ...shared,
      title: `The chain has stalled after block ${grouped(network.latest.height)}`,
      href: "#/consensus",
      ending: "The chain is live again",
      detail: sentence(withNames(message)),
      advice: `${advice ?? ""} The Consensus view shows why the rounds fail.`,
    };
  }
  // Nodes run `recover` only with --prefer. The incident of the proven fault has the buttons for the rest.
  const actions = remedy && !remedy.startsWith("recover") ? [commandAction(`Run ${remedy}`, ...remedy.split(" "))] : [];
  return {
    ...shared,
    title: `${subject}: ${withNames(message)}`,
    ending: `${subject}: the problem ${code} has ended`,
    advice: advice ?? "Run `firetower status` for details.",
    actions: actions.filter((action) => !action.obstacle),
    href: "#/faults",
    ...(code === "chain.fault" && unprovenFork()),
  };
}

/** @param {Health} health */
function problems(health) {
  // A proxy does not list the nodes that the findings are about.
  if (network.isProxy) return health.findings.filter(({ severity }) => severity !== "notice").map(otherProblem);
  // After a proven fault, a stall is a consequence of that fault.
  const isStalled = subjects(health, /^chain\.stalled$/).length > 0;
  const isAtFault = subjects(health, /^chain\.fault$/).length > 0;
  const explained = [
    ...partition(health, isStalled && !isAtFault),
    ...outages(health, isStalled),
    ...subjects(health, /^ranger\.banned$/).map(ban),
    ...unavailableBlobs(health),
    ...observedConduct(health),
  ];
  const isStallExplained = isAtFault || explained.some(({ severity }) => severity === "critical");
  const others = health.findings.filter(
    ({ code, severity }) =>
      (severity !== "notice" || /^node\.(?!syncing)/.test(code)) &&
      code !== "blob.unavailable" &&
      !/^(validator|ranger)\.(down|cutOff|banned)$/.test(code) &&
      !(code === "chain.stalled" && isStallExplained),
  );
  return [...explained, ...others.map(otherProblem)];
}

/** @param {Problem & {time: number}} problem @returns {Entry} */
const activeEntry = (problem) => ({ state: "active", ...problem });

/** @param {Health} health @returns {Entry[]} */
function entries(health) {
  const current = new Map(
    problems(health).map((problem) => [problem.id, { ...problem, time: open.get(problem.id)?.time ?? now() }]),
  );
  // Without a complete report, nothing is known to have ended.
  if (health.status === "unknown" || subjects(health, /^chain\.down$/).length) {
    open = new Map([...open, ...current]);
    return [...resolved, ...[...current.values()].map(activeEntry)];
  }
  for (const { id, kind, ending, title, time, isMinor } of open.values()) {
    // The fault itself tells how it was resolved.
    if (current.has(id) || kind === "chain.fault" || now() - time < rememberedSeconds) continue;
    resolved.push({
      id: `${id} ${time}`,
      kind,
      state: "resolved",
      time: now(),
      title: ending,
      isMinor,
      detail: `Before: ${title}.`,
    });
    if (resolved.length > resolvedMax) resolved.shift();
  }
  open = current;
  return [...resolved, ...[...open.values()].map(activeEntry)];
}

register({ entries });
