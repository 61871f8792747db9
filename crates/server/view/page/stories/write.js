// The first story, which assumes nothing: what a write does, and why its response waits for a majority.

/** @import {Cluster} from '#live/cluster' */
/** @import {Command} from '#model/format' */
/** @import {Server} from '#model/world' */
/** @import {Stage} from '#stories/stage' */
import { MILLISECOND } from '#model/format';
import { majorityOf } from '#model/world';
import { html, listed } from '#text/markup';
import { quoted } from '#text/words';

/** @param {Stage} stage */
export async function firstWrite(stage) {
  const { cluster } = stage;
  const { id, members } = await stage.followKey();
  const count = members.voters.length;
  const needed = `${majorityOf(members.voters)} of ${count}`;
  await stage.ask(
    html`Each circle is a server with its own copy of the data, so that the data outlives any one of them. The tag in it
      shows what it has for the key ${quoted(stage.key)}. To keep the copies equal, one server, the <em>leader</em>
      ${stage.chip(id)}, puts all changes in order, and the <em>followers</em> copy that order. The client in the middle
      is about to set ${quoted(stage.key)} to ${quoted('A')}.`,
    'Write A',
  );

  const leader = await stage.restore();
  const from = await cluster.now();
  await stage.write(leader.id, stage.key, 'A');
  await stage.agreement();
  cluster.replay(from);
  await stage.ask(
    html`That took milliseconds; the replay shows it in slow motion. The leader adds the change to its <em>log</em>, the
      numbered row of cells, and sends it to the followers. Once a <em>majority</em>, ${needed} servers, has it on disk,
      it is <em>committed</em>, and only then does the value change and the client get its answer. Why wait? Let us slow
      the followers down and look.`,
    'Slow down and write B',
  );

  const slow = await stage.attempt('an election came in between', (leader) => slowWrite(stage, leader));
  const [old, paused] = [stage.chip(slow.leader), listed(slow.paused.map((id) => stage.chip(id)))];
  cluster.replayAndHold(slow.asked - 1, slow.alone);
  await stage.ask(
    html`Now ${paused} ${slow.paused.length > 1 ? 'are' : 'is'} paused, and the network is slow. The replay stops where
      only ${old} has ${quoted('B')} in its log. If it answered now and then died, the others would carry on with
      ${quoted('A')}, and a write that the client relies on would be lost. So the client waits, and every server still
      shows ${quoted('A')}.`,
    'Let it arrive',
  );

  cluster.replay(slow.alone);
  await stage.ask(
    html`With ${quoted('B')} on ${needed} disks, the client gets its answer. The leader does not wait for ${paused},
      still at ${quoted('A')}: if it waited for all, one broken server would stop every write. A majority is enough,
      because it also takes a majority to elect a leader, and any two majorities share a server.`,
    `Resume ${slow.paused.map((id) => `n${id}`).join(', ')}`,
  );

  await stage.act({ do: 'heal' });
  const resumed = await cluster.now();
  await stage.restore();
  await stage.agreement();
  cluster.replay(resumed);
  const spare = count - majorityOf(members.voters);
  const some = spare > 1 ? `${spare} servers` : 'one server';
  return html`All ${count} servers have the same log again, and so the same value, ${quoted('B')}. That is Raft: the
    leader orders the writes, and answers each once a majority has it. Any ${some} may fail, and no answered write
    is lost. But what if the leader is the one that fails?`;
}

/**
 * Writes while as many followers are paused as a majority can spare, and the others get their messages late.
 * @param {Stage} stage
 * @param {Server} leader
 */
async function slowWrite(stage, { id, term, members: { voters } }) {
  const { cluster } = stage;
  const paused = voters.filter((other) => other !== id).slice(majorityOf(voters) - 1);
  // The delay must stay well below an election timeout.
  const ms = Math.round((0.25 * cluster.view.recording.timing.min) / MILLISECOND);
  // An attempt that has failed may have written B.
  if ((await stage.read(id, stage.key)) !== 'A') await stage.write(id, stage.key, 'A');
  await stage.agreement();
  for (const follower of paused) await stage.act({ do: 'pause', id: follower });
  await stage.act({ do: 'delay', ms, links: voters.flatMap((other) => (other === id ? [] : [[id, other]])) });
  const from = await cluster.now();
  await stage.write(id, stage.key, 'B');
  await stage.agreement();
  const times = timesOfWrite(cluster, id, from);
  return times && cluster.world.leader()?.term === term ? { leader: id, paused, ...times } : undefined;
}

/**
 * Returns when B was requested, and a time at which it is on its way from the leader to the first follower.
 * @param {Cluster} cluster
 * @param {number} leader
 * @param {number} from
 */
function timesOfWrite(cluster, leader, from) {
  const { key } = cluster.backend;
  // Only root sees keys.
  const isOurs = (/** @type {{command?: Command}} */ { command }) =>
    command?.operation === 'set' && (command.key ?? key) === key;
  const request = cluster.eventsSince('request', from).find(isOurs);
  const [own, copy] = cluster.eventsSince('append', from).filter(({ entries }) => entries.some(isOurs));
  if (!request || own?.node !== leader || !copy) return undefined;
  return { asked: request.t, alone: own.t + 0.6 * (copy.t - own.t) };
}
