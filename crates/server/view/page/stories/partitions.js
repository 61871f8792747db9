// Two stories about a network partition: the minority refuses writes, and its log is repaired afterwards.

/** @import {Server} from '#model/world' */
/** @import {Stage} from '#stories/stage' */
import { linksBetween } from '#live/control';
import { firstConflict, lastIndex, runAt } from '#model/log';
import { between } from '#model/sorted';
import { majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { quoted, struckTile, tile } from '#text/words';

/** Returns the largest minority with the leader in it. @param {Server} leader */
function minorityWith({ id, members: { voters } }) {
  return [id, ...voters.filter((other) => other !== id)].slice(0, voters.length - majorityOf(voters));
}

/** @param {Stage} stage */
export async function minority(stage) {
  const { cluster } = stage;
  const { voters } = (await stage.followKey()).members;
  const needed = `${majorityOf(voters)} of ${voters.length}`;
  await stage.ask(
    html`A write counts only once a <em>majority</em> has it on disk: ${needed} servers. Any two majorities share a
      server, so every later leader finds it. This sets ${quoted(stage.key)} to ${quoted('A')}, and then splits the network,
      with the leader on the smaller side.`,
    'Split the network',
  );
  await stage.write((await stage.restore()).id, stage.key, 'A');
  const old = await stage.restore();
  const few = minorityWith(old);
  const cut = await cluster.now();
  await stage.act({ do: 'cut', links: linksBetween(few, voters) });
  const leader = await stage.leader(({ id }) => !few.includes(id) && cluster.world.server(old.id).leader === undefined);
  cluster.replay(cut);
  await stage.ask(
    html`The larger side elected ${stage.chip(leader.id)}, and ${stage.chip(old.id)} stepped down.
      ${stage.chip(old.id)} still runs, and clients still reach it. What if one asks it to set ${quoted(stage.key)} to
      ${quoted('B')}?`,
    `Write B through n${old.id}`,
  );

  const asked = await cluster.now();
  const failure = await stage.writeInVain(old.id, 'B');
  if (!failure) throw new Error(`n${old.id} accepted the write; the links were healed from elsewhere`);
  await cluster.now();
  cluster.replay(asked);
  const reach = few.length > 1 ? `only ${few.length} of ${voters.length} servers` : 'no other server';
  await stage.ask(
    html`It refused. ${stage.chip(old.id)} reaches ${reach}, and cannot tell whether the others are dead or carry on
      without it. If both sides accepted writes, ${quoted(stage.key)} would have two values, and one would be lost. Only one
      side can have a majority, so only that side may write.`,
    `Write C through n${leader.id}`,
  );

  const accepted = await cluster.now();
  await stage.write(leader.id, stage.key, 'C');
  await stage.agreement();
  cluster.replay(accepted);
  await stage.ask(
    html`That succeeded: ${needed} servers have ${quoted('C')} on disk. The log of
      ${listed(few.map((id) => stage.chip(id)))} is behind, but nothing in it contradicts the others.`,
    'Heal the network',
  );

  const healed = await cluster.now();
  await stage.restore();
  const value = await stage.read(old.id, stage.key);
  if (value !== 'C') throw new Error(`another client has changed “${stage.key}”`);
  await cluster.now();
  const appended = cluster.eventsSince('append', asked).flatMap(({ entries }) => entries);
  if (appended.some(({ command }) => command?.key === stage.key && command.value === 'B'))
    throw new Error('a server has appended B');
  cluster.replay(healed);
  return html`${stage.chip(old.id)} has caught up, and a read through it returns ${quoted(value)}. Both acknowledged
    writes, ${quoted('A')} and ${quoted('C')}, are in every log; ${quoted('B')} is in none, and its client got an error.
    The minority gave up availability, and nothing was lost.`;
}

/** @param {Stage} stage */
export async function repair(stage) {
  const { cluster } = stage;
  await stage.followKey();
  await stage.ask(
    html`A leader that is cut off does not know it at first, and still appends what clients send. Let us cut the
      leader off, and at once ask it to set ${quoted(stage.key)} to ${quoted('D')}.`,
    'Cut off and write',
  );
  const { old, stray, from } = await stage.attempt(
    'the leader stepped down before the write reached it',
    async (leader, from) => {
      await stage.act({ do: 'cut', links: linksBetween([leader.id], leader.members.voters) });
      const failure = await stage.writeInVain(leader.id, 'D');
      const next = await stage.leader(
        ({ id }) => id !== leader.id && cluster.world.server(leader.id).role !== 'leader',
      );
      const old = cluster.world.server(leader.id);
      const stray = firstConflict(old, next);
      return failure && stray && { old, stray, from };
    },
  );
  const leader = await stage.leader();
  cluster.replay(from);
  await stage.ask(
    html`${stage.chip(old.id)} appended ${tile(stray, cluster.world)} but could not commit it. Its client got an
      error. Meanwhile ${stage.chip(leader.id)} was elected, and put another entry at index ${stray.index}: the logs conflict.
      <small>As an addition to the paper’s Raft, a leader steps down if it no longer hears a majority.</small>`,
    `Write E through n${leader.id}`,
  );

  const written = await cluster.now();
  await stage.write(leader.id, stage.key, 'E');
  await stage.agreement();
  cluster.replay(written);
  await stage.ask(
    html`The majority has committed ${quoted('E')}. Compare the logs at index ${stray.index}: the same index, but
      different terms. Each AppendEntries names the index and term of the entry before it, and a follower that lacks that
      entry rejects it.`,
    'Heal the network',
  );

  const healed = await cluster.now();
  await stage.restore();
  await stage.expect('the repair', () => {
    const server = cluster.world.server(old.id);
    return lastIndex(server) >= stray.index && runAt(server, stray.index)?.term !== stray.term;
  });
  await stage.agreement();
  // A busy server may not have recorded that step.
  const conflict = between(cluster.history.moments, healed, Infinity).find(({ strikes }) => strikes?.node === old.id);
  if (conflict) {
    cluster.replayAndHold(healed, conflict.t);
    await stage.ask(
      html`The leader finds the last entry on which its log and that of ${stage.chip(old.id)} agree, and sends what
        follows. So ${struckTile(stray)} is struck out. It was never committed, and no server has applied ${quoted('D')}.`,
      'Replace the entry',
    );
  }
  cluster.replay(conflict?.t ?? healed);
  return html`${stage.chip(old.id)} replaced everything after the last entry on which both logs agreed, and
    ${struckTile(stray)} is gone. That is safe: it was never committed, so no client was told that it had succeeded.`;
}
