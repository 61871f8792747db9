// The sentences about a cluster that breaks the rules of Raft. Each follows from the events, whichever build made them.

/** @import {EventOf} from '#model/format' */
/** @import {Server} from '#model/world' */
/** @import {Commentary, Scene, Sentence} from '#text/narrator' */
import { isGrant } from '#model/format';
import { lastIndex, termAt } from '#model/log';
import { html } from '#text/markup';
import { replacedBy } from '#text/replication';
import { chip, struckTile, tile } from '#text/words';

export const TWO_LEADERS = 'two leaders';
export const LOST_ENTRY = 'committed entry lost';

/** Reports what Raft promises never to happen. @type {Commentary} */
export function tellDamage(event, { me, before, world }) {
  if (event.type === 'role' && event.role === 'leader') {
    const rival = world
      .shown()
      .find(({ id, role, term }) => id !== event.node && role === 'leader' && term === event.term);
    if (!rival) return undefined;
    const text = html`${me} has a majority too, and leads term ${event.term}, as ${chip(rival)} does. One term has two
      leaders.`;
    return { section: '§ 3.4', text, mark: TWO_LEADERS };
  }
  const replaced = event.type === 'append' && replacedBy(event, before);
  if (!replaced || !world.isCommitted(replaced)) return undefined;
  const text = html`${me} replaces ${struckTile(replaced)} with the leader’s entry. But ${tile(replaced, world)} was
    committed: a committed entry is lost.`;
  return { section: '§ 3.6.1', text, mark: LOST_ENTRY };
}

/** Also reports the steps that lead there, for which the usual sentences would cite the rule. @type {Commentary} */
export function tellLapses(event, scene) {
  if (event.type === 'state') return tellForgottenVote(event, scene);
  if (event.type === 'send') return tellBlindVote(event, scene);
  if (event.type === 'commit') return tellCountedCommit(event, scene);
  return tellDamage(event, scene);
}

/** @param {EventOf<'state'>} event @param {Scene} scene @returns {Sentence | undefined} */
function tellForgottenVote({ node, term, vote }, { me, before, world }) {
  if (before.vote === undefined || before.term !== term || vote !== undefined) return undefined;
  const text = html`${me} is back in term ${term}. Its vote was not on its disk, so it has forgotten that it voted for
    ${chip(world.server(before.vote))}.`;
  return { section: '§ 3.8', text, mark: `n${node} forgets its vote` };
}

/** @param {EventOf<'send'>} event @param {Scene} scene @returns {Sentence | undefined} */
function tellBlindVote({ peer, message }, { me, server, world }) {
  const candidate = world.server(peer);
  if (message.kind !== 'RequestVoteReply' || !isGrant(message) || !isBehind(candidate, server)) return undefined;
  const text = html`${me} votes for ${chip(candidate)} without comparing their logs. Its own log is more up-to-date.`;
  return { section: '§ 3.6.1', text };
}

/** @param {Server} one @param {Server} other */
function isBehind(one, other) {
  const lastTerm = (/** @type {Server} */ server) => termAt(server, lastIndex(server)) ?? 0;
  return lastTerm(one) === lastTerm(other) ? lastIndex(one) < lastIndex(other) : lastTerm(one) < lastTerm(other);
}

/** @param {EventOf<'commit'>} event @param {Scene} scene @returns {Sentence | undefined} */
function tellCountedCommit({ index }, { me, server, world }) {
  const term = termAt(server, index) ?? server.term;
  if (server.role !== 'leader' || term === server.term) return undefined;
  const text = html`${me} leads term ${server.term}, and ${tile({ index, term }, world)} is of term ${term}. A majority
    has it on disk, so ${me} commits it by counting.`;
  return { section: '§ 3.6.2', text, mark: 'committed by counting' };
}
