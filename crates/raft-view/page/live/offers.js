// Which faults are on offer. They act on the server or link that is picked, else on the leader.

/** @import {Time} from '#live/cluster' */
/** @import {Action, Link, Status} from '#live/control' */
/** @import {World} from '#model/world' */
import { hasLinkFaults, linksBetween } from '#live/control';

/**
 * Besides the actions of the controls, a button can make followers time out, or pick something that has more faults.
 * @typedef {Action | {do: 'withhold', links: Link[]} | {do: 'pick', pick: string}} Choice
 */
/** @typedef {[title: string, choice: Choice]} Offer */
/**
 * @typedef {object} Situation
 * @property {Status} status
 * @property {World} world
 * @property {string} picked
 * @property {number} [home] the server that has served the page
 * @property {Time} time
 * @property {boolean} [isEncrypted] whether TLS hides single messages from the controls
 */

/** Long enough to see, and short enough for a leader to keep its majority. */
const DELAY_MS = 40;
/** Further servers get this button when they are picked. */
const MAX_TIMEOUTS = 3;

/** @param {Situation} situation @returns {Offer[]} */
export function offersIn(situation) {
  const { status, picked } = situation;
  const [kind, a, b] = picked.split(':');
  /** @type {Offer[]} */
  const repairs = status.nodes.flatMap(({ id, process }) => {
    if (process === 'running') return [];
    return [process === 'down' ? [`Restart n${id}`, { do: 'restart', id }] : [`Resume n${id}`, { do: 'resume', id }]];
  });
  if (hasLinkFaults(status)) repairs.push(['Heal links', { do: 'heal' }]);
  if (kind === 'link') return [...linkOffers(Number(a), Number(b), situation), ...repairs];

  const running = status.nodes.filter(({ process }) => process === 'running').map(({ id }) => id);
  const id = kind === 'server' ? Number(a) : (situation.world.leader()?.id ?? running[0]);
  if (!running.includes(id)) return repairs;
  const offers = [...processOffers(id, status), ...messageOffers(id, situation), ...playgroundOffers(id, situation)];
  if (repairs.length > 0) return [...offers, ...repairs];
  if (kind !== 'server') return [...offers, ['Add a server', { do: 'add' }]];
  // The members serve their events only to the page of a member.
  return id === situation.home ? offers : [...offers, [`Remove n${id}`, { do: 'remove', id }]];
}

/** @param {number} id @param {Status} status @returns {Offer[]} */
function processOffers(id, { nodes }) {
  const links = linksBetween(
    [id],
    nodes.map((node) => node.id),
  );
  /** @type {Offer[]} */
  const offers = [
    [`Kill n${id}`, { do: 'kill', id }],
    [`Pause n${id}`, { do: 'pause', id }],
  ];
  return links.length > 0 ? [...offers, [`Cut off n${id}`, { do: 'cut', links }]] : offers;
}

/** These concern one follower, or all followers of a leader. @param {number} id @param {Situation} situation */
function messageOffers(id, { world, isEncrypted, time }) {
  const leader = world.leader();
  if (!leader) return [];
  const followers = world.reachedBy(leader).filter((other) => other !== leader.id && [leader.id, other].includes(id));
  if (followers.length === 0) return [];
  const links = followers.map((follower) => /** @type {Link} */ ([leader.id, follower]));
  /** @type {Offer[]} */
  const offers = [];
  if (id === leader.id && time !== 'stopped') offers.push(['Force a timeout', { do: 'withhold', links }]);
  if (id !== leader.id && time === 'real') offers.push([`Time out n${id}`, { do: 'withhold', links }]);
  const pick = `link:${links[0].toSorted((a, b) => a - b).join(':')}`;
  if (!isEncrypted) offers.push(['Drop a message…', { do: 'pick', pick }]);
  return offers;
}

/** @param {number} id @param {Situation} situation */
function playgroundOffers(id, { world, picked, time }) {
  if (time === 'real') return [];
  const isPicked = picked === `server:${id}`;
  const servers = isPicked ? [world.server(id)] : world.shown();
  const withTimers = servers.filter(({ role, process }) => role !== 'leader' && process === 'running');
  /** @type {Offer[]} */
  const offers = withTimers.slice(0, MAX_TIMEOUTS).map(({ id }) => [`Time out n${id}`, { do: 'timeout', id }]);
  if (!isPicked) return offers;
  if (withTimers.length > 0 && world.leader()) offers.push([`Make n${id} the leader`, { do: 'transfer', id }]);
  offers.push(['Take a snapshot', { do: 'snapshot', id }]);
  return offers;
}

/** @param {number} a @param {number} b @param {Situation} situation @returns {Offer[]} */
function linkOffers(a, b, { status, world, isEncrypted }) {
  const links = linksBetween([a], [b]).filter((link) => !status.cut.some((other) => String(other) === String(link)));
  /** @type {Offer[]} */
  const oneWay = links.map((link) => [`Cut n${link[0]} to n${link[1]}`, { do: 'cut', links: [link] }]);
  if (links.length < 2) return oneWay;
  /** @type {Offer[]} */
  const offers = [['Cut both ways', { do: 'cut', links }], ...oneWay, ['Delay', { do: 'delay', ms: DELAY_MS, links }]];
  const link = links.find(([from]) => from === world.leader()?.id);
  if (!link || isEncrypted) return offers;
  return [
    ['Drop a heartbeat', { do: 'drop', message: 'heartbeat', link }],
    ['Drop an entry', { do: 'drop', message: 'append', link }],
    ['Drop an ack', { do: 'drop', message: 'ack', link: [link[1], link[0]] }],
    ...offers,
  ];
}
