// What each sentence of the course claims about the picture beside it. A sentence without a line here fails its test.
//
// A report of an event needs that event between the start of the film and the frame. A state must hold in the frame.

import { callAt, valueOn } from '../../../crates/raft-view/page/model/following.js';
import { motionAt } from '../../../crates/raft-view/page/model/motion.js';
import { check, compile, Facts, lastOf, wordsOf, wrongLooks } from './claims.js';

/** The facts of one frame of a film. */
export class Frame extends Facts {
  constructor(view, start, t) {
    super(view.recording.history, t);
    this.view = view;
    this.timing = view.recording.timing;
    this.shown = this.history.events.filter((event) => start <= event.t && event.t <= t);
  }

  n = (id) => this.world.server(id);
  /** The first such event that the film has shown. Without a server, any will do. */
  saw = (server, type, isWanted = () => true) =>
    this.shown.find((one) => (!server || one.node === server.id) && one.type === type && isWanted(one));
  became = (server, role, term) =>
    this.saw(server, 'role', (one) => one.role === role && one.term === (term ?? one.term));
  died = (server) => this.saw(server, 'fault', ({ fault }) => fault === 'kill');
  sent = (server, kind, isWanted = () => true) =>
    this.saw(server, 'send', ({ message, peer }) => message.kind === kind && isWanted(message, peer));
  replied = (server, kind, cause, to) => this.sent(server, kind, (one, peer) => one.cause === cause && peer === to.id);
  voted = (server, candidate) => this.replied(server, 'RequestVoteReply', 'granted', candidate);
  appended = (server, value) => this.saw(server, 'append', ({ entries }) => entries.some(writes(value)));
  appendedNoOp = (server) => this.saw(server, 'append', ({ entries }) => entries[0].command.operation === 'no-op');

  holders = (value) => this.all.filter(({ log }) => log.some(writes(value)));
  /** The entry of a value, even if it is gone by now. */
  entryOf = (value) => this.history.events.flatMap((event) => event.entries ?? []).find(writes(value));
  value = (server) => valueOn(this.view.followed, server, this.world);
  call = () => callAt(this.view.followed, this.history, this.t);
  /** Whether the response has arrived at the client in the picture. */
  isAnswered = () => this.call().response && motionAt(this.view.recording, this.world, this.t).errands.length === 0;
  isDown = (server) => server.process === 'killed';
  before = (event) => this.history.worldAt(event.t - 1).server(event.node);
  /** Whether a server has just replaced the entry of a value. */
  overwrote = (server, value) =>
    this.saw(server, 'append', (one) => this.before(one).log.some(writes(value))) && !server.log.some(writes(value));
  /** Whether an entry of a later term is committed, and that of a value is not. Until then, a leader could commit it. */
  isLostForGood = (value) => {
    const entry = this.entryOf(value);
    const runs = this.all.flatMap(({ log }) => log);
    return !this.isCommitted(entry) && runs.some((run) => run.term > entry.term && this.isCommitted(run));
  };
}

const writes = (value) => (run) => run.command?.value === value;
const ms = (us) => Math.round(us / 1_000);

/** As in `claims.js`, and V stands for a value. */
export const LESSON_CLAIMS = compile({
  // One server, and three.
  '^This circle is a server, S': (f, s) => f.all.length === 1 && f.all[0] === s,
  '^(?:It stores one value:|So) x is V(?: once more)?\\.': (f, value) => f.value(f.n(1)) === value,
  '^The server first adds each change': (f) => f.appended(f.n(1), 'B'),
  '^Then it applies the entry': (f) => f.saw(f.n(1), 'apply') && f.value(f.n(1)) === 'B',
  '^The server is down|^Its memory is gone': (f) => f.isDown(f.n(1)),
  '^But the log is still on its disk': (f) => f.stores(f.n(1), f.entryOf('B')),
  '^The server is back, and has added another no-op': (f) => !f.isDown(f.n(1)) && f.appendedNoOp(f.n(1)),
  '^But its memory is empty': (f) => f.n(1).applied === 0 && f.value(f.n(1)) === null,
  'we run three': (f) => f.all.length === 3,
  '^The leader, S, puts': (_, s) => s.role === 'leader',
  '^Every N ms, the leader sends': (f, every) => every === ms(f.timing.heartbeat),
  '^Here that is between N ms and N ms': (f, min, max) => min === ms(f.timing.min) && max === ms(f.timing.max),

  // Elections and terms.
  '^(?:The leader is killed|We kill the leader)': (f) => f.before(f.died()).role === 'leader',
  '^Its heartbeats just stop': (f) => !f.sent(undefined, 'Heartbeat'),
  '^The timer of S was set to N ms, and that of S to N ms, which runs out first': (f, slow, long, fast, short) =>
    ms(slow.timer.us) === long && ms(fast.timer.us) === short && fast.timer.t + fast.timer.us <= f.t + 1,
  '^S becomes a candidate': (_, s) => s.role === 'candidate' && s.vote === s.id,
  '^It votes for itself, and sends the others a RequestVote|^Its circle fills up': (f) =>
    f.sent(undefined, 'RequestVote'),
  'S (?:rightly )?votes for S': (f, s, candidate) => f.voted(s, candidate),
  '^With N of 3 votes, S is the new leader, and begins with a no-op': (f, votes, s) =>
    s.role === 'leader' && f.appendedNoOp(s) && f.all.filter(({ vote }) => vote === s.id).length === votes,
  'after its timeout, S first asked, as a pre-candidate': (f, s) => s.role === 'pre-candidate' && f.sent(s, 'PreVote'),
  '^S had not voted in term N yet, so it grants its vote to S': (f, s, term, to) => s.term === term && f.voted(s, to),
  'only cuts the leader off': (f) => f.n(1).role === 'leader' && !f.reachesMost(f.n(1)),
  '^The others elect S': (f, s) => f.became(s, 'leader', 2),
  'S still believes that it leads term N': (_, s, term) => s.role === 'leader' && s.term === term,
  '^So S steps down': (f, s) => f.saw(s, 'role', ({ from, cause }) => from === 'leader' && cause === 'higher_term'),
  'both timers to run out together': (f) => f.all.filter((one) => f.became(one, 'pre-candidate')).length === 2,
  '^L have each voted for themselves': (f, rivals) =>
    rivals.every((one) => one.vote === one.id && f.sent(one, 'RequestVote')),
  '^Term N has no leader': (f, term) => !f.all.some((one) => one.role === 'leader' && one.term === term),
  '^S times out first, and wins term N': (f, s, term) =>
    f.became(undefined, 'pre-candidate').node === s.id && f.became(s, 'leader', term),
  '^The loser becomes its follower': (f) => f.saw(undefined, 'role', ({ role }) => role === 'follower'),

  // Replication.
  '^A client asks .* to set x to V': (f, value) => f.saw(undefined, 'request', writes(value)),
  '^The leader appends that at index E, and sends it to each follower': (f, entry) =>
    f.holds(f.n(1), entry) && [2, 3].every((id) => f.sent(f.n(1), 'AppendEntries', (_, peer) => peer === id)),
  'so the client waits': (f) => !f.call().response,
  '^The message to S is lost': (f, s) => f.saw(undefined, 'lost', ({ peer }) => peer === s.id),
  '^But a majority, 2 of 3, has E on disk': (f, entry) => f.all.filter((one) => f.stores(one, entry)).length === 2,
  '^That makes it committed': (f) => f.isCommitted(f.entryOf('B')),
  '^Only now does the leader apply the entry and answer': (f) =>
    f.saw(f.n(1), 'response').t >= f.saw(f.n(1), 'commit').t,
  '^Now S has E too': (f, s, entry) => f.appended(s, 'B') && f.holds(s, entry),

  // Repair.
  '^S appends V as entry E': (f, s, value, entry) => f.appended(s, value) && f.holds(s, entry),
  'entry E, but cannot commit it': (f, entry) => !f.isCommitted(entry) && !f.reachesMost(f.n(1)),
  'S, which puts a no-op at the same index': (f, s) => f.appendedNoOp(s).entries[0].index === f.entryOf('D').index,
  '^S hears no majority, and steps down': (f, s) => f.saw(s, 'role', ({ cause }) => cause === 'quorum_lost'),
  '^Its client gets an error': (f) => f.isAnswered() && f.call().response.error,
  '^The majority commits that': (f) => f.isCommitted(f.entryOf('E')),
  '^Now compare the logs at index N': (f, index) =>
    new Set(f.all.map(({ log }) => log.find((run) => run.index === index).term)).size === 2,
  '^We kill S, and heal the network': (f, s) => f.isDown(s) && f.world.cuts.size === 0,
  '^S is elected, and (?:sends|appends) its no-op': (f, s) => f.became(s, 'leader') && f.appendedNoOp(s),
  '^S lacks that entry, and rejects the message': (f, s) =>
    f.sent(s, 'AppendEntriesReply', ({ prev }) => prev && !f.holds(s, prev)),
  '^After a rejection, the leader tries further back': (f) => {
    const rejected = f.heard(f.world.leader(), f.n(1), /^AppendEntriesReply$/).prev;
    return f.sent(f.world.leader(), 'AppendEntries', ({ prev }, peer) => peer === 1 && prev.index < rejected.index);
  },
  '^It names entry N, on which both logs agree': (f, index) =>
    f.sent(f.world.leader(), 'AppendEntries', ({ prev }) => prev.index === index && f.holds(f.n(1), prev)),
  'so N is struck out': (f, index) => f.view.player.moment.strikes.index === index,
  '^S has replaced everything': (f, s) => f.overwrote(s, 'D'),
  '^V is in no log any more': (f, value) => f.holders(value).length === 0,
  'it was never committed, so no client': (f) => !f.isCommitted(f.entryOf('D')),

  // Safe votes.
  '^S and S cannot hear each other': (f, a, b) => f.isCut(a, b) && f.isCut(b, a),
  '^Both become candidates in term N': (f, term) => [1, 3].every((id) => f.became(f.n(id), 'candidate', term)),
  '^Only the request of S reaches S, which votes': (f, candidate, s) =>
    f.voted(s, candidate) && !f.heard(s, f.n(3), /^RequestVote$/),
  '(?:its own, |^)S wins(?: the election itself| term \\d)?[.,]': (f, s) => f.became(s, 'leader'),
  '^S wins term N': (f, s, term) => f.became(s, 'leader', term),
  '^(?:Then |But )?S (?:crashes|dies)': (f, s) => f.died(s),
  'in reach of S, and has forgotten its vote': (f, s) =>
    f.reaches(f.n(2), s) && f.saw(f.n(2), 'state', ({ vote }) => vote === undefined),
  '^S asks again, and S votes a second time': (f, to, s) => f.sent(to, 'RequestVote') && f.voted(s, to),
  '^Now L both lead term N': (_, both, term) => both.every((one) => one.role === 'leader' && one.term === term),
  'finds its vote for S on its disk': (f, s) => f.saw(f.n(2), 'state', ({ vote }) => vote === s.id),
  '^So S denies S its vote': (f, s, to) => f.replied(s, 'RequestVoteReply', 'voted', to),

  // Safe leaders.
  '^While S is down, a client sets x to V': (f, s, value) => f.isDown(s) && f.saw(undefined, 'request', writes(value)),
  'so V is committed, and S reports success': (f, value, s) =>
    f.isCommitted(f.entryOf(value)) && f.saw(s, 'response', ({ error }) => !error),
  'before S learns of the commit': (f, s) => s.commit < f.entryOf('A').index,
  '^S (?:returns without «A», and )?times out first(?: again)?\\.': (f, s) =>
    f.became(undefined, 'pre-candidate').node === s.id && !f.before(f.became(s, 'pre-candidate')).log.some(writes('A')),
  '^(?:The new leader|n3) .*overwrites V': (f, value) => f.overwrote(f.n(2), value),
  '^A write that the client saw succeed is lost': (f) =>
    f.isAnswered() && !f.call().response.error && !f.holders('A').includes(f.world.leader()),
  '^S denies S even the pre-vote': (f, s, to) => f.replied(s, 'PreVoteReply', 'log_behind', to),
  '^Both apply V': (f, value) => [2, 3].every((id) => f.value(f.n(id)) === value),
  '^S copies (?:its old entry )?V to S': (f, s, value, to) => f.holders(value).includes(s) && f.appended(to, value),

  // Safe commits.
  '^S appends V in term N': (f, s, value, term) => f.appended(s, value).entries[0].term === term,
  'before another server has V': (f, value) => f.holders(value).length === 1,
  'its client (?:gets|got) no answer': (f) => f.call().isOrphaned,
  'and appends an entry at the same index': (f) => f.appendedNoOp(f.n(3)).entries[0].index === f.entryOf('A').index,
  '^The two entries conflict, and neither is committed': (f) =>
    lastOf(f.n(1)).term !== lastOf(f.n(3)).term && [1, 3].every((id) => !f.isCommitted(lastOf(f.n(id)))),
  '^S returns\\.': (f, s) => f.saw(s, 'state'),
  '^Two of three servers have V, so S commits and applies it': (f, value, s) =>
    f.holders(value).length === 2 && f.value(s) === value,
  'entry of term N(?: reaches|, on) S': (_, term, s) => !s.log.some((run) => run.term === term),
  '^Its log ended in term N, and that of S in term N': (f, own, s, other) =>
    f.heard(s, f.n(3), /^RequestVote$/).last.term === own && lastOf(f.before(f.voted(s, f.n(3)))).term === other,
  'V, which S has already applied': (f, value, s) => s.applied >= f.entryOf(value).index,
  '^A committed entry is lost': (f) => f.isCommitted(f.entryOf('A')) && !f.holders('A').includes(f.world.leader()),
  'without having committed V': (f, value) => !f.isCommitted(f.entryOf(value)),
  '^Now S has committed its own log': (f, s) => f.saw(s, 'commit', ({ index }) => index === lastOf(s).index),
  'V (?:is in no log any more, and )?never takes effect': (f, value) => f.isLostForGood(value),

  // An unanswered write.
  '^Both followers store E, but no server has committed it': (f, entry) =>
    [2, 3].every((id) => f.stores(f.n(id), entry)) && !f.isCommitted(entry),
  '^Committing the no-op commits E too': (f, entry) => f.isCommitted(entry),
  '^So x is V on the leader': (f, value) => f.value(f.world.leader()) === value,

  // Timing.
  'took a broadcast time of N ms': (f, took) => {
    const asked = f.last(f.n(1), 'send', ({ message }) => message.kind === 'RequestVote');
    return Math.abs(f.last(f.n(1), 'role').t - asked.t - took * 1_000) <= 50;
  },
  '^T is N ms': (f, min) => min === ms(f.timing.min),
  '^A reply now takes N ms, and no timer lasts more than N ms': (f, trip, max) =>
    f.trip(f.n(2), f.n(3)) === trip && max === ms(f.timing.max),
  '^So S times out before the reply to its pre-vote arrives': (f, s) =>
    f.saw(s, 'role', ({ from, cause }) => from === 'pre-candidate' && cause === 'no_outcome'),
  '^After a second, no server has got beyond the pre-vote': (f) =>
    f.t - f.shown[0].t >= 1_000_000 && f.sent(undefined, 'PreVote') && !f.became(undefined, 'candidate'),
  '^Without the delay, S wins, and x is still V': (f, s, value) =>
    f.world.delays.size === 0 && f.became(s, 'leader') && f.value(s) === value,
});

/** How the sentences begin that hold for any cluster, or announce the next step. Questions claim nothing either. */
const GENERAL = [
  'Clients can read',
  'Raft keeps such data',
  'This course teaches',
  'A no-op changes nothing',
  'It is an addition',
  'The server replays',
  'A program whose state',
  'Each lesson ends',
  'Equal logs give',
  'Agreeing on one log',
  'Raft is a way',
  'Each server has one of',
  'Followers copy',
  'A candidate ',
  'Servers know of each other',
  'You see them',
  'The arc around',
  'It always runs down',
  'No.',
  'Each election starts',
  'So a term has',
  'Colour now shows',
  'That was the paper’s',
  'This pre-vote keeps',
  'Here is the real vote',
  'Every message carries',
  'A server ',
  'With equal timers',
  'With random ones',
  'In the paper',
  'raftd adds',
  'Followers learn',
  'A leader ',
  'A majority was enough',
  'Let us ',
  'Each AppendEntries names',
  'The rule: ',
  'These servers were built',
  'Without the rule.',
  'With the rule.',
  'They can put different',
  'That is why',
  'An outdated server cannot',
  'Not if it is from',
  'Committing one of those',
  'This is what the no-op',
  'In the lesson on repair',
  'After a timeout or',
  'So it sends the write again',
  'raftd’s own client',
  'The client in this page',
  'Without a leader',
  'T must far exceed',
  'T should be no longer',
  'That is Raft',
  'The Raft paper has',
  'After a last look',
];

/** Returns the claims that a lesson's text makes, and what is wrong with it. */
export function examineCaption({ text }, frame) {
  const source = text.source.replace(/<bdi class="data">([A-Z])</g, '<bdi>«$1»<');
  const sentences = wordsOf(source).split(/(?<=[.?]) /);
  const results = sentences
    .filter((one) => !one.endsWith('?') && !GENERAL.some((start) => one.startsWith(start)))
    .map((one) => check(one, LESSON_CLAIMS, frame));
  return {
    claims: results.flatMap(({ claims }) => claims),
    faults: [...results.flatMap(({ faults }) => faults), ...wrongLooks(source, frame)],
  };
}
