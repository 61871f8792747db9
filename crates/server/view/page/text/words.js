// How servers, entries and times are written. In a sentence they look as they do in the figure.

/** @import {Body, Members, Position, Run} from '#model/format' */
/** @import {Recording} from '#model/recording' */
/** @import {Server, World} from '#model/world' */
import { MILLISECOND, SECOND } from '#model/format';
import { countOf, endOf } from '#model/log';
import { lookOf, majorityOf } from '#model/world';
import { classes, html, listed, Markup } from '#text/markup';

/** Longer keys and values would push a sentence over the logs. */
const MAX_QUOTED = 24;
/** A simulator counts from 0; a clock that is past this counts from 1970. */
const YEAR = 365 * 24 * 3600 * SECOND;

/** These find what `chip` and `tile` have written. */
const CHIPS = /<span class="[^"]*" data-server="(\d+)">n\d+<\/span>/g;
const TILES = /<span class="[^"]*" data-entry="(\d+)@(\d+)">\d+<\/span>/g;

/** Returns the class with the colour of a term. @type {(term: number) => string} */
export const colour = (term) => `term-${term % 4}`;

/** @param {Server} server */
export function chip(server) {
  const style = classes('chip', lookOf(server), colour(server.term), server.process === 'paused' && 'paused');
  return html`<span class="${style}" data-server="${server.id}">n${server.id}</span>`;
}

/** Like a cell, it is filled only if the entry is committed. @param {Position} entry @param {World} world */
export function tile(entry, world) {
  const style = classes('tile', colour(entry.term), world.isCommitted(entry) && 'committed');
  return html`<span class="${style}" data-entry="${entry.index}@${entry.term}">${entry.index}</span>`;
}

/** Returns a text in which servers and entries look as they do in a world. @param {Markup} text @param {World} world */
export function redrawn({ source }, world) {
  const withServers = source.replace(CHIPS, (_, id) => chip(world.server(Number(id))).source);
  const withEntries = withServers.replace(
    TILES,
    (_, index, term) => tile({ index: Number(index), term: Number(term) }, world).source,
  );
  return new Markup(withEntries);
}

/** Whether a server or an entry in a text no longer looks as it does in a world. @param {Markup} text @param {World} world */
export const isOutdated = (text, world) => redrawn(text, world).source !== text.source;

/** Returns "n1, n2 and n3". @type {(ids: number[], world: World) => Markup} */
export const chips = (ids, world) => listed(ids.map((id) => chip(world.server(id))));

/** Returns "2 of 3", or both majorities of a joint configuration. @param {Members} members */
export function quorum({ voters, old_voters }) {
  const share = (/** @type {number[]} */ all) => `${majorityOf(all)} of ${all.length}`;
  return old_voters ? `${share(old_voters)} old and ${share(voters)} new` : share(voters);
}

/** @param {Position} entry that is being discarded */
export const struckTile = ({ index, term }) => html`<span class="tile ${colour(term)} struck">${index}</span>`;

/** Returns "entry 5" or "entries 5 to 9". @param {Run[]} runs not empty @param {World} world */
export function entries(runs, world) {
  const last = runs[runs.length - 1];
  if (countOf(runs) === 1) return html`entry ${tile(last, world)}`;
  return html`entries ${tile(runs[0], world)} to ${tile({ index: endOf(last), term: last.term }, world)}`;
}

/** @param {string} text from outside */
export function quoted(text) {
  const characters = [...text];
  const shown = characters.length > MAX_QUOTED ? `${characters.slice(0, MAX_QUOTED).join('')}…` : text;
  return html`<bdi class="data">${shown || '“”'}</bdi>`;
}

/** @type {(ids: number[]) => string} */
export const names = (ids) => ids.map((id) => `n${id}`).join(', ');

/** @param {Members} members */
export function configuration({ voters, learners, old_voters }) {
  const voting = old_voters
    ? `old voters ${names(old_voters)}; new voters ${names(voters)}`
    : `voters ${names(voters)}`;
  return learners.length > 0 ? `${voting}; learning: ${names(learners)}` : voting;
}

/** @type {(count: number) => string} */
export const grouped = (count) => count.toLocaleString('en-US');

/** Rounds to two digits. @type {(value: number) => string} */
export const roughly = (value) => grouped(Number(value.toPrecision(2)));

/** @param {number} us */
export function duration(us) {
  if (us < 10 * MILLISECOND) return `${roughly(us / MILLISECOND)}\u00a0ms`;
  if (us < SECOND) return `${Math.round(us / MILLISECOND)}\u00a0ms`;
  return us < 100 * SECOND ? `${roughly(us / SECOND)}\u00a0s` : `${Math.round(us / 60 / SECOND)}\u00a0min`;
}

/**
 * Returns the time of day, or the seconds of a simulation.
 * @param {Recording} recording
 * @param {number} t
 * @param {0 | 1 | 6} decimals
 */
export function clock({ origin = 0 }, t, decimals) {
  const us = Math.floor(t) + origin;
  const digits = String(us % SECOND).padStart(6, '0');
  const fraction = decimals > 0 ? `.${digits.slice(0, decimals).replace(/...(?=.)/, '$&\u202f')}` : '';
  if (us < YEAR) return `${Math.floor(us / SECOND)}${fraction}\u00a0s`;
  return `${new Date(us / MILLISECOND).toTimeString().slice(0, 8)}${fraction}`;
}

/** Only a leader gives a forwarded write a term. @type {(body: Body) => string} */
export const colourOf = (body) => (body.kind.startsWith('Forward') ? 'client' : colour(body.term));
