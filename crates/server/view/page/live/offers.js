// What can be done with the thing that is picked: a server, a link, a message, the network or the cluster. And to
// which server a request goes.

/** @import {Choice} from '#live/choices' */
/** @import {Backend, Cluster} from '#live/cluster' */
/** @import {Link, Status} from '#live/control' */
/** @import {Message} from '#model/messages' */
/** @import {Server, World} from '#model/world' */
import { hasLinkFaults, linksBetween, linksWithin } from '#live/control';
import { direction } from '#model/format';
import { isOnItsWay } from '#model/messages';
import { isDown, lookOf, votersOf } from '#model/world';
import { pickedMessage } from '#text/explanations';

/** @typedef {[title: string, choice: Choice]} Offer */
/** @typedef {{heading: string, offers: Offer[]}} Menu */
/** @typedef {{backend: Backend, status: Status, world: World, t: number, ids: number[]}} Situation when an action would happen */

/** From harmless to longer than any election timeout, there and back. */
const DELAYS_MS = [0, 10, 40, 100, 200];
const GROUPS = 'ABC';

/** @type {(title: string, pick: string) => Offer} */
const opens = (title, pick) => [title, { do: 'pick', pick }];

/** @param {Cluster} cluster @returns {Menu} */
export function menuOf({ backend, history, view }) {
  const t = backend.rewind ? view.player.t : history.end;
  const world = history.worldAt(t);
  const status = t === history.end && backend.status ? backend.status : statusOf(world);
  const situation = { backend, status, world, t, ids: status.nodes.map(({ id }) => id) };

  const message = pickedMessage(view.picked, history);
  const menu = message ? messageMenu(message, situation) : pickedMenu(view.picked, situation);
  if (!menu) return firstMenu(situation);

  // Real servers cannot go back to the moment of a replay.
  const when = t > view.player.t ? ', in the present' : '';
  return { heading: `${menu.heading}${when}:`, offers: [...menu.offers, opens('Cancel', '')] };
}

/** The faults in effect at a time of the past. @param {World} world @returns {Status} */
function statusOf(world) {
  const servers = world.shown().filter(({ gap }) => gap !== 'missed');
  const links = linksWithin(servers.map(({ id }) => id));
  return {
    nodes: servers.map((one) => ({
      id: one.id,
      process: isDown(one) ? 'down' : one.process === 'paused' ? 'paused' : 'running',
    })),
    cut: links.filter(([from, to]) => world.isCut(from, to)),
    delayed: links.flatMap(([from, to]) => {
      const ms = world.delays.get(direction(from, to));
      return ms ? [[from, to, ms]] : [];
    }),
  };
}

/** @param {Situation} situation @returns {Menu} */
function firstMenu({ backend, status, ids }) {
  const offers = [opens('Cluster…', 'cluster')];
  if (ids.length > 1) offers.push(opens('Network…', 'network'));
  if (hasLinkFaults(status)) offers.push(['Heal links', { do: 'heal' }]);
  const things = backend.rewind ? 'a server, link or message' : 'a server or a link';
  return { heading: `Click ${things} to act on it.`, offers };
}

/** @param {string} pick @param {Situation} situation @returns {Menu | undefined} */
function pickedMenu(pick, situation) {
  const { ids } = situation;
  const [kind, ...details] = pick.split(':');
  const [a, b] = details.map(Number);
  switch (kind) {
    case 'server':
      return ids.includes(a) ? { heading: `n${a}`, offers: serverOffers(a, situation) } : undefined;
    case 'more':
      return { heading: `n${a}`, offers: rareOffers(a, situation) };
    case 'link':
      return linkMenu(a, b, situation);
    case 'cluster':
      return { heading: 'Cluster', offers: [['Add a server', { do: 'add' }]] };
    case 'network':
      return { heading: 'Network', offers: [opens('Split into groups…', 'groups:'), opens('Delay…', 'delay')] };
    case 'groups':
      return groupsMenu(details[0], ids);
    case 'delay':
      return delayMenu(linksWithin(details.length > 0 ? [a, b] : ids));
    default:
      return undefined;
  }
}

/** @param {number} id @param {Situation} situation @returns {Offer[]} */
function serverOffers(id, situation) {
  const { backend, status, ids } = situation;
  const process = status.nodes.find((node) => node.id === id)?.process;
  if (process === 'down') return [[`Restart n${id}`, { do: 'restart', id }]];
  if (process === 'paused') return [[`Resume n${id}`, { do: 'resume', id }]];

  /** @type {Offer[]} */
  const offers = [
    [`Kill n${id}`, { do: backend.time === 'real' ? 'kill' : 'crash', id }],
    [`Pause n${id}`, { do: 'pause', id }],
  ];
  const links = linksBetween([id], ids);
  if (links.some((link) => !isCut(link, status))) offers.push([`Cut off n${id}`, { do: 'cut', links }]);
  if (links.some((link) => isCut(link, status))) offers.push([`Reconnect n${id}`, { do: 'heal', links }]);
  offers.push(...timeoutOffers(id, situation));
  if (rareOffers(id, situation).length > 0) offers.push(opens('More…', `more:${id}`));
  return offers;
}

/** @param {number} id @param {Situation} situation @returns {Offer[]} */
function timeoutOffers(id, { backend, world }) {
  const { role, members } = world.server(id);
  if (!votersOf(members).includes(id)) return [];
  if (backend.time !== 'real') return role === 'leader' ? [] : [[`Time out n${id}`, { do: 'timeout', id }]];

  const leader = world.leader();
  if (!leader) return [];
  const followers = world.reachedBy(leader).filter((other) => other !== leader.id && [leader.id, other].includes(id));
  const links = followers.map((follower) => /** @type {Link} */ ([leader.id, follower]));
  const title = id === leader.id ? 'Time out its followers' : `Time out n${id}`;
  return links.length > 0 ? [[title, { do: 'withhold', links }]] : [];
}

/** What goes beyond basic Raft. @param {number} id @param {Situation} situation */
function rareOffers(id, { backend, world, ids }) {
  const leader = world.leader();
  /** @type {Offer[]} */
  const offers = [];
  if (backend.time !== 'real') {
    offers.push(['Kill only its process', { do: 'kill', id }], ['Take a snapshot', { do: 'snapshot', id }]);
    if (leader && leader.id !== id) offers.push([`Make n${id} the leader`, { do: 'transfer', id }]);
  }
  // The members serve their events only to the page of a member.
  if (leader && ids.length > 1 && id !== backend.home) offers.push([`Remove n${id}`, { do: 'remove', id }]);
  return offers;
}

/** @type {(link: Link, status: Status) => boolean} */
const isCut = (link, { cut }) => cut.some((other) => String(other) === String(link));

/** @param {number} a @param {number} b @param {Situation} situation @returns {Menu} */
function linkMenu(a, b, { backend, status, world }) {
  const both = linksBetween([a], [b]);
  const open = both.filter((link) => !isCut(link, status));
  /** @type {Offer[]} */
  const offers = [
    open.length === 2 ? ['Cut both ways', { do: 'cut', links: both }] : ['Heal this link', { do: 'heal', links: both }],
  ];
  for (const link of open) offers.push([`Cut n${link[0]} to n${link[1]}`, { do: 'cut', links: [link] }]);
  if (open.length > 0) offers.push(opens('Delay…', `delay:${a}:${b}`));

  // A real message has arrived long before anyone can click it.
  const link = open.find(([from]) => from === world.leader()?.id);
  if (link && backend.time === 'real' && !backend.isEncrypted) {
    offers.push(
      ['Drop a heartbeat', { do: 'drop', message: 'heartbeat', link }],
      ['Drop an entry', { do: 'drop', message: 'append', link }],
      ['Drop an ack', { do: 'drop', message: 'ack', link: [link[1], link[0]] }],
    );
  }
  return { heading: `n${a}–n${b}`, offers };
}

/** @param {Message} message @param {Situation} situation @returns {Menu | undefined} */
function messageMenu(message, situation) {
  const { backend, world, t } = situation;
  const { from, to, body } = message;
  if (backend.time === 'real') return linkMenu(from, to, situation);
  if (!isOnItsWay(message, t) || isDown(world.server(to)) || world.isCut(from, to)) return undefined;
  return {
    heading: `${body.kind} from n${from} to n${to}`,
    offers: [['Drop this message', { do: 'lose', message: body.kind, link: [from, to], sent: message.t }]],
  };
}

/** @param {string} chosen the group of each server so far, such as `AAB` @param {number[]} ids @returns {Menu} */
function groupsMenu(chosen, ids) {
  const letters = ids.map((_, i) => chosen[i] ?? GROUPS[i < ids.length / 2 ? 0 : 1]);
  const offers = ids.map((id, i) => {
    const next = GROUPS[(GROUPS.indexOf(letters[i]) + 1) % GROUPS.length];
    return opens(`n${id} in ${letters[i]}`, `groups:${letters.with(i, next).join('')}`);
  });

  const groups = [...new Set(letters)].map((letter) => ids.filter((_, i) => letters[i] === letter));
  if (groups.length > 1) offers.push(['Split', { do: 'split', groups }]);
  return { heading: 'These buttons move a server', offers };
}

/** @param {Link[]} links @returns {Menu} */
function delayMenu(links) {
  return {
    heading: 'Delay in each direction',
    offers: DELAYS_MS.map((ms) => [`${ms} ms`, { do: 'delay', ms, links }]),
  };
}

/**
 * Returns the server for a request, unless the reader has chosen one: that of the page while it can serve a request, or
 * else the leader, or else one that runs.
 * @param {World} world
 * @param {number[]} ids the servers that are offered
 * @param {{home?: number, shown: number}} preferred `shown` is the default so far
 */
export function defaultServer(world, ids, { home, shown }) {
  const running = ids
    .map((id) => world.server(id))
    .filter((one) => one.process === 'running' && lookOf(one) !== 'unknown');
  const hasLeader = (/** @type {Server} */ one) => one.leader !== undefined && world.reachesQuorum(one);
  const leader = world.leader();

  const best =
    running.find((one) => one.id === home && hasLeader(one)) ??
    running.find((one) => one === leader) ??
    running.find((one) => one.id === shown) ??
    running.at(0);
  return best?.id;
}
