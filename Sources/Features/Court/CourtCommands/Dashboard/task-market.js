// The task market's contract: reading its tasks, and posting and solving a sample task.

import { calldata } from "./abi.js";
import { commandAction, commandObstacle, runCommand, signingObstacle, transact } from "./actions.js";
import { declare, readContract, systemAddress } from "./contracts.js";
import { hexOfBytes, number, pebPerKlay, range } from "./format.js";
import { followedContracts } from "./logs.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

/** @typedef {import("./actions.js").Action} Action */

// The address follows from the contract's code. `firetower task market` prints it, and
// Tests/Clients/court/test_tasks.py compares.
export const market = "0xa7f4b9317056494b48f6ff37c55f0863a4c0365f";
followedContracts.push(market);

declare(
  "event Posted(uint64 indexed task, address indexed giver, bytes32 indexed program, bytes input)",
  "event Solved(uint64 indexed task, address indexed solver, uint64 indexed claim)",
  "event Finished(uint64 indexed task, uint8 status, bytes output)",
  "event Cancelled(uint64 indexed task)",
  `function post(bytes32 program, bytes input, uint64 stepsMax, uint64 stride, uint256 deposit, uint64 window,
    uint64 deadline, uint64 callbackGas)`,
  "function solve(uint64 task, bytes input, uint64 steps, uint8 status, bytes output, bytes32[] checkpoints)",
  "function finish(uint64 task)",
  "function cancel(uint64 task)",
  "function onResult(uint64 task, uint8 status, bytes output)",
  // The Dogecoin bridge.
  "event Linked(bytes32 indexed hash, uint256 height)",
  "event Minted(bytes32 indexed transaction, address indexed receiver, uint256 amount)",
);

const tasksMax = 10;
const states = ["", "waiting", "claimed", "upheld", "finished", "expired", "cancelled"];
const taskTypes = "uint8,address,bytes32,uint256,uint256,uint64,uint64,uint64,uint64,uint64,address,uint64";

const isDeployed = async () => (await call("eth_getCode", market, "latest")) !== "0x";

/** @param {number} id */
export async function readTask(id) {
  const [state, owner, program, reward, deposit, , , , , , solver, claim] = await readContract(
    market,
    "task(uint64)",
    taskTypes,
    id,
  );
  const name = states[number(state)];
  const result = name === "finished" ? await readContract(market, "result(uint64)", "uint8,bytes", id) : null;
  return { id, state: name, owner, program, reward, deposit, solver, claim, result };
}

/** The latest tasks, newest first. */
export async function readTasks() {
  const count = (await isDeployed()) ? number((await readContract(market, "count()", "uint64"))[0]) : 0;
  const shown = Math.min(count, tasksMax);
  return Promise.all(
    range(count - shown + 1, shown)
      .reverse()
      .map(readTask),
  );
}

/** A WebAssembly program that returns its input. For this input it runs `steps` steps. */
export const sample = {
  file: "echo.wasm",
  module:
    "0x0061736d010000000113046000017f60037f7f7f0060027f7f0060000002360305636f7572740a696e7075745f73697a6500000563" +
    "6f7572740a696e7075745f72656164000105636f7572740666696e69736800020302010305030100010707010372756e00030a1201" +
    "100041004100100010014100100010020b",
  input: "hello",
  steps: 24,
  challengePeriod: 20,
  deadlineBlocks: 10_000,
};
/** The development accounts that `task post`, `solver` and `solver --cheat` use. */
const [ownerAccount, solverAccount, cheaterAccount] = [0, 1, 3];

/** @param {string} text */
const bytesOf = (text) => hexOfBytes(new TextEncoder().encode(text));

const sampleProgram = async () =>
  (await readContract(systemAddress("Court") ?? "", "deploy(uint8,bytes)", "bytes32", 1, sample.module))[0];

/** @returns {Action} */
export const postAction = () => ({
  id: "post",
  label: "Post a task",
  command: `firetower task post ${sample.file} --input-text ${sample.input}`,
  obstacle: signingObstacle(),
  async run() {
    if (!(await isDeployed())) {
      if (commandObstacle("task")) {
        throw new Error("The task market is not deployed. Run `firetower task market` first.");
      }
      await runCommand(["task", "market"]);
    }
    const [from, court, program] = [
      network.accounts[ownerAccount],
      systemAddress("Court") ?? "",
      await sampleProgram(),
    ];
    const [isKnown] = await readContract(court, "isProgram(bytes32)", "bool", program);
    if (!isKnown) await transact({ from, to: court, data: calldata("deploy(uint8,bytes)", 1, sample.module) });
    const [depositMin] = await readContract(court, "depositMin()", "uint256");
    const data = calldata(
      "post(bytes32,bytes,uint64,uint64,uint256,uint64,uint64,uint64)",
      program,
      bytesOf(sample.input),
      1e9,
      0,
      2n * depositMin,
      sample.challengePeriod,
      network.height + sample.deadlineBlocks,
      0,
    );
    const receipt = await transact({ from, to: market, value: pebPerKlay, data });
    const posted = receipt.logs.find((/** @type {any} */ log) => log.address === market);
    return `Task ${number(posted.topics[1])} is waiting for a solver.`;
  },
});

/** @param {string} state */
async function latestSample(state) {
  const program = await sampleProgram();
  const task = (await readTasks()).find((one) => one.state === state && one.program === program);
  if (task) return task;
  throw new Error(
    state === "waiting"
      ? "No sample task is waiting for a solver. Post one first."
      : "No sample task has a claim whose challenge period has ended.",
  );
}

/** @param {boolean} isHonest @returns {Action} */
export const solveAction = (isHonest) => ({
  id: isHonest ? "solve" : "cheat",
  label: isHonest ? "Solve it" : "Submit a false result",
  command: `firetower solver${isHonest ? "" : " --cheat"}`,
  obstacle: signingObstacle(cheaterAccount + 1),
  async run() {
    const { id, deposit } = await latestSample("waiting");
    const output = isHonest ? sample.input : "wrong";
    const data = calldata(
      "solve(uint64,bytes,uint64,uint8,bytes,bytes32[])",
      id,
      bytesOf(sample.input),
      sample.steps,
      0,
      bytesOf(output),
      [],
    );
    await transact({
      from: network.accounts[isHonest ? solverAccount : cheaterAccount],
      to: market,
      value: deposit,
      data,
    });
    return `The solver claims that the result of task ${id} is “${output}”.`;
  },
});

/** @returns {Action} */
export const disputeAction = () => ({
  ...commandAction("Play a bisection game", "task", "dispute"),
  async run() {
    const before = (await readTasks())[0]?.id ?? 0;
    await runCommand(["task", "dispute"]);
    const [task] = await readTasks();
    if ((task?.id ?? 0) <= before) throw new Error("The task has not been posted yet.");
    return `Task ${task.id} was posted. The Court view shows its game.`;
  },
});

/** @returns {Action} */
export const closeAction = () => ({
  id: "close",
  label: "Pay the solver",
  command: "firetower task close NUMBER",
  obstacle: signingObstacle(),
  async run() {
    const { id } = await latestSample("upheld");
    await transact({ from: network.accounts[ownerAccount], to: market, data: calldata("finish(uint64)", id) });
    return `Task ${id} is finished.`;
  },
});
