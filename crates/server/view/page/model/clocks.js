// Shifts the clocks of servers on different machines until heartbeats no longer arrive before they are sent.

/** @import {Event} from '#model/format' */
import { direction } from '#model/format';

/** The median of so many heartbeats decides, since single times can be off by a whole batch of inputs. */
const SAMPLES = 15;
const MIN_SAMPLES = 5;
/** Enough for clocks that differ by a minute. */
const MAX_UNPAIRED = 20_000;

export class Clocks {
  /** What is added to the times of each server. @type {Map<number, number>} */
  #shifts = new Map();
  /** The time of the first end of each heartbeat, until the other is seen. @type {Map<string, number>} */
  #unpaired = new Map();
  /** @type {Map<string, {from: number, to: number, transits: number[]}>} */
  #links = new Map();

  /** @param {number} node */
  shiftOf(node) {
    return this.#shifts.get(node) ?? 0;
  }

  /** @param {Event} event with the time of its own server */
  observe(event) {
    // Term and round make a heartbeat unique; other messages may be repeated.
    if ((event.type !== 'send' && event.type !== 'receive') || !('round' in event.message)) return;
    const isSent = event.type === 'send';
    const [from, to] = isSent ? [event.node, event.peer] : [event.peer, event.node];
    const name = `${direction(from, to)} ${event.message.kind} ${event.message.term} ${event.message.round}`;
    const other = this.#unpaired.get(`${name} ${!isSent}`);
    if (other === undefined) {
      if (this.#unpaired.size >= MAX_UNPAIRED) this.#unpaired.clear();
      this.#unpaired.set(`${name} ${isSent}`, event.t);
      return;
    }
    this.#unpaired.delete(`${name} ${!isSent}`);
    const earlier = this.#links.get(direction(from, to))?.transits.slice(1 - SAMPLES) ?? [];
    const transits = [...earlier, isSent ? other - event.t : event.t - other];
    this.#links.set(direction(from, to), { from, to, transits });
  }

  /** Advances the clocks that are behind, and returns by how much. */
  adjust() {
    /** @type {Map<number, number>} */
    const steps = new Map();
    // A step can put another server behind, but no chain is longer than the number of links.
    for (let pass = 0; pass < this.#links.size; pass++) {
      for (const { from, to } of this.#links.values()) {
        const [there, back] = [this.#transit(from, to), this.#transit(to, from)];
        if (there === undefined || back === undefined || there >= 0 || there + back < 0) continue;
        // Both directions are taken to be equally fast.
        const step = Math.round((back - there) / 2);
        this.#shifts.set(to, this.shiftOf(to) + step);
        steps.set(to, (steps.get(to) ?? 0) + step);
      }
    }
    return steps;
  }

  /** @param {number} from @param {number} to */
  #transit(from, to) {
    const transits = this.#links.get(direction(from, to))?.transits.toSorted((a, b) => a - b) ?? [];
    if (transits.length < MIN_SAMPLES) return undefined;
    return transits[transits.length >> 1] + this.shiftOf(to) - this.shiftOf(from);
  }
}
