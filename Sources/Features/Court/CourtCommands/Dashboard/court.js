// The Court view: tasks, and each dispute as it narrows down to the steps that the court executes.

import { actionButton } from "./actions.js";
import { load, whenLoaded } from "./cache.js";
import { eventEntries } from "./chain-events.js";
import { systemAddress } from "./contracts.js";
import { card, code, columns, el, heading, hint, link, saveFile, svg, table } from "./dom.js";
import { register } from "./extensions.js";
import { bytesOfHex, grouped, klay, plural, short, unique } from "./format.js";
import { chainLog } from "./logs.js";
import { accountLink, partyName } from "./names.js";
import { network } from "./network.js";
import {
  closeAction,
  disputeAction,
  market,
  postAction,
  readTask,
  readTasks,
  sample,
  solveAction,
} from "./task-market.js";

/** @typedef {import("./logs.js").ChainEvent} ChainEvent */
/**
 * @typedef {object} Dispute
 * @property {bigint} claim
 * @property {bigint} [task]
 * @property {string} [solver]
 * @property {string} challenger
 * @property {ChainEvent[]} moves The challenges, and the replay that ends them.
 * @property {ChainEvent} [verdict] On the claim.
 * @property {ChainEvent} [dismissal] The verdict that has ended the last open challenge of a claim that is still open.
 */

const disputesMax = 8;
/** In the headline, a long game is shown by this many of its latest moves. */
const headlineMovesMax = 5;

/** @param {string} name */
const courtEvents = (name) => chainLog.named(systemAddress("Court"), name);

/**
 * Newest first.
 * @returns {Dispute[]}
 */
function disputes() {
  const allMoves = [...courtEvents("Challenged"), ...courtEvents("Replayed")].sort(
    (one, other) => one.height - other.height,
  );
  /** @param {bigint} id */
  const verdictOn = (id) => courtEvents("Verdict").find(({ fields }) => fields.id === id);
  return unique(allMoves.map(({ fields }) => fields.root))
    .slice(-disputesMax)
    .reverse()
    .map((claim) => {
      const moves = allMoves.filter(({ fields }) => fields.root === claim);
      const answers = moves.filter(({ fields }) => fields.parent === claim).map(({ fields }) => verdictOn(fields.id));
      return {
        claim,
        moves,
        verdict: verdictOn(claim),
        challenger: moves[0].fields.owner ?? moves[0].fields.caller,
        dismissal: answers.every((answer) => answer && !answer.fields.upheld) ? answers.at(-1) : undefined,
        task: chainLog.named(market, "Solved").find(({ fields }) => fields.claim === claim)?.fields.task,
        solver: courtEvents("Claimed").find(({ fields }) => fields.id === claim)?.fields.owner,
      };
    });
}

/**
 * Bars are as long as the logarithm of their steps, or all but the first few would be invisible.
 * @param {ChainEvent[]} moves
 */
function drawFunnel(moves, shownMax = moves.length) {
  const end = Math.max(...moves.map(({ fields }) => Number(fields.first + fields.steps)));
  return el(
    "ol",
    { class: "funnel" },
    moves.slice(-shownMax).map(({ name, transaction, fields }) => {
      const [first, count] = [Number(fields.first) + 1, Number(fields.steps)];
      const width = (100 * Math.log2(2 * count)) / Math.log2(2 * end);
      const steps = count === 1 ? `step ${grouped(first)}` : `${plural(count, "step")} from #${grouped(first)}`;
      return el(
        "li",
        { class: name.toLowerCase(), "data-first": first, "data-steps": count },
        svg(
          "svg",
          { viewBox: "0 0 100 1", preserveAspectRatio: "none", "aria-hidden": "true" },
          svg("rect", { x: (100 - width) / 2, width, height: 1 }),
        ),
        link(`#/tx/${transaction}`, name === "Replayed" ? `The court executes ${steps}` : steps),
      );
    }),
  );
}

/** @param {Dispute} dispute @returns {import("./extensions.js").Entry} */
function incident({ claim, task, solver, challenger, moves, verdict, dismissal }) {
  const [accused, accuser] = [solver ? partyName(solver) : "a solver", partyName(challenger)];
  const subject = task ? `task ${task}` : `claim ${claim}`;
  const shared = {
    id: `dispute-${claim}`,
    kind: "dispute",
    isBlameless: !verdict || verdict.fields.upheld,
    href: task ? `#/court/${task}` : "#/court",
    time: (verdict ?? dismissal ?? moves[0]).time,
    parties: [
      { label: "Solver", names: [accused] },
      { label: "Challenger", names: [accuser] },
    ],
    figure: () => drawFunnel(moves, headlineMovesMax),
  };
  if (verdict && !verdict.fields.upheld) {
    return {
      ...shared,
      state: "resolved",
      title: `The court refuted the result that ${accused} submitted for ${subject}`,
      detail: `The solver lost its deposit, and ${partyName(verdict.fields.winner)} won ${klay(verdict.fields.paid)}.`,
      advice: task ? "Nothing. Another solver can take the task." : undefined,
    };
  }
  if (verdict || dismissal) {
    return {
      ...shared,
      state: "resolved",
      title: `The result of ${accused} for ${subject} has survived the challenge of ${accuser}`,
    };
  }
  const remaining = plural(Number(moves.at(-1)?.fields.steps), "step");
  return {
    ...shared,
    state: "active",
    severity: "notice",
    title: `Court dispute: ${accuser} challenges the result of ${accused} for ${subject}`,
    detail: `The bisection game has narrowed the dispute to ${remaining}. There is no verdict yet.`,
    advice: "Keep the solver and the challenger running. A party that does not answer in time loses its deposit.",
  };
}

/** @param {Dispute} dispute */
function drawDispute(dispute) {
  const { title, detail, state } = incident(dispute);
  const verdict = !dispute.verdict ? "none" : dispute.verdict.fields.upheld ? "upheld" : "refuted";
  return el(
    "section",
    { class: "card dispute", "data-state": state, "data-verdict": verdict },
    el("h2", {}, title),
    el("p", {}, detail),
    el(
      "p",
      { class: "hint" },
      dispute.solver && ["Solver: ", accountLink(dispute.solver), ". "],
      "Challenger: ",
      accountLink(dispute.challenger),
      ".",
    ),
    drawFunnel(dispute.moves),
  );
}

/** @param {Awaited<ReturnType<typeof readTask>>} task @param {Dispute[]} all */
function taskRow({ id, state, owner, reward, solver, claim, result }, all) {
  const dispute = all.find(({ task }) => task === BigInt(id));
  const isDisputed = state === "claimed" && dispute?.claim === claim && !dispute?.verdict && !dispute?.dismissal;
  return [
    link(`#/court/${id}`, `Task ${id}`),
    isDisputed ? "disputed" : state,
    klay(reward),
    accountLink(owner),
    ["claimed", "upheld", "finished"].includes(state) && accountLink(solver),
    dispute && accountLink(dispute.challenger),
    result && (result[0] ? `trap ${result[0]}` : el("span", { title: result[1] }, code(short(result[1])))),
  ];
}

/** @param {string[]} parts */
function drawCourt([argument = ""]) {
  const id = /^\d{1,15}$/.test(argument) ? Number(argument) : null;
  const shown = disputes().filter(({ task }) => id === null || task === BigInt(id));
  const tasks = load(`tasks ${id}`, async () => (id === null ? readTasks() : [await readTask(id)]), network.height);
  return [
    heading(
      id === null ? "Court" : `Task ${id}`,
      "A solver runs a program off chain and claims its result. If a challenger " +
        "disagrees, the two narrow the dispute down until the court can execute the remaining steps itself.",
    ),
    card(
      "tasks",
      "Tasks",
      whenLoaded(tasks, (found) =>
        table(
          ["Task", "State", "Reward", "Owner", "Solver", "Challenger", "Result"],
          found.map((task) => taskRow(task, shown)),
          ["No task has been posted. ", link("#/controls", "Post one"), "."],
        ),
      ),
    ),
    columns(shown.map(drawDispute)),
  ];
}

/** @param {string} address */
function role(address) {
  if (address === market) return "TaskMarket";
  if (courtEvents("Claimed").some(({ fields }) => fields.owner === address)) return "solver";
  const isChallenger =
    courtEvents("Challenged").some(({ fields }) => fields.owner === address) ||
    courtEvents("Replayed").some(({ fields }) => fields.caller === address);
  return isChallenger ? "challenger" : undefined;
}

const isAvailable = () => !network.isExternal && Boolean(systemAddress("Court"));
const isInUse = () => chainLog.named(market, "Posted").length > 0 || courtEvents("Claimed").length > 0;

register({
  views: [{ path: "court", title: "Court", draw: drawCourt, isAvailable, isInUse }],
  role,
  entries: () => [
    ...eventEntries(market, "Posted", ({ task, giver }) => ({
      title: `${partyName(giver)} posted task ${task}`,
      href: `#/court/${task}`,
    })),
    ...eventEntries(market, "Solved", ({ task, solver }) => `${partyName(solver)} submitted a result for task ${task}`),
    ...eventEntries(market, "Finished", ({ task }) => `Task ${task} is finished, and its solver was paid`),
    ...disputes().reverse().map(incident),
  ],
  controls: () =>
    isAvailable() &&
    card(
      "sample-task",
      "Tasks",
      hint(
        "The sample task runs a program that returns its input. " +
          "Rangers refute a false result, unless the manifest turns that off. The ",
        link("#/court", "Court view"),
        " lists the tasks.",
      ),
      [postAction(), solveAction(false), solveAction(true), closeAction(), disputeAction()].map((action) =>
        actionButton(action),
      ),
      el(
        "div",
        { class: "action" },
        el(
          "button",
          { class: "quiet", onclick: () => saveFile(sample.file, bytesOfHex(sample.module)) },
          `Download ${sample.file}`,
        ),
      ),
    ),
  demo: {
    name: "truebit",
    title: "Court: a false result is replayed, a correct one is paid, and another is bisected",
    isAvailable,
    steps: [
      { text: "A task owner offers 1 KLAY for the result of a program.", href: "#/court", action: postAction },
      {
        text: "A solver submits a false result. A ranger runs the program too and refutes it.",
        href: "#/",
        action: () => solveAction(false),
      },
      {
        text: "After the refutation, an honest solver takes the task.",
        href: "#/court",
        action: () => solveAction(true),
      },
      {
        text: "After the challenge period, the task is upheld and the solver is paid.",
        href: "#/court",
        action: closeAction,
      },
      {
        text: "A run of millions of steps is too long to replay. The parties bisect it until one step is left.",
        href: "#/court",
        action: disputeAction,
      },
    ],
  },
});
