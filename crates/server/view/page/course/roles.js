// The diagram of the three roles (Figure 4 of the paper), with each running server in the box of its role.
//
// The paper has no pre-candidate. Its timer has run out and it wants to lead, so it stands with the candidates.

/** @import {Event, EventOf, Role} from '#model/format' */
/** @import {History} from '#model/history' */
/** @import {Server} from '#model/world' */
import { MILLISECOND } from '#model/format';
import { between } from '#model/sorted';
import { isDown } from '#model/world';
import { classes, html } from '#text/markup';
import { colour, names } from '#text/words';

/** The middle of each box. */
const BOXES = { follower: 54, candidate: 180, leader: 306 };

/** Each arrow has its line, its head, and the usual reason with the place of that text. */
const ARROWS = {
  'follower to candidate': { line: 'M76 33V19H148V32', head: 'M144 27l4 5l4 -5', x: 108, y: 14, why: 'times out' },
  'candidate to candidate': { line: 'M169 33V19H191V32', head: 'M187 27l4 5l4 -5', x: 178, y: 14, why: 'again' },
  'candidate to leader': { line: 'M212 33V19H306V32', head: 'M302 27l4 5l4 -5', x: 260, y: 14, why: 'wins a majority' },
  'candidate to follower': { line: 'M170 75V87H76V76', head: 'M72 81l4 -5l4 5', x: 120, y: 100, why: 'finds a leader' },
  'leader to follower': {
    line: 'M326 75V107H32V76',
    head: 'M28 81l4 -5l4 5',
    x: 260,
    y: 102,
    why: 'sees a higher term',
  },
};

/** An arrow that is lit names the reason for which it was taken, if that is not the usual one. */
const OTHER_REASONS = new Map([
  ['higher_term', 'sees a higher term'],
  ['quorum_lost', 'hears no majority'],
  ['votes_denied', 'cannot win'],
]);

/** The latest change stays lit for so long. That is less than any election timeout, so the light goes out before the next. */
const AFTERGLOW = 100 * MILLISECOND;

/** @type {(role: Role) => keyof typeof BOXES} */
const boxOf = (role) => (role === 'pre-candidate' ? 'candidate' : role);

/** @type {(change: EventOf<'role'>) => string} */
const arrowOf = ({ from, role }) => `${boxOf(from)} to ${boxOf(role)}`;

/** Returns the latest change of a role, while its server is still in that box. @param {Event[]} events @param {Server[]} running */
function latestChange(events, running) {
  // Winning the pre-vote is no step of the paper's diagram, and neither is a follower's change of term.
  const change = events
    .filter((event) => event.type === 'role')
    .findLast((event) => event.cause !== 'pre_vote_won' && arrowOf(event) in ARROWS);
  const server = running.find(({ id }) => id === change?.node);
  return change && server && boxOf(server.role) === boxOf(change.role) ? change : undefined;
}

/** @param {History} history @param {number} t @param {number} since an earlier change is not lit */
export function drawRoles(history, t, since) {
  const running = history
    .worldAt(t)
    .shown()
    .filter((server) => !isDown(server));
  const recent = between(history.events, t - AFTERGLOW, t).filter((event) => event.t >= since);
  const change = latestChange(recent, running);

  const arrows = Object.entries(ARROWS).map(([name, { line, head, x, y, why }]) => {
    const isLit = change !== undefined && arrowOf(change) === name;
    const reason = (isLit && OTHER_REASONS.get(change.cause)) || why;
    const style = classes('arrow', name.endsWith('follower') && 'back', isLit && 'lit');
    return html`<g class="${style}" role="img" aria-label="${name}: ${reason}${isLit && ', just taken'}">
      <path d="${line}${head}"/><text x="${x}" y="${y}">${reason}</text></g>`;
  });

  const boxes = Object.entries(BOXES).map(([role, x]) => {
    const servers = running.filter((server) => boxOf(server.role) === role);
    const isEntered = change !== undefined && boxOf(change.role) === role;
    const style = classes('box', servers.length > 0 && 'occupied', isEntered && 'lit');
    return html`<g class="${style}" transform="translate(${x} 54)" role="img"
      aria-label="${role}: ${names(servers.map(({ id }) => id)) || 'none'}">
      <rect x="-52" y="-21" width="104" height="42" rx="4"/><text y="-6">${role}</text>${servers.map(drawToken)}</g>`;
  });
  return html`${arrows}${boxes}`;
}

/** @param {Server} server @param {number} place @param {Server[]} all in its box */
function drawToken({ id, role, term }, place, all) {
  const x = (place - (all.length - 1) / 2) * 20.4;
  return html`<g class="token ${role} ${colour(term)}" transform="translate(${x} 8.5)">
    <circle r="9.4"/><text y="3.5">n${id}</text></g>`;
}
