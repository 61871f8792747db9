// Where the servers stand. Any may talk to any other, so all have equal places: the first on top, then clockwise.

/** @typedef {{x: number, y: number}} Point */
/** @typedef {{left: number, top: number, right: number, bottom: number}} Box */
/** @typedef {Point & {isAbove: boolean}} Place `isAbove` is the side of its caption */
/** @typedef {{width: number, height: number, radius: number, places: Map<number, Place>, captionLines: 1 | 2}} Layout */

/** From the disc to the election timer around it. */
export const TIMER_GAP = 8;
/** The room for a server's text, and its height by the number of lines. */
const CAPTION = { width: 124, heights: { 1: 32, 2: 52 } };

/** The ring of three servers on a phone, on a laptop, and on a large screen. More servers get smaller discs. */
const SIZES = {
  narrow: { radius: 28, shrink: 1.6, height: 284, growth: 18, reach: 172 },
  short: { radius: 36, shrink: 2.6, height: 364, growth: 14, reach: 150 },
  full: { radius: 42, shrink: 3.2, height: 424, growth: 14, reach: 172 },
};

/** @param {number[]} ids @param {number} width @param {boolean} isShort whether the window is @returns {Layout} */
export function layOut(ids, width, isShort) {
  const isNarrow = width < 400;
  const size = SIZES[isNarrow ? 'narrow' : isShort ? 'short' : 'full'];
  const more = Math.min(6, Math.max(0, ids.length - 3));
  const radius = size.radius - more * size.shrink;
  // A crowded ring has no room for all that could be said. On a phone, it must also leave room for the logs.
  const captionLines = ids.length > (isNarrow ? 3 : 7) ? 1 : 2;
  const spared = isNarrow ? 2 * (CAPTION.heights[2] - CAPTION.heights[captionLines]) : 0;
  const height = size.height + Math.min(more, 3) * size.growth - spared;
  // An even number of servers has none on top, so that none is hidden behind a link.
  const turn = ids.length % 2 === 0 ? -0.5 : 0;
  const angles = ids.map((_, i) => ((i + turn) / ids.length) * 2 * Math.PI);
  const [xs, ys] = [angles.map(Math.sin), angles.map((angle) => -Math.cos(angle))];
  const reach = Math.min(width / 2 - CAPTION.width / 2, size.reach + more * 10) / Math.max(0.01, ...xs);
  const [highest, lowest, margin] = [Math.min(...ys), Math.max(...ys), radius + CAPTION.heights[captionLines]];
  const places = ids.map((id, i) => {
    const share = lowest - highest < 0.01 ? 0.5 : (ys[i] - highest) / (lowest - highest);
    const place = { x: width / 2 + xs[i] * reach, y: margin + share * (height - 2 * margin), isAbove: share < 0.45 };
    return /** @type {const} */ ([id, place]);
  });
  return { width, height, radius, places: new Map(places), captionLines };
}

/** Returns what servers and their captions cover. @param {Layout} layout @returns {Box[]} */
export function boxesOf({ places, radius, captionLines }) {
  const height = CAPTION.heights[captionLines];
  return [...places.values()].flatMap(({ x, y, isAbove }) => {
    const top = isAbove ? y - radius - height : y + radius;
    const caption = { left: x - CAPTION.width / 2, right: x + CAPTION.width / 2, top, bottom: top + height };
    return [boxAround({ x, y }, radius + TIMER_GAP - 2), caption];
  });
}

/** @type {(centre: Point, reach: number) => Box} */
export const boxAround = ({ x, y }, reach) => ({
  left: x - reach,
  right: x + reach,
  top: y - reach,
  bottom: y + reach,
});

/** @type {(a: Box, b: Box) => boolean} */
export const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;

/**
 * Returns a point on the way between two servers. Each direction keeps to its right, so that messages never meet.
 * @param {Point} from
 * @param {Point} to
 * @param {{clearance: number, share: number, aside: number}} where `clearance` is left out at both ends
 */
export function onTheWay(from, to, { clearance, share, aside }) {
  const distance = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const heading = { x: (to.x - from.x) / distance, y: (to.y - from.y) / distance };
  const way = clearance + (distance - 2 * clearance) * share;
  return { x: from.x + heading.x * way - heading.y * aside, y: from.y + heading.y * way + heading.x * aside, heading };
}
