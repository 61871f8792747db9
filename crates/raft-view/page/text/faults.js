// The sentences about faults and restarts.

/** @import {EventOf} from '#model/format' */
/** @import {World} from '#model/world' */
/** @import {Scene, Sentence} from '#text/narrator' */
import { majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, names } from '#text/words';

/** @param {EventOf<'fault'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellFault({ node, fault, peer = 0, ms }, { me, before, world }) {
  const isLeader = before.role === 'leader';
  const who = isLeader ? html`The leader, ${me},` : me;
  const other = chip(world.server(peer));
  switch (fault) {
    case 'kill':
      return {
        section: isLeader ? '§ 3.4' : '§ 3.8',
        text: isLeader
          ? html`${who} is killed. Its heartbeats stop, so nothing resets the followers’ election timers.`
          : html`${who} is killed. Only what is on its disk remains: its term, its vote and its log.`,
        mark: `n${node} killed`,
      };
    case 'pause':
      return {
        section: '§ 3.4',
        text: html`${who} is paused. To the others, a paused server and a cut link look the same: silence.`,
        mark: `n${node} paused`,
      };
    case 'resume':
      return {
        section: '§ 3.3',
        text: html`${me} resumes where it was, and does not know yet what it has missed.`,
        mark: `n${node} resumes`,
      };
    case 'cut':
      return { ...tellCuts(world), replaces: 'cut' };
    case 'heal': {
      const text = world.cuts.size === 0 ? html`All links work normally again.` : html`Some links work again.`;
      return { section: '§ 3.3', text, mark: 'healed', replaces: 'heal' };
    }
    case 'delay': {
      const text = ms ? html`Messages on the marked links now take ${ms} ms longer.` : html`The delay ends.`;
      return { text, mark: ms ? `${ms} ms delay` : undefined, replaces: 'delay' };
    }
    case 'drop_heartbeat':
      return {
        section: '§ 3.4',
        text: html`The network drops a heartbeat from ${me} to ${other}. An election timeout lasts for several
          heartbeats, so that one lost heartbeat does no harm.`,
        mark: 'heartbeat dropped',
      };
    case 'drop_append':
      return {
        section: '§ 3.5',
        text: html`The network drops the entries that ${me} has sent to ${other}. Neither is told. The leader will find
          out when ${other} rejects what should follow them.`,
        mark: 'entry dropped',
      };
    case 'drop_ack':
      return {
        section: '§ 3.5',
        text: html`The network drops an acknowledgement of ${me}. It has the entries, but ${other} cannot count them:
          its match index stays behind until the next acknowledgement.`,
        mark: 'ack dropped',
      };
    default:
      return undefined;
  }
}

/** @param {World} world @returns {Sentence} */
function tellCuts(world) {
  const { voters } = world.members();
  const leader = world.leader();
  const unheard = voters.filter((id) => leader && world.isCut(leader.id, id));
  if (leader && unheard.length > 0 && unheard.length === world.cuts.size) {
    const [servers, timers] = [unheard.map((id) => chip(world.server(id))), unheard.length > 1 ? 'timers' : 'timer'];
    return {
      section: '§ 3.4',
      text: html`The messages of the leader, ${chip(leader)}, no longer reach ${listed(servers)}. Without heartbeats,
        nothing resets the election ${timers}.`,
      mark: `no heartbeats for ${names(unheard)}`,
    };
  }
  const hasMajority = (/** @type {number} */ id) =>
    voters.filter((peer) => !world.isCut(id, peer) && !world.isCut(peer, id)).length >= majorityOf(voters);
  const minority = voters.filter((id) => !hasMajority(id));
  if (minority.length === 0) {
    const text = html`The marked links are cut. Every server still reaches a majority.`;
    return { section: '§ 3.3', text, mark: 'link cut' };
  }
  const servers = listed(minority.map((id) => chip(world.server(id))));
  return {
    section: '§ 3.4',
    text: html`The network cuts ${servers} off from the majority. No server is told: messages just stop arriving.`,
    mark: `${names(minority)} cut off`,
  };
}

/** @param {EventOf<'state'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellRestart({ node, incarnation, term }, { me, before }) {
  if (before.incarnation === incarnation || (before.incarnation === undefined && before.process === 'running')) {
    return undefined;
  }
  return {
    section: '§ 3.8',
    text: html`${me} is back, as a follower in term ${term}. Its log was on disk; who leads, it has to learn again.`,
    mark: `n${node} restarts`,
  };
}
