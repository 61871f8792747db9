// The lessons about leaders: how one is elected, how terms order them, and how much time that needs.

/** @import {Lesson} from '#course/lesson' */
import { html } from '#text/markup';
import { chips, duration, quoted } from '#text/words';

/** There and back, this is longer than any election timeout. */
const SLOW_MS = 200;

/** @param {Lesson} lesson */
export async function election(lesson) {
  const { stage, cluster } = lesson;
  lesson.reveal('timers');
  lesson.isAboutRoles = true;
  await lesson.start(3, ['A', 'B']);

  const killed = lesson.cause('crash:1');
  const { t: timeout, node: first } = lesson.first('role', killed);
  const second = first === 2 ? 3 : 2;
  const [candidate, voter] = [first, second].map((id) => stage.chip(id));
  const silent = cluster.history.worldAt(timeout - 1);
  const timerOf = (/** @type {number} */ id) => duration(silent.server(id).timer?.us ?? 0);
  await stage.ask(
    lesson.play([
      [killed, html`The leader is killed, and nobody is told. Its heartbeats just stop.`],
      [
        timeout - 1,
        html`The timer of ${voter} was set to ${timerOf(second)}, and that of ${candidate} to ${timerOf(first)}, which runs
          out first: an <em>election timeout</em>.`,
      ],
    ]),
    'Start the election',
  );

  // The pre-vote lies in between, and is shown later.
  const requested = lesson.first('send', killed, ({ message }) => message.kind === 'RequestVote');
  const requesting = lesson.halfWay('RequestVote', killed);
  await stage.ask(
    lesson.play(
      [
        [
          requested.t,
          html`${candidate} becomes a candidate. It votes for itself, and sends the others a <em>RequestVote</em>. Its circle
            fills up with its votes.`,
        ],
      ],
      { since: timeout, until: requesting, code: ['request_votes'] },
    ),
    'Count the votes',
  );

  const voted = lesson.first('send', killed, ({ message }) => message.kind === 'RequestVoteReply');
  await stage.ask(
    lesson.play(
      [
        [requesting, html`A candidate needs a <em>majority</em>: more than half of all servers, dead or alive.`],
        [voted.t, html`${voter} votes for ${candidate}.`],
        [lesson.victory(killed).t, html`With 2 of 3 votes, ${candidate} is the new leader, and begins with a no-op.`],
      ],
      { code: ['count_votes'] },
    ),
    'Could two servers win?',
  );

  lesson.reveal('terms');
  lesson.isAboutRoles = false;
  await stage.ask(
    lesson.still(html`No. Each election starts a new numbered <em>term</em>, and a server has one vote in each term. So a term
      has at most one leader, a property called <dfn>Election Safety</dfn>. Colour now shows the term, as does the upper
      number of each entry.`),
    'One more detail',
  );

  lesson.section = '§ 9.6';
  lesson.isAboutRoles = true;
  await stage.ask(
    lesson.play(
      [
        [
          timeout,
          html`That was the paper’s election. raftd makes an addition, which we skipped: after its timeout, ${candidate} first
            asked, as a <em>pre-candidate</em>, whether it could win. This <em>pre-vote</em> keeps a server that has only lost
            its connection from deposing a good leader.`,
        ],
      ],
      { until: lesson.halfWay('PreVote', killed), code: ['request_pre_votes'] },
    ),
    'Back to the vote',
  );

  lesson.section = '§ 3.4';
  return lesson.play(
    [
      [requesting, html`Here is the real vote once more.`],
      [
        voted.t,
        html`${voter} had not voted in term 2 yet, so it grants its vote to ${candidate}. Which line of the code does that?`,
      ],
    ],
    { until: lesson.halfWay('RequestVoteReply', killed), code: ['grant_vote'] },
  );
}

/** @param {Lesson} lesson */
export async function terms(lesson) {
  const { stage, cluster } = lesson;
  lesson.reveal('terms');
  lesson.isAboutRoles = true;
  await lesson.start(3, ['A', 'B']);

  const cut = lesson.cause('cut:1-2:1-3');
  const { t: elected, node: leader } = lesson.victory(cut);
  lesson.run('wait:5');
  const divided = lesson.now;
  const healed = lesson.cause('heal');
  await stage.ask(
    lesson.play(
      [
        [cut, html`In a new cluster, the network only cuts the leader off.`],
        [
          elected,
          html`The others elect ${stage.chip(leader)} for term 2. No server has a global view, and each knows just its own
            term: ${stage.chip(1)} still believes that it leads term 1.`,
        ],
      ],
      { until: divided },
    ),
    'Heal the network',
  );

  const deposed = lesson.first('role', healed, ({ from, cause }) => from === 'leader' && cause === 'higher_term');
  await stage.ask(
    lesson.play(
      [
        [
          healed,
          html`Every message carries its sender’s term, and one of an older term is rejected. A server that sees a higher
            term adopts it, and becomes a follower at once.`,
        ],
        [deposed.t, html`So ${stage.chip(1)} steps down.`],
      ],
      { code: ['compare_terms'] },
    ),
    'Why are timers random?',
  );

  lesson.section = '§ 3.4';
  const rivals = [1, 2, 3].filter((id) => id !== leader);
  const killed = lesson.cause(`crash:${leader}`);
  lesson.run('wait:100', ...rivals.map((id) => `timeout:${id}`));
  const timeouts = rivals.map((id) => lesson.first('role', killed, ({ node }) => node === id).t);
  const denying = lesson.halfWay('RequestVoteReply', killed);
  await stage.ask(
    lesson.play(
      [
        [killed, html`We kill the leader.`],
        [Math.max(...timeouts), html`Then we force both timers to run out together.`],
        [
          denying,
          html`${chips(rivals, cluster.world)} have each voted for themselves, so neither gets a majority: a <em>split
            vote</em>. Term 3 has no leader.`,
        ],
      ],
      { code: ['deny_second_vote'] },
    ),
    'Try again',
  );

  const won = lesson.victory(denying);
  return lesson.play(
    [
      [
        denying,
        html`With equal timers, that could go on for ever. With random ones, a server is soon far enough ahead.`,
      ],
      [
        won.t,
        html`${stage.chip(won.node)} times out first, and wins term ${won.term}. The loser becomes its follower.`,
      ],
    ],
    { code: ['draw_timeout'] },
  );
}

/** @param {Lesson} lesson */
export async function timing(lesson) {
  const { stage, cluster } = lesson;
  lesson.isAboutRoles = true;
  await lesson.start(3, ['A']);
  const { min, max } = cluster.view.recording.timing;
  const asked = lesson.first('send', 0, ({ message }) => message.kind === 'RequestVote');
  await stage.ask(
    lesson.still(html`How long should T be? In this new cluster, asking all servers and getting their replies took a
      <em>broadcast time</em> of ${duration(lesson.victory(0).t - asked.t)}. T is ${duration(min)}, far longer. Let us delay
      each message by ${SLOW_MS} ms, and kill the leader.`),
    'Slow down and kill',
  );

  lesson.run('crash:1');
  const slowed = lesson.cause(`delay:${SLOW_MS}:1-2:1-3:2-3`);
  lesson.run('wait:1000');
  const repeated = lesson.first('role', slowed, ({ cause }) => cause === 'no_outcome');
  await stage.ask(
    lesson.play([
      [slowed, html`A reply now takes ${2 * SLOW_MS} ms, and no timer lasts more than ${duration(max)}.`],
      [
        repeated.t,
        html`So ${stage.chip(repeated.node)} times out before the reply to its pre-vote arrives, and starts over.`,
      ],
      [
        lesson.now,
        html`After a second, no server has got beyond the pre-vote. Without a leader, no write can succeed.`,
      ],
    ]),
    'End the delay',
  );

  const healed = lesson.cause('heal');
  const split = lesson.splitVote(healed);
  const won = lesson.victory(healed);
  return lesson.play(
    [
      [healed, html`T must far exceed the broadcast time, by ten times or more.`],
      [split.t, html`Without the delay, ${chips([2, 3], cluster.world)} split the vote of term ${split.message.term}.`],
      [
        won.t,
        html`Then ${stage.chip(won.node)} wins term ${won.term}, and ${quoted('x')} is still ${quoted('A')}: bad timing can stop
          Raft, but never makes it wrong. T should be no longer than needed, since clients wait for a timeout when a leader dies.`,
      ],
    ],
    { code: ['count_votes', 'repeat_election'] },
  );
}
