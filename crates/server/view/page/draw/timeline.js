// The timeline: a lane for each server and a line for each message, along the film. Quiet time is shaded.

/** @import {History} from '#model/history' */
/** @import {Message} from '#model/messages' */
import { element, show, widthOf } from '#draw/dom';
import { square } from '#draw/shapes';
import { countOf } from '#model/log';
import { lossOf } from '#model/messages';
import { UNTIMED } from '#model/motion';
import { between, clamp, countUntil } from '#model/sorted';
import { classes, html } from '#text/markup';
import { colour, colourOf, duration } from '#text/words';

/** Pixels for a unit of the film, unless all of it fits at a larger scale. */
const SCALE = 5;
const LEFT = 30;
const RIGHT = 3;
/** Above the lanes are two rows of labels. */
const TOP = 44;
/** The least distance between two rounds of heartbeats, in pixels. */
const ROUTINE_SPACING = 7;

/** The part of a history that is in sight. */
class Window {
  /** @param {History} history @param {number} width @param {number} offset the place in the film at its left edge */
  constructor(history, width, offset) {
    const room = width - LEFT - RIGHT;
    this.history = history;
    this.width = width;
    this.scale = Math.max(SCALE, room / (history.film.length || 1));
    this.length = room / this.scale;
    this.offset = clamp(offset, 0, history.film.length - this.length);
    this.from = history.film.timeAt(this.offset);
    this.to = history.film.timeAt(this.offset + this.length);
    // A server that has left keeps its lane while its last events are in sight.
    const shown = [this.from, this.to].flatMap((t) => history.worldAt(t).shown());
    const changing = [...history.lanes].filter(([, lane]) => between(lane, this.from, this.to).length > 0);
    this.ids = [...new Set([...shown.map(({ id }) => id), ...changing.map(([id]) => id)])].sort((a, b) => a - b);
    this.spacing = this.ids.length > 5 ? 13 : this.ids.length > 3 ? 16 : 24;
    this.bottom = TOP + this.spacing * Math.max(0, this.ids.length - 1);
  }

  /** @param {number} t */
  x(t) {
    return LEFT + (this.history.film.at(t) - this.offset) * this.scale;
  }

  /** @param {number} id */
  y(id) {
    return TOP + this.ids.indexOf(id) * this.spacing;
  }
}

export class Timeline {
  /** @type {Window | undefined} */
  #window;
  #end = 0;
  /** While the reader drags the playhead, the window stays where it is. */
  isHeld = false;

  /** Returns the time under a pointer. @param {PointerEvent} event */
  timeAt({ clientX }) {
    const x = clientX - element('timeline').getBoundingClientRect().left - LEFT;
    const view = this.#window;
    return view ? view.history.film.timeAt(view.offset + clamp(x / view.scale, 0, view.length)) : 0;
  }

  /** @param {History} history @param {number} t @param {number} width */
  draw(history, t, width) {
    const [old, place] = [this.#window, history.film.at(t)];
    // The window turns like a page, so that nothing but the playhead moves during a replay.
    const share = old ? (place - old.offset) / old.length : -1;
    const stays = old && (this.isHeld || (share >= 0.02 && share <= 0.92));
    const offset = stays ? old.offset : place - (old?.length ?? width / SCALE) * 0.2;
    const hasGrown = old && history.end !== this.#end && (old.to >= this.#end || old.history !== history);
    const hasMoved = old && clamp(offset, 0, history.film.length - old.length) !== old.offset;
    const view =
      !old || hasGrown || hasMoved || old.width !== width || old.history !== history
        ? this.#turn(history, width, offset)
        : old;
    if (history.end !== this.#end || view !== old) show('terms', drawTerms(history));
    this.#end = history.end;
    show('proposals', html`${drawProposals(view, t)}`);
    element('playhead').setAttribute('d', `M${view.x(t).toFixed(1)} ${TOP - 12}V${view.bottom + 12}`);
  }

  /** @param {History} history @param {number} width @param {number} offset */
  #turn(history, width, offset) {
    const view = new Window(history, width, offset);
    this.#window = view;
    element('timeline').setAttribute('height', String(view.bottom + 30));
    const names = view.ids.map((id) => html`<text y="${view.y(id) + 4}">n${id}</text>`);
    show(
      'diagram',
      html`<g>${drawFolds(view)}</g><g>${drawFlights(view)}</g><g>${drawLanes(view)}</g>
        <rect class="margin" width="${LEFT}" height="100%"/>
        <rect class="margin" x="${width - RIGHT}" width="${RIGHT}" height="100%"/>
        <g>${names}</g><g>${drawMarks(view)}</g>`,
    );
    return view;
  }
}

/** @param {Window} view */
function drawFolds(view) {
  let free = LEFT;
  return view.history.film.quietStretches(view.from, view.to).map(([a, b]) => {
    const [left, right, text] = [view.x(a.t), view.x(b.t), duration(b.t - a.t)];
    const [middle, reach] = [(left + right) / 2, widthOf(text, '12px') / 2 + 3];
    const hasRoom = middle - reach >= free && middle + reach <= view.width;
    if (hasRoom) free = middle + reach;
    return html`<rect class="fold" x="${left}" y="${TOP - 10}" width="${right - left}"
      height="${view.bottom - TOP + 20}"/>
      ${hasRoom && html`<text class="span" x="${middle}" y="${view.bottom + 25}">${text}</text>`}`;
  });
}

/** @param {Window} view */
function drawLanes(view) {
  return view.ids.map((id) => {
    const [lane, y] = [view.history.lanes.get(id) ?? [], view.y(id)];
    const phases = lane.slice(Math.max(0, countUntil(lane, view.from) - 1), countUntil(lane, view.to));
    return phases.map(({ t, look, term, isInterrupted }, i) => {
      const [left, right] = [view.x(Math.max(t, view.from)), view.x(phases[i + 1]?.t ?? view.to)];
      const style = classes('lane', look, isInterrupted && 'interrupted', colour(term));
      return html`<path class="${style}" d="M${left} ${y}H${right}"/>`;
    });
  });
}

/** All lines of one style are one path, since there may be thousands. @param {Window} view */
function drawFlights(view) {
  /** @type {Map<string, string>} */
  const paths = new Map();
  /** @type {Map<number, number>} */
  const lastRoutine = new Map();
  for (const message of between(view.history.messages, view.from - 1, view.to)) {
    const { t, to, body, isRoutine, received } = message;
    if (isRoutine && (received === undefined || body.kind !== 'Heartbeat')) continue;
    if (isRoutine && view.x(t) < (lastRoutine.get(to) ?? 0) + ROUTINE_SPACING) continue;
    if (isRoutine) lastRoutine.set(to, view.x(t));
    const style = `${colourOf(body)} ${isRoutine ? 'routine' : ''}`;
    paths.set(style, (paths.get(style) ?? '') + lineOf(message, view));
  }
  return [...paths].map(([style, path]) => html`<path class="flight ${style}" d="${path}"/>`);
}

/** A lost message ends in a cross, before the next lane. @param {Message} message @param {Window} view */
function lineOf(message, view) {
  const { t, from, to, received } = message;
  if (!view.ids.includes(from) || !view.ids.includes(to)) return '';
  const start = `M${view.x(t).toFixed(1)} ${view.y(from)}`;
  if (received !== undefined) return `${start}L${view.x(received).toFixed(1)} ${view.y(to)}`;
  if (!lossOf(message, view.history.end)) return '';
  const rise = Math.sign(view.y(to) - view.y(from)) * view.spacing * 0.55;
  return `${start}l${((UNTIMED * view.scale) / 2).toFixed(1)} ${rise.toFixed(1)}m-2.5 -2.5l5 5m0 -5l-5 5`;
}

/** An entry is hollow until the playhead has passed its commit. @param {Window} view @param {number} now */
function drawProposals(view, now) {
  let free = LEFT;
  return between(view.history.proposals, view.from, view.to).map(({ t, node, run, committed = Infinity }) => {
    if (view.x(t) < free || !view.ids.includes(node)) return undefined;
    const { markup, reach } = square(
      committed <= now ? '' : 'hollow',
      countOf([run]) > 1 ? `${run.index}…` : String(run.index),
    );
    const x = view.x(t) + reach - 4;
    free = x + reach * (reach > 14 ? 6 : 1) + 5;
    return (
      x + reach <= view.width &&
      html`<g class="${colour(run.term)}" transform="translate(${x} ${view.y(node)})">${markup}</g>`
    );
  });
}

/** @param {Window} view */
function drawMarks(view) {
  const free = [0, 0];
  const marks = between(view.history.moments, view.from, view.to).flatMap(({ t, mark }) => {
    if (!mark) return [];
    const [x, width] = [view.x(t), widthOf(mark, '13px')];
    const left = x + 4 + width <= view.width ? x + 4 : x - 4 - width;
    const row = free.findIndex((end) => end < Math.min(x, left));
    if (row < 0) return [];
    free[row] = Math.max(x, left + width) + 6;
    return [{ mark, x, left, top: row * 15 }];
  });
  return [
    marks.map(({ x, top }) => html`<path class="leader-line" d="M${x} ${top + 2}V${TOP - 10}"/>`),
    marks.map(({ mark, left, top }) => html`<text class="mark" x="${left}" y="${top + 12}">${mark}</text>`),
  ];
}

/** The whole film in one line: the terms that had a leader. @param {History} history */
function drawTerms({ lanes, film }) {
  const place = (/** @type {number} */ t) => (1000 * film.at(t)) / (film.length || 1);
  const reigns = [...lanes.values()].flatMap((lane) => {
    const changes = lane.filter(({ look, term }, i) => look !== lane[i - 1]?.look || term !== lane[i - 1]?.term);
    return changes.flatMap(({ t, look, term }, i) =>
      look === 'leader' ? [{ term, t, end: changes[i + 1]?.t ?? film.end }] : [],
    );
  });
  const bars = reigns
    .sort((a, b) => a.term - b.term)
    .map(
      ({ term, t, end }) =>
        html`<rect class="${colour(term)}" x="${place(t)}" width="${place(end) - place(t)}" height="4"/>`,
    );
  return html`${bars}`;
}
