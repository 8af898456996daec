// The controls and the demo of the economy.

import { calldata } from "./abi.js";
import { actionButton, castCommand, commandAction, include, signingObstacle, transact } from "./actions.js";
import { readContract, systemAddress } from "./contracts.js";
import { card, hint } from "./dom.js";
import { isAvailable } from "./economy.js";
import { register } from "./extensions.js";
import { hex, klay, number, pebPerKlay } from "./format.js";
import { injectAction } from "./injection.js";
import { chainLog } from "./logs.js";
import { network, respondingNodes } from "./network.js";
import { call, callAt, connection } from "./rpc.js";
import { isRanger } from "./topology.js";

/** @typedef {import("./actions.js").Action} Action */

/** The development accounts that `firetower demo economy` uses. */
const [staker, developer, user, copier] = [0, 1, 2, 3];
const stake = 500n * pebPerKlay;
/** In the staking contract, this stands for the whole council. */
const anyNode = `0x${"0".repeat(40)}`;
/** Deploys a contract that counts how often it was called. */
const counterCode = "0x675f546001015f55005f5260086018f3";
/** A fixed limit, because the gas of a transaction that fails cannot be estimated. */
const copyGas = 1_000_000;

const obstacle = () => signingObstacle(copier + 1);

/** @param {"delegate" | "collect"} method @returns {Action} */
function stakingAction(method) {
  const isStaking = method === "delegate";
  const [from, to] = [network.accounts[staker], systemAddress("Staking") ?? ""];
  const transaction = { from, to, value: isStaking ? stake : 0n, data: calldata(`${method}(address)`, anyNode) };
  return {
    id: method,
    label: isStaking ? `Stake ${klay(stake)}` : "Collect the staker's reward",
    command: castCommand(transaction, `'${method}(address)' ${anyNode}`),
    obstacle: obstacle(),
    run: () => transact(transaction).then(() => (isStaking ? "The stake was deposited." : "The reward was collected.")),
  };
}

/** @returns {Action} */
const serviceAction = () => ({
  id: "service",
  label: "Deploy, register and use a service",
  command:
    `cast send --unlocked --from ${network.accounts[developer]} --rpc-url ${connection.url} --create ${counterCode}` +
    "; then call registerService",
  obstacle: obstacle(),
  async run() {
    const from = network.accounts[developer];
    const { contractAddress: service, transactionHash } = await transact({ from, data: counterCode });
    const { nonce } = await call("eth_getTransactionByHash", transactionHash);
    const data = calldata("registerService(address,uint64)", service, nonce);
    await transact({ from, to: systemAddress("Contributions"), data });
    const callers = [staker, developer, user].map((index) => network.accounts[index]);
    await Promise.all(callers.map((caller) => transact({ from: caller, to: service })));
    return "Three accounts have called the service. Its developer is paid when the epoch ends.";
  },
});

/** @returns {Action} */
function copyAction() {
  const [from, to] = [network.accounts[copier], systemAddress("Rangers") ?? ""];
  const report = chainLog.named(to, "Convicted").at(-1)?.transaction;
  return {
    id: "copy",
    label: "Copy the latest fault report",
    command: castCommand({ from, to }, `$(cast tx ${report ?? "HASH"} input) --gas-limit ${copyGas}`),
    obstacle: obstacle() || (!report && "No validator has been slashed yet."),
    async run() {
      const [bond] = await readContract(to, "ranger(address)", "uint256", from);
      if (!bond) {
        const [value] = await readContract(to, "bond()", "uint256");
        await transact({ from, to, value, data: calldata("register()") });
      }
      const { input } = await call("eth_getTransactionByHash", report);
      const receipt = await include({ from, to, data: input, gas: hex(copyGas) });
      if (number(receipt.status)) throw new Error(`The copy was accepted in transaction ${receipt.transactionHash}.`);
      const fee = BigInt(receipt.gasUsed) * BigInt(receipt.effectiveGasPrice);
      return `Account ${copier} is a ranger now. Its copy was rejected, and it paid ${klay(fee)} for gas.`;
    },
  };
}

const drillAuthor = () => respondingNodes().find(({ address }) => network.council.has(address));

/** @returns {Action} */
function drillAction() {
  const node = drillAuthor();
  return {
    id: "drill",
    label: "Hold a drill",
    command: `firetower drill ${node?.name ?? ""}`,
    obstacle: !node && "No validator is running.",
    run: () =>
      callAt(node?.url ?? "", ["testnet_drill"]).then(() => `${node?.name} will send the rangers an invalid block.`),
  };
}

/** @returns {Action} */
function disconnectAction() {
  const [author, ranger] = [drillAuthor(), respondingNodes().filter(isRanger).at(-1)];
  const action = commandAction("Cut the link", "partition", author?.name ?? "", "/", ranger?.name ?? "");
  return { ...action, obstacle: !(author && ranger) && "This needs a running validator and a running ranger." };
}

register({
  controls: () =>
    isAvailable() &&
    card(
      "economy-controls",
      "Economy",
      [stakingAction("delegate"), stakingAction("collect"), serviceAction(), drillAction(), copyAction()].map(
        (action) => actionButton(action),
      ),
      hint("In a drill, a validator sends the rangers an invalid block on purpose, and discloses that afterwards."),
    ),
  demo: {
    name: "economy",
    title: "Economy: stakes, rewards, a slashing and a drill",
    isAvailable,
    steps: [
      {
        text: "Each validator has a stake, and anyone can stake with the council.",
        href: "#/economy",
        action: () => stakingAction("delegate"),
      },
      {
        text: "Each epoch pays those who contribute. A service is paid by the number of its users.",
        href: "#/economy",
        action: serviceAction,
      },
      {
        text: "A validator votes twice. A ranger submits the proof, and the validator loses its stake.",
        href: "#/",
        action: () => injectAction("Vote twice", "double-commit"),
      },
      { text: "Another ranger copies the proof. Only the first reporter is paid.", href: "#/", action: copyAction },
      { text: "A ranger loses its link to a validator.", href: "#/", action: disconnectAction },
      {
        text: "That validator holds a drill. A ranger that misses it loses its reward for the epoch.",
        href: "#/",
        action: drillAction,
      },
      {
        text: "When the timeline shows the drill, restore the link.",
        href: "#/",
        action: () => commandAction("Heal all links", "heal"),
      },
      {
        text: "After an epoch has ended, the staker collects its reward.",
        href: "#/economy",
        action: () => stakingAction("collect"),
      },
    ],
  },
});
