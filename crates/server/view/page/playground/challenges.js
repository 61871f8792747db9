// Tasks for the reader. The events of the servers decide whether one is solved, however it was done.

/** @import {History} from '#model/history' */
/** @import {Shelf} from '#stories/shelf' */
/** @import {Stage} from '#stories/stage' */
/** @import {Markup} from '#text/markup' */
import { termAt } from '#model/log';
import { between } from '#model/sorted';
import { isDown, isQuorum } from '#model/world';
import { nameOf } from '#stories/shelf';
import { html } from '#text/markup';
import { chip } from '#text/words';

/** @typedef {{t: number, text: Markup}} Solution when it happened, and why it does no harm */
/** @typedef {{title: string, task: string, hint: string, judge: (history: History) => Solution | undefined}} Challenge */

/** Each begins with an acknowledged write, so that there is something to lose. */
export const CHALLENGE_START = ['set:1:x:A', 'wait:400'];

/** @type {Challenge[]} */
const TASKS = [
  {
    title: 'Two leaders',
    task: 'Make two running servers believe that they lead, at the same moment.',
    hint: 'A leader learns of a new term only from a message. Cut it off, or pause it and resume it later.',
    judge: findTwoLeaders,
  },
  {
    title: 'An overwritten entry',
    task: 'Get an entry into a server’s log, and then have a leader overwrite it.',
    hint: `Cut the leader off, and write through it while the replay shows it leading. Then press Live, and heal the
      links.`,
    judge: findOverwrite,
  },
  {
    title: 'A term without a leader',
    task: 'Produce a term that no server wins, and let a later term have a leader.',
    hint: `Kill the leader, and step with → until a candidate’s RequestVote, or the vote for it, is on its way. Click that
      message, and drop it.`,
    judge: findEmptyTerm,
  },
];

/** @type {Shelf} */
export const CHALLENGES = {
  label: 'Challenges',
  stories: TASKS.map((challenge) => ({
    title: challenge.title,
    name: nameOf(challenge.title),
    kind: 'challenge',
    plot: (stage) => pose(challenge, stage),
  })),
};

/** @param {Challenge} challenge @param {Stage} stage */
async function pose({ task, hint, judge }, stage) {
  const { cluster } = stage;
  const { player } = cluster.view;
  cluster.view.followed = { key: stage.key };

  // The verdict waits until the replay has shown the moment.
  const isOver = () => (judge(cluster.history)?.t ?? Infinity) <= player.t;
  const text = html`<strong>Challenge.</strong> ${task}`;
  await stage.wait({ text, button: 'Show a hint', isOver });
  if (!isOver()) await stage.wait({ text: html`${text} <em>Hint:</em> ${hint}`, isOver });

  const solution = await stage.expect('the solution', () => judge(cluster.history));
  cluster.view.pick('');
  player.seek(solution.t);
  return html`<strong>Solved.</strong> ${solution.text} ${audit(cluster.history, solution.t)}`;
}

/** @param {History} history @returns {Solution | undefined} */
function findTwoLeaders(history) {
  const beginnings = [...history.lanes.values()].flat().filter(({ look }) => look === 'leader');
  for (const { t } of beginnings.sort((a, b) => a.t - b.t)) {
    const leaders = history
      .worldAt(t)
      .shown()
      .filter(({ role, process }) => role === 'leader' && process === 'running');
    const [old, current] = leaders.sort((a, b) => a.term - b.term);
    if (!current) continue;
    const text = html`${chip(old)} leads term ${old.term}, and ${chip(current)} term ${current.term}. But a majority has
      voted in term ${current.term}, and rejects new entries of ${chip(old)}. So that server can commit nothing new.`;
    return { t, text };
  }
  return undefined;
}

/** @param {History} history @returns {Solution | undefined} */
function findOverwrite(history) {
  const { t = 0, strikes, discards } = history.moments.find((moment) => moment.strikes ?? moment.discards) ?? {};
  const lost = strikes ?? discards;
  if (!lost) return undefined;
  const text = html`${chip(history.worldAt(t).server(lost.node))} loses entry ${lost.index}. That entry was never
    committed, so no client had heard of success. Every later leader has all committed entries.`;
  return { t, text };
}

/** A term is over once a later one has a leader, and no candidate can still win it. @param {History} history @returns {Solution | undefined} */
function findEmptyTerm(history) {
  const phases = [...history.lanes.values()].flat().sort((a, b) => a.t - b.t);
  const wins = phases.filter(({ look }) => look === 'leader');
  const canBeWon = (/** @type {number} */ term) =>
    history.world.shown().some((one) => one.role === 'candidate' && one.term === term && !isDown(one));
  const isEmpty = (/** @type {number} */ term) =>
    phases.some((one) => one.look === 'candidate' && one.term === term) &&
    !wins.some((one) => one.term === term) &&
    !canBeWon(term);

  const later = wins.find(({ term }) => isEmpty(term - 1));
  if (!later) return undefined;
  const text = html`No candidate got a majority in term ${later.term - 1}. Only a leader changes logs or acknowledges
    writes, so that term has cost time and nothing else.`;
  return { t: later.t, text };
}

/** Looks for each write that was acknowledged by a time, in the logs at the end. @param {History} history @param {number} t */
export function audit({ events, world }, t) {
  const past = between(events, -Infinity, t);
  const requests = past.flatMap((event) => (event.type === 'request' ? [event] : []));
  const successes = past.flatMap((event) => (event.type === 'response' && event.error === undefined ? [event] : []));
  // After a restart, a server uses its IDs again.
  const acknowledged = successes
    .flatMap(({ t, node, id }) => requests.findLast((one) => one.t <= t && one.node === node && one.id === id) ?? [])
    .filter(({ kind }) => kind === 'write');

  const entries = past.flatMap((event) => (event.type === 'append' ? event.entries : []));
  const kept = entries.filter(({ index, term }) => {
    const holders = world
      .shown()
      .filter((one) => termAt(one, index) === term || (index < one.base.index && world.isCommitted({ index, term })));
    return isQuorum(
      world.members(),
      holders.map(({ id }) => id),
    );
  });
  const found = acknowledged.filter(({ command }) =>
    kept.some((entry) => JSON.stringify(entry.command) === JSON.stringify(command)),
  );
  return `Writes that were answered with “ok”, and that a majority still has: ${found.length} of ${acknowledged.length}.`;
}
