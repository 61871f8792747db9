// The lessons about leaders: how one is elected, how terms order them, and how much time that needs.

/** @import {Lesson} from '#course/lesson' */
import { html } from '#text/markup';
import { PAPER } from '#text/sources';
import { chip, chips, duration, quoted } from '#text/words';

/** There and back, this is longer than any election timeout. */
const SLOW_MS = 200;

/** @param {Lesson} lesson */
export async function election(lesson) {
  const { stage } = lesson;
  lesson.reveal('timers');
  await lesson.start(3, ['A', 'B']);

  const killed = lesson.run('crash:1');
  const { t: timeout, node: first } = lesson.first('role', killed);
  const second = first === 2 ? 3 : 2;
  const silent = lesson.play(killed, timeout - 1);
  const timerOf = (/** @type {number} */ id) => duration(silent.server(id).timer?.us ?? 0);
  await stage.ask(
    html`The leader is killed, and nobody is told. Its heartbeats just stop. The timer of ${chip(silent.server(second))} was
      set to ${timerOf(second)}, and that of ${chip(silent.server(first))} to ${timerOf(first)}, which runs out first: an
      <em>election timeout</em>.`,
    'Start the election',
  );

  // The pre-vote lies in between, and is shown last.
  const candidacy = lesson.first('role', killed, ({ role }) => role === 'candidate');
  const requested = lesson.halfWay('RequestVote', candidacy.t);
  const asking = lesson.play(lesson.first('sync', candidacy.t).t, requested);
  await stage.ask(
    html`${chip(asking.server(first))} becomes a candidate. It votes for itself, and sends the others a
      <em>RequestVote</em>. Its circle fills up with its votes.`,
    'Count the votes',
  );

  const won = lesson.first('role', killed, ({ role }) => role === 'leader');
  const leading = lesson.play(requested, won.t);
  await stage.ask(
    html`${chip(leading.server(second))} votes for it. 2 of 3 is a <em>majority</em>, more than half of all servers, dead or
      alive. So ${chip(leading.server(first))} is the new leader, and begins with a no-op.`,
    'Could two servers win?',
  );

  lesson.reveal('terms');
  await stage.ask(
    html`No. Each election starts a new numbered <em>term</em>, and a server has one vote in each term. So a term has at
      most one leader. Colour now shows the term, as does the upper number of each entry.`,
    'One more detail',
  );

  lesson.section = '§ 9.6';
  const polling = lesson.play(timeout - 1, lesson.halfWay('PreVote', killed));
  return html`That was the paper’s election. raftd makes an addition, which we skipped: after its timeout,
    ${chip(polling.server(first))} first asked, as a <em>pre-candidate</em>, whether it could win. This <em>pre-vote</em> keeps a server that has only
    lost its connection from deposing a good leader.`;
}

/** @param {Lesson} lesson */
export async function terms(lesson) {
  const { stage } = lesson;
  lesson.reveal('terms');
  await lesson.start(3, ['A', 'B']);

  const cut = lesson.run('cut:1-2:1-3');
  const { node: leader } = lesson.first('role', cut, ({ role }) => role === 'leader');
  lesson.run('wait:5');
  const healed = lesson.run('heal');
  const divided = lesson.play(cut, healed);
  await stage.ask(
    html`In a new cluster, the network only cuts the leader off. The others elect ${chip(divided.server(leader))} for term 2. No
      server has a global view, and each knows just its own term: ${chip(divided.server(1))} still believes that it leads
      term 1.`,
    'Heal the network',
  );

  const deposed = lesson.first('role', healed, ({ from, cause }) => from === 'leader' && cause === 'higher_term');
  const united = lesson.play(healed, deposed.t);
  await stage.ask(
    html`Every message carries its sender’s term, and one of an older term is rejected. A server that sees a higher term
      adopts it, and becomes a follower at once. So ${chip(united.server(1))} steps down.`,
    'Why are timers random?',
  );

  lesson.section = '§ 3.4';
  const rivals = [1, 2, 3].filter((id) => id !== leader);
  const killed = lesson.run(`crash:${leader}`, 'wait:100', ...rivals.map((id) => `timeout:${id}`));
  const denied = lesson.halfWay('RequestVoteReply', killed);
  const split = lesson.play(killed, denied);
  await stage.ask(
    html`We kill the leader, and force both timers to run out together. ${chips(rivals, split)} each vote for themselves,
      and neither gets a majority: a <em>split vote</em>. Term 3 will never have a leader.`,
    'Try again',
  );

  const won = lesson.first('role', denied, ({ role, term }) => role === 'leader' && term === 4);
  const resolved = lesson.play(denied, won.t);
  return html`With equal timers, that could go on for ever. With random ones, a server is soon far enough ahead:
    ${chip(resolved.server(won.node))} times out first, and wins term 4. The loser becomes its follower.`;
}

/** @param {Lesson} lesson */
export async function timing(lesson) {
  const { stage, cluster } = lesson;
  await lesson.start(3, ['A']);
  const { min, max } = cluster.view.recording.timing;
  const asked = lesson.first('send', 0, ({ message }) => message.kind === 'RequestVote');
  const won = lesson.first('role', 0, ({ role }) => role === 'leader');
  await stage.ask(
    html`How long should T be? In this new cluster, asking all servers and getting their replies takes a <em>broadcast time</em>, here
      ${duration(won.t - asked.t)}. T is ${duration(min)}, far longer. Let us delay each message by ${SLOW_MS} ms, and kill
      the leader.`,
    'Slow down and kill',
  );

  const slowed = lesson.run('crash:1', `delay:${SLOW_MS}:1-2:1-3:2-3`, 'wait:1000');
  lesson.play(slowed, lesson.now);
  await stage.ask(
    html`A reply now takes ${2 * SLOW_MS} ms, and no timer lasts more than ${duration(max)}. Each server times out before its
      reply arrives, and starts over. Nobody is ever elected, and no write succeeds.`,
    'End the delay',
  );

  const healed = lesson.run('heal');
  const { id } = await stage.leader();
  lesson.play(healed, lesson.now);
  await stage.ask(
    html`${stage.chip(id)} wins, and ${quoted('x')} is still ${quoted('A')}: bad timing can stop Raft, but never makes it
      wrong. T must far exceed the broadcast time, by ten times or more. It should be no longer than needed, since clients
      wait about that long when a leader dies.`,
    'Finish',
  );

  return html`That is Raft: elect a leader, copy its log to a majority, and let only an up-to-date server lead next. The
    ${PAPER} has all the rules on one page, in Figure 2. Now try to break it: three challenges follow.`;
}
