// Searching lists that are in order.

/**
 * Returns how many items have a key of at most `limit`.
 * @template Item
 * @param {Item[]} items in the order of their keys
 * @param {number} limit
 * @param {(item: Item) => number} keyOf
 */
export function countUpTo(items, limit, keyOf) {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keyOf(items[middle]) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns how many items are not later than `t`. @type {(items: {t: number}[], t: number) => number} */
export const countUntil = (items, t) => countUpTo(items, t, (item) => item.t);

/**
 * Returns the items later than `from`, up to and including `to`.
 * @template {{t: number}} Item
 * @param {Item[]} items
 * @param {number} from
 * @param {number} to
 */
export function between(items, from, to) {
  return items.slice(countUntil(items, from), countUntil(items, to));
}

/** @type {(value: number, low: number, high: number) => number} */
export const clamp = (value, low, high) => Math.max(low, Math.min(high, value));
