// Folded time. A message takes 0.1 ms, a sync 2 ms, an election timeout 200 ms, and then nothing happens for minutes.
// No linear scale shows all four, so the film gives the time between two notable instants a length that grows only
// with the logarithm of its duration. The timeline and the reading pace both follow the film.

import { MILLISECOND } from '#model/format';
import { clamp, countUntil, countUpTo } from '#model/sorted';

/** @typedef {{t: number, x: number}} Frame an instant, and its place in the film */

/** Longer than a message or a sync usually takes. */
export const QUIET = 15 * MILLISECOND;

/** @param {number} us */
const lengthOf = (us) => 0.8 + 0.6 * Math.log(1 + us / 50);

export class Film {
  /** @type {Frame[]} */
  #frames;
  /** The last instant, which need not be notable. */
  end;

  /** @param {number} start */
  constructor(start) {
    this.#frames = [{ t: start, x: 0 }];
    this.end = start;
  }

  get start() {
    return this.#frames[0].t;
  }

  get length() {
    return this.at(this.end);
  }

  /** Makes an instant notable. It is cheap near the end. @param {number} t */
  mark(t) {
    const frames = this.#frames;
    const at = countUntil(frames, t);
    if (at === 0 || frames[at - 1].t === t) return;
    frames.splice(at, 0, { t, x: 0 });
    for (let i = at; i < frames.length; i++) frames[i].x = frames[i - 1].x + lengthOf(frames[i].t - frames[i - 1].t);
    this.end = Math.max(this.end, t);
  }

  /** Returns the place of a time. @param {number} t */
  at(t) {
    const [a, b] = this.stretchAt(t);
    return a.x + (b.x - a.x) * clamp((t - a.t) / (b.t - a.t || 1), 0, 1);
  }

  /** Returns the time at a place. @param {number} x */
  timeAt(x) {
    const [a, b] = this.#stretch(countUpTo(this.#frames, x, (frame) => frame.x) - 1);
    return a.t + (b.t - a.t) * clamp((x - a.x) / (b.x - a.x || 1), 0, 1);
  }

  /** Returns the notable instants before and after a time. @param {number} t */
  stretchAt(t) {
    return this.#stretch(countUntil(this.#frames, t) - 1);
  }

  /**
   * Returns the stretches between two times in which nothing notable happens.
   * @param {number} from
   * @param {number} to
   */
  quietStretches(from, to) {
    const first = Math.max(0, countUntil(this.#frames, from) - 1);
    const stretches = Array.from({ length: countUntil(this.#frames, to) - first }, (_, i) => this.#stretch(first + i));
    return stretches.filter(([a, b]) => b.t - a.t > QUIET);
  }

  /** @param {number} index @returns {[Frame, Frame]} */
  #stretch(index) {
    const a = this.#frames[Math.max(0, index)];
    const rest = this.end - a.t;
    return [a, this.#frames[Math.max(0, index) + 1] ?? { t: this.end, x: a.x + (rest > 0 ? lengthOf(rest) : 0) }];
  }
}
