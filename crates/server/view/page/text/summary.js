// The sentence about a cluster's state as a whole: the live one, and the first of a recording.

/** @import {Recording} from '#model/recording' */
/** @import {Server, World} from '#model/world' */
/** @import {Sentence} from '#text/narrator' */
import { MILLISECOND, SECOND } from '#model/format';
import { isDown, lookOf, votersOf } from '#model/world';
import { html, listed } from '#text/markup';
import { chip, chips, duration, quorum, roughly } from '#text/words';

/** From so many entries a second on, the rate says more than the heartbeats. */
const BUSY = 10;
const RATE_SECONDS = 2;

/** @param {Recording} recording @param {number} t @returns {Sentence} */
export function summary({ history, timing, headers }, t) {
  const world = history.worldAt(t);
  const leader = world.leader();
  if (world.servers.size === 0) return { text: html`No server has reported its state yet.` };
  if (!leader) return withoutLeader(world, timing.min);

  const leads = html`${chip(leader)} leads term ${leader.term}`;
  const trouble = troubleOf(leader, world, timing.min);
  if (trouble) return { ...trouble, text: html`${leads}${trouble.text}` };

  const voters = votersOf(leader.members);
  const unseen = voters.map((id) => world.server(id)).filter((one) => lookOf(one) === 'unknown');
  if (unseen.length > 0) return { text: html`${leads}. There are no events from ${listed(unseen.map(chip))}.` };
  const earlier = history.worldAt(t - RATE_SECONDS * SECOND).server(leader.id);
  // The commits of a longer time, whose events are missing, would count as those of the last seconds.
  const wasLeading = lookOf(earlier) === 'leader' && earlier.process === 'running';
  const rate = wasLeading ? (leader.commit - earlier.commit) / RATE_SECONDS : 0;
  if (rate >= BUSY) {
    const text = html`${leads}, and commits about ${roughly(rate)} entries a second. Each is on the disks of a majority
      before its client gets a response.`;
    return { section: '§ 3.5', text };
  }
  if (voters.every((id) => id === leader.id))
    return { section: '§ 3.4', text: html`${leads}. As the only voter, it is a majority by itself.` };

  // Each server has its own settings.
  const heartbeatMs = headers.get(leader.id)?.heartbeat_ms;
  const interval = heartbeatMs === undefined ? timing.heartbeat : heartbeatMs * MILLISECOND;
  const text = html`${leads}. Its heartbeats, one every ${duration(interval)}, keep the others from starting
    an election.`;
  return { section: '§ 3.4', text };
}

/** @type {(server: Server) => boolean} */
const isAsking = (server) => server.process === 'running' && lookOf(server).endsWith('candidate');

/**
 * Returns what follows "n1 leads term 2", unless all is well.
 * @param {Server} leader
 * @param {World} world
 * @param {number} timeout the shortest election timeout
 * @returns {Sentence | undefined}
 */
function troubleOf(leader, world, timeout) {
  const ahead = world.shown().find(({ term }) => term > leader.term);
  if (ahead) {
    const text = html`, and does not know that ${chip(ahead)} has reached term ${ahead.term}.`;
    return { section: '§ 3.3', text };
  }
  const rival = world.shown().find((one) => one !== leader && lookOf(one) === 'leader' && one.process === 'running');
  if (rival) return { section: '§ 3.3', text: html`. ${chip(rival)} still believes that it leads term ${rival.term}.` };
  if (!world.reachesQuorum(leader)) {
    return { section: '§ 3.5', text: html`, but reaches no majority. It can commit nothing new.` };
  }

  const roundTrip = world.roundTripOf(leader) * MILLISECOND;
  if (roundTrip >= timeout) {
    const text = html`, but the replies of a majority take ${duration(roundTrip)}. An election timeout can be as short as
      ${duration(timeout)}, and should far exceed that.`;
    return { section: '§ 3.9', text };
  }

  const voters = votersOf(leader.members);
  const reached = world.reachedBy(leader);
  const absent = voters.filter((id) => !reached.includes(id));
  const unseen = reached.filter((id) => lookOf(world.server(id)) === 'unknown');
  if (absent.length > 0 && unseen.length > 0) {
    const text = html` without ${chips(absent, world)}. There are no events from ${chips(unseen, world)}.`;
    return { text };
  }
  if (absent.length > 0) {
    const text = html` without ${chips(absent, world)}. ${reached.length} of ${voters.length} servers are a majority, so
      writes continue.`;
    return { section: '§ 3.5', text };
  }
  const asking = world.shown().find(isAsking);
  return asking && { section: '§ 3.4', text: html`, while ${chip(asking)} asks for votes.` };
}

/** @param {World} world @param {number} timeout the shortest election timeout @returns {Sentence} */
function withoutLeader(world, timeout) {
  const servers = votersOf(world.members()).map((id) => world.server(id));
  const isSeen = (/** @type {Server} */ one) => !isDown(one) && one.process === 'running' && lookOf(one) !== 'unknown';
  const unknown = servers.filter((one) => lookOf(one) === 'unknown');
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

  const paused = world.shown().find(({ role, process }) => role === 'leader' && process === 'paused');
  const lack = paused ? html`The leader, ${chip(paused)}, is paused` : 'There is no leader';
  const electable = world.shown().filter((one) => isSeen(one) && world.reachesQuorum(one));
  if (electable.length === 0) {
    const text = html`${lack}, so writes fail. An election needs ${quorum(world.members())} servers that run and reach
      each other.`;
    return { section: '§ 3.4', text };
  }

  const roundTrip = Math.min(...electable.map((one) => world.roundTripOf(one))) * MILLISECOND;
  if (roundTrip >= timeout) {
    const text = html`${lack}. The votes of a majority take ${duration(roundTrip)}, but a candidate may time out after
      ${duration(timeout)}. The timeout must far exceed such a broadcast.`;
    return { section: '§ 3.9', text };
  }

  const asking = world.shown().filter(isAsking);
  const next =
    asking.length > 0
      ? html`${listed(asking.map(chip))} ${asking.length > 1 ? 'ask' : 'asks'} for votes.`
      : 'The server whose election timer runs out first will ask for votes.';
  return { section: '§ 3.4', text: html`${lack}. ${next}` };
}
