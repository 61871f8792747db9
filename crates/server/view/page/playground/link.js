// An experiment as it stands in the page's address: `#seed=7&servers=3&do=wait:300,kill:2,wait:500`.

/** @import {Action, Link} from '#live/control' */

/** Every browser takes a link of this length. */
export const MAX_CHARACTERS = 8_000;
/** An hour takes some seconds to run again. */
export const MAX_WAITED_MS = 3_600_000;
export const LIMITS = 'a link holds at most 8,000 characters and an hour of the cluster’s time';

/** Returns how long an action waits, if that is what it does. @param {string} [action] */
export const waitOf = (action = '') =>
  /^wait:\d+(\.\d{1,3})?$/.test(action) ? Number(action.split(':')[1]) : undefined;

/** Writes milliseconds to the microsecond. @type {(ms: number) => number} */
export const exactly = (ms) => Number(ms.toFixed(3));

/** @type {(actions: string[]) => number} */
export const waitedIn = (actions) => actions.reduce((sum, action) => sum + (waitOf(action) ?? 0), 0);

/** Divides a link into its parts. The engine checks the setup and the actions. @param {string} fragment with its `#` */
export function parseLink(fragment) {
  if (fragment.length > MAX_CHARACTERS) throw new Error(`it is too long; ${LIMITS}`);
  const parts = fragment.slice(1).split('&').filter(Boolean);
  const take = (/** @type {string} */ name) => {
    const place = parts.findIndex((part) => part.startsWith(`${name}=`));
    return place < 0 ? undefined : parts.splice(place, 1)[0].slice(name.length + 1);
  };
  const actions = take('do')?.split(',').filter(Boolean) ?? [];
  if (waitedIn(actions) > MAX_WAITED_MS) throw new Error(`it waits too long; ${LIMITS}`);
  const t = take('t');
  if (t !== undefined && !/^\d+(\.\d+)?$/.test(t)) throw new Error('t must be a number of microseconds');
  const stopped = take('stopped');
  if (stopped !== undefined && stopped !== '1') throw new Error('a stopped cluster is written as stopped=1');
  const story = take('story');
  const step = take('step') ?? '1';
  if (!/^[1-9]\d*$/.test(step)) throw new Error('the step of a story must be a whole number from 1 on');
  return {
    setup: parts.join('&'),
    actions,
    t: t === undefined ? t : Number(t),
    isStopped: stopped === '1',
    story,
    step: Number(step),
  };
}

/** Encodes all that could end a key or a value, or the link in a mail. @param {string} text */
export function encodeText(text) {
  const encode = (/** @type {number} */ byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  return text.replace(/[^a-zA-Z0-9]+/g, (others) => Array.from(new TextEncoder().encode(others), encode).join(''));
}

/** Returns an action of the fault controls as a link has it. @param {Action} action */
export function encodeAction(action) {
  /** @type {(string | number)[]} */
  const parts = [action.do];
  if ('id' in action) parts.push(action.id);
  if ('ms' in action) parts.push(action.ms);
  if ('message' in action) parts.push(action.message, ...encodeLinks([action.link]));
  if ('sent' in action) parts.push(action.sent);
  if ('links' in action) parts.push(...encodeLinks(action.links ?? []));
  return parts.join(':');
}

/** @param {Link[]} links */
function encodeLinks(links) {
  return links.flatMap(([from, to]) => {
    const hasReverse = links.some((other) => other[0] === to && other[1] === from);
    if (!hasReverse) return [`${from}to${to}`];
    return from < to ? [`${from}-${to}`] : [];
  });
}
