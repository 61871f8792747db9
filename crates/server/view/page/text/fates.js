// The sentences about a write whose client has got an error or no answer.

/** @import {World} from '#model/world' */
/** @import {Write} from '#model/writes' */
/** @import {Markup} from '#text/markup' */
/** @import {Sentence} from '#text/narrator' */
import { deed } from '#text/commands';
import { html } from '#text/markup';
import { struckTile, tile } from '#text/words';

/** @param {Write} write @param {World} world @returns {Sentence} */
export function tellFate(write, world) {
  const { request, failure } = write;
  const text = html`The client that asked to ${deed(request.command)} got ${failure}. ${outcomeOf(write, world)}`;
  return { section: '§ 6.3', text, request };
}

/** @param {Write} write @param {World} world @returns {Markup} */
function outcomeOf({ entry, fate }, world) {
  if (fate === 'unsent') return html`Its write has reached no log, and never takes effect.`;
  if (fate === 'lost') return html`Its write was lost on its way to the leader, and never takes effect.`;
  if (fate === 'refused')
    return html`Its write was forwarded to a server that did not append it, and never takes effect.`;
  if (!entry) return html`Its write was forwarded, and may yet take effect: no leader has appended it so far.`;
  if (fate === 'committed')
    return html`Its write has taken effect all the same: entry ${tile(entry, world)} is committed.`;
  if (fate === 'undecided')
    return html`Its write may yet take effect: a leader can still commit entry ${tile(entry, world)}.`;
  return html`Its write never takes effect: a later leader has committed a log without entry ${struckTile(entry)} of term
    ${entry.term}.`;
}
