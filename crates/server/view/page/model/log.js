// The end of a server's log, as runs of entries. A log is never changed in place, so checkpoints can share it.

/** @import {Position, Run} from '#model/format' */
/** @typedef {{base: Position, log: Run[]}} Log */

/** More than any figure shows. */
const DETAILED_RUNS = 24;
const MAX_RUNS = 64;

/** @type {(run: Run) => number} */
export const endOf = (run) => run.index + run.count - 1;

/** @type {(runs: Run[]) => number} */
export const countOf = (runs) => runs.reduce((sum, run) => sum + run.count, 0);

/** @param {Log} server */
export function lastIndex({ base, log }) {
  const last = log.at(-1);
  return last ? endOf(last) : base.index;
}

/** Returns the run with an entry, if it is recorded. @type {(server: Log, index: number) => Run | undefined} */
export const runAt = ({ log }, index) => log.findLast((run) => run.index <= index && index <= endOf(run));

/** Returns the term of an entry, if it is recorded. @type {(server: Log, index: number) => number | undefined} */
export const termAt = (server, index) => (index === server.base.index ? server.base : runAt(server, index))?.term;

/**
 * Whether all entries in a range are no-ops of an idle leader. The no-op that opens a term is not one of those.
 * @param {Log} server
 * @param {number} first
 */
export function isIdle(server, first, last = first) {
  for (let index = last; index >= first; index--) {
    const run = runAt(server, index);
    if (run?.command?.operation !== 'no-op' || termAt(server, index - 1) !== run.term) return false;
  }
  return true;
}

/**
 * Returns the first entry at whose index the leader has another. Each retry of a write is appended again, so later
 * entries may lie beyond the end of the leader's log.
 * @param {Log & {commit: number}} server
 * @param {Log} leader
 */
export function firstConflict(server, leader) {
  for (let index = server.commit + 1; index <= lastIndex(server); index++) {
    const [own, other] = [runAt(server, index), runAt(leader, index)];
    if (own && other && own.term !== other.term) return { index, term: own.term };
  }
  return undefined;
}

/**
 * Returns the log with `entries` in place of all from their first index on.
 * @type {(log: Run[], entries: Run[]) => Run[]}
 */
export function appended(log, entries) {
  const from = entries[0]?.index ?? Infinity;
  const kept = log
    .filter((run) => run.index < from)
    .map((run) => (endOf(run) < from ? run : { ...run, count: from - run.index }));
  const runs = [...kept, ...entries];
  return runs.length > MAX_RUNS ? summarised(runs) : runs;
}

/** Keeps only the terms of older entries. @param {Run[]} runs */
function summarised(runs) {
  /** @type {Run[]} */
  const terms = [];
  for (const { index, count, term } of runs.slice(0, -DETAILED_RUNS)) {
    const last = terms.at(-1);
    if (last?.term === term) last.count += count;
    else terms.push({ index, count, term });
  }
  return [...terms.slice(-DETAILED_RUNS), ...runs.slice(-DETAILED_RUNS)];
}

/** Returns the log without the entries up to `index`. @type {(log: Run[], index: number) => Run[]} */
export const compacted = (log, index) =>
  log
    .filter((run) => endOf(run) > index)
    .map((run) => (run.index > index ? run : { ...run, index: index + 1, count: endOf(run) - index }));
