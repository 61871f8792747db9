// The lessons about a write whose leader fails: it is either replaced, or committed by the next leader.

/** @import {Lesson} from '#course/lesson' */
/** @import {Position} from '#model/format' */
import { termAt } from '#model/log';
import { between } from '#model/sorted';
import { html, listed } from '#text/markup';
import { quoted, struckTile, tile } from '#text/words';

const [X, B, C, D, E] = ['x', 'B', 'C', 'D', 'E'].map(quoted);

/** @param {Lesson} lesson */
export async function repair(lesson) {
  const { strays, leader } = await divideLogs(lesson);
  const rejecting = await failCheck(lesson, leader);
  return passCheck(lesson, strays, rejecting);
}

/** Leaves n1 with two entries, at whose indexes the others have entries of a later term. @param {Lesson} lesson */
async function divideLogs(lesson) {
  const { stage, cluster } = lesson;
  await lesson.start(3, ['A']);
  await stage.ask(
    lesson.still(html`A leader that is cut off does not know it at first, and still appends what clients send. Let us cut the
      leader off, and at once ask it to set ${X} to ${C}, and to ${D}.`),
    'Cut off and write',
  );

  const cut = lesson.cause('cut:1-2:1-3');
  const appends = ['C', 'D'].map((value) => lesson.first('append', lesson.run(`set:1:x:${value}`, 'wait:2')));
  const strays = appends.map(({ entries }) => entries[0]);
  const [first, second] = strays.map((entry) => tile(entry, cluster.world));
  const { t: elected, node: leader } = lesson.victory(cut);
  const failed = lesson.first('response', cut);
  // The film must be complete beyond the error, to know when that reaches the client.
  lesson.run('wait:100');
  const written = lesson.first('request', lesson.run(`set:${leader}:x:E`, 'wait:100'));
  await stage.ask(
    lesson.play([
      [
        appends[1].t,
        html`${stage.chip(1)} appends ${C} and ${D} as entries ${first} and ${second}, but cannot commit them.`,
      ],
      [
        elected,
        html`The others elect ${stage.chip(leader)}, which puts a no-op at index ${strays[0].index}: the logs conflict.`,
      ],
      [failed.t, html`${stage.chip(1)} hears no majority, and steps down, which is an addition to the paper’s Raft.`],
      [lesson.answered(cut), html`Its client gets an error.`],
    ]),
    `Write E through n${leader}`,
  );

  await stage.ask(
    lesson.play(
      [
        [written.t, html`A client asks ${stage.chip(leader)} to set ${X} to ${E}.`],
        [
          lesson.first('commit', written.t).t,
          html`The majority commits that. All three logs now end at index ${strays[1].index}, but with different terms. How does
            a leader find such a conflict?`,
        ],
      ],
      { until: lesson.answered(written.t) },
    ),
    `Kill n${leader} and heal`,
  );
  return { strays, leader };
}

/** Returns the leader's first AppendEntries to n1 after a time. @param {Lesson} lesson @param {number} from */
function nextAttempt(lesson, from) {
  const { t, node, message } = lesson.first('send', from, (one) => one.peer === 1 && 'entries' in one.message);
  if (message.kind !== 'AppendEntries') throw new Error('the leader sent no entries');
  return { t, leader: node, prev: message.prev, nextIndex: message.prev.index + 1 };
}

/** Returns the time at which the rejection is half way. @param {Lesson} lesson @param {number} oldLeader */
async function failCheck(lesson, oldLeader) {
  const { stage, cluster } = lesson;
  // Only a leader that is elected after the conflict guesses wrong, and so gets a rejection.
  lesson.run(`crash:${oldLeader}`);
  const healed = lesson.cause('heal');
  const { t: elected, leader, prev, nextIndex } = nextAttempt(lesson, healed);
  lesson.checked = 1;
  lesson.reveal('commits');
  await stage.ask(
    lesson.play(
      [
        [healed, html`We kill ${stage.chip(oldLeader)}, and heal the network.`],
        [
          elected,
          html`${stage.chip(leader)} is elected, and appends its no-op. A leader keeps a <em>nextIndex</em> for each follower: the
            next entry to send. It first guesses that ${stage.chip(1)} lacks only the no-op, so nextIndex is ${nextIndex}.`,
        ],
      ],
      { code: ['begin_term'] },
    ),
    'Send the entry',
  );

  lesson.reveal('checks');
  const sending = lesson.halfWay('AppendEntries', healed);
  await stage.ask(
    lesson.play(
      [
        [
          elected,
          html`Each AppendEntries also names the leader’s entry before the new ones, by its index and its term. Here,
            <em>prevLogIndex</em> is ${prev.index}, and <em>prevLogTerm</em> is ${prev.term}. Does ${stage.chip(1)} have that
            entry?`,
        ],
      ],
      { until: sending, code: ['send_entries'] },
    ),
    'Let n1 check',
  );

  const rejected = lesson.first('send', elected, ({ message }) => message.kind === 'AppendEntriesReply');
  lesson.reveal('verdicts', rejected.t);
  const rejecting = lesson.halfWay('AppendEntriesReply', elected);
  const ownTerm = termAt(cluster.history.worldAt(rejected.t).server(1), prev.index);
  await stage.ask(
    lesson.play(
      [
        [
          sending,
          html`A follower takes new entries only if it has the entry before them: the <em>consistency check</em>.`,
        ],
        [
          rejected.t,
          html`${stage.chip(1)} has an entry at index ${prev.index}, but its term is ${ownTerm}, not ${prev.term}. So
            ${stage.chip(1)} rejects the message, as it would if it had no entry there.`,
        ],
      ],
      { until: rejecting, code: ['reject_entries'] },
    ),
    'Try further back',
  );
  return rejecting;
}

/** @param {Lesson} lesson @param {Position[]} strays the entries that n1 must give up @param {number} rejecting */
async function passCheck(lesson, strays, rejecting) {
  const { stage, cluster } = lesson;
  const { t: retried, leader, prev, nextIndex } = nextAttempt(lesson, rejecting);
  lesson.reveal('checks');
  const resending = lesson.halfWay('AppendEntries', rejecting);
  await stage.ask(
    lesson.play(
      [
        [rejecting, html`A leader that gets a rejection tries further back.`],
        [
          retried,
          html`${stage.chip(leader)} lowers nextIndex to ${nextIndex}, and sends all entries from there. Now prevLogIndex is
            ${prev.index}, and prevLogTerm is ${prev.term}.
            <small>In basic Raft, nextIndex goes back by one each time. raftd adds a hint to the rejection, so it can skip a whole
            term.</small>`,
        ],
      ],
      { until: resending, code: ['step_back'] },
    ),
    'Let n1 check again',
  );

  const replaced = lesson.first('append', rejecting, ({ node }) => node === 1);
  const conflict = between(cluster.history.moments, rejecting, replaced.t).find(({ strikes }) => strikes);
  if (!conflict) throw new Error('the conflict did not happen');
  lesson.reveal('verdicts', conflict.t);
  await stage.ask(
    lesson.play(
      [
        [resending, html`Does ${stage.chip(1)} have that entry?`],
        [
          conflict.t,
          html`${stage.chip(1)} has entry ${prev.index} with term ${prev.term}, so this time the check passes. The leader’s log
            wins, so ${listed(strays.map(struckTile))} are struck out.`,
        ],
      ],
      { code: ['replace_entries'] },
    ),
    'Replace the entries',
  );

  lesson.checked = undefined;
  const stored = lesson.first('sync', replaced.t, ({ node }) => node === 1).t;
  await stage.ask(
    lesson.play(
      [
        [
          replaced.t,
          html`${stage.chip(1)} has replaced everything after the last entry on which both logs agreed. ${C} and ${D} are in no
            log any more, and never take effect. That is safe: they were never committed, so no client was told that they had
            succeeded.`,
        ],
      ],
      { until: stored, code: ['replace_entries'] },
    ),
    'Why does that work?',
  );

  return lesson.play(
    [
      [
        stored,
        html`Only one entry is ever created for an index and a term, and every copy has passed this check. So if two logs have an entry
          with the same index and term, they are equal up to that entry. This property is called <dfn>Log Matching</dfn>.`,
      ],
    ],
    { code: ['reject_entries', 'replace_entries'] },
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
        [
          lesson.first('role', killed).t,
          html`A leader never removes or changes an entry in its own log: <dfn>Leader Append-Only</dfn>.`,
        ],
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
