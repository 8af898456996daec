// Steps through a demo on the running network. A bar above every view shows the current step.

import { actionButton, perform } from "./actions.js";
import { card, el, hint } from "./dom.js";
import { redraw } from "./events.js";
import { extensions } from "./extensions.js";

/** @type {{demo: import("./extensions.js").Demo, position: number, result?: string} | null} */
let current = null;

export function drawDemoList() {
  const demos = extensions
    .flatMap(({ demo }) => (demo && (demo.isAvailable?.() ?? true) ? [demo] : []))
    .sort((one, other) => Number(other.isFirst ?? false) - Number(one.isFirst ?? false) || one.name.localeCompare(other.name));
  return card(
    "demos",
    "Step through a demo",
    demos.map((demo) =>
      el(
        "div",
        { class: "action" },
        el("button", { "data-demo": demo.name, onclick: () => (current = { demo, position: 0 }) }, "Start"),
        demo.title,
      ),
    ),
    hint("A demo runs on this network, one step for each click."),
  );
}

export function drawDemoBar() {
  if (!current) return null;
  const run = current;
  const {
    demo: { steps },
    position,
  } = run;
  const step = steps[position];
  const advance = () => {
    run.position = Math.max(run.position, position + 1);
    redraw();
  };
  /** @param {import("./actions.js").Action} action */
  const performStep = async (action) => {
    location.hash = step.href;
    run.result = undefined;
    if (!(await perform(action))) return;
    run.result = step.result;
    advance();
  };
  const show = () => {
    location.hash = step.href;
    advance();
  };
  return el(
    "section",
    { id: "demo", class: "notice-bar demo", "data-step": position, "aria-label": "Demo" },
    el("p", { class: "lesson", hidden: !run.result }, run.result),
    el(
      "p",
      {},
      step ? [el("strong", {}, `Step ${position + 1} of ${steps.length}. `), step.text] : "The demo has ended.",
    ),
    step &&
      (step.action
        ? actionButton(step.action(), true, performStep)
        : el("button", { class: "primary", onclick: show }, "Show")),
    step?.action && el("button", { class: "quiet", onclick: advance }, "Skip"),
    el("button", { class: "quiet", onclick: () => (current = null) }, "Close"),
  );
}
