// Clients on the ring. They are drawn in ink, since no term has given their requests a colour.

/** @import {Box, Layout, Point} from '#draw/layout' */
/** @import {Call} from '#model/following' */
/** @import {Errand} from '#model/motion' */

import { TIMER_GAP } from '#draw/layout';
import { square } from '#draw/shapes';
import { clamp } from '#model/sorted';
import { shortened, shorthand, tagText } from '#text/commands';
import { html } from '#text/markup';

/** @typedef {Call & {found?: string | null}} ShownCall a lesson also shows reads, each with the value that it has `found` */

/** Half the size of the client's box. */
const REACH = { x: 33, y: 17 };

/** The client stands in the middle, equally far from all servers. @param {Layout} layout @returns {Point} */
function placeOf({ places, width }) {
  // With fewer than three servers, a server or a link is there.
  if (places.size < 3) return { x: width / 2, y: 2 * REACH.y };
  return { x: width / 2, y: [...places.values()].reduce((sum, { y }) => sum + y, 0) / places.size };
}

/** @param {Layout} layout @returns {Box} */
export function clientBox(layout) {
  const { x, y } = placeOf(layout);
  return { left: x - REACH.x, right: x + REACH.x, top: y - REACH.y, bottom: y + REACH.y };
}

/** @param {{error?: string} | undefined} response @param {boolean} [mayBeRefused] */
function outcomeOf(response, mayBeRefused) {
  if (response?.error) return 'error';
  return mayBeRefused ? 'reply' : 'ok';
}

/** @param {Errand} errand */
function tagOf({ event, mayBeRefused }) {
  const outcome = event.type === 'response' && outcomeOf(event, mayBeRefused);
  const kind = event.type === 'request' && event.kind;
  if (event.count > 1) return square('', `${kind || outcome} ×${event.count}`);
  const command = event.type === 'request' && event.command;
  return square('', command ? tagText(shorthand(command)) : `${kind || outcome}`);
}

/** @param {Call | undefined} call @param {boolean} isAnswered whether its response has arrived in the picture */
function stateOf(call, isAnswered) {
  if (!call) return 'ready';
  if (call.isOrphaned) return 'no answer';
  if (call.isUnrecorded) return 'unknown';
  if (!isAnswered) return 'waiting';
  return `got ${outcomeOf(call.response, call.mayBeRefused)}`;
}

/** An answer stays in sight for long, so it names its request. @param {ShownCall} call */
function answerOf({ request, response, found, mayBeRefused }) {
  if (found) return `read ${shortened(found, 2)}`;
  const value = request.command?.value;
  return value && `${shortened(value, 2)}: ${outcomeOf(response, mayBeRefused)}`;
}

/**
 * The client that writes the followed key, with its request or its response on the way.
 * @param {ShownCall | undefined} call
 * @param {Errand | undefined} errand
 * @param {Layout} layout
 */
export function drawClient(call, errand, layout) {
  const [from, to] = [placeOf(layout), call && layout.places.get(call.request.node)];
  const isAnswered = call?.response !== undefined && errand === undefined;
  const state = stateOf(call, isAnswered);
  const caption = (isAnswered && answerOf(call)) || state;
  const box = html`<g id="client" transform="translate(${from.x} ${from.y})" role="img" aria-label="client, ${state}">
    <rect class="shape" x="${-REACH.x}" y="${-REACH.y}" width="${2 * REACH.x}" height="${2 * REACH.y}"/>
    <text class="sign title" y="-2">client</text><text class="sign state" y="12">${caption}</text></g>`;
  if (!to) return html`<g class="client">${box}</g>`;
  const distance = Math.hypot(to.x - from.x, to.y - from.y);
  const at = (/** @type {number} */ way) => ({
    x: from.x + ((to.x - from.x) * way) / distance,
    y: from.y + ((to.y - from.y) * way) / distance,
  });
  const [near, far] = [REACH.y + 12, distance - layout.radius];
  const share = errand && (errand.event.type === 'request' ? errand.progress : 1 - errand.progress);
  const [end, tag] = [at(far), at(near + (far - 10 - near) * (share ?? 0))];
  return html`<g class="client"><path class="call ${(isAnswered || call?.isOrphaned) && 'over'}" d="M${from.x} ${from.y}L${end.x} ${end.y}"/>
    ${box}${errand && html`<g transform="translate(${tag.x} ${tag.y})">${tagOf(errand).markup}</g>`}</g>`;
}

/**
 * Another client's request on its way in, or its response on the way out.
 * @param {Errand} errand
 * @param {Layout} layout
 */
export function drawErrand(errand, { places, radius, width }) {
  const { event, progress } = errand;
  const place = places.get(event.node);
  if (!place) return undefined;
  const { markup, reach } = tagOf(errand);
  const side = place.x < width / 2 - 1 ? -1 : 1;
  const way = radius + TIMER_GAP + reach + 2 + 24 * (event.type === 'request' ? 1 - progress : progress);
  const x = clamp(place.x + side * way, reach, width - reach);
  // Where the edge of the figure is in the way, it comes from the side without a caption.
  const y = place.y + (place.isAbove ? 1 : -1) * Math.min(radius + 20, Math.abs(place.x + side * way - x) * 2);
  return html`<g class="client" transform="translate(${x} ${y})">${markup}</g>`;
}
