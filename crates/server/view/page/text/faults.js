// The sentences about faults and restarts.

/** @import {EventOf} from '#model/format' */
/** @import {World} from '#model/world' */
/** @import {Scene, Sentence} from '#text/narrator' */
import { isQuorum, votersOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, chips, names } from '#text/words';

/** @param {EventOf<'fault'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellFault({ node, fault, peer = 0, ms }, { me, before, world }) {
  const isFollowed = world.shown().some((one) => one.leader === node && one.process === 'running' && one.id !== node);
  const isLeader = before.role === 'leader' && isFollowed;
  const who = isLeader ? html`The leader, ${me},` : me;
  const other = chip(world.server(peer));
  switch (fault) {
    case 'kill':
      return {
        section: isLeader ? '§ 3.4' : '§ 3.8',
        text: isLeader
          ? html`${who} is killed. Its heartbeats stop, so its followers’ election timers run down.`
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
      const isWhole = world.cuts.size + world.delays.size === 0;
      const text = isWhole ? html`All links work normally again.` : html`Some links work normally again.`;
      return { section: '§ 3.3', text, mark: 'healed', replaces: 'heal' };
    }
    case 'delay': {
      const text = ms
        ? html`Messages on the chosen links now take ${ms} ms longer.`
        : html`The chosen links have no delay now.`;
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
        text: html`The network drops the entries that ${me} has sent to ${other}. Neither is told. A leader sends
          entries again until they are acknowledged.`,
        mark: 'entry dropped',
      };
    case 'drop_ack':
      return {
        section: '§ 3.5',
        text: html`The network drops a reply of ${me} to ${other}. A leader counts a follower’s entries only once an
          acknowledgement has arrived.`,
        mark: 'ack dropped',
      };
    default:
      return undefined;
  }
}

/** @param {World} world @returns {Sentence} */
function tellCuts(world) {
  const members = world.members();
  const voters = votersOf(members);
  const leader = world.leader();
  const unheard = voters.filter((id) => leader && world.isCut(leader.id, id));
  if (leader && unheard.length > 0 && unheard.length === world.cuts.size) {
    return {
      section: '§ 3.4',
      text: html`The messages of the leader, ${chip(leader)}, no longer reach ${chips(unheard, world)}. Without
        heartbeats, a follower’s election timer runs out.`,
      mark: `no heartbeats for ${names(unheard)}`,
    };
  }

  const groups = world.groups();
  if (groups.length === 0) {
    const text = html`The marked links are cut. No server is told: messages just stop arriving.`;
    return { section: '§ 3.3', text, mark: 'link cut' };
  }

  const largest = groups.find((group) => isQuorum(members, group));
  if (!largest) {
    const text = html`The network splits into groups of ${listed(groups.map(({ length }) => length))}. None of them is
      a majority, so none can elect a leader or commit a new entry.`;
    return { section: '§ 3.4', text, mark: 'network split' };
  }
  const others = groups.filter((group) => group !== largest).flat();
  return {
    section: '§ 3.4',
    text: html`The network cuts ${chips(others, world)} off from the majority. No server is told: messages just stop
      arriving.`,
    mark: `${names(others)} cut off`,
  };
}

/** Only a message that the reader has dropped is news. @param {EventOf<'lost'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellLoss({ peer, message, sent }, { me, world }) {
  if (sent === undefined) return undefined;
  const text = html`The network drops the ${message.kind} from ${me} to ${chip(world.server(peer))}. Neither server is
    told.`;
  return { section: '§ 3.3', text, mark: 'message dropped' };
}

/** @param {EventOf<'state'>} event @param {Scene} scene @returns {Sentence | undefined} */
export function tellRestart({ node, incarnation, role, term, leader }, { me, before, world }) {
  if (before.incarnation === incarnation || (before.incarnation === undefined && before.process === 'running')) {
    return undefined;
  }
  // A server keeps the events of its start only for a few seconds.
  const isSeenLate = !world.isComplete && leader !== undefined;
  const start = !isSeenLate && 'Its log was on disk; who leads, it has to learn again.';
  return {
    section: '§ 3.8',
    text: html`${me} is back, as a ${role} in term ${term}. ${start}`,
    mark: `n${node} restarts`,
  };
}
