// Validators that collude: the checkboxes that choose them, and their twins in a partition.

import { el } from "./dom.js";
import { plural } from "./format.js";
import { network } from "./network.js";

const twinPrefix = "twin-";

export const validatorNames = () =>
  network.nodes.filter(({ address }) => network.council.has(address)).map(({ name }) => name);

/**
 * The second process with this node's key, if a partition has started one.
 * @param {string} name
 */
export const twinOf = (name) =>
  network.links.some(({ between }) => between.includes(twinPrefix + name)) ? twinPrefix + name : undefined;

/** The validators that vote on both sides of the present partition. */
export const twinnedNames = () => network.nodes.map(({ name }) => name).filter(twinOf);

/** Two quorums share at least this many validators. */
const forkThreshold = () => 2 * network.quorum - network.committee.length;

/**
 * The checkboxes with the threshold, and the validators that are checked.
 * @param {string} id @param {Set<string>} selection @param {boolean} isFork Otherwise, the fault needs a quorum.
 * @param {string} without What happens if none is checked.
 */
export function colluderChoice(id, selection, isFork, without) {
  const names = validatorNames();
  const chosen = names.filter((name) => selection.has(name));
  const needed = isFork ? forkThreshold() : network.quorum;
  const isEnough = chosen.length >= needed;
  /** @param {string} name */
  function drawCheckbox(name) {
    /** @param {any} event */
    const onchange = (event) => (event.target.checked ? selection.add(name) : selection.delete(name));
    const input = el("input", { type: "checkbox", value: name, checked: selection.has(name), onchange });
    return el("label", { "data-key": name }, input, name);
  }
  const threshold = el(
    "small",
    { class: "threshold", role: "status", "data-needed": needed, "data-enough": chosen.length > 0 && String(isEnough) },
    `${isFork ? "A fork" : "This fault"} needs ${needed} of ${plural(network.committee.length, "validator")}. `,
    chosen.length ? `${plural(chosen.length, "colluder is", "colluders are")} ${isEnough ? "enough" : "too few"}.` : without,
  );
  return {
    chosen,
    boxes: el("fieldset", { id, "data-key": id }, el("legend", {}, "Colluders"), names.map(drawCheckbox), threshold),
    options: chosen.length ? ["--colluders", chosen.join()] : [],
  };
}
