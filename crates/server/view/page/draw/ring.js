// The servers, their links and their election timers.

/** @import {Layout, Point} from '#draw/layout' */
/** @import {Followed} from '#model/following' */
/** @import {Server, World} from '#model/world' */
/** @import {Markup} from '#text/markup' */
import { onTheWay, TIMER_GAP } from '#draw/layout';
import { square } from '#draw/shapes';
import { earlierValueOn, valueOn } from '#model/following';
import { direction } from '#model/format';
import { clamp } from '#model/sorted';
import { idsOf, isDown, lookOf, majorityOf, votersOf } from '#model/world';
import { tagText } from '#text/commands';
import { classes, html } from '#text/markup';
import { colour, names } from '#text/words';

/** @typedef {{picked: string, isLive: boolean, followed?: Followed}} Options */

/** Makes a part of a figure a button. @type {(pick: string, label: string) => Markup} */
export const pickable = (pick, label) => html`data-pick="${pick}" tabindex="0" role="button" aria-label="${label}"`;

/** @param {World} world @param {Layout} layout @param {Options} options */
export function drawServers(world, layout, options) {
  const servers = world.shown();
  const groups = world.groups();
  // In a larger cluster, the cut links between groups would hide the groups.
  /** @type {(a: Server, b: Server) => boolean} */
  const isHidden = (a, b) => groups.length > 0 && servers.length > 3 && world.isCut(a.id, b.id);
  const links = servers.flatMap((a, i) =>
    servers.slice(i + 1).map((b) => !isHidden(a, b) && drawLink(a, b, world, layout, options.picked)),
  );
  const islands = groups.map((group) => drawGroup(group, layout));
  const discs = servers.map((server) => drawServer(server, world, layout, options));
  return html`<g>${islands}</g><g>${links}</g>${discs}`;
}

/** The servers that reach each other stand on one island. @param {number[]} group @param {Layout} layout */
function drawGroup(group, { places, radius }) {
  const points = group.flatMap((id) => places.get(id) ?? []);
  const path = html`M${points.map(({ x, y }) => html`${x} ${y} `)}Z`;
  const width = 2 * (radius + TIMER_GAP + 4);
  return html`<g class="group" role="img" aria-label="group of ${names(group)}">
    <path class="shore" d="${path}" stroke-width="${width + 2}"/><path d="${path}" stroke-width="${width}"/></g>`;
}

/** @param {Server} a @param {Server} b @param {World} world @param {Layout} layout @param {string} picked */
function drawLink(a, b, world, { places, radius }, picked) {
  const [p, q] = [places.get(a.id), places.get(b.id)];
  if (!p || !q) return undefined;
  const [there, back] = [world.isCut(a.id, b.id), world.isCut(b.id, a.id)];
  const isDelayed = world.delays.has(direction(a.id, b.id)) || world.delays.has(direction(b.id, a.id));
  // All links of a larger cluster would hide those in use.
  const isUsed =
    places.size <= 3 || [a, b].some((one) => ['leader', 'candidate', 'pre-candidate'].includes(lookOf(one)));
  const state = there && back ? 'cut' : isDelayed ? 'delayed' : isUsed || there || back ? '' : 'unused';
  const [from, to] = [0, 1].map((share) => onTheWay(p, q, { clearance: radius, share, aside: 0 }));
  const ends = html`x1="${from.x}" y1="${from.y}" x2="${to.x}" y2="${to.y}"`;
  const pick = `link:${a.id}:${b.id}`;
  const label = `link between n${a.id} and n${b.id}${there || back ? ', cut' : ''}`;
  const barrier = there !== back && (there ? drawBarrier(p, q) : drawBarrier(q, p));
  return html`<g class="${picked === pick && 'picked'}" ${pickable(pick, label)}>
    <line class="reach" ${ends}/><line class="wire ${state}" ${ends}/>${barrier}</g>`;
}

/**
 * An arrow that runs into a bar, on the side of the one direction that is cut.
 * @param {Point} from
 * @param {Point} to
 */
function drawBarrier(from, to) {
  const { x, y, heading } = onTheWay(from, to, { clearance: 0, share: 0.5, aside: 10 });
  const degrees = (Math.atan2(heading.y, heading.x) * 180) / Math.PI;
  return html`<path class="barrier" transform="translate(${x} ${y}) rotate(${degrees})"
    d="M0 -7V7M-20 0H-4M-9 -4L-4 0L-9 4"/>`;
}

/** @param {Server} server @param {World} world @param {Layout} layout @param {Options} options */
function drawServer(server, world, { places, radius, captionLines }, { picked, isLive, followed }) {
  const { x, y, isAbove } = places.get(server.id) ?? { x: 0, y: 0, isAbove: false };
  const [look, pick] = [lookOf(server), `server:${server.id}`];
  const [role, facts] = captionOf(server, world, isLive);
  // A crowded ring has no room for all that could be said.
  const hasRole = places.size <= 5 || role !== 'follower';
  const hasFacts = captionLines === 2;
  const line = isAbove ? -radius - (hasFacts ? 34 : 16) : radius + (hasFacts ? 29 : 24);
  const isPaused = server.process === 'paused';
  const marks = [role === 'learner' && role, isPaused && 'paused', picked === pick && 'picked'];
  const style = classes('server', look, colour(server.term), ...marks);
  const value = followed && !isDown(server) && valueText(followed, server, world);
  const tag = value && html`<g class="value" transform="translate(0 14)">${square('', value).markup}</g>`;
  const name = html`<text class="name" y="${value ? -2 : 7}">n${server.id}</text>`;
  return html`<g class="${style}" transform="translate(${x} ${y})" data-server="${server.id}"
    ${pickable(pick, [`n${server.id}`, role, facts, value].filter(Boolean).join(', '))}>
    <circle class="disc" r="${radius}"/>
    ${look === 'candidate' ? drawVotes(server, radius) : [name, tag]}${isPaused && drawPauseSign(radius)}
    ${hasRole && html`<text class="role" y="${line}">${role}</text>`}
    ${hasRole && hasFacts && html`<text class="facts" y="${line + 17}">${facts}</text>`}</g>`;
}

/** @param {Followed} followed @param {Server} server @param {World} world */
function valueText(followed, server, world) {
  const value = valueOn(followed, server, world);
  if (value !== undefined) return value === null ? 'no value' : tagText([followed.key, `=${value}`]);

  const earlier = earlierValueOn(followed, server, world);
  return tagText([followed.key, typeof earlier === 'string' ? `≈${earlier}` : '=?']);
}

/** The two bars of a pause button, on the rim of the disc. @param {number} radius */
const drawPauseSign = (radius) =>
  html`<g class="pause-sign" transform="translate(${0.78 * radius} ${-0.62 * radius})"><circle r="11"/>
    <path d="M-3 -5V5M3 -5V5"/></g>`;

/** A candidate fills up with its votes, and is full at a majority. @param {Server} server @param {number} radius */
function drawVotes({ id, grants, members }, radius) {
  const share = Math.min(0.99, grants.length / majorityOf(votersOf(members)));
  const level = radius - 2 * radius * share;
  const half = Math.sqrt(radius ** 2 - level ** 2);
  // Its name keeps clear of the surface.
  const isSubmerged = level < 0;
  const y = isSubmerged ? Math.max(7, level + 20) : Math.min(7, level - radius / 4);
  const path = html`M${-half} ${level}A${radius} ${radius} 0 ${Number(isSubmerged)} 0 ${half} ${level}Z`;
  return html`<path class="votes" d="${path}"/><text class="name ${isSubmerged && 'submerged'}" y="${y}">n${id}</text>`;
}

/** @param {Server} server @param {World} world @param {boolean} isLive @returns {[string, string]} */
function captionOf(server, world, isLive) {
  const { id, role, term, vote, grants, members, process, pendingWrite } = server;
  const look = lookOf(server);
  if (look === 'down') return ['down', 'not running'];
  if (process === 'paused') return ['paused', `${role} in term ${term}`];
  if (look === 'unknown') return ['unknown', 'no events'];
  const cluster = world.members();
  const position = cluster.learners.includes(id) ? 'learner' : idsOf(cluster).includes(id) ? role : 'non-member';
  const title = role === 'follower' ? position : role;
  if (pendingWrite !== undefined && !isLive) return [title, `term ${term}, saving`];
  if (role === 'candidate') return [title, `term ${term}, ${grants.length} of ${votersOf(members).length} votes`];
  if (role !== 'follower') return [title, `term ${term}`];
  return [title, vote === undefined ? `term ${term}` : `term ${term}, voted n${vote}`];
}

/**
 * @param {Map<number, number>} timers what is left of each, as a share of the longest election timeout
 * @param {Layout} layout
 */
export function drawTimers(timers, { places, radius }) {
  const r = radius + TIMER_GAP;
  const arcs = [...places].map(([id, { x, y }]) => {
    const left = timers.get(id);
    if (left === undefined) return undefined;
    return html`<g transform="translate(${x} ${y}) rotate(-90)"><circle class="track" r="${r}"/>
      <circle class="timer" r="${r}" pathLength="100" stroke-dasharray="${clamp(left, 0, 1) * 100} 100"/></g>`;
  });
  return html`${arcs}`;
}
