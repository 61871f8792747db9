// Three stories that each take a safety rule away. They play the recording of a mutant up to the damage, and then run
// the same actions on the real code. `xtask/playground/rules.toml` has those actions.

/** @import {Event} from '#model/format' */
/** @import {Simulation} from '#playground/simulation' */
/** @import {Shelf} from '#stories/shelf' */
/** @import {Stage} from '#stories/stage' */
/** @import {Markup} from '#text/markup' */
/** @import {Commentary} from '#text/narrator' */
import { isGrant } from '#model/format';
import { LOST_ENTRY, TWO_LEADERS, tellDamage, tellLapses } from '#playground/damage';
import { parseLink } from '#playground/link';
import { nameOf } from '#stories/shelf';
import { html } from '#text/markup';
import { chip, quoted } from '#text/words';

/** @typedef {Record<string, {link: string, events: Event[]}>} Mutants */
/**
 * @typedef {object} Rule
 * @property {string} title
 * @property {string} mutant
 * @property {Markup} question
 * @property {{until: string, text: Markup}[]} chapters each plays up to a mark of the timeline, the last to the damage
 * @property {Markup} answer
 * @property {string} [startsAt] the mark at which the mutant's replay begins, if not the first
 * @property {string} repeatsFrom the same for the real code: the last mark before the rule makes a difference
 * @property {Commentary} [commentary] further sentences that differ without the rule
 */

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
        text: html`n1 and n3 cannot hear each other, and both become candidates in term 1. Only the request of n1
          reaches n2. With the vote of n2 and its own, n1 wins. Next, n2 will crash and restart.`,
      },
      {
        until: TWO_LEADERS,
        text: html`n2 restarts, now in reach of n3, and has forgotten its vote. n3 asks again, and n2 votes a second time. Now n1 and n3 both
          lead term 1. They can put different writes at the same index with the same term, and no server could see that
          the logs differ.`,
      },
    ],
    answer: html`n2 crashes at the same moment, but finds its vote for n1 on its disk, and refuses n3. That is why a
      vote is written to disk: “one vote in a term” must hold across a crash, or a term can have two leaders.`,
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
    startsAt: 'n3 killed',
    repeatsFrom: 'n1 killed',
    question: html`A leader makes all logs equal to its own, so it must have every committed entry. <em>The rule:</em> a
      server refuses a candidate whose log is behind its own: it ends in an older term, or in the same term and is
      shorter. These servers were built without the rule.`,
    chapters: [
      {
        until: 'n1 killed',
        text: html`While n3 is down, a client sets ${quoted('x')} to ${A}. n1 and n2 are a majority, so ${A} is
          committed, and the client gets its answer. Then n1 dies, before n2 learns of the commit. Next, n3 will return without ${A}, and time out
          first.`,
      },
      {
        until: LOST_ENTRY,
        text: html`n2 votes for n3, although n3 lacks ${A}. The new leader makes the log of n2 equal to its own, which
          overwrites ${A}. A write that the client saw succeed is lost.`,
      },
    ],
    answer: html`n2 refuses n3, wins the election itself, and copies ${A} to n3. That is why an outdated server cannot
      become the leader: a committed entry is on a majority, and a candidate needs a majority. At least one server is in
      both, and that server refuses.`,
  },
  {
    title: 'A hasty commit',
    mutant: 'commit_of_an_older_term',
    startsAt: 'n1 leads term 1',
    repeatsFrom: 'n1 leads term 3',
    question: html`Is an entry safe once a majority has it? Not if it is from an earlier term. <em>The rule:</em> a leader
      counts copies only for entries of its own term. Committing one of those commits all before it. These servers were
      built without the rule, to show Figure 8 of the Raft paper.`,
    chapters: [
      {
        until: 'n3 killed',
        text: html`n1 appends ${A} in term 1, and dies before another server has it. n3 wins term 2, appends an entry
          at the same index, and dies too. The two entries conflict, and neither is committed.`,
      },
      {
        until: 'committed by counting',
        text: html`n1 returns, wins term 3, and copies its old entry ${A} to n2. Two of three servers have ${A}, so n1
          commits and applies it. Next, n1 will die before its entry of term 3 reaches n2.`,
      },
      {
        until: LOST_ENTRY,
        text: html`n3 returns. Its log ends in term 2, and that of n2 in term 1, so n2 rightly votes for n3. The new
          leader overwrites ${A}, which n1 has already applied. A committed entry is lost.`,
      },
    ],
    answer: html`${A} is overwritten here too, but n1 never committed it, so nothing was promised. To commit ${A}, n1
      needed an entry of term 3 on n2, which would then have refused n3. That is what the no-op is for: it gives each new
      leader an entry of its own term at once.`,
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
  }
  for (const action of actions) simulation.run(action);
  const damage = cluster.history.moments.find(({ mark }) => mark === TWO_LEADERS || mark === LOST_ENTRY);
  if (damage) throw new Error(`the rule has not prevented the damage: ${damage.mark}`);
  cluster.replayAndHold(begin(rule.repeatsFrom, stage), cluster.history.end);
  return html`<strong>With the rule.</strong> ${rule.answer}`;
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

  let from = begin(rule.startsAt, stage);
  stage.cluster.view.player.seek(from);
  await stage.ask(rule.question, 'Play without the rule');
  for (const [i, { text }] of chapters.entries()) {
    stage.cluster.replayAndHold(from, ends[i]);
    from = ends[i];
    const button = i + 1 in chapters ? 'Continue' : 'Play with the rule';
    await stage.ask(html`<strong>Without the rule.</strong> ${text}`, button);
  }
}

/**
 * Follows the key if the story writes it, and returns the time just before a mark.
 * @param {string | undefined} mark
 * @param {Stage} stage
 */
function begin(mark, stage) {
  const { view, history } = stage.cluster;
  if (history.clients.length > 0) view.followed = { key: stage.key };
  return mark === undefined ? history.opening : timeOf(mark, stage) - 1;
}

/** @param {string} mark @param {Stage} stage */
function timeOf(mark, { cluster }) {
  const moment = cluster.history.moments.find((one) => one.mark === mark);
  if (!moment) throw new Error(`“${mark}” did not happen`);
  return moment.t;
}
