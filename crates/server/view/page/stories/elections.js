// Two stories: an election, and one in which the votes are split.

/** @import {Cluster} from '#live/cluster' */
/** @import {Stage} from '#stories/stage' */
import { linksWithin } from '#live/control';
import { MILLISECOND } from '#model/format';
import { majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { duration } from '#text/words';

/** @param {Stage} stage */
export async function election(stage) {
  const { cluster } = stage;
  const { voters } = cluster.world.members();
  const { min, max } = cluster.view.recording.timing;
  await stage.ask(
    html`Each heartbeat of the leader resets a follower’s <em>election timer</em>, the arc, to a random time from
      ${duration(min)} to ${duration(max)}. If the leader dies, nobody is told. The first follower to time out starts a new
      <em>term</em>, and needs the votes of a majority, ${majorityOf(voters)} of ${voters.length}.`,
    'Kill the leader',
  );
  const old = await stage.restore();
  const from = await cluster.now();
  await stage.crash(old);
  const leader = await stage.leader(({ id, term }) => term > old.term && id !== old.id);
  const killed = await stage.expect('the kill', () => cluster.eventsSince('fault', from).at(0));
  const won = cluster.eventsSince('role', killed.t).findLast(({ role }) => role === 'leader');
  cluster.replay(killed.t - 1);
  const hasRedis = leader.log.some(({ command }) => command?.operation.startsWith('redis'));
  const redis = 'With the entry “redis-begin”, a new leader also takes over the commands of Redis clients.';
  await stage.ask(
    html`${stage.chip(leader.id)} won term ${leader.term}${won && `, ${duration(won.t - killed.t)} after the kill`}.
      ${hasRedis && redis}
      The replay shows what the servers recorded, in slow motion. When you have seen it, restart ${stage.chip(old.id)}. Will it
      lead again?`,
    `Restart n${old.id}`,
  );
  const back = await cluster.now();
  const last = await stage.restore();
  cluster.replay(back);
  const follows = 'It is a follower now: a server that returns does not depose a working leader.';
  return html`${stage.chip(old.id)} came back in term ${old.term}, learned of a later one, and fetched the entries that
    it had missed. ${last.id !== old.id && follows} All servers agree on term ${last.term}.`;
}

/** @param {Stage} stage */
export async function splitVote(stage) {
  const { cluster } = stage;
  // Two followers both become candidates if their timers run out within one delay of each other. With a longer delay,
  // their pre-votes would time out.
  const ms = Math.round((0.5 * cluster.view.recording.timing.min) / MILLISECOND);
  await stage.ask(
    html`Each server has one vote in a term, and a candidate votes for itself. If several start at once, none may get a
      majority. On a fast network that is rare, so this delays the followers’ messages by ${ms} ms, and then kills the
      leader.`,
    'Delay and kill',
  );
  const { split, old, from } = await stage.attempt('one candidate was far enough ahead to win', async (old, from) => {
    const followers = old.members.voters.filter((id) => id !== old.id);
    const links = linksWithin(followers);
    await stage.act({ do: 'delay', ms, links });
    await stage.crash(old);
    const hasEnded = () =>
      cluster
        .eventsSince('role', from)
        .some((one) => one.role === 'leader' || (one.from === 'candidate' && one.cause === 'no_outcome'));
    // On a slow machine the delay can make every pre-vote time out, so this does not wait for long.
    const deadline = from + 8 * cluster.view.recording.timing.max;
    await stage.expect('an election', () => hasEnded() || cluster.history.end > deadline);
    await stage.act({ do: 'heal', links });
    await stage.leader(({ id }) => id !== old.id);
    const split = splitSince(cluster, from);
    return split && { split, old, from };
  });
  const leader = await stage.leader();
  cluster.replay(from);
  await stage.ask(
    html`${listed(split.candidates.map((id) => stage.chip(id)))} were candidates at once in term ${split.term}, and none
      won it. Each then waited for a <em>random</em> time, so one got ahead: ${stage.chip(leader.id)} leads term
      ${leader.term}.`,
    `Restart n${old.id}`,
  );
  await stage.restore();
  return html`Term ${split.term} never had a leader, so no log has an entry of it. A split vote costs time, but never
    safety: two candidates cannot both get a majority.`;
}

/** Finds a term with several candidates and no winner. @param {Cluster} cluster @param {number} from */
function splitSince(cluster, from) {
  const changes = cluster.eventsSince('role', from);
  const whoWas = (/** @type {string} */ role, /** @type {number} */ term) =>
    changes.filter((one) => one.role === role && one.term === term).map(({ node }) => node);
  const terms = changes.map(({ term }) => ({ term, candidates: whoWas('candidate', term).sort((a, b) => a - b) }));
  return terms.find(({ term, candidates }) => candidates.length > 1 && whoWas('leader', term).length === 0);
}
