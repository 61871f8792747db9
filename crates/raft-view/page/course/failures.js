// The lessons about a write whose leader fails: it is either replaced, or committed by the next leader.

/** @import {Lesson} from '#course/lesson' */
import { between } from '#model/sorted';
import { html } from '#text/markup';
import { quoted, struckTile, tile } from '#text/words';

const [X, B, D, E] = ['x', 'B', 'D', 'E'].map(quoted);

/** @param {Lesson} lesson */
export async function repair(lesson) {
  const { stage, cluster } = lesson;
  await lesson.start(3, ['A']);
  await stage.ask(
    lesson.still(html`A leader that is cut off does not know it at first, and still appends what clients send. Let us cut the
      leader off, and at once ask it to set ${X} to ${D}.`),
    'Cut off and write',
  );

  const cut = lesson.cause('cut:1-2:1-3');
  const { t: appended, entries } = lesson.first('append', lesson.run('set:1:x:D'));
  const [stray] = entries;
  const second = lesson.victory(cut);
  const failed = lesson.first('response', cut);
  // The film must be complete beyond the error, to know when that reaches the client.
  lesson.run('wait:100');
  const written = lesson.first('request', lesson.run(`set:${second.node}:x:E`, 'wait:100'));
  await stage.ask(
    lesson.play([
      [appended, html`${stage.chip(1)} appends ${D} as entry ${tile(stray, cluster.world)}, but cannot commit it.`],
      [
        second.t,
        html`The others elect ${stage.chip(second.node)}, which puts a no-op at the same index: the logs conflict.`,
      ],
      [failed.t, html`${stage.chip(1)} hears no majority, and steps down, which is an addition to the paper’s Raft.`],
      [lesson.answered(cut), html`Its client gets an error.`],
    ]),
    `Write E through n${second.node}`,
  );

  await stage.ask(
    lesson.play(
      [
        [written.t, html`A client asks ${stage.chip(second.node)} to set ${X} to ${E}.`],
        [
          lesson.first('commit', written.t).t,
          html`The majority commits that. Now compare the logs at index ${stray.index}: the same index, but different terms.
            How does a leader find such a conflict?`,
        ],
      ],
      { until: lesson.answered(written.t) },
    ),
    `Kill n${second.node} and heal`,
  );

  // Only a leader that is elected after the conflict guesses wrong, and so gets a rejection.
  lesson.run(`crash:${second.node}`);
  const healed = lesson.cause('heal');
  const third = lesson.victory(healed);
  const rejected = lesson.first('send', third.t, ({ message }) => message.kind === 'AppendEntriesReply');
  const rejecting = lesson.halfWay('AppendEntriesReply', third.t);
  await stage.ask(
    lesson.play(
      [
        [healed, html`We kill ${stage.chip(second.node)}, and heal the network.`],
        [
          third.t,
          html`${stage.chip(third.node)} is elected, and sends its no-op. Each AppendEntries names the index and term of the
            entry before the new ones.`,
        ],
        [rejected.t, html`${stage.chip(1)} lacks that entry, and rejects the message.`],
      ],
      { until: rejecting, code: ['reject_entries'] },
    ),
    'Try further back',
  );

  const retried = lesson.first('send', rejecting, ({ peer }) => peer === 1);
  const replaced = lesson.first('append', rejecting, ({ node }) => node === 1);
  const conflict = between(cluster.history.moments, rejecting, replaced.t).find(({ strikes }) => strikes);
  if (!conflict) throw new Error('the conflict did not happen');
  await stage.ask(
    lesson.play(
      [
        [
          retried.t,
          html`After a rejection, the leader tries further back. It names entry ${stray.index - 1}, on which both logs agree,
            and sends all that follows.`,
        ],
        [conflict.t, html`The leader’s log wins, so ${struckTile(stray)} is struck out.`],
      ],
      { code: ['step_back'] },
    ),
    'Replace the entry',
  );

  return lesson.play(
    [
      [
        replaced.t,
        html`${stage.chip(1)} has replaced everything after the last entry on which both logs agreed. ${D} is in no log any
          more, and never takes effect. That is safe: it was never committed, so no client was told that it had succeeded.`,
      ],
    ],
    {
      until: lesson.first('sync', replaced.t, ({ node }) => node === 1).t,
      code: ['replace_entries', 'reject_entries'],
    },
  );
}

/** @param {Lesson} lesson */
export async function unansweredWrite(lesson) {
  const { stage, cluster } = lesson;
  await lesson.start(3, ['A']);
  await stage.ask(
    lesson.still(html`In the lesson on repair, a client got an error, and its write was discarded. Does a failure always mean
      that? Let us set ${X} to ${B}, and kill the leader before it can answer.`),
    'Write and kill',
  );

  const { t: appended, entries } = lesson.first('append', lesson.run('set:1:x:B', 'wait:0.3'));
  const entry = tile(entries[0], cluster.world);
  const killed = lesson.cause('crash:1');
  const stored = [2, 3].map((id) => lesson.first('sync', killed, ({ node }) => node === id).t);
  await stage.ask(
    lesson.play([
      [appended, html`${stage.chip(1)} appends ${B} as entry ${entry}, and sends it.`],
      [killed, html`Then ${stage.chip(1)} dies, so its client gets no answer.`],
      [
        Math.max(...stored),
        html`Both followers store ${entry}, but no server has committed it. What becomes of this write?`,
      ],
    ]),
    'Elect a leader',
  );

  const won = lesson.victory(killed);
  await stage.ask(
    lesson.play(
      [
        [lesson.first('role', killed).t, html`A leader never removes an entry from its own log.`],
        [won.t, html`${stage.chip(won.node)} is elected, and appends its no-op after ${entry}.`],
        [
          lesson.first('apply', won.t).t,
          html`Committing the no-op commits ${entry} too. So ${X} is ${B} on the leader: the write has taken effect, although
            its client got no answer.`,
        ],
      ],
      { code: ['commit_earlier'] },
    ),
    'What can a client do?',
  );

  lesson.section = '§ 6.3';
  return lesson.still(
    html`After a timeout or a change of leader, a client cannot know whether its write takes effect. So it sends the write
      again, with the same serial number, and the servers apply each number only once.
      <small>raftd’s own client does that. The client in this page never retries.</small>`,
    ['commit_earlier', 'begin_term'],
  );
}
