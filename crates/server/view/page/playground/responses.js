// A server records consecutive responses with the same outcome as one event, which names only the first request. The
// playground has every request, so it can often name the others, whose clients would otherwise seem to wait for ever.

/** @import {Event} from '#model/format' */

export class Responses {
  /** The IDs of the requests that wait on each server. @type {Map<number, number[]>} */
  #waiting = new Map();

  /** Returns an event, or one for each response in it if it answers all that wait. @param {Event} event @returns {Event[]} */
  separate(event) {
    const waiting = this.#waiting.get(event.node) ?? [];
    if (event.type === 'request') this.#waiting.set(event.node, [...waiting, event.id]);
    if (event.type === 'fault' && event.fault === 'kill') this.#waiting.delete(event.node);
    if (event.type !== 'response') return [event];

    const others = waiting.filter((id) => id !== event.id);
    const answersAll = event.count === others.length + 1;
    this.#waiting.set(event.node, answersAll ? [] : others);
    return answersAll ? [event.id, ...others].map((id) => ({ ...event, id, count: 1 })) : [event];
  }
}
