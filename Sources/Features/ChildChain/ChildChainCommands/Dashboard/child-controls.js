// The controls and the demo of child chains.

import { calldata } from "./abi.js";
import { actionButton, castCommand, commandAction, runCommand, signingObstacle, transact } from "./actions.js";
import { chains } from "./chain-tree.js";
import { systemAddress } from "./contracts.js";
import { card, el, field } from "./dom.js";
import { register } from "./extensions.js";
import { klay, number, pebPerKlay } from "./format.js";
import { network } from "./network.js";
import { callAt, connection } from "./rpc.js";

/** @typedef {import("./chain-tree.js").Chain} Chain */
/** @typedef {import("./actions.js").Action} Action */

const injectionTimeout = 30_000;
const messageAmount = 5n * pebPerKlay;

const form = { name: "shop" };
const ownChildren = () => chains.get(network.chainId)?.children.filter(({ record }) => !record.frozen) ?? [];
const newestChild = () => ownChildren().at(-1);
const noChild = "There is no child chain yet.";

/** @param {string} path @returns {Action} */
function addChildAction(path) {
  const action = commandAction("Add", "up", "--child", path);
  const isValid = path.split("/").every((name) => /^\w[\w.-]{0,63}$/.test(name));
  return {
    ...action,
    run: () => runCommand(["up", "--child", path]).then(() => `The child chain ${path} is running or starting.`),
    obstacle: action.obstacle || (!isValid && "A name consists of letters, digits, dots, hyphens and underscores."),
  };
}

/** @param {"deposit" | "withdraw"} direction @param {Chain} [child] @returns {Action} */
function messageAction(direction, child) {
  const [[account], name] = [network.accounts, child?.name ?? "the child"];
  const [url, target] = direction === "deposit" ? [connection.url, child?.id] : [child?.url, network.chainId];
  const signature = "send(uint64,address,uint64,bytes)";
  const transaction = { from: account, to: systemAddress("Mailbox"), value: messageAmount };
  return {
    id: `${direction} ${child?.id}`,
    label: `Send ${klay(messageAmount)} ${direction === "deposit" ? "to" : "back from"} ${name}`,
    command: castCommand(transaction, `'${signature}' ${target ?? "CHAIN"} ${account} 0 0x`, url ?? "URL"),
    obstacle: signingObstacle() || (!child && noChild) || (!url && `No node of ${name} is known.`),
    run: () =>
      transact({ ...transaction, data: calldata(signature, target, account, 0, "0x") }, url ?? "").then(
        () => "The message was sent.",
      ),
  };
}

/** @param {Chain} [child] @returns {Action} */
const forgeAction = (child) => ({
  id: `forge ${child?.id}`,
  label: `Forge KLAY on ${child?.name ?? "the child"}`,
  obstacle: !child?.url && noChild,
  command: `firetower inject hidden-mint --child ${child?.name ?? "NAME"}`,
  async run() {
    const { exitCode, text } = await callAt(
      child?.url ?? "",
      ["testnet_command", ["inject", "hidden-mint"]],
      injectionTimeout,
    );
    if (number(exitCode)) throw new Error(text);
    return text.split("\n")[0];
  },
});

const canHaveChildren = () => Boolean(systemAddress("ChainRegistry"));

register({
  controls: () =>
    canHaveChildren() &&
    card(
      "children",
      "Child chains",
      el(
        "div",
        { class: "fields" },
        field("child-name", "Name of a new child chain, or shop/till", form.name, (value) => (form.name = value)),
      ),
      actionButton(addChildAction(form.name)),
      ownChildren().map((child) =>
        [messageAction("deposit", child), messageAction("withdraw", child), forgeAction(child)].map((action) =>
          actionButton(action),
        ),
      ),
    ),
  demo: {
    name: "service-chain",
    title: "Child chains: a deposit, a forgery, the rollback and a withdrawal",
    isAvailable: canHaveChildren,
    steps: [
      {
        text: "Start a child chain with its own council and rangers.",
        href: "#/",
        action: () => addChildAction(form.name),
      },
      {
        text: "A child chain can have children of its own.",
        href: "#/chains",
        action: () => addChildAction(`${form.name}/till`),
      },
      {
        text: "A cross-chain message deposits KLAY on the child.",
        href: "#/chains",
        action: () => messageAction("deposit", newestChild()),
      },
      {
        text: "A quorum of the child forges KLAY. A ranger proves it to the parent, which rolls the child back.",
        href: "#/",
        action: () => forgeAction(newestChild()),
      },
      { text: "After the rollback, the deposits are unchanged and the council's stake is smaller.", href: "#/chains" },
      {
        text: "The user withdraws. The KLAY arrives once a checkpoint of the child is final.",
        href: "#/chains",
        action: () => messageAction("withdraw", newestChild()),
      },
    ],
  },
});
