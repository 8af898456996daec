// The market's latest tasks, and each dispute about them as it narrows down. Without tasks it costs one call a look.

import { decode, decodeEvent } from "./abi.js";
import { call, network, on } from "./nodes.js";
import { amount, el, grouped, hex, number, plural, short, svg, table } from "./text.js";

const court = "0x0000000000000000000000000000000000000409";
// It follows from the contract's code: `firetower task market` prints it, and Tests/Clients/tasks.py compares.
const market = "0xa7f4b9317056494b48f6ff37c55f0863a4c0365f";
const selectors = { count: "0x06661abd", task: "0x63cbcb4f", result: "0x73534e2b" };
const solvedTopic = "0x82a715d4695a809aad1642d224db3d98221269132d26b55cf2a4a479c63f39e6";
const taskFields = ["state", "giver", "program", "reward", "deposit", "stepsMax", "stride", "window", "deadline", "postedAt", "solver", "claim"];
const states = [null, "waiting", "claimed", "upheld", "finished", "expired", "cancelled"];

const tasksMax = 8;
const claimsMax = 4; // of one task
const eventsMax = 200; // of one dispute: the longest game between two has fewer
const disputesMax = 4;
const blocksMax = 5000; // whose logs one look reads for a task

let known = new Map(); // number → task, with its claims and their events up to the block before `next`
let [isReading, drawnAt, genesis] = [false, null, null];
on("back", () => { known = new Map(); });

// MARK: Reading

const word = (value) => BigInt(value).toString(16).padStart(64, "0");
const view = async (name, head, id) => (await call("eth_call", { to: market, data: selectors[name] + (id ? word(id) : "") }, hex(head))).slice(2);

export async function drawTasks(place) {
  if (isReading || !network.isConnected || network.isForeign || !network.head || network.head.hash === drawnAt) return;
  isReading = true;
  if (genesis !== network.genesis) [known, genesis] = [new Map(), network.genesis];
  const [before, head, hash] = [known, number(network.head.number), network.head.hash];
  try {
    const count = Number(`0x0${await view("count", head)}`);
    const ids = Array.from({ length: Math.min(count, tasksMax) }, (_, index) => count - index);
    const tasks = await Promise.all(ids.map((id) => readTask(id, before.get(id), head)));
    if (known !== before) return; // The chain has gone back meanwhile.
    [known, drawnAt] = [new Map(tasks.map((task) => [task.id, task])), hash];
    place.closest("section").hidden = !count;
    const drawn = draw(tasks, count);
    if (!place.firstChild?.isEqualNode(drawn)) place.replaceChildren(drawn);
  } catch (error) {
    place.replaceChildren(el("p", { class: "hint" }, `Cannot load tasks: ${error.message}`));
  } finally {
    isReading = false;
  }
}

async function readTask(id, old, head) {
  if (old?.isOver) return old;
  const values = decode(taskFields.map((name) => ({ type: name === "solver" ? "address" : "uint256" })), await view("task", head, id));
  const task = { id, ...Object.fromEntries(taskFields.map((name, index) => [name, values[index]])) };
  task.state = states[task.state];
  if (task.state === "finished") task.result = decode([{ type: "uint8" }, { type: "bytes" }], await view("result", head, id));
  const first = old?.next ?? number(task.postedAt);
  const last = task.claim ? Math.min(head, first + blocksMax) : head;
  task.claims = task.claim && first <= last ? await readClaims(id, old?.claims ?? [], first, last) : old?.claims ?? [];
  return { ...task, next: Math.max(first, last + 1), isOver: last === head && ["finished", "cancelled"].includes(task.state) };
}

/** The claims of a task, with what these blocks add to them. */
async function readClaims(id, old, first, last) {
  const logs = (address, ...topics) => call("eth_getLogs", { address, topics, fromBlock: hex(first), toBlock: hex(last) });
  const fresh = (await logs(market, solvedTopic, `0x${word(id)}`))
    .map(({ topics }) => ({ task: id, id: BigInt(topics[3]), solver: `0x${topics[2].slice(-40)}`, events: [] }));
  return Promise.all([...old, ...fresh].slice(-claimsMax).map(async (claim) => {
    const found = (await Promise.all((await logs(court, null, null, `0x${word(claim.id)}`)).map(readEvent))).filter(Boolean);
    const verdict = claim.verdict ?? found.find((event) => event.name === "Verdict" && event.id === claim.id);
    const steps = found.filter(({ name }) => name === "Challenged" || name === "Replayed");
    return { ...claim, verdict, events: [...claim.events, ...steps].slice(0, eventsMax) };
  }));
}

async function readEvent(log) {
  const event = await decodeEvent(log);
  return event && { name: event.name, hash: log.transactionHash, ...Object.fromEntries(event.values.map(([name, , value]) => [name, value])) };
}

// MARK: Writing

const account = (address) => el("a", { href: `#/address/${address}` }, short(address));
/** Who has opened the dispute: by a challenge, or by refuting the claim. */
const challenger = ({ events: [first] }) => first.owner ?? first.caller;

function draw(tasks, count) {
  const disputes = tasks.flatMap(({ claims }) => claims.toReversed()).filter(({ events }) => events.length).slice(0, disputesMax);
  return el("div", {},
    table(["Task", "State", "Reward", "Solver", "Challenger", "Result"], tasks.map(row)),
    count > tasks.length ? el("p", { class: "hint" }, `and ${plural(count - tasks.length, "earlier task")}`) : null,
    el("div", { class: "disputes" }, disputes.map(drawDispute)));
}

function row({ id, state, reward, solver, claims, result }) {
  const disputed = claims.findLast(({ events }) => events.length);
  const hasSolver = ["claimed", "upheld", "finished"].includes(state);
  return [
    String(id), state === "claimed" && disputed && !disputed.verdict ? "disputed" : state, amount(reward),
    hasSolver ? account(solver) : "", disputed ? account(challenger(disputed)) : "",
    !result ? "" : result[0] ? `trap ${result[0]}` : el("code", { title: result[1] }, short(result[1])),
  ];
}

function drawDispute(claim) {
  const { task, id, solver, verdict, events } = claim;
  const end = Math.max(...events.map(({ first, steps }) => Number(first + steps)));
  return el("div", { class: "dispute" },
    el("h3", {}, `Task ${task}, claim ${id}`),
    el("p", {}, account(challenger(claim)), " challenges the result of ", account(solver), ". ",
      !verdict ? "No verdict yet."
        : verdict.upheld ? el("span", { class: "chip good" }, "Claim upheld")
          : [el("span", { class: "chip bad" }, "Claim refuted"), " ", account(verdict.winner), " wins ", amount(verdict.paid), "."]),
    el("ol", {}, events.map((event) => drawStretch(event, end))));
}

/** Bars are as long as the logarithm of their steps: else all but the first few would be too thin to see. */
function drawStretch({ name, hash, first, steps }, end) {
  const [from, count] = [Number(first), Number(steps)];
  const width = 100 * Math.log2(2 * count) / Math.log2(2 * end);
  const range = count === 1 ? `step ${grouped(from + 1)}` : `${plural(count, "step")} from ${grouped(from + 1)}`;
  return el("li", { class: name.toLowerCase() },
    svg("svg", { viewBox: "0 0 100 1", preserveAspectRatio: "none", "aria-hidden": "true" }, svg("rect", { x: (100 - width) / 2, width, height: 1 })),
    el("a", { href: `#/tx/${hash}` }, `${name === "Replayed" ? "The court executes" : "Disputed:"} ${range}`));
}
