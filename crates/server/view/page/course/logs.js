// The lessons about the log: on one server, on three, and on its way between them.

/** @import {Lesson} from '#course/lesson' */
import { html } from '#text/markup';
import { duration, quoted, tile } from '#text/words';

const [X, A, B] = ['x', 'A', 'B'].map(quoted);

/** @param {Lesson} lesson */
export async function oneServer(lesson) {
  const { stage } = lesson;
  lesson.reveal('value');
  await lesson.start(1, ['A']);
  await stage.ask(
    lesson.still(html`This circle is a server, n1. It stores one value: ${X} is ${A}. Clients can read that value, and change it.
      <small>Raft keeps such data alive on several servers. This course teaches it in about twenty minutes, with the real
      code of the database raftd running in this page.</small>`),
    'Set x to B',
  );

  lesson.reveal('log');
  const written = lesson.run('set:1:x:B', 'wait:10');
  await stage.ask(
    lesson.play([
      [
        lesson.first('append', written).t,
        html`The server first adds each change to its <em>log</em>, a row of <em>entries</em> on its disk, each with a
          number, its <em>index</em>.`,
      ],
      [
        lesson.first('apply', written).t,
        html`Then it <em>applies</em> the entry to the value in its memory, and we underline it.
          <small>A no-op changes nothing. It is an addition to basic Raft, which you can ignore until lesson 9.</small>`,
      ],
    ]),
    'Kill the server',
  );

  lesson.run('crash:1');
  await stage.ask(
    lesson.still(html`The server is down, and clients get no answer. Its memory is gone, and the value with it. But the log is
      still on its disk.`),
    'Restart it',
  );

  const { t: restarted } = lesson.first('append', lesson.run('restart:1'));
  await stage.ask(
    lesson.play([
      [
        restarted,
        html`The server is back, and has added another no-op. But its memory is empty: no entry is applied, and ${X} has no
          value.`,
      ],
    ]),
    'Replay the log',
  );

  return lesson.play(
    [
      [restarted, html`The server <em>replays</em> its log: it applies the entries again, in order.`],
      [
        lesson.first('apply', restarted).t,
        html`So ${X} is ${B} once more. A program whose state follows from its log alone is a <em>state machine</em>.
          <small>“Show the code” opens the lines of raftd’s Rust code that have just decided. You can skip them.</small>`,
      ],
    ],
    { code: ['release_entries', 'write_entries'] },
  );
}

/** @param {Lesson} lesson */
export async function threeServers(lesson) {
  const { stage } = lesson;
  lesson.reveal('log');
  await lesson.start(3, ['A', 'B']);
  await stage.ask(
    lesson.still(html`To keep serving when a server fails, we run three. Equal logs give equal values: a <em>replicated state
      machine</em>. Agreeing on one log, though servers crash and messages are late or lost, is <em>consensus</em>. Raft
      is a way to reach it.`),
    'Who decides?',
  );

  lesson.reveal('roles');
  lesson.isAboutRoles = true;
  lesson.section = '§ 3.3';
  await stage.ask(
    lesson.still(html`Each server has one of three roles. The <em>leader</em>, ${stage.chip(1)}, puts all changes in order.
      <em>Followers</em> copy its log. A <em>candidate</em> is trying to become the leader; we will see one soon. The
      three boxes show who has which role.`),
    'Show the messages',
  );

  lesson.reveal('messages');
  lesson.section = '§ 3.4';
  const { heartbeat, min, max } = lesson.cluster.view.recording.timing;
  await stage.ask(
    lesson.watch(html`Servers know of each other only through messages. Every ${duration(heartbeat)}, the leader sends each
      follower a <em>heartbeat</em>, which says “I still lead”. You see them in slow motion.`),
    'Show the timers',
  );

  lesson.reveal('timers');
  return lesson.watch(
    html`The arc around a follower is its <em>election timer</em>. It always runs down, and each heartbeat resets it to a
      <em>random</em> time between T and 2T, where T is a setting. Here that is between ${duration(min)} and
      ${duration(max)}. What if the leader dies?`,
    ['reset_timer', 'draw_timeout'],
  );
}

/** @param {Lesson} lesson */
export async function replication(lesson) {
  const { stage, cluster } = lesson;
  lesson.reveal('commits');
  await lesson.start(3, ['A']);

  const asked = lesson.run('set:1:x:B', 'wait:0.3');
  const { t: appended, entries } = lesson.first('append', asked);
  const entry = tile(entries[0], cluster.world);
  const copy = lesson.first('send', asked, ({ peer, message }) => peer === 3 && message.kind === 'AppendEntries');
  const sending = lesson.run(`lose:AppendEntries:1to3:${copy.t}`);
  await stage.ask(
    lesson.play(
      [
        [
          appended,
          html`A client asks the leader of a new cluster to set ${X} to ${B}. The leader appends that at index ${entry}, and
            sends it to each follower in an <em>AppendEntries</em>. One crash could still lose it, so the client waits.
            <small>In the paper, a heartbeat is an empty AppendEntries. raftd adds a message for it.</small>`,
        ],
      ],
      { until: sending, code: ['propose'] },
    ),
    'Lose one message',
  );

  const answered = lesson.answered(asked);
  await stage.ask(
    lesson.play(
      [
        [lesson.first('lost', asked).t, html`The message to ${stage.chip(3)} is lost.`],
        [
          lesson.first('commit', asked).t,
          html`But a majority, 2 of 3, has ${entry} on disk. That makes it <em>committed</em>, and the leader’s cell fills.`,
        ],
        [
          lesson.first('response', asked).t,
          html`Only now does the leader apply the entry and answer. Followers learn of the commit from the leader’s next message.`,
        ],
      ],
      { until: answered, code: ['commit'] },
    ),
    'What about n3?',
  );

  return lesson.play(
    [
      [
        answered,
        html`A leader sends an entry again until it is acknowledged, so a late or lost message costs only time.`,
      ],
      [
        lesson.first('apply', answered, ({ node }) => node === 3).t,
        html`Now ${stage.chip(3)} has ${entry} too. A majority was enough to commit it, because any two majorities share a
          server: one voter of every later leader has the entry. Which line of the code commits an entry?`,
      ],
    ],
    { code: ['commit', 'resend'] },
  );
}
