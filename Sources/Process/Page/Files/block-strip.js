// The latest blocks as a row of tiles, each filled as far as the block is.

import { blocks, readBlock } from "./blocks.js";
import { load as loadCached } from "./cache.js";
import { el, svg } from "./dom.js";
import { faults } from "./faults.js";
import { grouped, number } from "./format.js";
import { partyName } from "./names.js";
import { isRejected, network } from "./network.js";

const shownMax = 14;

/**
 * The signers of an invalid block keep building on it, so it is pinned once it would leave their strip.
 * @param {number} oldest The lowest height that is shown anyway.
 */
function pinnedBlocks(oldest) {
  const height = number(network.fault?.height);
  if (network.fault?.cause !== "invalidBlock" || height >= oldest) return [];
  const known = blocks.find((block) => block.height === height);
  return known ? [known] : (loadCached(`tile ${height}`, () => readBlock(height)).value ?? []);
}

/** @param {string} path The view that a tile links to. @param {number} [selected] */
export function drawBlockStrip(path, selected) {
  const faulty = new Set(
    [...faults.values()]
      .filter((fault) => !fault.recovery && !fault.undone && !fault.drill)
      .map((fault) => number(fault.height)),
  );
  const latest = blocks.slice(-shownMax);
  const pinned = pinnedBlocks(latest[0]?.height ?? 0);
  const invalid = network.fault?.cause === "invalidBlock" && number(network.fault.height);
  return el(
    "nav",
    { class: "strip", "aria-label": "Latest blocks" },
    [...latest.slice(pinned.length), ...pinned]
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
            "data-pinned": height === pinned[0]?.height,
            "aria-current": height === selected && "true",
          },
          svg(
            "svg",
            { viewBox: "0 0 1 1", preserveAspectRatio: "none", "aria-hidden": "true" },
            svg("rect", { y: 1 - fill, width: 1, height: fill }),
          ),
          el("strong", {}, grouped(height)),
          el("small", {}, `${grouped(count)} tx`),
          el("small", {}, height === invalid ? "✕ invalid" : isRejected(height) ? "✕ rejected" : remark),
        );
      }),
  );
}
