// The logs: one row for each server, one column for each index, so that a difference is one within a column.

/** @import {Column} from '#model/columns' */
/** @import {Run} from '#model/format' */
/** @import {Server, World} from '#model/world' */
import { columnsOf } from '#model/columns';
import { lastIndex, runAt } from '#model/log';
import { isDown, lookOf } from '#model/world';
import { classes, html } from '#text/markup';
import { chip, colour, shorthand } from '#text/words';

/** @typedef {{count: number, isCompact: boolean, digits: number, picked: string, followed?: string}} Options */

const EMPTY = html`<span></span>`;

/** @param {World} world @param {Options} options `count` columns, with up to `digits` of their index */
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
  const rows = servers.map((server) => [
    chip(server),
    drawEarlier(server, all[0].first - 1, options),
    all.map((column) => drawCell(server, column, world, options)),
  ]);
  const headings = all.map((column) => html`<span class="index">${heading(column, options.digits)}</span>`);
  return html`${EMPTY}${EMPTY}${headings}${rows}`;
}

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

/** @param {Server} server @param {Column} column @param {World} world @param {Options} options */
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
  const isFollowed = options.followed !== undefined && command?.key === options.followed;
  const content = first < index ? `×${index - first + 1}` : contentOf({ ...run, command });
  const marks = [isStale && 'stale', isFollowed && 'followed', pick === options.picked && 'picked'];
  const style = classes('cell', colour(run.term), ...progress, ...marks);
  const label = [`n${server.id}`, `entry ${index}`, `term ${run.term}`, content, ...progress].filter(Boolean);
  const lines = options.isCompact ? [run.term] : [run.term, content || '\u00a0'];
  return html`<button type="button" class="${style}" data-pick="${pick}"
    aria-label="${label.join(', ')}">${lines.map((line) => html`<span>${line}</span>`)}</button>`;
}

/** @param {Run} run */
function contentOf({ command, members }) {
  if (members) return members.old_voters ? 'joint' : 'config';
  return command ? shorthand(command) : '';
}
