// Limits a list of faults in such a way that a lasting fault cannot push out the others.

/**
 * Faults with the same key repeat each other. A sealed fault is never a repetition.
 * @param {import("./faults.js").Fault} fault
 */
export const repetitionKey = ({ id, sealed, era, kind, rule, guilty, drill }) =>
  sealed || kind === "FORK" ? id : [era, kind, rule, Boolean(drill), guilty].join();

/**
 * Keeps `countMax` items. The most frequent key loses its oldest items first, but not its very first one. Only if
 * nothing is repeated does the oldest item go.
 * @template Item
 * @param {Item[]} items Oldest first. @param {number} countMax @param {(item: Item) => string} keyOf
 */
export function limitRepetitions(items, countMax, keyOf) {
  if (items.length <= countMax) return items;
  /** @type {Map<string, Item[]>} */
  const repetitions = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (repetitions.has(key)) repetitions.get(key)?.push(item);
    else repetitions.set(key, []);
  }
  const [kept, lists] = [new Set(items), [...repetitions.values()]];
  while (kept.size > countMax) {
    const oldest = lists.reduce((longest, list) => (list.length > longest.length ? list : longest)).shift();
    if (oldest === undefined) break;
    kept.delete(oldest);
  }
  return [...kept].slice(-countMax);
}
