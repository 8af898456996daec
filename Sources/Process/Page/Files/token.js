// Asks for the network's rpcToken. It is kept in memory only, so a reload forgets it.

import { el, hint } from "./dom.js";
import { RequestError } from "./events.js";

export const unauthorizedCode = 4100;

/**
 * The user's latest answer. Requests that are refused at the same time share one dialog.
 * @type {Promise<string> | null}
 */
let answer = null;

/**
 * The result is empty if the user cancels.
 * @param {boolean} wasWrong @returns {Promise<string>}
 */
function askForToken(wasWrong) {
  const input = /** @type {HTMLInputElement} */ (el("input", { id: "token", type: "password", required: true }));
  const dialog = /** @type {HTMLDialogElement} */ (el("dialog", { class: "card", "data-wrong": wasWrong }));
  const confirm = () => input.reportValidity() && dialog.close(input.value.trim());
  input.onkeydown = (event) => {
    if (event.key !== "Enter") return;
    // Otherwise the key would also press the button that gets the focus back.
    event.preventDefault();
    confirm();
  };
  dialog.append(
    el("h2", {}, el("label", { for: "token" }, wasWrong ? "That token is wrong" : "This action needs a token")),
    hint("Enter the rpcToken of the network's manifest."),
    input,
    el("button", { class: "primary", onclick: confirm }, "Continue"),
    el("button", { class: "quiet", onclick: () => dialog.close("") }, "Cancel"),
  );
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove();
      resolve(dialog.returnValue);
    };
  });
}

/** @param {Promise<string>} refused */
function forget(refused) {
  if (answer === refused) answer = null;
}

/**
 * Repeats a refused request with the token, until the node accepts that or the user cancels.
 * @param {(token: string) => Promise<any>} send Returns the response object.
 */
export async function withToken(send) {
  for (let wasWrong = false; ; wasWrong = true) {
    const asked = (answer ??= askForToken(wasWrong));
    const token = await asked;
    const response = token && (await send(token));
    if (token && response?.error?.code !== unauthorizedCode) return response;
    forget(asked);
    if (!token) throw new RequestError("This action needs the network's rpcToken.");
  }
}
