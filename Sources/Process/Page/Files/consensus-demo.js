// The story of `firetower demo consensus`. A step ends when the nodes report what it claims.

import { commandAction, signingObstacle, sleep } from "./actions.js";
import { partitionAction } from "./controls.js";
import { register } from "./extensions.js";
import { recoverAction } from "./fault-incidents.js";
import { hex, now, number } from "./format.js";
import { awaitOccurrence, mineIfIdle, scheduleFault } from "./injection.js";
import { network } from "./network.js";
import { call, tryCall } from "./rpc.js";
import { isRanger } from "./topology.js";

/** @typedef {import("./actions.js").Action} Action */
/** @typedef {{height: number, ending: string, text: string[]}} Explanation */

const timeoutSeconds = 120;
const pollInterval = 500;
/** The smallest council that tolerates a faulty validator. */
const validatorsMin = 4;
/** The account that `inject censorship` censors by default. */
const censoredAccount = 1;

/**
 * Returns the first result of `read` that is not falsy.
 * @template T
 * @param {string} claim @param {() => Promise<T | false | null | undefined>} read @returns {Promise<T>}
 */
async function waitUntil(claim, read, needsBlocks = true) {
  for (const deadline = now() + timeoutSeconds; now() < deadline; await sleep(pollInterval)) {
    const result = await read();
    if (result) return result;
    if (needsBlocks) await mineIfIdle();
  }
  throw new Error(`The nodes have not reported within ${timeoutSeconds} seconds that ${claim}.`);
}

/**
 * Null unless the height has this ending.
 * @param {string} ending @param {number} [height] By default, that of the present stall or the latest block.
 * @returns {Promise<Explanation | null>}
 */
async function explained(ending, height) {
  const explanation = await tryCall("testnet_explain", ...(height === undefined ? [] : [hex(height)]));
  return explanation?.ending === ending ? explanation : null;
}

/**
 * Opens the votes of the height, and returns the nodes' summary.
 * @param {Explanation} explanation
 */
function show({ height, text }) {
  location.hash = `#/consensus/${height}`;
  return text[0];
}

const head = async () => number(await call("eth_blockNumber"));

async function nextBlock() {
  const height = (await head()) + 1;
  return waitUntil("a new block is sealed", () => explained("sealed", height));
}

const resumed = async () => (await nextBlock()).text[0];

/** @param {Action} action @param {() => Promise<string>} check @returns {Action} */
const checked = (action, check) => ({ ...action, run: () => action.run().then(check) });

/** @param {string} label @param {string} fault @param {string} ending @returns {Action} */
const faultAction = (label, fault, ending) => ({
  ...commandAction(label, "inject", fault),
  async run() {
    const { id } = await scheduleFault(fault);
    await awaitOccurrence(id);
    // An attempt that fails is repeated at a later height.
    async function read() {
      /** @type {{id: number, height: number}[] | null} */
      const injections = await tryCall("testnet_injectionStatus");
      const injection = injections?.find((one) => one.id === id);
      return injection && explained(ending, injection.height);
    }
    return show(await waitUntil(`the block is ${ending}`, read, ending === "sealed"));
  },
});

/** @returns {Action} */
const censorAction = () => ({
  ...commandAction("Censor an account", "inject", "censorship"),
  obstacle: signingObstacle(censoredAccount + 1) || (!network.nodes.some(isRanger) && "Only rangers report censorship."),
  async run() {
    const { height } = await scheduleFault("censorship");
    await waitUntil("the censorship has begun", async () => (await head()) >= number(height));
    const from = network.accounts[censoredAccount];
    await call("eth_sendTransaction", { from, to: from });
    const { subject, message } = await waitUntil("a validator is censoring", async () => {
      /** @type {import("./health.js").Health | null} */
      const health = await tryCall("council_health");
      return health?.findings.find(({ code }) => code === "validator.censoring");
    });
    return `${subject}: ${message}.`;
  },
});

async function uncensored() {
  /** @param {string} block */
  const nonce = (block) => call("eth_getTransactionCount", network.accounts[censoredAccount], block);
  await waitUntil("the transfer is included", async () => (await nonce("pending")) === (await nonce("latest")));
  return "No transfer of the account is pending any more.";
}

const stalled = async () => (await waitUntil("there is no quorum", () => explained("noQuorum"), false)).text[0];

/** @type {import("./extensions.js").DemoStep[]} */
const steps = [
  {
    text: "Validators take turns to propose a block. A decision needs a quorum of two thirds, such as three of four.",
    href: "#/consensus",
    action: () => ({
      id: "explain",
      label: "Show a round",
      command: "firetower explain",
      run: () => nextBlock().then(show),
    }),
    result: "Validators vote twice: a prepare, and then a commit. A quorum of commits seals the block, so it is final.",
  },
  {
    text: "A proposer stays silent in its turn.",
    href: "#/consensus",
    action: () => faultAction("Skip a proposal", "silent-proposer", "sealed"),
    result: "Another validator proposed in a new round. Silence cannot be proven, because a broken link looks the same.",
  },
  {
    text: "A fork is two sealed blocks at one height. One validator tries to cause one by proposing two blocks.",
    href: "#/consensus",
    action: () => faultAction("Propose two blocks", "equivocating-proposer", "sealed"),
    result:
      "Only one block is sealed. With four validators, two blocks need six votes. The faulty validator can vote " +
      "twice, but the three honest ones vote once. That makes five.",
  },
  {
    text: "The network splits in half.",
    href: "#/",
    action: () => checked(partitionAction(), stalled),
    result: "Neither half has a quorum, so the chain stalls instead of forking.",
  },
  {
    text: "The links come back.",
    href: "#/",
    action: () => checked(commandAction("Heal all links", "heal"), resumed),
    result: "The chain has resumed by itself.",
  },
  {
    text: "All validators leave one account's transfer out of their blocks. Rangers notice that after three turns.",
    href: "#/",
    action: censorAction,
    result: "Rangers report censorship, but cannot prove it: a validator could claim that the transfer never arrived.",
  },
  {
    text: "The validators stop censoring. One honest proposer would be enough to include the transfer.",
    href: "#/",
    action: () => checked(commandAction("Stop censoring", "inject", "--cancel"), uncensored),
  },
  {
    text: "A third of the validators or more, such as two of four, vote for two blocks. Each honest one sees only one.",
    href: "#/consensus",
    action: () => faultAction("Fork the chain", "fork", "forked"),
    result:
      "Both blocks are sealed, and honest nodes halt. With four validators, two faulty ones supply four of the six " +
      "votes, and each honest one adds another. Those who signed both blocks are convicted.",
  },
  {
    text: "The operators discard both blocks. They would normally also remove the guilty validators.",
    href: "#/",
    action: () => checked(recoverAction(true), resumed),
  },
  {
    text: "A whole quorum is faulty, such as three of four. It seals a block that creates money from nothing.",
    href: "#/consensus",
    action: () => faultAction("Seal an invalid block", "hidden-mint", "invalid"),
    result: "Votes could not stop this block. But the honest nodes executed it, got a different result, and halted.",
  },
  {
    text: "The operators roll the chain back to the last valid block.",
    href: "#/",
    action: () => checked(recoverAction(true), resumed),
    result:
      "One faulty validator out of four can only cause delays. Two can stall or fork the chain, and three can also " +
      "seal an invalid block.",
  },
];

register({
  demo: {
    name: "consensus",
    title: "Consensus: how validators agree, and how many it takes to fork the chain",
    steps,
    isFirst: true,
    isAvailable: () => network.council.size >= validatorsMin && !network.childPath,
  },
});
