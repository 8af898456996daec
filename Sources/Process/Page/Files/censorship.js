// The part of the injection form that is specific to `inject censorship`.

import { actionButton, castCommand, commandAction, commandOutput } from "./actions.js";
import { validatorNames } from "./colluders.js";
import { el, field } from "./dom.js";
import { grouped, isAddress, number } from "./format.js";
import { network } from "./network.js";
import { call } from "./rpc.js";

/** @typedef {import("./actions.js").Action} Action */

const defaultAccount = "1";
/** `spared` has the names of the validators that do not censor. */
const form = { account: defaultAccount, spared: new Set() };

/**
 * Does not wait for the fault to occur, because that takes a transaction of the account.
 * @returns {Action}
 */
function censorAction() {
  const [{ account }, all] = [form, validatorNames()];
  const chosen = all.filter((name) => !form.spared.has(name));
  const words = [
    "inject",
    "censorship",
    ...(account === defaultAccount ? [] : ["--account", account]),
    ...(chosen.length === all.length ? [] : ["--node", chosen.join()]),
  ];
  const action = commandAction("Inject", ...words);
  const isValid = isAddress(account) || /^\d+$/.test(account);
  return {
    ...action,
    obstacle:
      action.obstacle ||
      (!isValid && "Enter an address, or the number of a development account.") ||
      (!chosen.length && "Choose at least one validator."),
    async run() {
      const scheduled = await commandOutput([...words, "--json"]);
      if (scheduled === null) throw new Error("The nodes have not accepted the fault in time.");
      const height = grouped(number(JSON.parse(scheduled).height));
      return `The account is censored from block ${height} until you cancel the injection.`;
    },
  };
}

/**
 * Does not wait for the receipt, which a censored transaction never gets.
 * @param {string} from @returns {Action}
 */
const sendAction = (from) => ({
  id: "send censored",
  label: "Send a transaction",
  command: castCommand({ from, to: from }, "--async"),
  run: async () => `Transaction ${await call("eth_sendTransaction", { from, to: from })} was sent.`,
});

/** @param {string} name */
function drawCheckbox(name) {
  /** @param {any} event */
  const onchange = (event) => (event.target.checked ? form.spared.delete(name) : form.spared.add(name));
  const input = el("input", { type: "checkbox", value: name, checked: !form.spared.has(name), onchange });
  return el("label", { "data-key": name }, input, name);
}

export const censorshipFields = () => [
  field("censored", "Account (address or number)", form.account, (text) => (form.account = text.trim())),
  el("fieldset", { id: "censors" }, el("legend", {}, "Censored by"), validatorNames().map(drawCheckbox)),
];

export function censorshipButtons() {
  const sender = network.accounts.find((address, index) => [address, `${index}`].includes(form.account.toLowerCase()));
  return [actionButton(censorAction(), true), sender && actionButton(sendAction(sender))];
}
