// Three stories that each take a safety rule away. They play the recording of a mutant up to the damage, and then run
// the same actions on the real code. `xtask/playground/rules.toml` has those actions.

/** @import {Body, Event, Role} from '#model/format' */
/** @import {Simulation} from '#playground/simulation' */
/** @import {Shelf} from '#stories/shelf' */
/** @import {Stage} from '#stories/stage' */
/** @import {Markup} from '#text/markup' */
/** @import {Commentary} from '#text/narrator' */
import { isGrant } from '#model/format';
import { between } from '#model/sorted';
import { LOST_ENTRY, TWO_LEADERS, tellDamage, tellLapses } from '#playground/damage';
import { parseLink } from '#playground/link';
import { nameOf } from '#stories/shelf';
import { html, spaced } from '#text/markup';
import { chip, quoted } from '#text/words';

/** @typedef {Record<string, {link: string, events: Event[]}>} Mutants */
/** @typedef {(event: Event) => boolean} Cue */
/** @typedef {[cue: Cue, text: Markup][]} Passage each line is true from the next event on that fits its cue */
/**
 * @typedef {object} Rule
 * @property {string} title
 * @property {string} mutant
 * @property {Markup} question
 * @property {{until: string, passage: Passage}[]} chapters each plays up to a mark of the timeline, the last to the damage
 * @property {Passage} answer
 * @property {Markup} property names and states the safety property that needs the rule
 * @property {string[]} code the excerpts of the source that hold the rule
 * @property {Cue} [startsAt] the event at which the mutant's replay begins, if not the first
 * @property {string} repeatsFrom the mark at which that of the real code begins: the last before the rule makes a difference
 * @property {Commentary} [commentary] further sentences that differ without the rule
 */

/** @type {(id: number, type: Event['type']) => Cue} */
const does = (id, type) => (event) => event.node === id && event.type === type;
/** @type {(id: number, role: Role) => Cue} */
const becomes = (id, role) => (event) => event.node === id && event.type === 'role' && event.role === role;
/** @type {(id: number, kind: Body['kind']) => Cue} */
const sends = (id, kind) => (event) => event.node === id && event.type === 'send' && event.message.kind === kind;
/** @type {(id: number) => Cue} */
const dies = (id) => (event) => event.node === id && event.type === 'fault' && event.fault === 'kill';
/** @type {(id: number, index: number) => Cue} */
const applies = (id, index) => (event) => event.node === id && event.type === 'apply' && event.index >= index;

const A = quoted('A');

/** @type {Rule[]} */
const RULES = [
  {
    title: 'A forgotten vote',
    mutant: 'vote_not_saved',
    repeatsFrom: 'n2 killed',
    question: html`A server has one vote in each term, so only one candidate can get a majority. <em>The rule:</em> a
      server writes its vote to disk before it answers. Why is memory not enough? These servers were built without the
      rule.`,
    chapters: [
      {
        until: 'n1 leads term 1',
        passage: [
          [does(1, 'fault'), html`n1 and n3 cannot hear each other.`],
          [becomes(3, 'candidate'), html`Both become candidates in term 1.`],
          [sends(2, 'RequestVoteReply'), html`Only the request of n1 reaches n2, which votes for n1.`],
          [becomes(1, 'leader'), html`With that vote and its own, n1 wins.`],
        ],
      },
      {
        until: TWO_LEADERS,
        passage: [
          [dies(2), html`n2 crashes.`],
          [does(2, 'state'), html`It restarts, now in reach of n3, and has forgotten its vote.`],
          [sends(2, 'RequestVoteReply'), html`n3 asks again, and n2 votes a second time.`],
          [
            becomes(3, 'leader'),
            html`Now n1 and n3 both lead term 1. They can put different writes at the same index with the same term, and no
              server could see that the logs differ.`,
          ],
        ],
      },
    ],
    answer: [
      [dies(2), html`n2 crashes at the same moment.`],
      [does(2, 'state'), html`It restarts, and finds its vote for n1 on its disk.`],
      [
        sends(2, 'RequestVoteReply'),
        html`So n2 denies n3 its vote. That is why a vote is written to disk: “one vote in a term” must hold across a crash,
          or a term can have two leaders.`,
      ],
    ],
    property: html`This rule protects <dfn>Election Safety</dfn>: at most one leader is elected in a term. Without it, two
      leaders can create different entries with the same index and term, which breaks <dfn>Log Matching</dfn> too.`,
    code: ['deny_second_vote', 'save_vote', 'await_disk'],
    commentary(event, { me, world }) {
      if (event.type === 'fault' && event.fault === 'kill')
        return { text: html`${me} is killed. Its vote was only in its memory.`, mark: `n${event.node} killed` };
      if (event.type !== 'send' || event.message.kind !== 'RequestVoteReply' || !isGrant(event.message))
        return undefined;
      const candidate = chip(world.server(event.peer));
      return {
        text: html`${me} knows of no vote of its own in term ${event.message.term}, and votes for ${candidate}.`,
      };
    },
  },
  {
    title: 'An outdated leader',
    mutant: 'vote_without_comparing_logs',
    startsAt: dies(3),
    repeatsFrom: 'n1 killed',
    question: html`A leader makes all logs equal to its own, so it must have every committed entry. <em>The rule:</em> a
      server refuses a candidate whose log is behind its own: it ends in an older term, or in the same term and is
      shorter. These servers were built without the rule.`,
    chapters: [
      {
        until: 'n1 killed',
        passage: [
          [does(1, 'request'), html`While n3 is down, a client sets ${quoted('x')} to ${A}.`],
          [does(1, 'response'), html`n1 and n2 are a majority, so ${A} is committed, and n1 reports success.`],
          [dies(1), html`Then n1 dies, before n2 learns of the commit.`],
        ],
      },
      {
        until: LOST_ENTRY,
        passage: [
          [becomes(3, 'pre-candidate'), html`n3 returns without ${A}, and times out first.`],
          [sends(2, 'RequestVoteReply'), html`n2 votes for n3 all the same.`],
          [
            does(2, 'append'),
            html`The new leader makes the log of n2 equal to its own, which overwrites ${A}. A write that the client saw succeed
              is lost.`,
          ],
        ],
      },
    ],
    answer: [
      [becomes(3, 'pre-candidate'), html`n3 times out first again.`],
      [sends(2, 'PreVoteReply'), html`n2 denies n3 even the pre-vote, which compares logs as a vote does.`],
      [becomes(2, 'leader'), html`n2 wins the election itself.`],
      [does(3, 'append'), html`n2 copies ${A} to n3.`],
      [
        applies(3, 2),
        html`Both apply ${A}. An outdated server cannot become the leader: a committed entry is on a majority, a candidate
          needs a majority, and a server that is in both refuses.`,
      ],
    ],
    property: html`This rule protects <dfn>Leader Completeness</dfn>: once an entry is committed, the leader of every later term
      has it. So entries only ever need to flow from the leader to its followers.`,
    code: ['compare_logs'],
  },
  {
    title: 'A hasty commit',
    mutant: 'commit_of_an_older_term',
    startsAt: does(1, 'request'),
    repeatsFrom: 'n1 leads term 3',
    question: html`Is an entry safe once a majority has it? Not if it is from an earlier term. <em>The rule:</em> a leader
      counts copies only for entries of its own term. Committing one of those commits all before it. These servers were
      built without the rule, to show Figure 8 of the Raft paper.`,
    chapters: [
      {
        until: 'n3 killed',
        passage: [
          [does(1, 'request'), html`n1 appends ${A} in term 1.`],
          [dies(1), html`n1 dies before another server has ${A}, and its client gets no answer.`],
          [becomes(3, 'leader'), html`n3 wins term 2, and appends an entry at the same index.`],
          [dies(3), html`n3 dies too. The two entries conflict, and neither is committed.`],
        ],
      },
      {
        until: 'committed by counting',
        passage: [
          [does(1, 'state'), html`n1 returns.`],
          [becomes(1, 'leader'), html`n1 wins term 3.`],
          [does(2, 'append'), html`n1 copies its old entry ${A} to n2.`],
          [does(1, 'commit'), html`Two of three servers have ${A}, so n1 commits and applies it.`],
        ],
      },
      {
        until: LOST_ENTRY,
        passage: [
          [dies(1), html`n1 dies before its entry of term 3 reaches n2.`],
          [does(3, 'state'), html`n3 returns.`],
          [
            sends(2, 'RequestVoteReply'),
            html`Its log ended in term 2, and that of n2 in term 1, so n2 rightly votes for n3.`,
          ],
          [
            does(2, 'append'),
            html`The new leader overwrites ${A}, which n1 has already applied. A committed entry is lost.`,
          ],
        ],
      },
    ],
    answer: [
      [does(2, 'append'), html`n1 copies ${A} to n2 again.`],
      [
        dies(1),
        html`But n1 dies without having committed ${A}: that needed its no-op, an entry of term 3, on n2 as well. This is what
          the no-op is for.`,
      ],
      [does(2, 'append'), html`n3 overwrites ${A} here too, but nothing was promised.`],
      [does(3, 'commit'), html`Now n3 has committed its own log, so ${A} never takes effect.`],
    ],
    property: html`This rule protects <dfn>Leader Completeness</dfn> too, and with it <dfn>State Machine Safety</dfn>: no two
      servers ever apply different entries at the same index. So all pass through the same values, in the same order.`,
    code: ['commit_own_term', 'begin_term'],
  },
];

/** @param {Simulation} simulation @param {Mutants} mutants @returns {Shelf} */
export function ruleStories(simulation, mutants) {
  return {
    label: 'Why each rule exists',
    stories: RULES.map((rule) => ({
      title: rule.title,
      name: nameOf(rule.title),
      kind: 'rule',
      plot: (stage) => tellRule(rule, mutants[rule.mutant], simulation, stage),
    })),
  };
}

/** @param {Rule} rule @param {Mutants[string]} mutant @param {Simulation} simulation @param {Stage} stage */
async function tellRule(rule, { link, events }, simulation, stage) {
  const { cluster } = stage;
  const { setup, actions } = parseLink(link);
  try {
    await playMutant(rule, events, simulation, stage);
  } finally {
    // A reader who leaves gets real servers back, too.
    simulation.start(setup, tellDamage);
    for (const action of actions) simulation.run(action);
  }
  const damage = cluster.history.moments.find(({ mark }) => mark === TWO_LEADERS || mark === LOST_ENTRY);
  if (damage) throw new Error(`the rule has not prevented the damage: ${damage.mark}`);
  const from = begin(timeOf(rule.repeatsFrom, stage), stage);
  const stretch = { from, until: cluster.history.end, code: rule.code };
  const answer = play('With the rule.', rule.answer, stretch, stage);
  const { lesson } = stage;
  if (!lesson) return spaced([answer, rule.property]);

  await stage.ask(answer, 'Name the guarantee');
  return lesson.play([[lesson.until ?? lesson.now, rule.property]], { code: rule.code });
}

/** @param {Rule} rule @param {Event[]} events @param {Simulation} simulation @param {Stage} stage */
async function playMutant(rule, events, simulation, stage) {
  const { chapters } = rule;
  /** @type {Commentary} */
  const commentary = (event, scene) => rule.commentary?.(event, scene) ?? tellLapses(event, scene);
  simulation.showRecording(events, commentary);
  const ends = chapters.map(({ until }) => timeOf(until, stage));
  // What servers do after the damage explains nothing.
  const untilDamage = events.filter(({ t }) => t <= Math.max(...ends));
  simulation.showRecording(untilDamage, commentary);

  const first = rule.startsAt && events.find(rule.startsAt);
  let from = begin(first?.t, stage);
  stage.cluster.view.player.seek(from);
  stage.lesson?.play([[from, rule.question]]);
  await stage.ask(rule.question, 'Play without the rule');
  for (const [i, { passage }] of chapters.entries()) {
    const text = play('Without the rule.', passage, { from, until: ends[i] }, stage);
    await stage.ask(text, i + 1 in chapters ? 'Continue' : 'Play with the rule');
    from = ends[i];
  }
}

/**
 * Plays a stretch, and returns its text. A lesson tells that line by line; a story has the usual sentences for that.
 * @param {string} heading
 * @param {Passage} passage
 * @param {{from: number, until: number, code?: string[]}} stretch
 * @param {Stage} stage
 */
function play(heading, passage, { from, until, code }, { cluster, lesson }) {
  /** @type {[t: number, text: Markup][]} */
  const lines = [];
  for (const [cue, text] of passage) {
    const event = between(cluster.history.events, lines.at(-1)?.[0] ?? from, until).find(cue);
    if (!event) throw new Error('the servers did not do what the text says');
    lines.push([event.t, lines.length === 0 ? html`<strong>${heading}</strong> ${text}` : text]);
  }
  if (lesson) return lesson.play(lines, { code });

  cluster.replayAndHold(from, until);
  return spaced(lines.map(([, text]) => text));
}

/**
 * Follows the key if the story writes it, and returns the time just before an event.
 * @param {number | undefined} t
 * @param {Stage} stage
 */
function begin(t, stage) {
  const { view, history } = stage.cluster;
  if (history.clients.length > 0) view.followed = { key: stage.key };
  return t === undefined ? history.opening : t - 1;
}

/** @param {string} mark @param {Stage} stage */
function timeOf(mark, { cluster }) {
  const moment = cluster.history.moments.find((one) => one.mark === mark);
  if (!moment) throw new Error(`“${mark}” did not happen`);
  return moment.t;
}
