// Every frame of every lesson, the fates of writes, and the code that the playground shows, without a browser.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { course } from '../../crates/server/view/page/course/lessons.js';
import { drawRoles } from '../../crates/server/view/page/course/roles.js';
import { drawLogs } from '../../crates/server/view/page/draw/logs.js';
import { ruleStories } from '../../crates/server/view/page/playground/rules.js';
import { coloured, folded } from '../../crates/server/view/page/playground/rust.js';
import { Stage } from '../../crates/server/view/page/stories/stage.js';
import { codeOf } from '../../crates/server/view/page/text/code.js';
import { wordsOf } from './support/claims.js';
import { examineCaption, examineMarks, LESSON_CLAIMS } from './support/lesson-claims.js';
import { clusterOf, excerpts, mutants } from './support/playground.js';

const FRAME_SECONDS = 1 / 30;
/** No reader waits for a longer film. */
const MAX_FILM_SECONDS = 20;

/** Plays the course, and calls `visit` at the beginning of each step. */
async function playCourse(visit) {
  const cluster = await clusterOf('#seed=1');
  const { stories } = course(cluster.backend, ruleStories(cluster.backend, mutants));
  for (const { title, plot } of stories) {
    const stage = new Stage(cluster, 1);
    const step = (isLast) =>
      visit({ lesson: stage.lesson, view: cluster.view, isLast, name: `${title}, step ${stage.step}` });
    // Nobody has to press the button. An error of the visit ends the lesson.
    stage.wait = async () => step(false);
    stage.advance(await plot(stage));
    step(true);
  }
}

/** Returns the times of a step's frames as the player shows them, and those of its events, at which a reader may pause. */
function framesOf({ lesson, view: { player, recording }, name }) {
  const times = [player.t];
  while (player.mode === 'playing') {
    assert.ok(times.length * FRAME_SECONDS < MAX_FILM_SECONDS, `the film of ${name} is too long`);
    player.advance(FRAME_SECONDS);
    times.push(player.t);
  }
  assert.ok(lesson.isShown, name);

  const events = recording.history.events.filter(({ t }) => times[0] <= t && t <= player.t);
  return [...new Set([...times, ...events.map(({ t }) => t)])];
}

test('every sentence of a lesson is true in every frame that shows it', async (t) => {
  const made = new Set();
  const untruths = new Set();
  let count = 0;
  await playCourse((step) => {
    const times = framesOf(step);
    for (const time of times) {
      step.view.player.seek(time);
      const { claims, faults } = examineCaption(step.lesson.caption, step.view, times[0], time);
      count++;
      for (const claim of claims) made.add(claim);
      for (const fault of faults) untruths.add(`${step.name}: ${fault}`);
    }
  });

  t.diagnostic(`${count} frames, with ${made.size} kinds of claims`);
  assert.equal(untruths.size, 0, [...untruths].join('\n'));
  const unused = LESSON_CLAIMS.filter((claim) => !made.has(claim)).map(({ form }) => form);
  assert.deepEqual(unused, []);
});

test('what a lesson lights, strikes out or judges has happened in its film, and no term is skipped', async () => {
  const faults = new Set();
  await playCourse((step) => {
    const times = framesOf(step);
    for (const time of times) {
      step.view.player.seek(time);
      for (const fault of examineMarks(step.lesson, step.view, times[0], time)) faults.add(`${step.name}: ${fault}`);
    }
  });
  assert.deepEqual([...faults], []);
});

test('each line of a lesson is found to be false if it appears at the start of its film', async () => {
  const unnoticed = [];
  await playCourse((step) => {
    const { lesson, view } = step;
    const [first, ...later] = lesson.lines;
    for (const line of later) {
      lesson.lines = [first, { ...line, t: first.t }];
      view.player.seek(first.t);
      const { faults } = examineCaption(lesson.caption, view, first.t, first.t);
      if (faults.length === 0) unnoticed.push(`${step.name}: ${line.text.source}`);
    }
  });
  assert.deepEqual(unnoticed, []);
});

test('each lesson ends in code, and the course shows the lines that grant a vote and commit an entry', async () => {
  const lastMarks = [];
  await playCourse(({ lesson: { code = [] }, isLast, name }) => {
    for (const excerpt of code) assert.ok(excerpt in excerpts, `${name}: ${excerpt}`);
    if (!isLast) return;
    assert.ok(code.length > 0, name);
    lastMarks.push(...excerpts[code[0]].lines.map(({ text, note }) => `${text.trim()} ${note}`));
  });

  assert.match(lastMarks.join('\n'), /^shared\.vote_for\(.* This line grants the vote\.$/m);
  assert.match(lastMarks.join('\n'), /^shared\.advance_commit\(.* This line commits the entry\.$/m);
});

test('a link of an earlier release names the same lesson', () => {
  const { stories } = course(undefined, ruleStories(undefined, mutants));
  const released = ['One server', 'Three servers', 'Elections', 'Terms', 'Replication', 'Repair', 'Safe votes'];
  released.push('Safe leaders', 'Safe commits', 'An unanswered write', 'Timing');
  for (const [i, title] of released.entries())
    assert.equal(stories.find(({ name }) => name === `lesson-${i + 1}`).title, title);
});

test('each safety property is named in the lessons that show it', async () => {
  const named = [];
  await playCourse(({ lesson, name }) => {
    const text = lesson.lines.map((line) => line.text.source).join(' ');
    const properties = [...text.matchAll(/<dfn>(.*?)</gs)].map(([, property]) => wordsOf(property));
    if (properties.length > 0) named.push(`${name.split(',')[0]}: ${properties.join(', ')}`);
  });
  assert.deepEqual(named, [
    'Elections: Election Safety',
    'Repair: Log Matching',
    'Safe votes: Election Safety, Log Matching',
    'Safe leaders: Leader Completeness',
    'Safe commits: Leader Completeness, State Machine Safety',
    'An unanswered write: Leader Append-Only',
    'A stale read: Election Safety, Leader Append-Only, Log Matching, Leader Completeness, State Machine Safety',
  ]);
});

const labelsIn = ({ source }) => [...source.matchAll(/aria-label="(.*?)"/g)].map(([, label]) => label);

test('the diagram of the roles has each running server in its box, and lights the change that it has made', async () => {
  const taken = new Set();
  await playCourse(({ lesson, view: { recording }, name }) => {
    const { history } = recording;
    const events = history.events.filter(({ t }) => lesson.lines[0].t <= t && t <= lesson.until);
    for (const { t, type, node, from, role, cause } of events.filter(({ type }) => /role|fault|state/.test(type))) {
      const labels = labelsIn(drawRoles(history, t, lesson.since));
      const running = [...history.worldAt(t).servers.values()].filter(({ process }) => process === 'running');
      for (const box of ['follower', 'candidate', 'leader']) {
        const servers = running.filter((one) => one.role.endsWith(box)).map(({ id }) => `n${id}`);
        assert.ok(labels.includes(`${box}: ${servers.sort().join(', ') || 'none'}`), `${name}: ${labels}`);
      }

      const lit = labels.filter((label) => label.endsWith('just taken'));
      const isInPaper = type === 'role' && cause !== 'pre_vote_won' && (from !== 'follower' || role !== 'follower');
      if (!isInPaper) continue;
      assert.equal(lit.length, 1, `${name}: n${node} ${cause}`);
      taken.add(`${cause}, ${lit[0].replace(', just taken', '')}`);
    }
  });
  assert.deepEqual([...taken].sort(), [
    'election_won, candidate to leader: wins a majority',
    'higher_term, candidate to follower: sees a higher term',
    'higher_term, leader to follower: sees a higher term',
    'no_leader, follower to candidate: times out',
    'no_outcome, candidate to candidate: again',
    'quorum_lost, leader to follower: hears no majority',
  ]);
});

test('the logs point out what the consistency check compares, as nextIndex goes back', async () => {
  const pictures = new Set();
  await playCourse(({ lesson: { checked, until }, view }) => {
    if (!checked) return;
    const logs = drawLogs(view.recording.history.worldAt(until), { count: 5, digits: 4, picked: '', checked });
    const compared = labelsIn(logs).filter((label) => label.includes('compared'));
    const entries = compared.map((label) => label.replace(/(term \d).*compared/, '$1'));
    pictures.add(
      [
        ...wordsOf(logs.source)
          .match(/(prev|next) \d/g)
          .slice(0, 2),
        ...entries,
      ].join('; '),
    );
  });
  assert.deepEqual(
    [...pictures],
    [
      'prev 4; next 5; n1, entry 4, term 1 unequal; n2, entry 4, term 2',
      'prev 2; next 3; n1, entry 2, term 1 equal; n2, entry 2, term 1',
    ],
  );
});

test('folds and colours leave each excerpt whole, with its name and its marks in sight', () => {
  for (const [name, excerpt] of Object.entries(excerpts)) {
    const stretches = folded(excerpt.lines);
    assert.deepEqual(
      stretches.flatMap(({ lines }) => lines),
      excerpt.lines,
    );

    const hidden = stretches.flatMap(({ isFolded, lines }) => (isFolded ? lines : []));
    assert.ok(!hidden.some(({ text, note }) => note || text.includes(`fn ${excerpt.function}(`)), name);
    for (const { text } of excerpt.lines) {
      const plain = coloured(text).source.replace(/<[^>]*>/g, '');
      assert.equal(
        plain.replace(/&#(\d+);/g, (_, code) => String.fromCharCode(code)),
        text,
      );
    }
  }
});

test('a fold hides what does not lead to a marked line', () => {
  const source = `fn vote(
    &self,
) {
    let a = 1;
    let b = 2;
    if a < b {
        deny();
    } else {
        // Why.
        grant("<b>", Vote::Yes); // if
    }
    for one in all {
        count(one);
    }
}`;
  const lines = source
    .split('\n')
    .map((text, i) => ({ number: i + 1, text, note: text.includes('grant') ? '!' : null }));
  const hidden = folded(lines).flatMap(({ isFolded, lines }) => (isFolded ? lines.map(({ number }) => number) : []));
  assert.deepEqual(hidden, [4, 5, 12, 13, 14]);

  const kinds = [...coloured(`let ${lines[9].text}`).source.matchAll(/class="(\w+)"/g)].map(([, kind]) => kind);
  assert.deepEqual(kinds, ['keyword', 'function', 'literal', 'type', 'type', 'comment']);
});

test('the fate of a write is told, however its client has failed', async () => {
  const lonely = 'crash:2,crash:3,set:1:x:B,wait:1000';
  for (const [actions, ...expected] of [
    [`${lonely},restart:2`, /an error.*may yet take effect/, /an error.*has taken effect/],
    ['set:1:x:B,wait:1,crash:1', /no answer.*may yet take effect/, /no answer.*has taken effect/],
    ['set:1:x:B,wait:1,pause:1', /no answer.*has taken effect/],
    ['cut:1-2:1-3,set:1:x:B,wait:1,crash:1', /no answer.*may yet take effect/, /no answer.*never takes effect/],
    ['cut:1-2:1-3,set:2:x:B,wait:1000,heal', /an error.*lost on its way/],
    ['cut:1-2:2-3,set:2:x:B,set:1:x:B', /an error.*lost on its way/],
    ['set:2:x:B,cut:1-2:1-3', /an error.*lost on its way/],
    ['set:2:x:B,crash:1', /an error.*lost on its way/],
    ['crash:1,set:2:x:B', /an error.*lost on its way/],
    ['cut:1-2:1-3,set:2:x:B,pause:2', /no answer.*lost on its way/],
    ['pause:1,set:2:x:B,wait:1000,crash:1', /an error.*may yet take effect/, /an error.*lost on its way/],
    ['delay:1000:2to1,set:2:x:B,transfer:3', /an error.*may yet take effect/, /an error.*did not append it/],
    ['transfer:3,set:2:x:B', /an error.*did not append it/],
    ['crash:1,crash:3,wait:500,set:2:x:B', /an error.*has reached no log/],
    ['cut:1-2:1-3,set:1:x:B,wait:1,set:1:x:C', /to B got an error.*never takes/, /to C got an error.*never takes/],
    ['set:2:x:B'],
  ]) {
    const { moments } = (await clusterOf(`#seed=1&do=timeout:1,wait:400,${actions},wait:3000`)).history;
    const fates = moments.filter(({ request }) => request).map(({ text }) => wordsOf(text.source));
    assert.equal(fates.length, expected.length, `${actions}: ${fates}`);
    for (const [i, fate] of fates.entries()) assert.match(fate, expected[i]);
  }
});

test('the page asks for each excerpt, and each message of raft-core has one', async () => {
  const page = new URL('../../crates/server/view/page/', import.meta.url);
  const scripts = readdirSync(page, { recursive: true }).filter((name) => name.endsWith('.js'));
  const sources = scripts.map((name) => readFileSync(new URL(name, page), 'utf8')).join('');
  assert.deepEqual(
    Object.keys(excerpts).filter((name) => !sources.includes(`'${name}'`)),
    [],
  );

  const snapshot = 'crash:3,set:1:x:1,wait:50,snapshot:1,wait:50,restart:3,wait:300';
  const partition = 'cut:2-1:2-3,wait:200,heal,wait:500';
  const actions = `timeout:1,wait:50,timeout:2,wait:50,get:2:x,set:2:x:0,${snapshot},transfer:2,wait:50,${partition}`;
  const { messages } = (await clusterOf(`#seed=1&do=${actions}`)).history;
  const decided = messages.map((message) => {
    const functions = codeOf(message, messages)?.map((name) => excerpts[name].function);
    return `${message.body.kind}: ${functions?.join(', ') ?? 'none'}`;
  });
  assert.deepEqual([...new Set(decided)].sort(), [
    'AppendEntries: send_append',
    'AppendEntriesReply: acknowledge',
    'AppendEntriesReply: handle_append_entries',
    'Forward: none',
    'ForwardReply: none',
    'Heartbeat: send_heartbeats',
    'HeartbeatReply: handle_heartbeat',
    'InstallSnapshot: send_chunk',
    'InstallSnapshotReply: handle_chunk_stored',
    'PreVote: become_pre_candidate',
    'PreVoteReply: handle_pre_vote',
    'PreVoteReply: handle_pre_vote, decide_by_log',
    'ReadIndex: send_read_index',
    'ReadIndexReply: answer',
    'RequestVote: become_candidate',
    'RequestVoteReply: handle_request_vote, decide_by_log',
    'TimeoutNow: send_timeout_now_if_caught_up',
  ]);
});
