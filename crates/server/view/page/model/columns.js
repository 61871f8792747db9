// Chooses the columns in which the logs are compared. A column is one index, or a range where there is no room.

/** @import {Server} from '#model/world' */
import { endOf, isIdle, lastIndex } from '#model/log';

/** @typedef {{first: number, last: number}} Column */

/** The entries of a run up to this length get a column each. */
const SHORT_RUN = 8;

/** Returns the indexes at which a log would like a column to start. @param {Server} server */
function startsIn(server) {
  const indexes = server.log.flatMap(({ index, count }) =>
    Array.from({ length: count > SHORT_RUN ? 1 : count }, (_, i) => index + i),
  );
  // An idle leader appends a no-op every minute. They share a column, or they would push out all writes.
  return indexes.filter((index) => !isIdle(server, index - 1, index));
}

/**
 * Returns at most `limit` consecutive columns that end with the longest log.
 * @param {Server[]} servers
 * @param {number} limit
 * @returns {Column[]}
 */
export function columnsOf(servers, limit) {
  const end = Math.max(0, ...servers.map(lastIndex)) + 1;
  const latestFirst = (/** @type {number[]} */ indexes) =>
    [...new Set(indexes)].filter((index) => index >= 1 && index < end).sort((a, b) => b - a);

  // Where logs differ stays in sight, however far back it is: the last entry of each, and the first uncommitted.
  const recorded = servers.filter((server) => server.log.length > 0 || server.base.index > 0);
  const ends = latestFirst(recorded.flatMap((server) => [lastIndex(server), lastIndex(server) + 1]));
  const commits = latestFirst(recorded.map((server) => server.commit + 1).filter((index) => index > 1));
  const entries = latestFirst(recorded.flatMap(startsIn));
  const wanted = [...new Set([...ends, ...commits, ...entries])].slice(0, limit);

  // No column may span two terms of one log, if that can be helped.
  const oldest = Math.min(...wanted);
  const terms = recorded.flatMap(({ log }) => log.filter((run, i) => run.term !== log[i + 1]?.term).map(endOf));
  const changes = latestFirst(terms.map((index) => index + 1)).filter((index) => index > oldest);
  const starts = [...new Set([...ends, ...commits, ...changes, ...wanted])].slice(0, limit).sort((a, b) => a - b);
  return starts.map((first, i) => ({ first, last: (starts[i + 1] ?? end) - 1 }));
}
