// The playhead: where it is in a recording, and how it moves. It has no clock; the page tells it how much time passed.

/** @import {Recording} from '#model/recording' */
/** @import {Markup} from '#text/markup' */
import { SECOND } from '#model/format';
import { clamp, countUntil } from '#model/sorted';

/** @typedef {{t: number, text: Markup}} Line a part of a lesson's text, and the time from which it is true */

/** The fastest reading pace, in units of the film a second. A message then takes most of a second. */
const MAX_PACE = 2.2;
const SECONDS_PER_CHARACTER = 0.04;
/** In seconds. Under load, thousands of messages lie between two sentences. */
const LONGEST_SENTENCE = 12;
/** At a fixed speed, no stretch without a notable event takes more seconds than this. */
const LONGEST_STRETCH = 2;
/** With reduced motion, the playhead jumps to the next sentence after so many seconds. */
const SECONDS_PER_JUMP = 5;
/** In seconds: the film between two lines of a lesson takes no longer, unless the first is still being read. */
const LONGEST_LINE = 6;
/** A step stops this far into a sentence's film, where its messages have left their sender. */
const LEAD_IN = 0.7;

/** @type {(text: Markup) => number} */
const charactersOf = ({ source }) => source.replace(/<[^>]*>|\s+(?=\s)/g, '').length;

export class Player {
  /** @type {'live' | 'playing' | 'paused'} */
  mode;
  /** By how much real time is slowed down. 0 is the reading pace: each sentence stays as long as it takes to read. */
  slowdown = 0;
  /** Whether to jump from sentence to sentence instead of moving. */
  jumps = false;
  /** The text of a lesson, which then sets the pace in place of the sentences. @type {Line[] | undefined} */
  lines;
  /** Whether the recording grows by itself. */
  isLive;
  /** Called for a step forward from the very end. */
  onStepBeyond = () => {};
  #t = 0;
  /** Where playing ends. */
  #until = Infinity;
  /** Whether the playhead then stays there. */
  #holds = false;
  #sinceJump = 0;
  #recording;

  /** @param {Recording} recording @param {boolean} isLive */
  constructor(recording, isLive) {
    this.#recording = recording;
    this.isLive = isLive;
    this.mode = isLive ? 'live' : 'paused';
    this.#t = recording.history.opening;
  }

  get t() {
    const { start, end } = this.#recording.history;
    return this.mode === 'live' ? end : clamp(this.#t, start, end);
  }

  /** The sentence at the playhead; none before the first, or once the picture has outdated it. */
  get moment() {
    const { moments } = this.#recording.history;
    const latest = moments[countUntil(moments, this.t) - 1];
    return this.t < (latest?.until ?? Infinity) ? latest : undefined;
  }

  /** Pauses at a time. @param {number} t */
  seek(t) {
    [this.mode, this.#t] = ['paused', t];
  }

  /** Goes to the present, or to the end of a recording that is complete. */
  goToEnd() {
    if (this.isLive) this.mode = 'live';
    else this.seek(this.#recording.history.end);
  }

  /** Plays a stretch, and then goes to the end unless it `holds`. @param {number} from @param {number} until */
  replay(from, until, holds = false) {
    [this.mode, this.#t, this.#until, this.#holds, this.#sinceJump] = ['playing', from, until, holds, 0];
  }

  toggle() {
    const { opening, end } = this.#recording.history;
    if (this.mode !== 'paused') this.seek(this.t);
    else if (this.t < Math.min(end, this.#until)) this.replay(this.t, this.#until, this.#holds);
    else if (this.t < end) this.replay(this.t, Infinity);
    else if (this.isLive) this.goToEnd();
    else this.replay(opening, Infinity);
  }

  /** Pauses at the next or the previous sentence. @param {1 | -1} direction */
  step(direction) {
    const { moments, opening, end } = this.#recording.history;
    const current = countUntil(moments, this.t) - 1;
    const isPastIt = current in moments && this.#stopAt(current) < this.t;
    const target = direction < 0 && isPastIt ? current : current + direction;
    if (target in moments) this.seek(this.#stopAt(target));
    else if (direction < 0) this.seek(opening);
    else if (this.t === end) this.onStepBeyond();
    else this.goToEnd();
  }

  /** @param {number} index of a moment */
  #stopAt(index) {
    const { moments, film } = this.#recording.history;
    const [from, to] = [film.at(moments[index].t), film.at(moments[index].until ?? moments[index + 1]?.t ?? film.end)];
    return Math.max(moments[index].t, film.timeAt(Math.min(from + LEAD_IN, (from + to) / 2)));
  }

  /** Moves the playhead, if it is playing. @param {number} seconds since the last call */
  advance(seconds) {
    if (this.mode !== 'playing') return;
    if (this.lines) this.#t = this.#afterWatching(seconds, this.lines);
    else if (this.jumps) this.#jump(seconds);
    else this.#t = this.slowdown ? this.#afterSlowedTime(seconds) : this.#afterReading(seconds);
    const { film } = this.#recording.history;
    // The film of a live recording keeps growing by a little, so its very end is never reached.
    if (film.at(this.#t) < film.at(this.#until) - 0.01) return;
    if (this.#holds) this.seek(this.#until);
    else this.goToEnd();
  }

  /** @param {number} seconds @param {Line[]} lines */
  #afterWatching(seconds, lines) {
    if (this.jumps) return this.#until;
    const { film } = this.#recording.history;
    const next = countUntil(lines, this.t);
    const line = lines[next - 1];
    const length = film.at(lines[next]?.t ?? this.#until) - film.at(line.t);

    // A line can be read before the next one appears.
    const reading = next in lines ? charactersOf(line.text) * SECONDS_PER_CHARACTER : 0;
    const watching = Math.min(length / MAX_PACE, LONGEST_LINE);
    const pace = length / Math.max(reading, watching);
    // Rounding must not take the playhead back before its line.
    return length > 0 ? Math.max(this.t, film.timeAt(film.at(this.t) + seconds * pace)) : this.#until;
  }

  /** @param {number} seconds */
  #jump(seconds) {
    this.#sinceJump += seconds;
    if (this.#sinceJump < SECONDS_PER_JUMP) return;
    const { moments, end } = this.#recording.history;
    const next = countUntil(moments, this.t);
    [this.#t, this.#sinceJump] = [next in moments ? this.#stopAt(next) : end, 0];
  }

  /** @param {number} seconds */
  #afterSlowedTime(seconds) {
    const [from, to] = this.#recording.history.film.stretchAt(this.t);
    const rushed = Math.min(to.t, this.t + (seconds * (to.t - from.t)) / LONGEST_STRETCH);
    return Math.max(rushed, this.t + (seconds * SECOND) / this.slowdown);
  }

  /** @param {number} seconds */
  #afterReading(seconds) {
    const { moments, film, opening } = this.#recording.history;
    const next = countUntil(moments, this.t);
    const { moment } = this;
    const from = moment?.t ?? moments[next - 1]?.until ?? opening;
    const to = Math.min(moment?.until ?? moments[next]?.t ?? film.end, this.#until);
    const characters = moment ? charactersOf(moment.text) : 80;
    const length = film.at(to) - film.at(from);
    const pace = clamp(
      length / (1 + characters * SECONDS_PER_CHARACTER),
      0.05,
      Math.max(MAX_PACE, length / LONGEST_SENTENCE),
    );
    // It stops at each sentence, so that a slow frame skips none.
    return Math.min(Math.max(to, this.t), film.timeAt(film.at(this.t) + seconds * pace));
  }
}
