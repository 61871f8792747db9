// The lessons about servers without a majority, which may neither write nor read. They end the course.

/** @import {Lesson} from '#course/lesson' */
import { html } from '#text/markup';
import { PAPER } from '#text/sources';
import { chips, quoted, tile } from '#text/words';

const [X, A, B, C] = ['x', 'A', 'B', 'C'].map(quoted);

/** @param {Lesson} lesson */
export async function lostMajority(lesson) {
  const { stage, cluster } = lesson;
  await lesson.start(5, ['A']);
  await stage.ask(
    lesson.still(html`How many servers may fail? This cluster has five, so a majority is three. Let us kill two, and then set
      ${X} to ${B}.`),
    'Kill two and write',
  );

  lesson.run('crash:4');
  const twoDown = lesson.cause('crash:5');
  const second = lesson.first('append', lesson.run('set:1:x:B', 'wait:50'));
  await stage.ask(
    lesson.play(
      [
        [twoDown, html`${chips([4, 5], cluster.world)} are down.`],
        [second.t, html`${stage.chip(1)} appends ${B} as entry ${tile(second.entries[0], cluster.world)}.`],
        [lesson.first('commit', twoDown).t, html`Three of five servers store it, so it is committed.`],
        [lesson.answered(twoDown), html`The client gets its answer, as if nothing had happened.`],
      ],
      { code: ['commit'] },
    ),
    'Kill a third and write',
  );

  const threeDown = lesson.cause('crash:3');
  const third = lesson.first('append', lesson.run('set:1:x:C', 'wait:600'));
  const deposed = lesson.first('role', threeDown, ({ from }) => from === 'leader');
  await stage.ask(
    lesson.play(
      [
        [threeDown, html`Then ${stage.chip(3)} dies too.`],
        [third.t, html`${stage.chip(1)} appends ${C} as entry ${tile(third.entries[0], cluster.world)}.`],
        [
          lesson.first('sync', threeDown, ({ node }) => node === 2).t,
          html`Only two of five servers store it, so it is not committed.`,
        ],
        [deposed.t, html`${stage.chip(1)} hears no majority, and steps down.`],
        [lesson.answered(threeDown), html`Its client gets an error.`],
      ],
      { code: ['step_down'] },
    ),
    'Can two elect a leader?',
  );

  lesson.isAboutRoles = true;
  const timeout = lesson.first('role', deposed.t, ({ role }) => role === 'pre-candidate');
  const repeated = lesson.first(
    'role',
    timeout.t,
    ({ node, cause }) => node === timeout.node && cause === 'no_outcome',
  );
  await stage.ask(
    lesson.play(
      [
        [timeout.t, html`${stage.chip(timeout.node)} times out, but it needs three votes.`],
        [
          repeated.t,
          html`It can only start over. The two cannot tell whether the others are dead, or cut off with a leader of their
            own. If both sides took writes, that would be a <em>split brain</em>. So Raft stops instead.`,
        ],
      ],
      { code: ['repeat_election'] },
    ),
    'Restart n4',
  );

  lesson.isAboutRoles = false;
  const back = lesson.first('state', lesson.run('restart:4')).t;
  const split = lesson.splitVote(back);
  const won = lesson.victory(back);
  await stage.ask(
    lesson.play(
      [
        [back, html`${stage.chip(4)} returns without ${B}, and three servers are a majority again.`],
        [split.t, html`${chips([1, 2], cluster.world)} split the vote of term ${split.message.term}.`],
        [won.t, html`Then ${stage.chip(won.node)} wins term ${won.term}.`],
        [
          lesson.first('apply', won.t, ({ node, index }) => node === 4 && index >= third.entries[0].index).t,
          html`${stage.chip(4)} catches up, and ${B} is not lost. ${C} is committed too, although its client got an error.`,
        ],
      ],
      { code: ['commit_earlier'] },
    ),
    'How many servers?',
  );

  return lesson.still(
    html`A cluster works while a majority of its servers run and reach each other. Three servers tolerate one failure, and five
      tolerate two. Four tolerate only one, since their majority is three. That is why clusters usually have an odd size.`,
    ['commit', 'count_votes'],
  );
}

/** @param {Lesson} lesson */
export async function staleRead(lesson) {
  const { stage } = lesson;
  await lesson.start(3, ['A']);
  await stage.ask(
    lesson.still(html`A read changes nothing, so it needs no entry in the log. May the leader simply answer from its memory?
      Let us cut it off once more.`),
    'Cut off the leader',
  );

  // The old leader steps down soon, so all of this must happen before the first of its steps is shown.
  const cut = lesson.cause('cut:1-2:1-3');
  const { t: elected, node: leader } = lesson.victory(cut);
  const written = lesson.run('wait:5', `set:${leader}:x:B`, 'wait:20');
  const refused = await lesson.read(1);
  lesson.run('wait:100');
  await stage.ask(
    lesson.play([
      [cut, html`The network cuts ${stage.chip(1)} off.`],
      [elected, html`The others elect ${stage.chip(leader)}.`],
      [lesson.answered(written), html`A client sets ${X} to ${B} there, and gets its answer.`],
      [
        refused.request.t - 1,
        html`But ${stage.chip(1)} still believes that it leads term 1, and its ${X} is still ${A}.`,
      ],
    ]),
    'Read x through n1',
  );

  await stage.ask(
    lesson.play(
      [
        [
          refused.request.t,
          html`The client asks ${stage.chip(1)} to read ${X}. The answer ${A} would be a <em>stale read</em>, as if ${B} were
            lost. A read must see every write that has succeeded before it: that is part of <em>linearizability</em>.`,
        ],
      ],
      { until: lesson.delivered(refused.request.t) },
    ),
    'What does n1 do?',
  );

  await stage.ask(
    lesson.play(
      [
        [
          refused.request.t,
          html`A leader first makes sure that it still leads. ${stage.chip(1)} sends heartbeats, and holds the read until a
            majority has replied.`,
        ],
        [refused.response.t, html`No reply arrives, and ${stage.chip(1)} steps down.`],
        [
          lesson.answered(refused.request.t),
          html`The client gets an error, and not an old value.
            <small>A client of raftd can also ask for a faster read, which relies on clocks or may be stale.</small>`,
        ],
      ],
      { code: ['hold_read', 'fail_reads'] },
    ),
    `Read x through n${leader}`,
  );

  const { request } = await lesson.read(leader);
  const confirmed = lesson.first('receive', request.t, ({ message }) => message.kind === 'HeartbeatReply');
  await stage.ask(
    lesson.play(
      [
        [request.t, html`The client asks ${stage.chip(leader)} to read ${X}. That leader sends heartbeats too.`],
        [
          confirmed.t,
          html`${stage.chip(confirmed.peer)} replies, which makes a majority. So no later leader had been elected when the read
            began.`,
        ],
        [lesson.answered(request.t), html`The client reads ${B}. That took one round trip, and no entry.`],
      ],
      { code: ['confirm_read', 'hold_read'] },
    ),
    'Sum up',
  );

  return conclude(lesson);
}

/** @param {Lesson} lesson */
async function conclude(lesson) {
  lesson.section = '§ 3.6.3';
  await lesson.stage.ask(
    lesson.still(html`That is Raft: elect a leader, copy its log to a majority, and let only an up-to-date server lead next. It
      guarantees <dfn>Election Safety</dfn>, <dfn>Leader Append-Only</dfn>, <dfn>Log Matching</dfn>, <dfn>Leader
      Completeness</dfn> and <dfn>State Machine Safety</dfn>.`),
    'Finish',
  );

  return lesson.still(
    html`The ${PAPER} has all the rules on one page, in Figure 2, and the five properties in Figure 3. Now try to break them:
      three challenges follow.`,
    ['count_votes', 'commit', 'compare_logs'],
  );
}
