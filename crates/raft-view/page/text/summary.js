// The sentence about a cluster's state as a whole: the live one, and the first of a recording.

/** @import {Recording} from '#model/recording' */
/** @import {Server, World} from '#model/world' */
/** @import {Sentence} from '#text/narrator' */
import { SECOND } from '#model/format';
import { isDown, lookOf, majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, duration, roughly } from '#text/words';

/** From so many entries a second on, the rate says more than the heartbeats. */
const BUSY = 10;
const RATE_SECONDS = 2;

/** @param {Recording} recording @param {number} t @returns {Sentence} */
export function summary({ history, timing }, t) {
  const world = history.worldAt(t);
  const leader = world.leader();
  if (world.servers.size === 0) return { text: html`No server has reported its state yet.` };
  if (!leader) return withoutLeader(world);

  const leads = html`${chip(leader)} leads term ${leader.term}`;
  const { voters } = leader.members;
  const reached = world.reachedBy(leader).filter((id) => voters.includes(id));
  const absent = voters.filter((id) => !reached.includes(id)).map((id) => chip(world.server(id)));
  if (reached.length < majorityOf(voters)) {
    return { section: '§ 6.2', text: html`${leads}, but reaches no majority. It can commit nothing.` };
  }
  if (absent.length > 0) {
    const text = html`${leads} without ${listed(absent)}. ${reached.length} of ${voters.length} servers are a majority,
      so writes continue.`;
    return { section: '§ 3.5', text };
  }
  const unseen = voters.map((id) => world.server(id)).filter((one) => lookOf(one) === 'unknown');
  if (unseen.length > 0) return { text: html`${leads}. There are no events from ${listed(unseen.map(chip))}.` };
  const earlier = history.worldAt(t - RATE_SECONDS * SECOND).server(leader.id);
  const rate = earlier.role === 'leader' ? (leader.commit - earlier.commit) / RATE_SECONDS : 0;
  if (rate >= BUSY) {
    const text = html`${leads}, and commits about ${roughly(rate)} entries a second. Each is on the disks of a majority
      before its client gets a response.`;
    return { section: '§ 3.5', text };
  }
  if (voters.length === 1)
    return { section: '§ 3.4', text: html`${leads}. As the only voter, it is a majority by itself.` };
  const text = html`${leads}. Its heartbeats, one every ${duration(timing.heartbeat)}, keep the others from starting
    an election.`;
  return { section: '§ 3.4', text };
}

/** @param {World} world @returns {Sentence} */
function withoutLeader(world) {
  const { voters } = world.members();
  const servers = voters.map((id) => world.server(id));
  const isSeen = (/** @type {Server} */ one) => !isDown(one) && one.process === 'running' && lookOf(one) !== 'unknown';
  const unknown = servers.filter((one) => lookOf(one) === 'unknown');
  const largest = Math.max(0, ...servers.filter(isSeen).map((one) => world.reachedBy(one).length));
  const follower = servers.find((one) => isSeen(one) && unknown.some(({ id }) => id === one.leader));
  const followed = unknown.find(({ id }) => id === follower?.leader);
  if (follower && followed) {
    const text = html`${chip(follower)} follows ${chip(followed)} in term ${follower.term}. There are no events from
      ${listed(unknown.map(chip))}.`;
    return { text };
  }
  if (unknown.length > 0) {
    return { text: html`No leader is in sight. There are no events from ${listed(unknown.map(chip))}.` };
  }
  const paused = servers.find(({ role, process }) => role === 'leader' && process === 'paused');
  if (paused && largest >= majorityOf(voters)) {
    const text = html`The leader, ${chip(paused)}, is paused. The server whose election timer runs out first will ask
      for votes.`;
    return { section: '§ 3.4', text };
  }
  const text =
    largest < majorityOf(voters)
      ? html`There is no leader, so writes fail. An election needs ${majorityOf(voters)} of ${voters.length} servers
        that run and reach each other.`
      : html`There is no leader. The server whose election timer runs out first will ask for votes.`;
  return { section: '§ 3.4', text };
}
