// The chains above and below this one: a tree, with what each has committed to, and the letters on their way.

import { ask, call, network } from "./nodes.js";
import { amount, el, grouped, number, plural } from "./text.js";

const renewedEvery = 2000;
const levelsMax = 9; // as many as chains can stand one below the other
const shownMax = 20; // of one chain's children

let [isReading, readAt] = [false, -Infinity];

// MARK: Reading

/** Shows the tree, if this chain is not alone. */
export async function drawFamily(place) {
  if (isReading || !network.isConnected || performance.now() - readAt < renewedEvery) return;
  [isReading, readAt] = [true, performance.now()];
  try {
    const here = { chainId: network.chain, url: network.home };
    const top = await findTop(here);
    await readChildren(top, 1);
    const tree = el("ul", { class: "family" }, draw(top));
    if (!place.firstChild?.isEqualNode(tree)) place.replaceChildren(tree);
    place.closest("section").hidden = top === here && !top.children.length;
  } catch {
    // The next look asks again.
  } finally {
    isReading = false;
  }
}

/** The chain that is above all others which this one stands below, as far as they answer. */
async function findTop(chain) {
  for (let level = 1; level < levelsMax; level++) {
    const [parent] = chain.url === network.home ? [await call("council_parent")] : await ask(chain, ["council_parent"]);
    if (!parent?.node) break;
    const above = { chainId: number(parent.chainId), url: parent.node };
    if (!(await ask(above, ["eth_chainId"]).catch(() => null))) break;
    chain = above;
  }
  return chain;
}

async function readChildren(chain, level) {
  const questions = [["council_children"], ["eth_blockNumber"], ["council_parent"]];
  const [found, head, parent] = chain.url ? await ask(chain, ...questions).catch(() => []) : [];
  [chain.children, chain.head, chain.parent] = [(found ?? []).slice(0, shownMax), head, parent];
  chain.others = (found ?? []).length - chain.children.length;
  if (level < levelsMax) await Promise.all(chain.children.map((child) => readChildren(child, level + 1)));
}

// MARK: Writing

function draw(chain) {
  const id = number(chain.chainId);
  const title = `${chain.name ? `${chain.name}, ` : ""}chain ${id}`;
  const isHere = id === network.chain;
  return el("li", {},
    isHere || !chain.url ? el("strong", {}, title) : el("a", { href: `${chain.url}/` }, title),
    isHere ? " (this chain)" : null, chain.head ? `, block ${number(chain.head)}` : ", not responding", chain.committed ? standing(chain) : null,
    chain.parent?.trouble ? el("p", {}, el("span", { class: "chip bad" }, `problem with the parent chain: ${chain.parent.trouble}`)) : null,
    chain.children.length ? el("ul", {}, chain.children.map(draw)) : null,
    chain.others ? el("p", {}, `and ${plural(chain.others, "other")}`) : null);
}

/** What its parent says of a chain. */
function standing({ committed, final, sent, received, held, bond, era, frozen, parent }) {
  const times = number(era);
  return el("p", {},
    frozen ? el("span", { class: "chip bad" }, number(held) || number(bond) ? "frozen: its council misbehaved or withheld blocks" : "closed") : null,
    times ? el("span", { class: "chip bad" }, `rolled back ${times === 1 ? "once" : `${times} times`} after an invalid block`) : null,
    ` Checkpointed up to block ${number(committed)}, finalized up to block ${number(final)}. `,
    `${plural(number(sent), "message")} to the child, ${grouped(number(received))} to the parent${underWay(sent, received, parent)}. User deposits: `, amount(held), ". Council bond: ", amount(bond), ".");
}

/** Letters that one of two chains has sent and the other has not taken. `own` is what the lower one says. */
function underWay(sent, received, own) {
  if (!own?.sent) return "";
  // The two were not asked at the same moment.
  const [down, up] = [number(sent) - number(own.received), number(own.sent) - number(received)].map((count) => Math.max(0, count));
  return down || up ? `; in transit: ${grouped(down)} to the child, ${grouped(up)} to the parent` : "; none in transit";
}
