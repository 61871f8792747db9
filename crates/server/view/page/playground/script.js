// All that was done to a cluster. Equal actions give equal events, so a script leads back to any moment.

import { MILLISECOND } from '#model/format';
import { exactly, MAX_CHARACTERS, MAX_WAITED_MS, waitedIn, waitOf } from '#playground/link';

/** Passes before and after each action except a wait, as in `experiment.rs`. */
export const ACTION_TIME = 10;
/** Leaves room for the story, its step and the playhead. */
const MAX_WRITTEN_CHARACTERS = MAX_CHARACTERS - 100;

export class Script {
  /** @type {{action: string, from: number, to: number}[]} */
  #lines = [];
  #start;

  /** @param {string} setup @param {number} start the cluster's time before the first action */
  constructor(setup, start) {
    this.setup = setup;
    this.#start = start;
  }

  /** Absent if the experiment is too long for one. */
  get link() {
    const actions = this.#lines.map(({ action }) => action);
    const link = actions.length > 0 ? `#${this.setup}&do=${actions.join(',')}` : `#${this.setup}`;
    const fits = link.length <= MAX_WRITTEN_CHARACTERS && waitedIn(actions) <= MAX_WAITED_MS;
    return fits ? link : undefined;
  }

  /** @param {string} action @param {number} to the cluster's time after it */
  push(action, to) {
    const last = this.#lines.at(-1);
    const continuesWait = last && waitOf(last.action) !== undefined && waitOf(action) !== undefined;
    if (continuesWait) Object.assign(last, { action: `wait:${exactly(waitedIn([last.action, action]))}`, to });
    else this.#lines.push({ action, from: last?.to ?? this.#start, to });
  }

  /** Returns the actions that end at a time, with a wait or a step cut short. @param {number} t in whole microseconds */
  upTo(t) {
    return this.#lines.flatMap(({ action, from, to }) => {
      const margin = waitOf(action) === undefined ? ACTION_TIME : 0;
      if (to - margin <= t) return [action];
      if (from + margin >= t) return [];
      return [`${action.split(':')[0]}:${exactly((t - from - margin) / MILLISECOND)}`];
    });
  }
}
