// The logs: one row for each server, one column for each index, so that a difference is one within a column.

/** @import {Column} from '#model/columns' */
/** @import {Followed} from '#model/following' */
/** @import {Server, World} from '#model/world' */
import { columnsOf } from '#model/columns';
import { isIdle, lastIndex, runAt, termAt } from '#model/log';
import { isDown, lookOf } from '#model/world';
import { shorthand } from '#text/commands';
import { classes, html } from '#text/markup';
import { chip, colour } from '#text/words';

/**
 * @typedef {object} Options
 * @property {number} count of the columns
 * @property {number} digits how much of an index fits above a column
 * @property {string} picked
 * @property {Followed} [followed]
 * @property {{node: number, index: number}} [strikes] the entries that are about to be discarded
 * @property {number} [checked] the follower whose consistency check is pointed out
 */

/** @typedef {{leader: number, follower: number, prev: number, passes: boolean}} Check `prev` is the index compared */

const EMPTY = html`<span></span>`;
/** How much of an index fits after "match" or "next". */
const PROGRESS_DIGITS = 4;

/** @param {World} world @param {Options} options */
export function drawLogs(world, options) {
  const servers = world.shown();
  if (servers.length === 0) return html``;
  const columns = columnsOf(servers, options.count);
  const next = (columns.at(-1)?.last ?? 0) + 1;
  const future = Array.from({ length: options.count - columns.length }, (_, i) => ({
    first: next + i,
    last: next + i,
  }));
  const all = [...columns, ...future];
  const latestWrite = options.followed && latestWriteOf(options.followed, servers);
  const check = checkOf(options.checked, world);
  const rows = servers.map((server) => [
    chip(server),
    drawEarlier(server, all[0].first - 1, options),
    all.map((column) => drawCell(server, column, world, { ...options, latestWrite, check })),
    drawProgress(server, world, options),
  ]);
  const headings = all.map((column) => drawHeading(column, options.digits, check));
  return html`${EMPTY}${EMPTY}${headings}${EMPTY}${rows}`;
}

/** Returns the check that the leader's next index for a follower leads to. @param {number | undefined} follower @param {World} world @returns {Check | undefined} */
function checkOf(follower, world) {
  const leader = world.leader();
  const next = follower && leader?.followers.get(follower)?.next;
  if (!follower || !leader || !next) return undefined;

  const prev = next - 1;
  return { leader: leader.id, follower, prev, passes: termAt(leader, prev) === termAt(world.server(follower), prev) };
}

/** @param {Column} column @param {number} digits @param {Check | undefined} check */
function drawHeading(column, digits, check) {
  const pointer = check && ['prev', 'next'][column.last - check.prev];
  if (pointer) return html`<span class="index pointer ${pointer}"><span>${pointer}</span> ${column.last}</span>`;
  return html`<span class="index">${heading(column, digits)}</span>`;
}

/** Only the latest entry of the followed key is marked. @param {Followed} followed @param {Server[]} servers */
const latestWriteOf = ({ key }, servers) =>
  Math.max(...servers.map(({ log }) => log.findLast(({ command }) => command?.key === key)?.index ?? 0));

/** @param {Column} column @param {number} digits */
function heading({ first, last }, digits) {
  const range = first === last ? String(first) : `${first}–${last}`;
  return range.length <= digits ? range : `${first === last ? '’' : '–'}${String(last).slice(1 - digits)}`;
}

/** @param {Server} server @param {number} last @param {Options} options */
function drawEarlier(server, last, { picked }) {
  if (last < 1 || lastIndex(server) < 1) return EMPTY;
  const pick = `earlier:${server.id}`;
  const isApplied = server.applied >= last && !isDown(server);
  const style = classes('cell earlier', isApplied && 'applied', pick === picked && 'picked');
  const label = `earlier entries of n${server.id}`;
  return html`<button type="button" class="${style}" data-pick="${pick}" aria-label="${label}"></button>`;
}

/**
 * @param {Server} server
 * @param {Column} column
 * @param {World} world
 * @param {Options & {latestWrite?: number, check?: Check}} options
 */
function drawCell(server, { first, last }, world, options) {
  const index = Math.min(last, lastIndex(server));
  if (index < first) return EMPTY;
  const run = runAt(server, index);
  if (!run) return drawEarlier(server, index, options);
  const pick = `entry:${server.id}:${first}:${index}`;
  const isStale = isDown(server) || lookOf(server) === 'unknown';
  const progress = [
    index > server.synced && index > server.commit && 'unsynced',
    index <= server.commit && 'committed',
    index <= server.applied && !isStale && 'applied',
  ].filter(Boolean);
  const command = world.commandAt(server, index);
  const isFollowed = index === options.latestWrite && command?.key === options.followed?.key;
  const isStruck = options.strikes?.node === server.id && index >= options.strikes.index;
  const [subject, value] = contentOf(server, first, index, world);
  const isDimmed = isStale || server.process === 'paused';
  const verdict = verdictOn(server, index, options.check);
  const marks = [
    verdict,
    isDimmed && 'stale',
    isFollowed && 'followed',
    isStruck && 'struck',
    pick === options.picked && 'picked',
  ];
  const style = classes('cell', colour(run.term), ...progress, ...marks);
  const place = [`n${server.id}`, `entry ${index}`, `term ${run.term}`];
  const label = [...place, subject + value, ...progress, isStruck && 'struck out', verdict].filter(Boolean);
  return html`<button type="button" class="${style}" data-pick="${pick}" aria-label="${label.join(', ')}">
    <span class="term">${run.term}</span>
    <span class="content"><span class="subject">${subject || '\u00a0'}</span><span>${value}</span></span></button>`;
}

/** Marks the two entries that a check compares. @param {Server} server @param {number} index @param {Check} [check] */
function verdictOn({ id }, index, check) {
  if (index !== check?.prev) return false;
  if (id === check.follower) return check.passes ? 'compared equal' : 'compared unequal';
  return id === check.leader && 'compared';
}

/** @param {Server} server @param {number} first @param {number} index @param {World} world */
function contentOf(server, first, index, world) {
  const count = first < index ? `×${index - first + 1}` : '';
  if (isIdle(server, first, index)) return ['idle', count && `\u00a0${count}`];
  if (count) return [count, ''];
  const [members, command] = [runAt(server, index)?.members, world.commandAt(server, index)];
  if (members) return [members.old_voters ? 'joint' : 'config', ''];
  return command ? shorthand(command) : ['', ''];
}

/** What the leader knows of a follower's log. @param {Server} server @param {World} world @param {Options} options */
function drawProgress({ id }, world, { picked }) {
  const { match, next } = world.leader()?.followers.get(id) ?? {};
  if (match === undefined || next === undefined) return EMPTY;
  const pick = `progress:${id}`;
  const short = (/** @type {number} */ index) => heading({ first: index, last: index }, PROGRESS_DIGITS);
  return html`<button type="button" class="${classes('progress', pick === picked && 'picked')}" data-pick="${pick}"
    aria-label="n${id}, match index ${match}, next index ${next}">
    match ${short(match)}<br>next ${short(next)}</button>`;
}
