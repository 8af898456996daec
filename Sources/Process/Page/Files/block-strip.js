// The latest blocks as a row of tiles, each filled as far as the block is.

import { blocks } from "./blocks.js";
import { el, svg } from "./dom.js";
import { faults } from "./faults.js";
import { grouped, number } from "./format.js";
import { partyName } from "./names.js";
import { isRejected } from "./network.js";

const shownMax = 14;

/** @param {string} path The view that a tile links to. @param {number} [selected] */
export function drawBlockStrip(path, selected) {
  const faulty = new Set(
    [...faults.values()]
      .filter((fault) => !fault.recovery && !fault.undone && !fault.drill)
      .map((fault) => number(fault.height)),
  );
  return el(
    "nav",
    { class: "strip", "aria-label": "Latest blocks" },
    blocks
      .slice(-shownMax)
      .reverse()
      .map(({ height, count, load, miner, round }) => {
        const fill = count ? Math.max(0.06, load) : 0;
        const remark = faulty.has(height) ? "! fault" : round ? `↻ round ${round}` : partyName(miner);
        return el(
          "a",
          {
            href: `#/${path}/${height}`,
            class: isRejected(height) && "rejected",
            "data-round": round,
            "aria-current": height === selected && "true",
          },
          svg(
            "svg",
            { viewBox: "0 0 1 1", preserveAspectRatio: "none", "aria-hidden": "true" },
            svg("rect", { y: 1 - fill, width: 1, height: fill }),
          ),
          el("strong", {}, grouped(height)),
          el("small", {}, `${grouped(count)} tx`),
          el("small", {}, isRejected(height) ? "✕ rejected" : remark),
        );
      }),
  );
}
