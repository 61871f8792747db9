// Messages on the ring. A square carries entries, a circle asks or replies, a dot is a heartbeat.

/** @import {ShownCall} from '#draw/client' */
/** @import {Box, Layout, Point} from '#draw/layout' */
/** @import {Shape} from '#draw/shapes' */
/** @import {Body} from '#model/format' */
/** @import {Flight, Motion} from '#model/motion' */
import { clientBox, drawClient, drawErrand } from '#draw/client';
import { widthOf } from '#draw/dom';
import { boxAround, boxesOf, onTheWay, overlap, TIMER_GAP } from '#draw/layout';
import { pickable } from '#draw/ring';
import { circle, square } from '#draw/shapes';
import { isGrant, isHeartbeat } from '#model/format';
import { countOf, endOf } from '#model/log';
import { pickOf } from '#text/explanations';
import { html } from '#text/markup';
import { colour, colourOf } from '#text/words';

/**
 * @typedef {object} Options
 * @property {string} picked
 * @property {boolean} hasLabels
 * @property {{call?: ShownCall}} [client] writes the followed key
 * @property {number} [checked] the follower whose consistency check is pointed out
 */

const YES = html`<path class="sign" d="M-4 0L-1 3L4 -3"/>`;
const NO = html`<path class="sign" d="M-3 -3L3 3M3 -3L-3 3"/>`;
const QUESTION = html`<text class="sign" y="4.5">?</text>`;
const LABEL_HEIGHT = 17;

/** @param {Motion} motion @param {Layout} layout @param {Options} options */
export function drawTraffic({ flights, errands }, layout, { picked, hasLabels, client, checked }) {
  const located = flights.flatMap((flight) => locate(flight, layout) ?? []);
  const taken = [...boxesOf(layout), ...located.map(({ place, shape }) => boxAround(place, Math.min(shape.reach, 9)))];
  if (client) taken.push(clientBox(layout));
  const named = new Set();
  const messages = located.map(({ flight: { message, progress, loss }, place, shape }) => {
    const { body, from, to } = message;
    const pick = pickOf(message);
    const isChecked = to === checked && body.kind === 'AppendEntries';
    const label = isChecked ? `prev ${body.prev.index}, term ${body.prev.term}` : labelOf(body);
    const words = loss && progress >= 1 ? 'lost' : label;
    // In a crowd, one label stands for its like.
    const isNamed = (hasLabels && !(located.length > 4 && named.has(words))) || pick === picked;
    const box = isNamed && words ? placeLabel(words, place, shape.reach, layout, taken) : undefined;
    if (box) named.add(words);
    return html`<g class="message ${colourOf(body)} ${pick === picked && 'picked'}"
      transform="translate(${place.x} ${place.y})" ${pickable(pick, `${body.kind} from n${from} to n${to}`)}>
      <circle class="reach" r="7"/>${shape.markup}
      ${box && html`<text class="label" x="${box.left - place.x}" y="${box.top - place.y + 13}">${words}</text>`}</g>`;
  });
  const own = errands.filter(({ event }) => event === client?.call?.request || event === client?.call?.response);
  // One tag for each server, or they would cover each other.
  const others = new Map(errands.filter((one) => !own.includes(one)).map((errand) => [errand.event.node, errand]));
  const tags = [...others.values()].map((errand) => drawErrand(errand, layout));
  return html`${messages}${tags}${client && drawClient(client.call, own.at(-1), layout)}`;
}

/** @param {Flight} flight @param {Layout} layout */
function locate(flight, { places, radius }) {
  const { message, progress, loss } = flight;
  const [from, to] = [places.get(message.from), places.get(message.to)];
  if (!from || !to) return undefined;
  const share = Math.min(1, progress) * (loss ? 0.5 : 1);
  const place = onTheWay(from, to, { clearance: radius + TIMER_GAP + 6, share, aside: 10 });
  return { flight, place, shape: loss && progress >= 1 ? circle('hollow', NO) : shapeOf(message.body) };
}

/** @param {Body} body @returns {Shape} */
function shapeOf(body) {
  if (isHeartbeat(body))
    return { markup: html`<circle class="shape" r="${body.kind === 'Heartbeat' ? 4 : 2}"/>`, reach: 4 };
  switch (body.kind) {
    case 'AppendEntries': {
      const [count, last] = [countOf(body.entries), body.entries.at(-1)];
      if (!last) return square('hollow', '');
      const text = count === 1 && last.index < 10_000 ? String(last.index) : `×${count}`;
      // As in the logs, only committed entries are filled.
      const { markup, reach } = square(endOf(last) <= body.commit ? '' : 'hollow', text);
      return { markup: html`<g class="${colour(last.term)}">${markup}</g>`, reach };
    }
    case 'AppendEntriesReply':
      return circle('hollow', body.matched === undefined ? NO : YES);
    case 'PreVote':
      return circle('hollow dashed', QUESTION);
    case 'PreVoteReply':
      return circle('hollow dashed', isGrant(body) ? YES : NO);
    case 'RequestVoteReply':
      return isGrant(body) ? circle('', YES) : circle('hollow', NO);
    case 'InstallSnapshot':
      return square('', 'snapshot');
    case 'Forward':
      return square('hollow', 'write');
    default:
      return circle('hollow', body.kind.endsWith('Reply') ? YES : QUESTION);
  }
}

/** @param {Body} body */
function labelOf(body) {
  if ('cause' in body && !isGrant(body)) return body.reason;
  switch (body.kind) {
    case 'AppendEntriesReply':
      if (body.matched !== undefined) return `stored to ${body.matched}`;
      return body.prev ? `no match at ${body.prev.index}` : 'no match';
    case 'PreVote':
      return 'PreVote (addition)';
    case 'PreVoteReply':
      return 'would vote';
    case 'RequestVoteReply':
      return 'vote';
    case 'Heartbeat':
      return 'heartbeat';
    case 'Forward':
      return 'forwarded';
    case 'ForwardReply':
      return 'outcome';
    case 'HeartbeatReply':
    case 'InstallSnapshotReply':
      return '';
    default:
      return body.kind;
  }
}

/**
 * Finds a free place beside a message, and takes it. A label that finds none is left out, so labels never overlap.
 * @param {string} words
 * @param {Point & {heading: Point}} place
 * @param {number} reach
 * @param {Layout} layout
 * @param {Box[]} taken
 */
function placeLabel(words, { x, y, heading }, reach, layout, taken) {
  const width = widthOf(words, 'italic 14px');
  const isSteep = Math.abs(heading.y) > 0.35;
  const beside = [x + reach + 6, x - reach - 6 - width].map((left) => ({ left, top: y - 9 }));
  const across = [y + 11, y - 11 - LABEL_HEIGHT].map((top) => ({ left: x - width / 2, top }));
  // The side that faces away from the link comes first.
  const spots = isSteep ? beside : across;
  if (isSteep ? heading.y > 0 : heading.x < 0) spots.reverse();
  const box = spots
    .map(({ left, top }) => ({ left, top, right: left + width, bottom: top + LABEL_HEIGHT }))
    .find((one) => one.left >= 0 && one.right <= layout.width && !taken.some((other) => overlap(one, other)));
  if (box) taken.push(box);
  return box;
}
